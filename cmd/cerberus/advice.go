package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/suggest"
)

// addAdvice makes c and its subcommands add a fix to the errors that any command can have.
func (g *globals) addAdvice(c *cobra.Command) {
	for _, sub := range c.Commands() {
		g.addAdvice(sub)
	}
	if run := c.RunE; run != nil {
		c.RunE = func(c *cobra.Command, args []string) error {
			g.waitGiven = c.Flags().Changed("wait")
			return g.advise(c, args, run(c, args))
		}
	}
}

func (g *globals) advise(c *cobra.Command, args []string, err error) error {
	ctx := c.Context()
	if errors.Is(err, client.ErrUnreachable) && !errors.Is(err, errNoNode) && !g.starting() &&
		g.nothingListens(ctx) {
		return fmt.Errorf("%w\nNo node runs there; %w", err, errNoNode)
	}
	refused, ok := errors.AsType[*client.RPCError](err)
	if !ok || len(args) == 0 || !noBrain(err) && refused.Reason != "unknown_library" {
		return err
	}
	if refused.Field == "name" {
		refused.Field = "" // of the call, which the user did not write
	}
	name, _, _ := strings.Cut(args[0], "@")
	names := g.names(ctx, noBrain(err), !noBrain(err) || c.Name() == "ask")
	if near, ok := suggest.Near(name, names); ok && near != name {
		refused.Fix = fmt.Sprintf("Did you mean %q?", plain(near))
	}
	return err
}

// names returns the names of the cluster's Brains, of its libraries, or both. They are for a hint,
// so a failure leaves them out.
func (g *globals) names(ctx context.Context, brains, libraries bool) (names []string) {
	ctx, stop := context.WithTimeout(ctx, completeWait)
	defer stop()
	o, err := g.open(ctx)
	if err != nil {
		return nil
	}
	defer func() { _ = o.close(ctx) }()
	if brains {
		list, _ := o.Brains(ctx)
		for _, b := range list {
			names = append(names, b.GetName())
		}
	}
	if libraries {
		list, _ := o.Libraries(ctx)
		for _, l := range list {
			names = append(names, l.GetName())
		}
	}
	return names
}
