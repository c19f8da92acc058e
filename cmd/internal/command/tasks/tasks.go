package tasks

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// New returns the command "cerberus tasks".
func New(env *cli.Env) *cobra.Command {
	var (
		all   bool
		limit int
	)

	c := &cobra.Command{
		Use:   "tasks",
		Short: "List and manage your tasks",
		Example: "  cerberus tasks\n" +
			"  cerberus tasks show 3fa9c1d2",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, args []string) error {
			if limit < 1 {
				return usage.Errorf("--limit must be at least 1")
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return listTasks(ctx, env, conn, all, limit)
			})(c, args)
		},
	}

	env.AddWait(c)
	env.AddStale(c)
	c.Flags().BoolVar(&all, "all", false, "list the tasks of all clients (admins)")
	c.Flags().IntVar(&limit, "limit", 100, "maximum number of tasks to list")
	c.AddCommand(newShow(env), newCancel(env), newRemove(env), newPlacement(env))
	return c
}

func listTasks(ctx context.Context, env *cli.Env, conn *cli.Conn, all bool, limit int) error {
	tasks, more, err := cli.ListTasks(ctx, conn.Client, all, limit)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	if more && !env.Quiet {
		_, err := fmt.Fprintf(env.Err, "showing the newest %d tasks; raise --limit to see more\n", limit)
		if err != nil {
			return fmt.Errorf("write notice: %w", err)
		}
	}

	rows := make([]taskRow, 0, len(tasks))
	for _, t := range tasks {
		rows = append(rows, newTaskRow(t))
	}

	if env.JSON {
		return env.PrintJSON(rows)
	}

	t := cli.NewTable("task", "brain", "state", "attestation", "execute ms", "engine", "submitted")
	for _, r := range rows {
		if env.Brief() {
			r.ID = r.ID[:min(len(r.ID), cli.TaskDigitsShown)]
		}
		t.Row(r.ID, r.Brain, r.State, r.Attestation.text(), r.ExecuteMS, r.Engine, r.Submitted)
	}

	return t.Print(env)
}

func newShow(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "show TASK",
		Short:   "Show a task's details as JSON",
		Example: "  cerberus tasks show 3fa9c1d2",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: env.CompleteTasks,
		RunE: env.WithTask(func(ctx context.Context, conn *cli.Conn, id abi.TaskID) error {
			t, err := conn.Task(ctx, id)
			if err != nil {
				return err
			}
			conn.Progress.Done()
			return env.PrintJSON(newTaskRow(t))
		}),
	}

	env.AddWait(c)
	env.AddStale(c)
	return c
}

const cancelLong = `Cancel ends one of your tasks that has no result yet. A task with a price can be
cancelled only while it is queued, and is then refunded.

If a free task has its result and waits for the proof, the proof is cancelled.
The task then stays "done", and its attestation is "cancelled". This needs
cluster level 9, and excludes tasks of --detach and --attest=later.`

func newCancel(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "cancel TASK",
		Short:   "Cancel one of your unfinished tasks",
		Long:    cancelLong,
		Example: "  cerberus tasks cancel 3fa9c1d2",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: env.CompleteTasks,
		RunE: env.WithTask(func(ctx context.Context, conn *cli.Conn, id abi.TaskID) error {
			return conn.Cancel(ctx, id)
		}),
	}
	env.AddWait(c)
	return c
}

const removeLong = `Rm deletes one of your finished tasks, with its inputs, outputs and proof, from
every node. Each node signs a deletion receipt. Blobs that other tasks use are
not deleted. Evaluation keys of up to 64 MiB expire a minute after their last
task; for larger ones, see "cerberus keys revoke".

Nodes that do not respond are listed. They keep their copies until they
reconnect to the cluster.`

func newRemove(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "rm TASK", Short: "Delete a finished task and its data on every node",
		Example: "  cerberus tasks rm 3fa9c1d2",
		Long:    removeLong, Args: cobra.ExactArgs(1), ValidArgsFunction: env.CompleteTasks,
		RunE: env.WithTask(func(ctx context.Context, conn *cli.Conn, id abi.TaskID) error {
			p, err := conn.RemoveTask(ctx, id)
			if err != nil {
				return err
			}
			conn.Progress.Done()
			return printPlacement(env, p, "kept: something else needs it")
		}),
	}
	env.AddWait(c)
	return c
}
