package seal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/auditfiles"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
)

const challengeLong = `Challenge writes a request that the author of sealed trees answers with
"cerberus seal prove". ROWS is a table, and SCORES its result from "cerberus ask
--out". They can also be the JSON bodies of one call to "cerberus serve" and of
its reply. An exam needs --all and no SCORES. ROWS alone can be a directory of
"cerberus serve --record", or one quote in it.

The request DISCLOSES the selected rows to the author, but not their scores. They
never serve as controls again. Nothing is sent: pass the file on yourself.
Certificates are experimental; see docs/score/check-a-vendor.md.`

// challenger has the flags of "seal challenge".
type challenger struct {
	*cli.Env

	reading              cli.RowFlags
	rows                 []string
	sample               int
	all, yes             bool
	out, excerpt, module string
	author               abi.Address
}

func newChallenge(env *cli.Env) *cobra.Command {
	f := &challenger{Env: env}
	c := &cobra.Command{
		Use:   "challenge NAME ROWS [SCORES]",
		Short: "Ask a vendor to prove the scores of some rows (clients)",
		Long:  challengeLong, Args: cobra.RangeArgs(2, 3),
		Example: "  cerberus seal challenge risk known.csv known-scores.csv\n" +
			"  cerberus seal challenge risk today.csv scores.csv --row 17 --excerpt dispute\n" +
			"  cerberus seal challenge risk quotes",
	}

	c.RunE = env.WithStore(func(ctx context.Context, conn *cli.Conn, args []string) error {
		switch {
		case f.all && f.rows != nil || c.Flags().Changed("sample") && (f.all || f.rows != nil):
			return usage.Errorf("use only one of --sample, --row and --all")
		case f.sample < 1 || f.sample > certificate.RowsMax:
			return usage.Errorf("--sample must be from 1 to %d", certificate.RowsMax)
		case quotes.Is(args[1]) && len(args) == 3:
			return usage.Errorf("%s is a directory or a quote, and quotes need no SCORES",
				display.Plain(args[1]))
		case quotes.Is(args[1]):
			return f.runQuotes(ctx, conn, args[0], args[1])
		case len(args) < 3 && (!f.all || f.excerpt != ""):
			return usage.Errorf("name the scores after the rows: score them before the vendor sees any. " +
				"Only an existing directory or quote of `cerberus serve --record` needs none")
		}
		return f.run(ctx, conn, args[0], args[1], append(args, "")[2])
	})

	c.Flags().IntVar(&f.sample, "sample", 96, "disclose so many random rows")
	c.Flags().StringSliceVar(&f.rows, "row", nil, "disclose these rows instead, such as 17 or 3,20-25")
	c.Flags().BoolVar(&f.all, "all", false, "disclose all rows instead")
	c.Flags().StringVarP(&f.out, "out", "o", "", "file of the request (default: NAME.request)")
	c.Flags().StringVar(&f.excerpt, "excerpt", "",
		"new `directory` for just those rows and their scores")
	c.Flags().Var(cli.AuthorFlag{Address: &f.author}, "author",
		"the model's author (default: that of the seal)")
	c.Flags().StringVar(&f.module, "module", "",
		"module `file` of a version that is no longer offered")
	c.Flags().BoolVar(&f.yes, "yes", false, "do not ask for consent")
	f.reading.AddReading(c)
	return c
}

// challenged is the result of "seal challenge".
type challenged struct {
	File      string      `json:"file"`
	Request   abi.Digest  `json:"request"`
	Requester abi.Address `json:"requester"`
	Author    abi.Address `json:"author"`
	Module    abi.Digest  `json:"module"`
	Columns   []string    `json:"columns"`
	client.Selection
	// Quotes is nil for a table.
	Quotes *challengedQuotes `json:"quotes,omitempty"`
	// Unanswered has the earlier requests to the author that have no certificate.
	Unanswered []client.UnansweredRequest `json:"unanswered,omitempty"`
}

