package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// rowFlags are the flags of the commands that read tables.
type rowFlags struct {
	client.RowOptions

	strict bool
}

func (f *rowFlags) add(c *cobra.Command) {
	f.addReading(c)
	c.Flags().BoolVar(&f.Together, "together", false,
		"batch rows into one task, with one proof and one price (default for seals)")
	c.Flags().BoolVar(&f.strict, "strict", false, "exit with status 6 if any row has no answer")
}

// addReading adds the flags that say how to read the table.
func (f *rowFlags) addReading(c *cobra.Command) {
	c.Flags().Var(columnsFlag{&f.Columns}, "column", "read a field from a column of another name")
	c.Flags().StringSliceVar(&f.Ignore, "ignore", nil,
		"columns to leave out of the request")
	c.Flags().StringVar(&f.Decimal, "decimal", "",
		"decimal separator, \".\" or \",\" (default: detected)")
	addFileFlags(c, &f.Encoding, &f.Sheet)
}

// addFileFlags adds the flags that say where in a file the table is.
func addFileFlags(c *cobra.Command, encoding, sheet *string) {
	c.Flags().StringVar(encoding, "encoding", "", "encoding of a non-UTF-8 file (default: detected)")
	c.Flags().StringVar(sheet, "sheet", "", "sheet of a workbook (default: detected)")
}

// columnsFlag collects the values of --column. A column's name can contain commas, so the flag is
// repeated.
type columnsFlag struct{ columns *map[string]string }

// Set implements pflag.Value.
func (f columnsFlag) Set(text string) error {
	field, column, _ := strings.Cut(ingest.Normal(text), "=")
	if field == "" || column == "" {
		return errors.New("write FIELD=COLUMN, such as text=review")
	}
	if _, twice := (*f.columns)[field]; twice {
		return fmt.Errorf("%.80q already has a column", field)
	}
	if *f.columns == nil {
		*f.columns = make(map[string]string)
	}
	(*f.columns)[field] = column
	return nil
}

// String implements pflag.Value.
func (columnsFlag) String() string { return "" }

// Type implements pflag.Value.
func (columnsFlag) Type() string { return "FIELD=COLUMN" }

// unanswered returns the error of --strict if rows have no answer.
func (f *rowFlags) unanswered(refused, rows int) error {
	if !f.strict || refused == 0 {
		return nil
	}
	return fmt.Errorf("%w for %d of %d rows", gateway.ErrRow, refused, rows)
}

// isTable reports whether a request is a file of many: by its name, or else by what is in it.
func isTable(brain *client.Brain, r request) bool {
	switch strings.ToLower(filepath.Ext(r.file)) {
	case ".csv", ".tsv", ".tab", ".jsonl", ".ndjson", ".xlsx", ".xlsm", ".xls":
		return true
	}
	return r.file != "" && brain.IsTable(r.bytes)
}

// askSome asks about the rows of a table that --row names. Without --csv, the answer to a single
// row is printed as that to a request.
func (g *globals) askSome(
	ctx context.Context, o *opened, brain *client.Brain, r request, f *askFlags,
) error {
	first, last, err := rowRange(f.row)
	if err != nil {
		return err
	}
	options := f.rows.RowOptions
	options.Limit = last
	table, err := brain.ReadRows(bytes.NewReader(r.bytes), options)
	if err != nil {
		return err
	}
	if last > len(table.List) {
		return usagef("--row %s is out of range: the table has the rows 1 to %d", f.row, len(table.List))
	}
	table.List = table.List[first-1:]
	if first < last || f.sheet != "" && !f.detach {
		return g.askTable(ctx, o, brain, table, f)
	}
	if row := table.List[0]; row.Err != nil {
		return usagef("%w", row.Err)
	}
	if err := g.noticeTable(table); err != nil {
		return err
	}
	return g.askOnce(ctx, o, brain, request{bytes: table.List[0].Request}, f)
}

// rowRange reads "3" or "1-100".
func rowRange(text string) (first, last int, err error) {
	from, to, several := strings.Cut(text, "-")
	if !several {
		to = from
	}
	first, err = strconv.Atoi(from)
	if err == nil {
		last, err = strconv.Atoi(to)
	}
	if err != nil || first < 1 || last < first {
		return 0, 0, usagef("invalid --row %.20q: use a row number from 1, such as 3, or a range, such "+
			"as 1-100",
			text)
	}
	return first, last, nil
}

