package ask

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
)

// submit asks without waiting for the answer, and prints how to get it.
func submit(
	ctx context.Context, env *cli.Env, conn *cli.Conn, brain *client.Brain, r input.Source,
) error {
	s, err := brain.Submit(ctx, r.Bytes)
	if err != nil {
		return err
	}

	s.Notices = slices.Concat(r.Notices, s.Notices)
	conn.Progress.Done()
	if env.JSON {
		return env.PrintJSON(s)
	}

	if s.NotGiven != nil { // the answer is fetched without the request
		if err := env.NoticeLine(s.NotGiven.String()); err != nil {
			return err
		}
	}

	return env.Printf("task %s\n%s%s  answer: cerberus tasks result %s\n", s.Task,
		noticeLines(s.Notices), costLine(s.Cost, s.Task), s.Task)
}

// NewTaskResult returns "cerberus tasks result".
func NewTaskResult(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "result TASK",
		Short:   "Wait for the answer to a question asked with --detach",
		Example: "  cerberus tasks result 3fa9c1d2",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: env.CompleteTasks,
		RunE: env.WithTask(func(ctx context.Context, conn *cli.Conn, id abi.TaskID) error {
			brain, err := conn.OpenTask(ctx, id)
			if err != nil {
				return err
			}

			r, err := brain.Result(ctx, id)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			return printAnswer(env, gateway.NewAnswer(brain, r, cli.UserLanguage()))
		}),
	}

	env.AddWait(c)
	env.AddDevelopment(c)
	return c
}
