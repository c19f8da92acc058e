package brain

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

const noBrains = "There is no active Brain and no library; see `cerberus brain --help`."

// listBriefly lists the active Brains with their titles, the seals and the libraries.
func listBriefly(ctx context.Context, env *cli.Env, conn *cli.Conn) error {
	brains, err := conn.Summaries(ctx, cli.UserLanguage())
	if err != nil {
		return err
	}

	libraries, err := conn.Libraries(ctx)
	if err != nil {
		return err
	}

	seals, err := gateway.Seals(ctx, conn.Client, cli.UserLanguage())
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

	t := cli.NewTable("name", "description")
	if slices.ContainsFunc(brains, func(b client.Summary) bool { return b.Record.GetPrice() != "" }) {
		t.Headers = append(t.Headers, "price")
	}

	for _, b := range brains {
		cells := []any{b.Record.GetName(), brainTitle(b), newSlotRow(b.Record).Price}
		t.Row(cells[:len(t.Headers)]...)
	}

	for _, l := range libraries {
		published := time.UnixMilli(l.GetPublishedMs()).UTC()
		t.Row(l.GetName(), "Library, published "+published.Format(time.DateOnly))
	}

	conn.Progress.Done()
	if len(t.Rows) == 0 {
		return env.Printf("%s\n", noBrains)
	}
	if err := t.Print(env); err != nil {
		return err
	}
	return env.Printf("\n`cerberus brains NAME` shows how to ask a Brain; --verbose adds versions.\n")
}

func brainTitle(b client.Summary) string {
	if b.Task == "" {
		return "(no description; `cerberus brains " + b.Record.GetName() + "` says why)"
	}
	return b.Text.Title
}

// titleBytesMax bounds a summary that stands in for a title.
const titleBytesMax = 72

// sealTitle returns the description of a seal in the brief listing.
func sealTitle(s gateway.Sealed) string {
	switch {
	case s.IsList() && s.Text.Title != s.Seal.Name:
		return s.Text.Title + " (sealed list)"
	case s.IsList():
		return "Sealed list, published " + s.Seal.Date.Format(time.DateOnly)
	case s.Text.Title == s.Seal.Name && s.Text.Summary != "":
		first, _, _ := strings.Cut(s.Text.Summary, ". ")
		return abi.Printable(strings.TrimSuffix(first, "."), titleBytesMax) + " (sealed)"
	case s.Text.Title == s.Seal.Name:
		return "Sealed Brain"
	default:
		return s.Text.Title + " (sealed)"
	}
}
