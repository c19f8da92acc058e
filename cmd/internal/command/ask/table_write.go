package ask

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/table/output"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
)

// layout returns the columns of the result, with those of the table that have the given indices.
func (t *tableRun) layout(
	ctx context.Context, copied []int,
) (_ csvask.Layout, fixed bool, _ error) {
	shape, err := t.brain.AnswerShape(ctx)
	l := csvask.NewLayout(t.table.Columns, copied)
	l.Numbers = shape.Numbers
	l.Bounded = shape.Model == client.ModelBounded
	l.NotGiven, l.Notices, l.Reasons = true, true, t.brain.ReasonGroups() != nil
	l.Versioned = csvask.NamesVersion(t.brain.Sealed(), t.brain.Manifest().Version)
	return l, shape.Fixed, err
}

// fileSink writes to the file of --out.
type fileSink struct{ *output.File }

func (s fileSink) add(answers []csvask.Answer) error { return s.Append(answers) }

func (s fileSink) finish(complete bool) error { return s.Close(complete) }

// openOutput opens the file of --out, and says how many rows an earlier run has written.
func (t *tableRun) openOutput(ctx context.Context, conn *cli.Conn) (*output.File, error) {
	f := t.flags
	in := t.table
	kept, err := in.ColumnsToCopy(f.keep)
	if err != nil {
		return nil, err
	}
	if len(f.keep) == 0 && readsConversations(t.brain) {
		kept = nil
		for i := range in.Columns { // A message is of no use without its text.
			kept = append(kept, i)
		}
	}

	run := output.Run{
		Brain: t.brain.Name(), Module: t.brain.Module().String(), Options: f.tableOptions(),
		Input: display.Plain(in.Name), Source: in.Info, Names: in.Columns,
		Columns: abi.SumDigest(fmt.Appendf(nil, "%q", in.Columns)).String(),
	}
	if t.brain.Sealed() {
		run.Version = t.brain.Manifest().Version
	}
	run.Layout, _, err = t.layout(ctx, kept)
	if err != nil {
		return nil, err
	}
	run.Layout.Unlabeled = len(t.brain.Manifest().Answer.Labels) == 0
	if f.sheet != "" {
		run.Separator = rune(f.sheet[0])
	}
	for _, i := range kept {
		c := parquet.Column{Kind: parquet.Text}
		if f.keepTypes {
			c = in.Schema[i]
		} else if in.Schema != nil {
			c.Kind = in.Schema[i].Kind
		}
		run.Copied = append(run.Copied, c)
	}
	if f.outDir != "" {
		if err := t.nameOutput(conn, run); err != nil {
			return nil, err
		}
	}
	file, err := output.Open(f.out, run, func(n int) iter.Seq2[client.Row, error] {
		return func(yield func(client.Row, error) bool) {
			i := 0
			for row, err := range in.All(t.selection.First + n) {
				i++
				if (i > t.selection.First || err != nil) && !yield(row, err) {
					return
				}
			}
		}
	})
	if err != nil {
		return nil, err
	}
	if done := file.Progress().Rows; done > 0 && done < t.selection.Count {
		err = file.Extensible()
		if err == nil {
			err = t.NoticeLine(fmt.Sprintf("%s has %d of %d rows; continuing", f.out, done,
				t.selection.Count))
		}
	}
	if err != nil {
		return nil, errors.Join(err, file.Close(false))
	}
	return file, nil
}

// Options returns the flags on which the rows of an output depend.
func (f *askFlags) tableOptions() string {
	var flags []string
	add := func(name string, values ...string) {
		for _, v := range values {
			if v != "" {
				flags = append(flags, display.ShellQuote("--"+name+"="+v))
			}
		}
	}

	for _, field := range slices.Sorted(maps.Keys(f.rows.Columns)) {
		add("column", field+"="+f.rows.Columns[field])
	}

	add("ignore", f.rows.Ignore...)
	add("keep", f.keep...)
	add("decimal", f.rows.Decimal)
	add("encoding", f.rows.Encoding)
	add("sheet", f.rows.Sheet)
	add("csv", f.sheet)
	add("row", f.row)
	if f.controls != nil { // An output is checked in all rows, or in none.
		flags = append(flags, "--controls")
	}

	if f.keepTypes {
		flags = append(flags, "--keep-types")
	}
	return strings.Join(flags, " ")
}

