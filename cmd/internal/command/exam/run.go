package exam

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/exams"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const runLong = `Run scores each Brain on the rows of a file, which is read as by "cerberus eval",
and records the scores under your address. Run it again with the same file to
add Brains. A recorded score cannot change, and a refused row counts as wrong.

A public Brain runs on this machine, free of charge. A sealed Brain is asked
under encryption, at its price and within your quota.`

func newRun(env *cli.Env) *cobra.Command {
	f := &grader{Env: env}
	c := &cobra.Command{
		Use: "run EXAM --data ROWS.csv BRAIN...", Short: "Score Brains, and record the scores",
		Example: "  cerberus exam run reviews --data hidden.csv sentiment sentiment-large",
		Long:    runLong, Args: cobra.MinimumNArgs(2),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			if !abi.ValidName(args[0]) {
				return usage.Errorf("%.80q is not a name; use letters, digits, \"-\", \"_\" and \".\"", args[0])
			}

			// A misspelt name must not leave half an exam.
			for _, ref := range args[1:] {
				if _, err := conn.Describe(ctx, ref); err != nil {
					return err
				}
			}

			for _, ref := range args[1:] {
				if err := f.enter(ctx, conn, args[0], ref); err != nil {
					return fmt.Errorf("%s: %w", display.Plain(ref), err)
				}
			}

			return showExams(ctx, env, conn, args[0], conn.Address())
		}),
	}

	f.add(c)
	return c
}

// enter records a Brain's score, unless the exam has it.
func (f *grader) enter(ctx context.Context, conn *cli.Conn, name, ref string) error {
	board, err := exams.ReadBoard(ctx, conn.Client, name, f.data.bytes)
	if err != nil {
		return err
	}

	b, err := f.openClassifier(ctx, conn, ref)
	if err != nil {
		return err
	}

	scored, err := board.HasScore(b.Module())
	if err != nil {
		return err
	}
	if scored {
		conn.Progress.Done()
		return f.NoticeLine(b.Name() + " already has a score, which is kept")
	}

	grade, err := f.grade(ctx, conn, ref, b)
	if err != nil {
		return err
	}
	return board.Record(ctx, b, grade)
}
