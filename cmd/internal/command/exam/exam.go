package exam

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/exams"
)

const examLong = `An exam compares classifiers on rows that their authors have not seen. The
cluster keeps the scores and a salted digest of the file, but never the rows.

The scores rest on the examiner's word. After "exam open", anyone who gets the
file from the examiner can repeat them with "exam verify".`

// New returns the command "cerberus exam".
func New(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "exam", Short: "Compare Brains on a hidden test set", Long: examLong,
		Example: "  cerberus exam run reviews --data hidden.csv sentiment sentiment-large\n" +
			"  cerberus exam show reviews",
	}
	c.AddCommand(newRun(env), newShow(env), newOpen(env), newVerify(env), newRemove(env))
	return c
}

func newShow(env *cli.Env) *cobra.Command {
	var by abi.Address
	c := &cobra.Command{
		Use: "show [EXAM]", Short: "Show the leaderboard of an exam, or of all",
		Example: "  cerberus exam show reviews",
		Args:    cobra.MaximumNArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			return showExams(ctx, env, conn, append(args, "")[0], by)
		}),
	}

	env.AddWait(c)
	c.Flags().Var(cli.AuthorFlag{Address: &by}, "examiner", "show only the exams of this address")
	return c
}

func showExams(
	ctx context.Context, env *cli.Env, conn *cli.Conn, name string, by abi.Address,
) error {
	list, err := exams.List(ctx, conn.Client, name, by)
	conn.Progress.Done()
	switch {
	case err != nil:
		return err
	case env.JSON:
		return env.PrintJSON(list)
	case len(list) == 0:
		return env.Printf("There are no exams; `cerberus exam run` starts one.\n")
	}

	for _, e := range list {
		state := "hidden since " + display.Day(e.Created)
		if !e.Opened.IsZero() {
			state = "open since " + display.Day(e.Opened)
		}

		t := cli.NewTable("BRAIN", "MODULE", "RIGHT", "ACCURACY (95 % INTERVAL)")
		for _, s := range e.Scores {
			t.Row(s.Brain, fmt.Sprintf("%.19s", s.Module), s.Right, display.Accuracy(s))
		}

		heading := fmt.Sprintf("%s: %d rows, %s; examiner %s\n", e.Name, e.Rows, state, e.Examiner)
		if err := errors.Join(env.Printf("%s", heading), t.Print(env), env.Printf("\n")); err != nil {
			return err
		}
	}

	return env.Printf(
		"A score rests on the examiner's word until `cerberus exam verify` repeats it.\n")
}

const openLong = `Open publishes the salt of your exam's digest, so that others can check the file
and repeat the scores. It does not upload the file: pass that on yourself, and
only afterwards. A version that is registered after the opening cannot enter.`

func newOpen(env *cli.Env) *cobra.Command {
	var data examData
	c := &cobra.Command{
		Use: "open EXAM --data ROWS.csv", Short: "Let others verify your exam", Long: openLong,
		Example: "  cerberus exam open reviews --data hidden.csv",
		Args:    cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			e, err := exams.Find(ctx, conn.Client, args[0], conn.Address())
			if err != nil {
				return err
			}
			if err := admin.New(conn.Client).OpenExam(ctx, e, data.bytes); err != nil {
				return err
			}
			return errors.Join(showExams(ctx, env, conn, e.Name, e.Examiner),
				env.NoticeLine("the file stays on this machine; give it to those who want to verify"))
		}),
	}

	env.AddWait(c)
	data.add(c)
	return c
}

func newRemove(env *cli.Env) *cobra.Command {
	var by abi.Address
	c := &cobra.Command{
		Use: "remove EXAM", Short: "Remove an exam and its scores", Args: cobra.ExactArgs(1),
		Example: "  cerberus exam remove reviews",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			e, err := exams.Find(ctx, conn.Client, args[0], cmp.Or(by, conn.Address()))
			if err != nil {
				return err
			}
			if err := admin.New(conn.Client).RemoveExam(ctx, e); err != nil {
				return err
			}

			conn.Progress.Done()
			if env.JSON {
				return env.PrintJSON(e)
			}
			return env.Printf("removed exam %s\n", e.Name)
		}),
	}

	env.AddWait(c)
	c.Flags().Var(cli.AuthorFlag{Address: &by}, "examiner", "remove this address's exam (admins only)")
	return c
}
