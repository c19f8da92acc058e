package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/suggest"
)

// addAdvice makes c and its subcommands add a fix to the errors that any command can have.
func (env *Env) addAdvice(c *cobra.Command) {
	for _, sub := range c.Commands() {
		env.addAdvice(sub)
	}
	if run := c.RunE; run != nil {
		c.RunE = func(c *cobra.Command, args []string) error {
			env.command = pathOf(c)
			env.WaitGiven = c.Flags().Changed("wait")
			c.SetContext(withStartupPass(c.Context(), env.command))

			return env.advise(c, args, run(c, args))
		}
	}
}

func (env *Env) advise(c *cobra.Command, args []string, err error) error {
	if errors.Is(err, client.ErrUnreachable) {
		if paid := gateway.Explain(err).Values["paid"]; paid != "" {
			err = fmt.Errorf("%w\nin all, with the interrupted work, up to %s units are charged", err, paid)
		}
	}

	ctx := c.Context()
	if errors.Is(err, client.ErrUnreachable) && !errors.Is(err, errNoNode) && !env.starting() &&
		env.nothingListens(ctx) {
		return fmt.Errorf("%w\nNo node runs there; %w", err, errNoNode)
	}

	if errors.Is(err, client.ErrUnreachable) && env.starting() && !env.nothingListens(ctx) {
		return fmt.Errorf("%w\nThe node is still starting; try again soon, or raise --wait", err)
	}

	refused, ok := errors.AsType[*client.RPCError](err)
	if !ok || len(args) == 0 || !gateway.IsUnknownBrain(err) && refused.Reason != "unknown_library" {
		return err
	}
	if refused.Field == "name" {
		refused.Field = "" // of the call, which the user did not write
	}

	name, _, _ := strings.Cut(args[0], "@")
	brains, libraries := env.names(ctx)
	names := brains
	switch {
	case !gateway.IsUnknownBrain(err):
		names = libraries
	case c.Name() == "ask":
		names = append(names, libraries...)
	case slices.Contains(libraries, name):
		refused.Fix = fmt.Sprintf("It is a library: ask it with `cerberus ask %s QUESTION`",
			display.Plain(name))
		return err
	}

	if near, ok := suggest.Near(name, names); ok && near != name {
		refused.Fix = fmt.Sprintf("Did you mean %q?", display.Plain(near))
	}
	return err
}

// names returns the names of the cluster's Brains and libraries. They are for a hint, so a failure
// leaves them out.
func (env *Env) names(ctx context.Context) (brains, libraries []string) {
	const timeout = 10 * time.Second
	ctx, stop := context.WithTimeout(ctx, timeout)
	defer stop()

	conn, err := env.Open(ctx)
	if err != nil {
		return nil, nil
	}
	defer func() { _ = conn.Shutdown(ctx) }()

	registered, _ := conn.Brains(ctx)
	for _, b := range registered {
		brains = append(brains, b.GetName())
	}

	published, _ := conn.Libraries(ctx)
	for _, l := range published {
		libraries = append(libraries, l.GetName())
	}

	return brains, libraries
}
