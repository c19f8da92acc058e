package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/csvask"
)

// rowFlags are the flags of the commands that read tables.
type rowFlags struct{ client.RowOptions }

func (f *rowFlags) add(c *cobra.Command) {
	c.Flags().StringSliceVar(&f.Ignore, "ignore", nil,
		"columns to leave out of the request")
	c.Flags().StringVar(&f.Decimal, "decimal", "",
		"decimal separator, \".\" or \",\" (default: detected)")
	c.Flags().BoolVar(&f.Together, "together", false,
		"batch rows into one task, with one proof and one price")
}

// isTable reports whether a request is a file of many: by its name, or else by what is in it.
func isTable(brain *client.Brain, r request) bool {
	switch strings.ToLower(filepath.Ext(r.file)) {
	case ".csv", ".tsv", ".tab", ".jsonl", ".ndjson":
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
	if err := errors.Join(g.showPublicFields(o, brain), g.noticeColumns(table)); err != nil {
		return err
	}
	tasks, err := brain.Tasks(ctx, table)
	if err != nil {
		return err
	}
	if brain, err = g.agree(ctx, o, brain, f.Payment, tasks); err != nil {
		return err
	}
	return g.askRows(ctx, o, brain, table, f.sheet)
}

// askRows asks about each row. One that the Brain cannot read does not keep the others from being
// asked; what was answered is printed even if the node goes away.
func (g *globals) askRows(
	ctx context.Context, o *opened, brain *client.Brain, table *client.Rows, separator string,
) error {
	var answers []csvask.Answer
	refused := 0
	err := func() error {
		for i, row := range table.List {
			o.progress.event(client.Event{Phase: fmt.Sprintf("row %d of %d", i+1, len(table.List))})
			a, err := csvask.Ask(ctx, brain, table, i, userLanguage())
			if err != nil {
				return fmt.Errorf("line %d: %w", row.Line, err)
			}
			if a.Refused != "" {
				refused++
			}
			answers = append(answers, a)
			o.progress.done()
			if separator != "" {
				continue
			}
			if err := g.printRow(brain, a); err != nil {
				return err
			}
		}
		return nil
	}()
	if separator != "" {
		err = errors.Join(csvask.Write(g.out, table, answers, rune(separator[0])), err)
		err = errors.Join(err, g.noticeRows(answers))
	}
	err = errors.Join(err, g.noticePrice(answers))
	if err == nil && refused == len(answers) {
		return usagef("all %d rows were rejected; first error: %s", refused, answers[0].Refused)
	}
	return err
}

// noticeColumns tells which columns no Brain gets.
func (g *globals) noticeColumns(table *client.Rows) error {
	unnamed := func(name string) bool { return name == "" }
	named := slices.DeleteFunc(slices.Clone(table.Ignored), unnamed)
	if g.quiet || len(named) == 0 {
		return nil
	}
	_, err := fmt.Fprintf(g.err, "ignored columns: %s\n", plain(strings.Join(named, ", ")))
	if err != nil {
		return fmt.Errorf("write notice: %w", err)
	}
	return nil
}

// noticeRows prints the notices about rows whose answers went into a spreadsheet.
func (g *globals) noticeRows(answers []csvask.Answer) error {
	for _, a := range answers {
		if a.Result == nil || len(a.Notices) == 0 || g.quiet {
			continue
		}
		_, err := fmt.Fprintf(g.err, "line %d: %s\n", a.Line, plain(strings.Join(a.Notices, "; ")))
		if err != nil {
			return fmt.Errorf("write notice: %w", err)
		}
	}
	return nil
}

// printRow prints the answer to a row in a line.
func (g *globals) printRow(brain *client.Brain, a csvask.Answer) error {
	if g.json {
		line, err := json.Marshal(a)
		if err != nil {
			return fmt.Errorf("write output: %w", err)
		}
		return g.printf("%s\n", line)
	}
	if a.Refused != "" {
		return g.printf("line %d: refused: %s\n", a.Line, plain(a.Refused))
	}
	name := ""
	if a.LabelName != "" {
		name = " (" + plain(a.LabelName) + ")"
	}
	checked := a.Attestation.String()
	if note := labelWarning(a.Precision); note != "" {
		checked += "; " + note
	}
	return g.printf("line %d: %s  attestation: %s\n%s", a.Line,
		plain(answerText(brain, a.Result, name)), checked, noticeLines(a.Notices))
}
