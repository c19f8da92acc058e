package account

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/addressbook"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const accountExportLong = `Export prints the questions that finished in a month as CSV, one row per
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

func newAccountExport(env *cli.Env) *cobra.Command {
	f := new(exportFlags)
	c := &cobra.Command{
		Use: "export [ADDRESS]", Short: "Export a month's questions or totals as CSV",
		Long: accountExportLong, Args: cobra.MaximumNArgs(1),
		Example: "  cerberus account export --month 2026-12 >december.csv\n" +
			"  cerberus account export --month 2026-12 --by payer,node --names sites.csv >december.csv\n" +
			"  cerberus account export --by payer,brain >invoices.csv",
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		e, err := newExport(env, f, time.Now())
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
	c.Flags().StringSliceVar(&f.by, "by", nil, "print totals grouped by any of: "+
		strings.Join(groupNames(), ", "))
	c.Flags().StringVar(&f.names, "names", "", "CSV file that maps addresses to names")
	c.Flags().StringVar(&f.separator, "separator", ",",
		"field separator; ';' also selects decimal commas")
	// It fails for a flag that is not there or has a completion already.
	_ = c.RegisterFlagCompletionFunc("by",
		cobra.FixedCompletions(groupNames(), cobra.ShellCompDirectiveNoFileComp))
	return c
}

// group is something that sums can be for.
type group struct {
	name string
	of   func(*billing.Question) string
}

func groups() []group {
	return []group{
		{"payer", func(b *billing.Question) string { return b.Payer }},
		{"client", func(b *billing.Question) string { return b.Client }},
		{"node", func(b *billing.Question) string { return b.Node }},
		{"region", func(b *billing.Question) string { return b.Region }},
		{"brain", func(b *billing.Question) string { return b.Brain }},
		{"version", func(b *billing.Question) string { return b.Version }},
		{"day", func(b *billing.Question) string {
			return b.Ended[:min(len(b.Ended), len(time.DateOnly))]
		}},
		{"state", func(b *billing.Question) string { return b.State }},
		{"reason", func(b *billing.Question) string { return b.Reason }},
	}
}

func groupNames() []string {
	var list []string
	for _, g := range groups() {
		list = append(list, g.name)
	}
	return list
}

// export prints a month.
type export struct {
	*cli.Env
	billing.Export

	month billing.Month
	// now is when it began.
	now       time.Time
	names     addressbook.Book
	by        []group
	separator string
}

func newExport(env *cli.Env, f *exportFlags, now time.Time) (*export, error) {
	e := &export{Env: env, now: now, separator: f.separator}
	if e.separator == "" {
		return nil, usage.Errorf("--separator must be a comma, a semicolon or a tab")
	}
	if err := cli.CheckSheet("separator", e.separator); err != nil {
		return nil, err
	}

	var err error
	e.month, err = parseMonth(f.month, now)
	if err != nil {
		return nil, err
	}

	for _, name := range f.by {
		at := slices.Index(groupNames(), strings.TrimSpace(name))
		if at < 0 {
			return nil, usage.Errorf("cannot group by %.20q: choose %s", name,
				strings.Join(groupNames(), ", "))
		}
		e.by = append(e.by, groups()[at])
	}

	if f.names != "" {
		e.names, err = addressbook.Read(f.names)
	}

	e.Name = e.names.Of
	return e, err
}

func (e *export) run(
	ctx context.Context, conn *cli.Conn, req *cerberusv1.ListReceiptsRequest,
) error {
	if err := e.Learn(ctx, conn); err != nil {
		return err
	}
	e.Receipts = conn.BookedReceipts
	conn.Progress.Done()
	e.warnOfOpenSessions()

	if len(e.by) > 0 {
		return e.sums(ctx, req)
	}
	return e.rows(ctx, req)
}

// warnOfOpenSessions says that the export may lack answered rows. It does so even if all nodes seem
// alive, because the leader takes seconds to notice a crash.
func (e *export) warnOfOpenSessions() {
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
func (e *export) newSheet(headers ...string) *billing.Sheet {
	out := e.Out
	if e.JSON {
		out = io.Discard
	}
	return billing.NewSheet(out, rune(e.separator[0]), headers...)
}

// rows prints a row for each question, oldest first.
func (e *export) rows(ctx context.Context, req *cerberusv1.ListReceiptsRequest) error {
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

// total are the sums of a group.
type total struct {
	// Of has the values that the questions share, by the names of --by.
	Of        map[string]string `json:"of"`
	Questions uint64            `json:"questions"`
	Done      uint64            `json:"done"`
	Proven    uint64            `json:"proven"`
	Refunded  uint64            `json:"refunded"`
	Work      uint64            `json:"work"`
	billing.Shares
	// Rows counts the questions to seals that were paid for.
	Rows int64 `json:"rows"`

	key []string
}

func (t *total) add(b *billing.Question) error {
	if b.State != billing.StateCorrected {
		t.Questions++
	}
	if b.State == "done" || b.State == billing.StateCalls {
		t.Done++
	}
	if b.Proof == "accepted" {
		t.Proven++
	}

	if b.Refunded {
		t.Refunded++
	}

	t.Rows += b.Rows
	t.Work += b.Work
	if t.Work < b.Work {
		return fmt.Errorf("the total work of %s overflows; use a finer grouping with --by",
			strings.Join(t.key, ", "))
	}

	for i, q := range t.All() {
		if err := q.Add(*b.All()[i]); err != nil {
			return err
		}
	}

	return nil
}

// sums prints a row for each group.
func (e *export) sums(ctx context.Context, req *cerberusv1.ListReceiptsRequest) error {
	found := make(map[string]*total)
	list := []*total{}
	err := e.Each(ctx, req, e.month.Begin, e.month.End, func(b *billing.Question) error {
		key := make([]string, len(e.by))
		for i, by := range e.by {
			key[i] = by.of(b)
		}

		id := strings.Join(key, "\x00")
		t := found[id]
		if t == nil {
			t = &total{Of: make(map[string]string), key: key}
			for i, by := range e.by {
				t.Of[by.name] = key[i]
			}
			for _, q := range t.All() {
				*q = "0"
			}
			found[id] = t
			list = append(list, t)
		}

		return t.add(b)
	})
	if err != nil {
		return err
	}

	slices.SortFunc(list, func(a, b *total) int { return slices.Compare(a.key, b.key) })
	if e.JSON {
		return e.PrintJSON(list)
	}

	var headers []string
	for _, by := range e.by {
		headers = append(headers, by.name)
	}

	w := e.newSheet(append(headers, "questions", "done", "proven", "refunded", "work",
		"price", "to_miner", "to_validators", "to_owner", "to_fund", "rows")...)
	for _, t := range list {
		var cells []any
		for _, k := range t.key {
			cells = append(cells, k)
		}
		w.Row(append(cells, t.Questions, t.Done, t.Proven, t.Refunded, t.Work, t.Price, t.ToMiner,
			t.ToValidators, t.ToOwner, t.ToFund, t.Rows)...)
	}

	return w.End()
}
