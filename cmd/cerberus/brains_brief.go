package main

import (
	"context"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

const noBrains = "There is no active Brain and no library; see `cerberus brain --help`."

// listBriefly lists the active Brains with their titles, the seals and the libraries.
func listBriefly(ctx context.Context, env *Env, conn *Conn) error {
	brains, err := conn.Summaries(ctx, userLanguage())
	if err != nil {
		return err
	}
	libraries, err := gateway.Libraries(ctx, conn.Client)
	if err != nil {
		return err
	}
	seals, err := gateway.Seals(ctx, conn.Client, userLanguage())
	if err != nil {
		return err
	}
	for _, s := range seals {
		s.Task, s.Text.Title = s.Seal.Kind, sealTitle(s)
		if s.RenewsKeys != nil && !*s.RenewsKeys {
			s.Text.Title += "; key not renewed"
		}
		brains = append(brains, s.Summary)
	}
	t := newTable("name", "description")
	if slices.ContainsFunc(brains, func(b client.Summary) bool { return b.Record.GetPrice() != "" }) {
		t.headers = append(t.headers, "price")
	}
	for _, b := range brains {
		cells := []any{b.Record.GetName(), brainTitle(b), newSlotRow(b.Record).Price}
		t.Row(cells[:len(t.headers)]...)
	}
	for _, l := range libraries {
		published := time.UnixMilli(l.GetPublishedMs()).UTC()
		t.Row(l.GetName(), "Library, published "+published.Format(time.DateOnly))
	}
	conn.progress.done()
	if len(t.rows) == 0 {
		return env.printf("%s\n", noBrains)
	}
	if err := t.print(env); err != nil {
		return err
	}
	return env.printf("\n`cerberus brains NAME` shows how to ask a Brain; --verbose adds versions.\n")
}

func brainTitle(b client.Summary) string {
	if b.Task == "" {
		return "(no description; `cerberus brains " + b.Record.GetName() + "` says why)"
	}
	return b.Text.Title
}
