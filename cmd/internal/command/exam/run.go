package exam

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

const examBytesMax = 256 << 20

// examData is the file that --data names.
type examData struct{ bytes []byte }

func (d *examData) add(c *cobra.Command) {
	name := c.Flags().String("data", "", "file of rows, as CSV, xlsx or JSON (required)")
	c.PreRunE = func(*cobra.Command, []string) (err error) {
		if *name == "" {
			return usage.Errorf("--data FILE is required")
		}
		d.bytes, err = userfile.Read(*name, examBytesMax)
		return err
	}
}

// grader has the flags of the commands that ask Brains about an exam's rows.
type grader struct {
	*cli.Env

	data examData
	rows cli.RowFlags
	pay  cli.PaymentFlags

	open client.OpenOptions
}

func (f *grader) add(c *cobra.Command) {
	f.AddWait(c)
	f.data.add(c)
	c.Flags().StringVar(&f.rows.Label, "label", "", "column of expected answers (default: label)")
	f.rows.AddReading(c)
	f.pay.Add(c)
	cli.AddNoLongBlocks(c, &f.open.NoLongBlocks)
	cli.AddLimitKeyUse(c, &f.open.LimitKeyUse)
	cli.AddGarbled(c, &f.open.Garbled)
}

func (f *grader) openClassifier(
	ctx context.Context, conn *cli.Conn, ref string,
) (*client.Brain, error) {
	payment, err := f.pay.Payment()
	if err != nil {
		return nil, err
	}

	options := f.open
	options.Payment = payment
	b, err := f.OpenBrain(ctx, conn, ref, options)
	if err == nil && len(b.Manifest().Answer.Labels) == 0 {
		return nil, usage.Errorf("an exam counts right labels, but %s answers none", display.Plain(ref))
	}
	return b, err
}

func (f *grader) grade(
	ctx context.Context, conn *cli.Conn, ref string, b *client.Brain,
) (*gateway.Grade, error) {
	f.rows.Together = b.HasBlocks()
	table, err := b.ReadRows(bytes.NewReader(f.data.bytes), f.rows.RowOptions)
	if err != nil {
		return nil, err
	}

	conn.Progress.Done()
	if b.Sealed() {
		err = f.ShowPublicFields(conn, b)
	}
	if err := errors.Join(err, f.NoticeTable(table)); err != nil {
		return nil, err
	}

	if len(table.Unassigned) > 0 {
		const warning = "warning: %s is scored without %s, for which the file has no column"
		notice := fmt.Sprintf(warning, b.Name(), ingest.List(table.Unassigned))
		if err := f.NoticeLine(notice); err != nil {
			return nil, err
		}
	}

	conn.Progress.Rows(0, len(table.List))
	grade, err := conn.Gateway.Grade(ctx, b, gateway.Table{
		Name: ref, Module: b.Module().String(), Read: table,
		OnAsked: conn.Progress.Rows, OnBlocks: conn.Progress.Blocks,
	})

	conn.Progress.Rows(0, 0)
	conn.Progress.Done()
	switch {
	case err != nil:
		return nil, err
	case grade.Rows == 0:
		return nil, usage.Errorf("the file has no rows")
	case len(grade.Refused) == grade.Rows:
		return nil, usage.Errorf("all %d rows were refused; %s", grade.Rows, grade.Refused[0].Error())
	case len(grade.Refused) > 0:
		err = f.NoticeLine(fmt.Sprintf("%s refused %d of the rows, which count as wrong; the first is %s",
			b.Name(), len(grade.Refused), grade.Refused[0]))
	}

	return grade, err
}

const examRunLong = `Run scores each Brain on the rows of a file, which is read as by "cerberus eval",
and records the scores under your address. Run it again with the same file to
add Brains. A recorded score cannot change, and a refused row counts as wrong.

A public Brain runs on this machine, free of charge. A sealed Brain is asked
under encryption, at its price and within your quota.`

