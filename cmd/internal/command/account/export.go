package account

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/addressbook"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const exportLong = `Export prints the questions that finished in a month as CSV, one row per
question. With --by it prints totals instead, for example per payer or node.
Admins see all questions; other users see their own. With ADDRESS, only the
questions that the address asked, paid for or was paid for are included.

A row for a seal covers a session of many questions, which the column "questions"
counts as one. The column "rows" has the number that were paid for.

A payment that an admin corrected keeps its row. As in a statement, the refund
follows on the day of the correction: rows in the state "corrected", with
negative amounts. A refund names only the payer and the account that returned
the units, so the export for any other address omits it.

Work is a machine-independent measure of computation, so organisations that
share a cluster can split its cost by work, without using units.

The --names file is a table with the columns address and name. It never leaves
this machine. Addresses with the same name are totalled together.`

// exportFlags are the flags of export.
type exportFlags struct {
	month, names, separator string
	by                      []string
}

func newExport(env *cli.Env) *cobra.Command {
	f := new(exportFlags)
	c := &cobra.Command{
		Use: "export [ADDRESS]", Short: "Export a month's questions or totals as CSV",
		Long: exportLong, Args: cobra.MaximumNArgs(1),
		Example: "  cerberus account export --month 2026-12 >december.csv\n" +
			"  cerberus account export --month 2026-12 --by payer,node --names sites.csv >december.csv\n" +
			"  cerberus account export --by payer,brain >invoices.csv",
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		e, err := newExporter(env, f, time.Now())
		if err != nil {
			return err
		}

		req := &cerberusv1.ListReceiptsRequest{}
		if len(args) > 0 {
			who, err := abi.ParseAddress(args[0])
			if err != nil {
				return usage.Wrap(err)
			}
			req.Address = who[:]
		}

		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			return e.run(ctx, conn, req)
		})(c, nil)
	}

	env.AddWait(c)
	env.AddStale(c)
	c.Flags().StringVar(&f.month, "month", "", "month, such as 2026-12 (default: the current month)")
	c.Flags().StringSliceVar(&f.by, "by", nil,
		"print totals grouped by any of: "+strings.Join(billing.GroupNames(), ", "))
	c.Flags().StringVar(&f.names, "names", "", "CSV file that maps addresses to names")
	c.Flags().StringVar(&f.separator, "separator", ",",
		"field separator; ';' also selects decimal commas")

	// This fails only for a flag that does not exist or has a completion already.
	_ = c.RegisterFlagCompletionFunc("by",
		cobra.FixedCompletions(billing.GroupNames(), cobra.ShellCompDirectiveNoFileComp))
	return c
}

// An exporter prints the questions of a month.
type exporter struct {
	*cli.Env
	billing.Export

	month billing.Month
	// now is when the command began.
	now       time.Time
	by        billing.Grouping
	separator string
}

func newExporter(env *cli.Env, f *exportFlags, now time.Time) (*exporter, error) {
	if f.separator == "" {
		return nil, usage.Errorf("--separator must be a comma, a semicolon or a tab")
	}
	if err := cli.CheckSheet("separator", f.separator); err != nil {
		return nil, err
	}

	month, err := parseMonth(f.month, now)
	if err != nil {
		return nil, err
	}

	by, err := billing.ParseGrouping(f.by)
	if err != nil {
		return nil, err
	}

	var names addressbook.Book
	if f.names != "" {
		names, err = addressbook.Read(f.names)
		if err != nil {
			return nil, err
		}
	}

	e := &exporter{Env: env, month: month, now: now, by: by, separator: f.separator}
	e.Name = names.Of
	return e, nil
}

func (e *exporter) run(
	ctx context.Context, conn *cli.Conn, req *cerberusv1.ListReceiptsRequest,
) error {
	if err := e.Learn(ctx, admin.New(conn.Client)); err != nil {
		return err
	}
	e.Receipts = admin.New(conn.Client).BookedReceipts

	conn.Progress.Done()
	e.warnOfOpenSessions()

	if len(e.by) > 0 {
		return e.sums(ctx, req)
	}
	return e.rows(ctx, req)
}

// warnOfOpenSessions says that the export may lack answered rows. It does so even if all nodes seem
// alive, because the leader takes seconds to notice a crash.
func (e *exporter) warnOfOpenSessions() {
	switch {
	case !e.now.Before(e.month.End):
		// A session is dated by its booking, so a month that has ended cannot gain one.
	case len(e.Silent) > 0:
		fmt.Fprintf(e.Err, "warning: this export omits any sessions that are still open at nodes that "+
			"do not respond (%s); restart them before those sessions expire, in under an hour, and "+
			"export again\n", strings.Join(e.Silent, ", "))
	case !e.Quiet:
		fmt.Fprintln(e.Err, "note: the month has not ended, and the rows of the last minutes may not "+
			"be booked yet")
	}
}

// newSheet begins a table; with JSON it prints nothing.
func (e *exporter) newSheet(headers ...string) *billing.Sheet {
	out := e.Out
	if e.JSON {
		out = io.Discard
	}
	return billing.NewSheet(out, rune(e.separator[0]), headers...)
}

// rows prints a row for each question, oldest first.
func (e *exporter) rows(ctx context.Context, req *cerberusv1.ListReceiptsRequest) error {
	all := []*billing.Question{}
	w := e.newSheet(billing.Heads()...)
	err := e.Days(ctx, req, e.month, e.now, func(list []*billing.Question) error {
		if e.JSON {
			all = append(all, list...)
			return nil
		}
		for _, q := range list {
			w.Row(q.Cells()...)
		}
		return nil
	})
	if err != nil {
		return err
	}

	if e.JSON {
		return e.PrintJSON(all)
	}
	return w.End()
}

// sums prints a row for each group.
func (e *exporter) sums(ctx context.Context, req *cerberusv1.ListReceiptsRequest) error {
	totals, err := e.Totals(ctx, req, e.month, e.by)
	if err != nil {
		return err
	}
	if e.JSON {
		return e.PrintJSON(totals)
	}

	w := e.newSheet(e.by.Heads()...)
	for _, t := range totals {
		w.Row(t.Cells()...)
	}
	return w.End()
}
