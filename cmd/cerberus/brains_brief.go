package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// listBriefly lists the active Brains with their titles, and the libraries.
func (g *globals) listBriefly(ctx context.Context, o *opened, _ []string) error {
	brains, err := o.Brains(ctx)
	if err != nil {
		return err
	}
	libraries, err := o.Libraries(ctx)
	if refused, ok := errors.AsType[*client.RPCError](err); err != nil &&
		(!ok || refused.Code != connect.CodeUnimplemented) {
		return err
	}
	brains = slices.DeleteFunc(brains, func(b *cerberusv1.Brain) bool {
		return len(b.GetActiveModule()) == 0
	})
	t := newTable("name", "description")
	priced := slices.ContainsFunc(brains, func(b *cerberusv1.Brain) bool {
		return newSlotRow(b).Price != ""
	})
	if priced {
		t.headers = append(t.headers, "price")
	}
	for _, b := range brains {
		cells := []any{b.GetName(), brainTitle(ctx, o, b.GetName()), newSlotRow(b).Price}
		t.row(cells[:len(t.headers)]...)
	}
	for _, l := range libraries {
		t.row(l.GetName(), "Library, published "+newLibraryRow(l).Published[:len(time.DateOnly)])
	}
	o.progress.done()
	if len(t.rows) == 0 {
		return g.printf("There is no active Brain and no library; see `cerberus brain --help`.\n")
	}
	if err := t.print(g); err != nil {
		return err
	}
	return g.printf("\n`cerberus brains NAME` shows how to ask a Brain; --verbose adds versions.\n")
}

// brainTitle returns a Brain's title in the user's language. One Brain that cannot be described
// must not hide the others.
func brainTitle(ctx context.Context, o *opened, name string) string {
	d, err := o.Describe(ctx, name)
	if err != nil {
		return "(no description; `cerberus brains " + name + "` says why)"
	}
	return d.About(userLanguage()).Title
}
