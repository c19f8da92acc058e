package exam

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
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

// NewEval returns the command "cerberus eval".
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
				opts.Attest, err = defaultAttestMode(c.Context(), conn, args[0])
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
	attest.Add(c, "", " (default: rerun, or wait if the price needs a proof)")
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

	err = gateway.NoteSaving(ctx, brain, table.Stream(), tasks, func(s gateway.Saving) error {
		return env.NoticeLine(s.Text("--together"))
	})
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

// defaultAttestMode returns the default of --attest. A rerun spares the cluster a proof for each
// row, unless the Brain's price is paid on one.
func defaultAttestMode(
	ctx context.Context, conn *cli.Conn, ref string,
) (client.AttestMode, error) {
	brain, err := conn.Describe(ctx, ref)
	switch {
	case err != nil:
		return "", err
	case brain.Sealed(): // eval refuses it for want of the model
		return client.AttestDefault, nil
	case brain.Manifest().NeedsRerun() || brain.Price() == "":
		return client.AttestRerun, nil
	}

	n, err := admin.New(conn.Client).Network(ctx)
	if err != nil {
		return "", err
	}
	if n.GetTerms().GetPaidOn() == cerberusv1.PaidOn_PAID_ON_PROOF {
		return client.AttestDefault, nil
	}
	return client.AttestRerun, nil
}
