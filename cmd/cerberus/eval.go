package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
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

func newEval(g *globals) *cobra.Command {
	var (
		opts   client.OpenOptions
		data   string
		limit  int
		attest attestFlag
		table  rowFlags
		pay    paymentFlags
	)
	c := &cobra.Command{
		Use:               "eval BRAIN --data ROWS.csv",
		Annotations:       usualFlags("data", "label", "limit", "together", "attest"),
		Short:             "Compare a Brain's encrypted and plaintext answers on a data set",
		Long:              evalLong,
		Example:           "  cerberus eval sentiment --data reviews.csv --label sentiment",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: g.completeBrains,
		RunE: func(c *cobra.Command, args []string) (err error) {
			if data == "" || limit < 0 {
				return usage.Errorf("--data FILE is required, and --limit must not be negative")
			}
			if opts.Attest, err = attest.mode(); err != nil {
				return err
			}
			if opts.Payment, err = pay.payment(); err != nil {
				return err
			}
			rows, err := os.Open(data)
			if err != nil {
				return usage.Errorf("open rows: %w", err)
			}
			defer func() { err = errors.Join(err, rows.Close()) }()
			o, err := g.openReady(c.Context())
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, o.close(c.Context())) }()
			if attest.word == "" && !opts.Outsource {
				if opts.Attest, err = attestRows(c.Context(), o, args[0]); err != nil {
					return err
				}
			}
			brain, err := g.openBrain(c.Context(), o, args[0], opts)
			if err != nil {
				return err
			}
			table.Limit = limit
			return g.eval(c.Context(), o, brain, rows, &table)
		},
	}
	g.addWait(c)
	c.Flags().StringVar(&data, "data", "", "file of rows, as CSV, xlsx or JSON (required)")
	c.Flags().IntVar(&limit, "limit", 0, "ask at most this many rows; 0 means all")
	c.Flags().StringVar(&opts.Key, "key", client.DefaultKey, "name of the secret key")
	c.Flags().StringVar(&table.Label, "label", "", "column of expected answers (default: label)")
	c.Flags().StringVar(&table.Original, "original", "",
		"column of another model's answers, for comparison")
	table.add(c)
	pay.add(c)
	addOutsource(c, &opts.Outsource)
	g.addRegions(c, &opts.Regions)
	addGuestTime(c, &opts.GuestTime)
	attest.add(c, "", " (default: none; later or rerun if the Brain needs it)")
	g.addDevelopment(c)
	return c
}

// eval reads a table, asks about its rows and prints how many answers are right.
func (g *globals) eval(
	ctx context.Context, o *opened, brain *client.Brain, file io.Reader, f *rowFlags,
) error {
	table, err := brain.ReadRows(file, f.RowOptions)
	if err != nil {
		return err
	}
	o.progress.done()
	if err := errors.Join(g.showPublicFields(o, brain), g.noticeTable(table)); err != nil {
		return err
	}
	tasks, err := brain.Tasks(ctx, table)
	if err != nil {
		return err
	}
	if brain, err = o.gateway.Pay(ctx, brain, tasks, nil); err != nil {
		return err
	}
	report, err := brain.EvalRows(ctx, table, func(done int) {
		o.progress.event(client.Event{Phase: fmt.Sprintf("row %d", done)})
	})
	if err != nil {
		return err
	}
	o.progress.done()
	if g.json {
		err = g.printJSON(report)
	} else {
		err = g.printReport(report)
	}
	return errors.Join(err, f.unanswered(len(report.Refused), len(table.List)))
}

// showPublicFields tells, before anything is sent, what of every row will leave the machine
// in clear.
func (g *globals) showPublicFields(o *opened, brain *client.Brain) error {
	if g.quiet {
		return nil
	}
	var names []string
	for _, f := range brain.Manifest().PublicFields() {
		names = append(names, f.Name)
	}
	o.progress.done()
	return g.notice(names)
}

func (g *globals) printReport(r *client.EvalReport) error {
	score := fmt.Sprintf("accuracy plain      %.2f %%\naccuracy encrypted  %.2f %%\n"+
		"agreement           %.2f %%\n", 100*r.AccuracyPlain, 100*r.AccuracyEncrypted, 100*r.Agreement)
	if n := r.Number; n != nil {
		score = fmt.Sprintf("errors of           %s\nmean, plain         %.6g\nmean, encrypted     %.6g\n"+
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
	err := g.printf("rows                %d\n%supload, at most     %s\n", r.Rows, score,
		display.Kilobytes(r.UploadBytesMax))
	if err != nil {
		return err
	}
	if len(r.Refused) > 0 {
		if err := g.printf("refused             %d\n", len(r.Refused)); err != nil {
			return err
		}
		for _, row := range r.Refused {
			if err := g.printf("  line %d: %s\n", row.Line, display.Plain(row.Reason)); err != nil {
				return err
			}
		}
	}
	if len(r.Unanswered) > 0 {
		if err := g.printf("never answered      %q\n", r.Unanswered); err != nil {
			return err
		}
	}
	phases := make([]string, 0, len(r.Timings))
	for p := range r.Timings {
		phases = append(phases, p)
	}
	slices.Sort(phases)
	if err := g.printf("%-10s %10s %10s\n", "ms", "p50", "p95"); err != nil {
		return err
	}
	for _, p := range phases {
		if err := g.printf("%-10s %10.2f %10.2f\n", p, r.Timings[p].P50, r.Timings[p].P95); err != nil {
			return err
		}
	}
	return nil
}
