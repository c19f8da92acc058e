package cli

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

const (
	// completeWait bounds the call that shell completion makes.
	completeWait = 2 * time.Second
	// completeTasksMax is how many tasks are offered, newest first.
	completeTasksMax = 20
)

// completion is what cobra asks for the words that can stand at a place.
type completion = func(*cobra.Command, []string, string) (
	[]cobra.Completion, cobra.ShellCompDirective)

// offer makes a completion of what a node tells. Without a node there is nothing to offer.
func (env *Env) offer(
	words func(ctx context.Context, conn *Conn) ([]cobra.Completion, error),
) completion {
	return func(c *cobra.Command, _ []string, _ string) (
		[]cobra.Completion, cobra.ShellCompDirective,
	) {
		ctx, stop := context.WithTimeout(c.Context(), completeWait)
		defer stop()

		conn, err := env.Open(ctx)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}

		list, err := words(ctx, conn)
		if errors.Join(err, conn.Shutdown(ctx)) != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return list, cobra.ShellCompDirectiveNoFileComp
	}
}

// CompleteBrains offers the names of the Brains; what follows them may be a file.
func (env *Env) CompleteBrains(
	c *cobra.Command, args []string, typed string,
) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveDefault
	}
	return env.offer(func(ctx context.Context, conn *Conn) ([]cobra.Completion, error) {
		brains, err := conn.Brains(ctx)
		var names []cobra.Completion
		for _, b := range brains {
			if len(b.GetActiveModule()) > 0 {
				names = append(names, display.Plain(b.GetName()))
			}
		}
		return names, err
	})(c, args, typed)
}

// CompleteTasks offers the user's latest tasks.
func (env *Env) CompleteTasks(
	c *cobra.Command, args []string, typed string,
) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return env.offer(func(ctx context.Context, conn *Conn) ([]cobra.Completion, error) {
		tasks, err := conn.Tasks(ctx, false, completeTasksMax)
		var ids []cobra.Completion
		for _, t := range tasks {
			description := display.Plain(t.GetBrainName() + ", " + display.TaskState(t))
			ids = append(ids, cobra.CompletionWithDesc(hex.EncodeToString(t.GetId()), description))
		}
		return ids, err
	})(c, args, typed)
}

// CompleteNodes offers the addresses of the cluster's nodes.
func (env *Env) CompleteNodes(
	c *cobra.Command, args []string, typed string,
) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return env.offer(func(ctx context.Context, conn *Conn) ([]cobra.Completion, error) {
		nodes, err := admin.New(conn.Client).Nodes(ctx)
		var list []cobra.Completion
		for _, n := range nodes {
			list = append(list, cobra.CompletionWithDesc("0x"+hex.EncodeToString(n.GetAddress()),
				display.Plain(n.GetEndpoint())))
		}
		return list, err
	})(c, args, typed)
}

// completeRegions offers the regions that nodes declare.
func (env *Env) completeRegions(
	c *cobra.Command, args []string, typed string,
) ([]cobra.Completion, cobra.ShellCompDirective) {
	return env.offer(func(ctx context.Context, conn *Conn) ([]cobra.Completion, error) {
		nodes, err := admin.New(conn.Client).Nodes(ctx)
		var regions []cobra.Completion
		for _, n := range nodes {
			if n.GetRegion() != "" {
				regions = append(regions, display.Plain(n.GetRegion()))
			}
		}
		slices.Sort(regions)
		return slices.Compact(regions), err
	})(c, args, typed)
}
