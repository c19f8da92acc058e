package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
)

// submit asks without waiting for the answer, and prints how to get it.
func submit(ctx context.Context, env *Env, conn *Conn, brain *client.Brain, r input.Source) error {
	s, err := brain.Submit(ctx, r.Bytes)
	if err != nil {
		return err
	}
	s.Notices = slices.Concat(r.Notices, s.Notices)
	conn.progress.done()
	if env.JSON {
		return env.printJSON(s)
	}
	if s.NotGiven != nil { // the answer is fetched without the request
		if err := env.noticeLine(s.NotGiven.String()); err != nil {
			return err
		}
	}
	return env.printf("task %s\n%s%s  answer: cerberus tasks result %s\n", s.Task,
		noticeLines(s.Notices), costLine(s.Cost, s.Task), s.Task)
}

func newTaskResult(env *Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "result TASK",
		Short:   "Wait for the answer to a question asked with --detach",
		Example: "  cerberus tasks result 3fa9c1d2",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: env.completeTasks,
		RunE: env.withTask(func(ctx context.Context, conn *Conn, id abi.TaskID) error {
			brain, err := conn.OpenTask(ctx, id)
			if err != nil {
				return err
			}
			r, err := brain.Result(ctx, id)
			if err != nil {
				return err
			}
			conn.progress.done()
			return printAnswer(env, gateway.NewAnswer(brain, r, userLanguage()))
		}),
	}
	env.addWait(c)
	env.addDevelopment(c)
	return c
}
