package seal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/auditfiles"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
)

const sealChallengeLong = `Challenge writes a request that the author of sealed trees answers with
"cerberus seal prove". ROWS is a table, and SCORES its result from "cerberus ask
--out". They can also be the JSON bodies of one call to "cerberus serve" and of
its reply. An exam needs --all and no SCORES.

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

func newSealChallenge(env *cli.Env) *cobra.Command {
	f := &challenger{Env: env}
	c := &cobra.Command{
		Use:   "challenge NAME ROWS [SCORES]",
		Short: "Ask a vendor to prove the scores of some rows (clients)",
		Long:  sealChallengeLong, Args: cobra.RangeArgs(2, 3),
		Example: "  cerberus seal challenge risk known.csv known-scores.csv\n" +
			"  cerberus seal challenge risk today.csv scores.csv --row 17 --excerpt dispute",
	}

	c.RunE = env.WithStore(func(ctx context.Context, conn *cli.Conn, args []string) error {
		switch {
		case f.all && f.rows != nil || c.Flags().Changed("sample") && (f.all || f.rows != nil):
			return usage.Errorf("use only one of --sample, --row and --all")
		case f.sample < 1 || f.sample > certificate.RowsMax:
			return usage.Errorf("--sample must be from 1 to %d", certificate.RowsMax)
		case len(args) < 3 && (!f.all || f.excerpt != ""):
			return usage.Errorf("name the scores after the rows: score them before the vendor sees any")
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
}

func (f *challenger) run(ctx context.Context, conn *cli.Conn, ref, rows, scores string) error {
	files, err := auditfiles.Open(ctx, rows, scores)
	defer files.Close()
	if err != nil {
		return err
	}

	m, err := f.openModel(ctx, conn, ref, files.Module(ctx))
	if err != nil {
		return err
	}

	r := challenged{
		File: cmp.Or(f.out, m.Name()+".request"), Requester: conn.Address(), Author: m.Author,
		Module: m.Module(),
	}

	if err := cmp.Or(checkNew(r.File), checkNew(f.excerpt)); err != nil {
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
	if err := agree(f.Env, conn, f.yes,
		fmt.Sprintf("the request discloses %d of %d rows to %s, the author "+
			"of %s, who may be able to identify them\n  rows     %s\n  columns  %s", len(r.Rows),
			r.TableRows,
			m.Author,
			m.Name(), audit.Ranges(r.Rows), display.Plain(strings.Join(r.Columns, ", ")))); err != nil {
		return err
	}

	var file []byte
	file, r.Request, err = m.Challenge(ctx, r.Selection, excerpt.Requests)
	conn.Progress.Done()
	if err != nil {
		return err
	}

	if err := errors.Join(userfile.Create(r.File, file, 0o600), f.writeExcerpt(excerpt)); err != nil {
		return err
	} else if f.JSON {
		return f.PrintJSON(r)
	}

	return f.Printf("wrote %s (%s), request %.19s by %s\nSend it to the vendor, who answers with "+
		"`cerberus seal prove`.\n", display.Plain(r.File), display.Kilobytes(int64(len(file))), r.Request,
		r.Requester)
}

// openModel opens the version that the flags or the scores name, and otherwise the current one.
func (f *challenger) openModel(
	ctx context.Context, conn *cli.Conn, ref, scored string,
) (*client.CommittedModel, error) {
	if f.module == "" {
		if _, err := abi.ParseDigest(scored); err == nil && !strings.Contains(ref, "@") {
			ref += "@" + scored
		}
		return conn.OpenCommitted(ctx, ref, client.SealOptions{Author: f.author})
	}

	module, err := userfile.Read(f.module, abi.ModuleBytesMax)
	if err != nil {
		return nil, err
	}

	// The file may come from the vendor, so the buyer's own records must identify it.
	_, pin, _ := strings.Cut(ref, "@")
	if f.author.IsZero() || cmp.Or(pin, scored) != abi.SumDigest(module).String() {
		return nil,
			usage.Errorf("--module needs --author, and must have the digest in the scores' column " +
				"\"module\" or in NAME@DIGEST")
	}
	return conn.LoadCommitted(ctx, module, f.author)
}

func (f *challenger) selection(
	ctx context.Context, t *audit.Table,
) (s client.Selection, err error) {
	s = client.Selection{TableRows: t.Rows.Len(), Sampled: f.rows == nil && !f.all}
	for _, text := range f.rows {
		first, last, err := input.RowRange(text)
		if err != nil {
			return s, err
		}
		for i := range min(last-first, certificate.RowsMax) + 1 {
			s.Rows = append(s.Rows, first+i)
		}
	}

	if s.Sampled {
		s.Rows, err = t.Sample(ctx, f.sample)
	} else if f.all {
		s.Rows, err = t.Sample(ctx, certificate.RowsMax+1)
	}

	slices.Sort(s.Rows)
	s.Rows = slices.Compact(s.Rows)
	if err == nil && (s.Rows == nil || len(s.Rows) > certificate.RowsMax) {
		err = usage.Errorf("a request has 1 to %d rows; select them with --sample or --row",
			certificate.RowsMax)
	}
	return s, err
}

func (f *challenger) writeExcerpt(e *audit.Excerpt) error {
	if f.excerpt == "" {
		return nil
	}
	rows, scores, err := e.Files()
	if err = cmp.Or(err, os.Mkdir(f.excerpt, 0o700)); err != nil {
		return err
	}
	return errors.Join(userfile.Create(filepath.Join(f.excerpt, "rows.jsonl"), rows, 0o600),
		userfile.Create(filepath.Join(f.excerpt, "scores.jsonl"), scores, 0o600))
}
