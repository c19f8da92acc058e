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
func (g *globals) submit(ctx context.Context, o *opened, brain *client.Brain, r input.Source) error {
	s, err := brain.Submit(ctx, r.Bytes)
	if err != nil {
		return err
	}
	s.Notices = slices.Concat(r.Notices, s.Notices)
	o.progress.done()
	if g.json {
		return g.printJSON(s)
	}
	if s.NotGiven != nil { // the answer is fetched without the request
		if err := g.noticeLine(s.NotGiven.String()); err != nil {
			return err
		}
	}
	return g.printf("task %s\n%s%s  answer: cerberus tasks result %s\n", s.Task,
		noticeLines(s.Notices), costLine(s.Cost, s.Task), s.Task)
}

func newTaskResult(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:     "result TASK",
		Short:   "Wait for the answer to a question asked with --detach",
		Example: "  cerberus tasks result 3fa9c1d2",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: g.completeTasks,
		RunE: g.withTask(func(ctx context.Context, o *opened, id abi.TaskID) error {
			brain, err := o.OpenTask(ctx, id)
			if err != nil {
				return err
			}
			r, err := brain.Result(ctx, id)
			if err != nil {
				return err
			}
			o.progress.done()
			return g.printAnswer(gateway.NewAnswer(brain, r, userLanguage()))
		}),
	}
	g.addWait(c)
	g.addDevelopment(c)
	return c
}