// disclosureText says what the author of a Brain learns from the request.
func (r *challenged) disclosureText(brain string) string {
	rows := "rows     " + audit.Ranges(r.Rows)
	if r.Quotes != nil { // Their numbers are random.
		rows = "quotes   " + r.Quotes.String()
	}

	return fmt.Sprintf("the request discloses %d of %d rows to %s, the author of %s, who may be able "+
		"to identify them\n  %s\n  columns  %s",
		len(r.Rows), r.TableRows, r.Author, brain, rows, display.Plain(strings.Join(r.Columns, ", ")))
}

func (f *challenger) run(ctx context.Context, conn *cli.Conn, ref, rows, scores string) error {
	files, err := auditfiles.Open(ctx, rows, scores)
	if err != nil {
		return err
	}
	defer files.Close()

	m, err := files.OpenModel(ctx, conn.Client, auditfiles.Version{
		Ref: ref, Author: f.author, ModuleFile: f.module,
	})
	if err != nil {
		return err
	}

	r, err := f.newResult(conn, m)
	if err != nil {
		return err
	}

	conn.Progress.Step("read the table")
	table, err := files.Table(ctx, m, f.reading.RowOptions)
	conn.Progress.Done()
	if err == nil {
		err = f.NoticeTable(table.Rows)
	}
	if err != nil {
		return err
	}

	r.Selection, err = f.selection(ctx, table)
	if err != nil {
		return err
	}

	excerpt, err := table.Excerpt(ctx, r.Rows)
	conn.Progress.Done()
	if err != nil {
		return err
	}

	r.Columns = m.Columns(table.Rows)
	return f.write(ctx, conn, m, r, excerpt.Requests, func() error {
		return auditfiles.WriteExcerpt(f.excerpt, excerpt)
	})
}

// newResult returns a result without rows, if its files can be created.
func (f *challenger) newResult(conn *cli.Conn, m *client.CommittedModel) (*challenged, error) {
	unanswered, err := m.Unanswered()
	if err != nil {
		return nil, err
	}
	for _, request := range unanswered {
		fmt.Fprintln(f.Err, "warning:", audit.UnansweredWarning(request))
	}

	r := &challenged{
		File: cmp.Or(f.out, m.Name()+".request"), Requester: conn.Address(), Author: m.Author,
		Module: m.Module(), Unanswered: unanswered,
	}
	return r, cmp.Or(checkNew(r.File), checkNew(f.excerpt))
}

// write asks for consent, and then writes the request for the selected rows, and any excerpt.
func (f *challenger) write(
	ctx context.Context, conn *cli.Conn, m *client.CommittedModel, r *challenged, requests [][]byte,
	writeExcerpt func() error,
) (err error) {
	if err := agree(f.Env, conn, f.yes, r.disclosureText(m.Name())); err != nil {
		return err
	}

	var file []byte
	file, r.Request, err = m.Challenge(ctx, r.Selection, requests)
	conn.Progress.Done()
	if err != nil {
		return err
	}

	err = userfile.Create(r.File, file, 0o600)
	if f.excerpt != "" {
		err = errors.Join(err, writeExcerpt())
	}
	if err != nil {
		return err
	}

	if f.JSON {
		return f.PrintJSON(r)
	}
	return f.Printf("wrote %s (%s), request %.19s by %s\nSend it to the vendor, who answers with "+
		"`cerberus seal prove`.\n",
		display.Plain(r.File), display.Kilobytes(int64(len(file))), r.Request, r.Requester)
}

// selection returns the rows that --all, --row or --sample selects.
func (f *challenger) selection(ctx context.Context, t *audit.Table) (client.Selection, error) {
	if f.all {
		return t.SelectAll(ctx)
	}
	if f.rows == nil {
		return t.SelectSample(ctx, f.sample)
	}

	var numbers []int
	for _, text := range f.rows {
		first, last, err := input.RowRange(text)
		if err != nil {
			return client.Selection{}, err
		}

		// One row more than the limit suffices to refuse a huge range.
		for i := range min(last-first, certificate.RowsMax) + 1 {
			numbers = append(numbers, first+i)
		}
	}
	return t.Select(numbers)
}