// reportOutput says how many rows the file of --out has, and how many further questions were sent.
func (t *tableRun) reportOutput(unwritten int) error {
	p := t.progress
	if unwritten > 0 {
		text := "sent, but not yet in the output or its cost: " + display.Counted(unwritten, "question")
		if err := t.NoticeLine(text); err != nil {
			return err
		}
	}

	switch {
	case t.JSON:
	case t.table.Err() != nil && p.Rows == t.selection.Count && t.flags.row == "":
		return t.NoticeLine(fmt.Sprintf("%s has the %d rows before an error in the input; after its "+
			"repair, the same command continues", t.flags.out, p.Rows))
	case t.wasFinished():
		return t.NoticeLine(fmt.Sprintf("%s already has all %d rows; nothing was asked or paid",
			t.flags.out, p.Rows))
	default:
		return t.NoticeLine(fmt.Sprintf("%s has %d of %d rows", t.flags.out, p.Rows, t.selection.Count))
	}

	report := map[string]any{
		"out": t.flags.out, "rows": p.Rows, "total": t.selection.Count, "refused": p.Refused,
		"price": p.Cost.String(), "lost": p.Lost, "controls": p.Controls, "unwritten": unwritten,
		"version": t.brain.Manifest().Version, "module": t.brain.Module(),
		"distinct_controls": p.DistinctControls, "earlier_rows": t.earlierRows,
	}
	if t.brain.Sealed() {
		report["renews_keys"] = t.brain.RenewsKeys()
		report["protocols"] = protocolsOf(p)
	}
	return json.NewEncoder(t.Out).Encode(report)
}

// wasFinished reports whether earlier runs have left no work in the file of --out-dir.
func (t *tableRun) wasFinished() bool {
	if t.flags.outDir == "" {
		return false
	}

	corrections, _ := t.file.Corrections()
	return t.earlierRows > 0 && t.earlierRows == t.selection.Count && corrections == 0
}

// A printer writes answers to standard output.
type printer struct {
	*tableRun

	// layout is nil unless CSV is printed as it arrives. begun reports that it has its header.
	layout *csvask.Layout
	begun  bool
	// held has the answers for CSV whose columns depend on them.
	held []csvask.Answer
	// undecided reports that the layout gets the column "notices" only if a held answer needs it.
	undecided bool
}

// heldRowsMax is the most rows that wait for the decision on the column "notices".
const heldRowsMax = 1000

// newPrinter returns the sink for standard output. CSV of a short table has the columns "not given"
// and "notices" only if a row needs them, which a pass over the rows decides. Only its answer
// shows that a label is open, so a classifier's rows are held, or get the column if they are many.
func (t *tableRun) newPrinter(ctx context.Context) (*printer, error) {
	p := &printer{tableRun: t}
	if t.flags.sheet == "" {
		return p, nil
	}
	l, fixed, err := t.layout(ctx, nil)
	if err != nil || !fixed && t.table.Short {
		return p, err
	}
	p.layout = &l
	if !t.table.Short {
		return p, nil
	}
	l.NotGiven, l.Notices = false, t.brain.Unchecked()
	for row, err := range t.selection.Selected(t.table.Rows) {
		if err != nil || l.NotGiven && l.Notices || ctx.Err() != nil {
			break
		}
		l.NotGiven = l.NotGiven || row.Err == nil && t.brain.NotGiven(row.Request) != nil
		l.Notices = l.Notices || row.Err == nil && len(row.Notices)+len(t.brain.Notices(row.Request)) > 0
	}

	if !l.Notices && len(t.brain.Manifest().Answer.Labels) > 0 {
		p.undecided = t.selection.Count <= heldRowsMax
		l.Notices = !p.undecided
	}
	return p, nil
}

func (p *printer) add(answers []csvask.Answer) error {
	switch {
	case p.layout != nil && !p.undecided:
		return errors.Join(p.printCSV(answers), noticeRows(p.tableRun.Env, answers))
	case p.flags.sheet != "":
		p.held = append(p.held, answers...)
		return nil
	}
	for _, a := range answers {
		if errors.Is(a.Why, client.ErrNotAsked) {
			continue
		}
		if err := printRow(p.tableRun.Env, p.brain, a); err != nil {
			return err
		}
	}
	return nil
}

func (p *printer) printCSV(answers []csvask.Answer) error {
	separator := rune(p.flags.sheet[0])
	text := []byte(nil)
	if !p.begun {
		p.begun, text = true, p.layout.Header(separator)
	}
	return p.Printf("%s%s", text, p.layout.Rows(answers, separator))
}

// finish completes CSV. That of a short table and a sealed Brain lists the rows that were not
// asked.
func (p *printer) finish(bool) error {
	if p.flags.sheet == "" {
		return nil
	}

	done := p.progress.Rows + p.gaps
	rest := gateway.Table{First: p.selection.First + done, Count: p.selection.Count - done}
	if p.brain.Sealed() && p.table.Short && rest.Count > 0 {
		for row, err := range rest.Selected(p.table.Rows) {
			if err != nil {
				break
			}
			if err := p.add([]csvask.Answer{csvask.NotAsked(row)}); err != nil {
				return err
			}
		}
	}

	if p.layout != nil {
		for _, a := range p.held {
			p.layout.Notices = p.layout.Notices || a.Result != nil && len(a.Notices) > 0
		}
		return errors.Join(p.printCSV(p.held), noticeRows(p.tableRun.Env, p.held))
	}

	return errors.Join(csvask.Write(p.Out, p.table.Rows, p.held, rune(p.flags.sheet[0])),
		noticeRows(p.tableRun.Env, p.held))
}
