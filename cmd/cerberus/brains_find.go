package main

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// findBrains prints the Brains, libraries and lists that are nearest to some words.
func (g *globals) findBrains(ctx context.Context, o *opened, words string) error {
	gw, err := gateway.New(o.Client, gateway.Options{Language: userLanguage()})
	if err != nil {
		return err
	}
	defer gw.Close(ctx)
	matches, err := gw.Find(ctx, gateway.FindRequest{Words: words})
	if err != nil {
		return err
	}
	o.progress.done()
	switch {
	case g.json:
		return g.printJSON(matches)
	case len(matches) == 0:
		return g.printf("%s\n", noBrains)
	}
	for _, m := range matches {
		if err := g.printf("%s\n", matchText(m)); err != nil {
			return err
		}
	}
	return g.printf("The nearest need not fit. `cerberus brains NAME` shows how to ask a Brain.\n")
}

// matchText returns the lines about a match, whose texts are printable.
func matchText(m gateway.Match) string {
	if m.Kind == gateway.KindLibrary {
		return m.Name + ": a library\n"
	}
	text := m.Name
	switch {
	case m.Kind == gateway.KindList:
		text += ": a sealed list"
	case m.Title != m.Name:
		text += ": " + m.Title
	}
	if m.Sealed && m.Kind == gateway.KindBrain {
		text += " (sealed)"
	}
	text += "\n"
	price := m.Price + " units for a question"
	switch {
	case m.Price == "0":
		price = "free"
	case m.LanguageModel:
		price = m.Price + " units for a block of tokens"
	}
	for _, line := range [][2]string{{"about", m.Summary}, {"not for", m.NotFor}, {"price", price}} {
		if line[1] != "" {
			text += fmt.Sprintf("  %-8s %s\n", line[0], line[1])
		}
	}
	return text
}