func newExamRun(env *cli.Env) *cobra.Command {
	f := &grader{Env: env}
	c := &cobra.Command{
		Use: "run EXAM --data ROWS.csv BRAIN...", Short: "Score Brains, and record the scores",
		Example: "  cerberus exam run reviews --data hidden.csv sentiment sentiment-large",
		Long:    examRunLong, Args: cobra.MinimumNArgs(2),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			if !abi.ValidName(args[0]) {
				return usage.Errorf("%.80q is not a name; use letters, digits, \"-\", \"_\" and \".\"", args[0])
			}

			for _, ref := range args[1:] { // a misspelt name must not leave half an exam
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
	own, err := findExams(ctx, conn, name, conn.Address())
	if err != nil {
		return err
	}

	b, err := f.openClassifier(ctx, conn, ref)
	if err != nil {
		return err
	}

	for _, e := range own {
		if conn.CheckExamFile(&e, f.data.bytes) != nil {
			return usage.Errorf("your exam %s has another file; use that one, or another name", name)
		}
		same := func(s client.ExamScore) bool { return s.Module == b.Module() }
		if slices.ContainsFunc(e.Scores, same) {
			conn.Progress.Done()
			return f.NoticeLine(b.Name() + " already has a score, which is kept")
		}
	}

	grade, err := f.grade(ctx, conn, ref, b)
	if err != nil {
		return err
	}
	if err := conn.RecordScore(ctx, name, f.data.bytes, b, grade.Right, grade.Rows); err != nil {
		return fmt.Errorf("%d of %d answers are right, but were not recorded: %w", grade.Right,
			grade.Rows, err)
	}
	return nil
}

const examVerifyLong = `Verify checks that a file is that of an open exam, and repeats all scores, or
those of the named Brains. It needs the examiner's flags for reading the file.
It exits with 4 if the file or a score differs. The score of a sealed Brain may
differ by the rows whose label its rounding could change.

With --certificate, sealed trees are not asked, so you need no quota. The
examiner requests it with "cerberus seal challenge BRAIN ROWS.csv --all".`

func newExamVerify(env *cli.Env) *cobra.Command {
	f := &grader{Env: env}
	var by abi.Address
	var certificates []string
	c := &cobra.Command{
		Use: "verify EXAM --data ROWS.csv [BRAIN...]", Short: "Repeat the scores of an open exam",
		Example: "  cerberus exam verify reviews --data hidden.csv",
		Long:    examVerifyLong, Args: cobra.MinimumNArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			e, err := findExam(ctx, conn, args[0], by)
			if err != nil {
				return err
			}

			for _, name := range args[1:] {
				if !slices.ContainsFunc(e.Scores, func(s client.ExamScore) bool { return s.Brain == name }) {
					return usage.Errorf("exam %s has no score of %.80q", e.Name, name)
				}
			}

			e.Scores = slices.DeleteFunc(e.Scores, func(s client.ExamScore) bool {
				return len(args) > 1 && !slices.Contains(args[1:], s.Brain)
			})
			if err := conn.CheckExamFile(e, f.data.bytes); err != nil {
				return err
			}

			certified := make(map[abi.Digest]*gateway.Grade)
			for _, name := range certificates {
				module, grade, err := f.gradeCertificate(ctx, conn, e, name)
				certified[module] = grade
				if err != nil {
					return fmt.Errorf("%s: %w", display.Plain(name), err)
				}
			}

			return f.verifyScores(ctx, conn, e, certified)
		}),
	}

	f.add(c)
	c.Flags().Var(cli.AuthorFlag{Address: &by}, "examiner",
		"the examiner, if several have an exam of that name")
	c.Flags().StringArrayVar(&certificates, "certificate", nil,
		"`file` from \"cerberus seal prove\"; can be repeated")
	return c
}

// repeat grades an examined version again.
func (f *grader) repeat(ctx context.Context, conn *cli.Conn, ref string) (*gateway.Grade, error) {
	b, err := f.openClassifier(ctx, conn, ref)
	if err != nil {
		return nil, fmt.Errorf("the examined version must still be active: %w", err)
	}
	return f.grade(ctx, conn, ref, b)
}

// verifyScores goes on after a failure, since a version may have been retired.
func (f *grader) verifyScores(
	ctx context.Context, conn *cli.Conn, e *client.Exam, certified map[abi.Digest]*gateway.Grade,
) error {
	type outcome struct {
		client.ExamScore

		Result string `json:"result"`
	}

	var outcomes []outcome
	var wrong, failed error
	t := cli.NewTable("BRAIN", "MODULE", "RIGHT", "RESULT")
	for _, s := range e.Scores {
		got := certified[s.Module]
		result := "certified"
		var err error
		if got == nil {
			result = "verified"
			got, err = f.repeat(ctx, conn, s.Brain+"@"+s.Module.String())
		}

		switch {
		case err != nil:
			result, failed = "not repeated", errors.Join(failed, fmt.Errorf("%s: %w", s.Brain, err))
		case got.Rows != e.Rows || max(got.Right-s.Right, s.Right-got.Right) > got.Close:
			result, wrong = "differs", errors.Join(wrong, fmt.Errorf("%w: %s has %d of %d right, not %d "+
				"of %d; check whether the examiner used flags such as --label or --ignore",
				client.ErrVerification, s.Brain, got.Right, got.Rows, s.Right, e.Rows))
		case certified[s.Module] != nil && got.Right != s.Right:
			result = fmt.Sprintf("%d certified; the stated error allows the difference", got.Right)
		}

		outcomes = append(outcomes, outcome{s, result})
		t.Row(s.Brain, fmt.Sprintf("%.19s", s.Module), fmt.Sprint(s.Right, " of ", e.Rows), result)
	}

	conn.Progress.Done()
	if f.JSON {
		return cmp.Or(f.PrintJSON(outcomes), wrong, failed)
	}

	return cmp.Or(f.Printf("The file is that of exam %s by %s.\n", e.Name, e.Examiner),
		t.Print(f.Env), wrong, failed)
}
