package exam

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/exams"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

const verifyLong = `Verify checks that a file is that of an open exam, and repeats all scores, or
those of the named Brains. It needs the examiner's flags for reading the file.
It exits with 4 if the file or a score differs. The score of a sealed Brain may
differ by the rows whose label its rounding could change.

With --certificate, sealed trees are not asked, so you need no quota. The
examiner requests it with "cerberus seal challenge BRAIN ROWS.csv --all".`

func newVerify(env *cli.Env) *cobra.Command {
	f := &grader{Env: env}
	var by abi.Address
	var certificates []string
	c := &cobra.Command{
		Use: "verify EXAM --data ROWS.csv [BRAIN...]", Short: "Repeat the scores of an open exam",
		Example: "  cerberus exam verify reviews --data hidden.csv",
		Long:    verifyLong, Args: cobra.MinimumNArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			e, err := exams.Find(ctx, conn.Client, args[0], by)
			if err != nil {
				return err
			}

			v, err := exams.NewVerification(conn.Client, e, f.data.bytes, args[1:])
			if err != nil {
				return err
			}

			for _, name := range certificates {
				if err := v.AddCertificate(ctx, name, f.rows.RowOptions); err != nil {
					return fmt.Errorf("%s: %w", display.Plain(name), err)
				}
			}

			outcomes, err := v.Run(func(ref string) (*gateway.Grade, error) {
				return f.repeat(ctx, conn, ref)
			})
			conn.Progress.Done()
			return cmp.Or(printOutcomes(env, e, outcomes), err)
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

// outcomeView is the JSON form of a repeated score.
type outcomeView struct {
	admin.ExamScore

	Result string `json:"result"`
}

func printOutcomes(env *cli.Env, e *admin.Exam, outcomes []exams.Outcome) error {
	var views []outcomeView
	for _, o := range outcomes {
		views = append(views, outcomeView{o.Score, verdictText(o)})
	}
	if env.JSON {
		return env.PrintJSON(views)
	}

	t := cli.NewTable("BRAIN", "MODULE", "RIGHT", "RESULT")
	for _, v := range views {
		t.Row(v.Brain, fmt.Sprintf("%.19s", v.Module), fmt.Sprint(v.Right, " of ", e.Rows), v.Result)
	}
	return cmp.Or(env.Printf("The file is that of exam %s by %s.\n", e.Name, e.Examiner), t.Print(env))
}

func verdictText(o exams.Outcome) string {
	switch o.Verdict {
	case exams.Verified:
		return "verified"
	case exams.Certified:
		return "certified"
	case exams.CertifiedNearly:
		return fmt.Sprintf("%d certified; the stated error allows the difference", o.Grade.Right)
	case exams.Differs:
		return "differs"
	default:
		return "not repeated"
	}
}
