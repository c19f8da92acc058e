package exam

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const evalLong = `Eval runs every row through a Brain twice: encrypted, and through the plaintext
equivalent of the registered Program. It prints both accuracies, their
agreement, and latency percentiles for each phase.

The data is a CSV file or an xlsx workbook whose header names the Brain's
fields, or JSON objects such as {"text": "…", "label": "…"}. The expected
answers are in the column "label", or the one that --label names. Rows that the
Brain rejects are counted and skipped. With --original the answers are also
compared with those of another model, such as the one that the Brain was
imported from.`

func NewEval(env *cli.Env) *cobra.Command {
	var (
		opts   client.OpenOptions
		data   string
		limit  int
		attest cli.AttestFlag
		table  cli.RowFlags
		pay    cli.PaymentFlags
	)

	c := &cobra.Command{
		Use:               "eval BRAIN --data ROWS.csv",
		Annotations:       cli.UsualFlags("data", "label", "limit", "together", "attest"),
		Short:             "Compare a Brain's encrypted and plaintext answers on a data set",
		Long:              evalLong,
		Example:           "  cerberus eval sentiment --data reviews.csv --label sentiment",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: env.CompleteBrains,
		RunE: func(c *cobra.Command, args []string) (err error) {
			if data == "" || limit < 0 {
				return usage.Errorf("--data FILE is required, and --limit must not be negative")
			}

			opts.Attest, err = attest.Mode()
			if err != nil {
				return err
			}

			opts.Payment, err = pay.Payment()
			if err != nil {
				return err
			}

			rows, err := os.Open(data)
			if err != nil {
				return usage.Errorf("open rows: %w", err)
			}
			defer func() { err = errors.Join(err, rows.Close()) }()

			conn, err := env.OpenReady(c.Context())
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, conn.Shutdown(c.Context())) }()

			if attest.Word == "" && !opts.Outsource {
				opts.Attest, err = attestRows(c.Context(), conn, args[0])
				if err != nil {
					return err
				}
			}

			brain, err := env.OpenBrain(c.Context(), conn, args[0], opts)
			if err != nil {
				return err
			}

			table.Limit = limit
			return eval(c.Context(), env, conn, brain, rows, &table)
		},
	}

	env.AddWait(c)
	c.Flags().StringVar(&data, "data", "", "file of rows, as CSV, xlsx or JSON (required)")
	c.Flags().IntVar(&limit, "limit", 0, "ask at most this many rows; 0 means all")
	c.Flags().StringVar(&opts.Key, "key", client.DefaultKey, "name of the secret key")
	c.Flags().StringVar(&table.Label, "label", "", "column of expected answers (default: label)")
	c.Flags().StringVar(&table.Original, "original", "",
		"column of another model's answers, for comparison")
	table.Add(c)
	pay.Add(c)
	cli.AddOutsource(c, &opts.Outsource)
	env.AddRegions(c, &opts.Regions)
	cli.AddGuestTime(c, &opts.GuestTime)
	attest.Add(c, "", " (default: none; later or rerun if the Brain needs it)")
	env.AddDevelopment(c)
	return c
}

// eval reads a table, asks about its rows and prints how many answers are right.
func eval(
	ctx context.Context, env *cli.Env, conn *cli.Conn, brain *client.Brain, file io.Reader,
	f *cli.RowFlags,
) error {
	table, err := brain.ReadRows(file, f.RowOptions)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	if err := errors.Join(env.ShowPublicFields(conn, brain), env.NoticeTable(table)); err != nil {
		return err
	}

	tasks, err := brain.Tasks(ctx, table)
	if err != nil {
		return err
	}

	brain, err = conn.Gateway.Pay(ctx, brain, tasks, nil)
	if err != nil {
		return err
	}

	report, err := brain.EvalRows(ctx, table, func(done int) {
		conn.Progress.Event(client.Event{Phase: fmt.Sprintf("row %d", done)})
	})
	if err != nil {
		return err
	}

	conn.Progress.Done()
	if env.JSON {
		err = env.PrintJSON(report)
	} else {
		err = printReport(env, report)
	}
	return errors.Join(err, f.Unanswered(len(report.Refused), len(table.List)))
}

func printReport(env *cli.Env, r *client.EvalReport) error {
	score := fmt.Sprintf("accuracy plain      %.2f %%\naccuracy encrypted  %.2f %%\n"+
		"agreement           %.2f %%\n", 100*r.AccuracyPlain, 100*r.AccuracyEncrypted, 100*r.Agreement)
	if n := r.Number; n != nil {
		score = fmt.Sprintf(
			"errors of           %s\nmean, plain         %.6g\nmean, encrypted     %.6g\n"+
				"rms, plain          %.6g\nrms, encrypted      %.6g\nR2, plain           %.4f\n"+
				"R2, encrypted       %.4f\nplain or encrypted  differ by at most %.2g\n",
			n.Name, n.MeanErrorPlain, n.MeanErrorEncrypted, n.RMSErrorPlain, n.RMSErrorEncrypted,
			n.R2Plain, n.R2Encrypted, n.DifferenceMax)
	}

	if o := r.Original; o != nil && r.Number != nil {
		score += fmt.Sprintf("from the original   %.2g on average, at most %.2g\n", o.DifferenceMean,
			o.DifferenceMax)
	} else if o != nil {
		score += fmt.Sprintf("as the original     %.2f %% of %d rows\n", 100*o.AgreementEncrypted, o.Rows)
	}
	if r.Price != "" {
		score += fmt.Sprintf("price               %s units\n", r.Price)
	}

	err := env.Printf("rows                %d\n%supload, at most     %s\n", r.Rows, score,
		display.Kilobytes(r.UploadBytesMax))
	if err != nil {
		return err
	}

	if len(r.Refused) > 0 {
		if err := env.Printf("refused             %d\n", len(r.Refused)); err != nil {
			return err
		}
		for _, row := range r.Refused {
			if err := env.Printf("  line %d: %s\n", row.Line, display.Plain(row.Reason)); err != nil {
				return err
			}
		}
	}

	if len(r.Unanswered) > 0 {
		if err := env.Printf("never answered      %q\n", r.Unanswered); err != nil {
			return err
		}
	}

	phases := make([]string, 0, len(r.Timings))
	for p := range r.Timings {
		phases = append(phases, p)
	}

	slices.Sort(phases)
	if err := env.Printf("%-10s %10s %10s\n", "ms", "p50", "p95"); err != nil {
		return err
	}

	for _, p := range phases {
		if err := env.Printf("%-10s %10.2f %10.2f\n", p, r.Timings[p].P50, r.Timings[p].P95); err != nil {
			return err
		}
	}

	return nil
}

// attestRows returns the default mode of eval. It asks for no proof unless the Brain's price is
// paid on one, and does not wait for it then. A Brain without proofs is rerun.
func attestRows(ctx context.Context, conn *cli.Conn, ref string) (client.AttestMode, error) {
	brain, err := conn.Describe(ctx, ref)
	switch {
	case err != nil:
		return "", err
	case brain.Sealed(): // eval refuses it for want of the model
		return client.AttestDefault, nil
	case brain.Manifest().NeedsRerun():
		return client.AttestRerun, nil
	case brain.Price() == "":
		return client.AttestNone, nil
	}

	n, err := conn.Network(ctx)
	if err != nil {
		return "", err
	}
	if n.GetTerms().GetPaidOn() == cerberusv1.PaidOn_PAID_ON_PROOF {
		return client.AttestLater, nil
	}
	return client.AttestNone, nil
}