// askTable asks about the rows of a table.
func (g *globals) askTable(
	ctx context.Context, o *opened, brain *client.Brain, table *client.Rows, f *askFlags,
) error {
	if f.detach {
		return usagef("--detach takes one request, not several rows")
	}
	if f.why {
		return g.explainRow(ctx, o, brain, table, f)
	}
	if err := errors.Join(g.showPublicFields(o, brain), g.noticeTable(table)); err != nil {
		return err
	}
	terminal := isTerminal(g.err)
	if terminal {
		if err := g.suggestTogether(ctx, brain, table, f); err != nil {
			return err
		}
	}
	work := ctx
	if brain.HasBlocks() || f.rows.Together {
		var stop context.CancelFunc
		work, stop = secondInterrupt(ctx, func() {
			fmt.Fprintln(g.err, "\nfinishing the current rows, which count once they are sent; "+
				"interrupt again to stop now")
		})
		defer stop()
	}
	o.progress.expect(g, brain)
	o.progress.rows(0, len(table.List))
	sheet, err := o.gateway.Rows(work, gateway.Table{
		Name: f.ref, Module: brain.Module().String(), Read: table, OnAsked: o.progress.rows,
		Stop: ctx.Done(),
		OnRow: func(row gateway.Row) error {
			o.progress.done()
			if f.sheet != "" {
				return nil
			}
			return g.printRow(brain, row.Answer)
		},
	})
	o.progress.rows(0, 0)
	if errors.Is(err, client.ErrPrice) && !terminal {
		err = errors.Join(err, g.suggestTogether(ctx, brain, table, f))
	}
	if sheet == nil {
		return err
	}
	if done := len(sheet.Rows); err != nil && done < len(table.List) {
		err = fmt.Errorf("%s: %w", rowName(table.List[done].Line, table.List[done].File), err)
		if brain.Sealed() {
			err = fmt.Errorf("%d of %d rows were not asked, from %w", len(table.List)-done,
				len(table.List), err)
		}
		if done > 0 && table.List[done].File == "" {
			first, _, _ := rowRange(cmp.Or(f.row, "1"))
			advice := fmt.Sprintf("to ask about the remaining rows, use --row %d-%d", first+done,
				first+len(table.List)-1)
			if errors.Is(err, client.ErrUnreachable) && brain.Price() != "" {
				advice += fmt.Sprintf("; the task or block from row %d on may be paid already", first+done)
			}
			err = errors.Join(err, g.noticeLine(advice))
		}
	}
	return g.finishTable(brain, table, sheet, f, err)
}

// suggestTogether prints a notice if --together would make a long table much faster and cheaper.
func (g *globals) suggestTogether(
	ctx context.Context, brain *client.Brain, table *client.Rows, f *askFlags,
) error {
	const long = 20
	first := slices.IndexFunc(table.List, func(r client.Row) bool { return r.Err == nil })
	if f.rows.Together || brain.Sealed() || table.Requests() < long {
		return nil
	}
	if places, err := brain.Places(ctx, table.List[first].Request); err == nil && places > 1 {
		return g.noticeLine(fmt.Sprintf("with --together, one task and one price would answer up to %d "+
			"rows", places))
	}
	return nil
}

// finishTable prints the spreadsheet and the notices of a table, also if err has ended it early.
func (g *globals) finishTable(
	brain *client.Brain, table *client.Rows, sheet *gateway.Sheet, f *askFlags, err error,
) error {
	answers, refused := sheet.Answers(), sheet.Refused
	if brain.Sealed() {
		answers = csvask.Complete(table, answers)
	}
	if f.sheet != "" {
		err = errors.Join(csvask.Write(g.out, table, answers, rune(f.sheet[0])), err)
		err = errors.Join(err, g.noticeRows(answers))
	}
	err = errors.Join(err, g.noticePrice(sheet))
	switch {
	case err != nil:
		return err
	case refused == len(answers):
		return usagef("all %d rows were rejected; first error: %s", refused, plain(answers[0].Refused))
	case refused > 0 && !f.rows.strict:
		err = g.noticeLine(fmt.Sprintf("no answer for %d of %d rows", refused, len(answers)))
	}
	return errors.Join(err, g.noticeLine(limitsLine(brain)), f.rows.unanswered(refused, len(answers)))
}
