package scoring

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/table/output"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/english"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// Options are the flags of "cerberus ask" on which a run depends. Errors name those flags.
type Options struct {
	// Ref is the Brain's name as the user wrote it.
	Ref string
	// Checks are the options with which the Brain was opened, and whether development setups are
	// allowed. A file records them, and its name in --out-dir depends on them.
	Checks client.OpenOptions
	// Rows are the options with which the table was read.
	Rows client.RowOptions
	// Range is the value of --row, or empty for all rows.
	Range string
	// Controls names a file of known rows and one of their scores, or is nil.
	Controls []string
	// Separator is that of CSV, or empty for the default.
	Separator string

	// Out is the file for the answers. If OutDir is set, it is only the pattern of a name there.
	Out, OutDir string
	// Keep names the columns to copy to that file. With KeepTypes they keep their Parquet types.
	Keep      []string
	KeepTypes bool
}

// A Run is the state of a table that is being asked. Callers only read its fields.
type Run struct {
	Brain *client.Brain
	Table *input.Table
	// Selection has the rows of [Options.Range], or all.
	Selection gateway.Table

	// File and its Path are set by [Run.OpenOutput].
	File *output.File
	Path string

	// Progress counts the rows so far. It includes Earlier, which earlier runs have written.
	Progress, Earlier output.Progress
	// Guesses counts the answers of this run only.
	Guesses english.Tally

	options Options
	// gaps counts the rows that were not asked although a later one was. firstGap is the first of
	// them, and firstGapAt its position in the selection.
	gaps       int
	firstGap   client.Row
	firstGapAt int
}

// A Sink takes the answers to a table in order.
type Sink interface {
	// Add takes the next answers.
	Add(answers []csvask.Answer) error
	// Finish ends the output. complete reports that the table has no further rows.
	Finish(complete bool) error
}

// New selects the rows of a table, and reads its controls.
func New(ctx context.Context, brain *client.Brain, table *input.Table, o Options) (*Run, error) {
	selection := gateway.Table{
		Name:    o.Ref,
		Module:  brain.Module().String(),
		Read:    table.Rows,
		Count:   table.Len(),
		Options: o.Rows,
	}

	if o.Controls != nil {
		controls, err := readControls(ctx, o.Controls)
		if err != nil {
			return nil, err
		}
		selection.Controls = controls
	}

	if o.Range != "" {
		first, last, err := input.RowRange(o.Range)
		if err != nil {
			return nil, err
		}
		if last > table.Len() {
			// An error in the text also shortens the table, and is the better explanation.
			return nil, cmp.Or(table.Err(), input.OutOfRange(o.Range, table.Len()))
		}

		selection.First = first - 1
		selection.Count = last - first + 1
	}

	return &Run{Brain: brain, Table: table, Selection: selection, options: o}, nil
}

func readControls(ctx context.Context, files []string) (*gateway.Controls, error) {
	if len(files) != 2 {
		return nil, usage.Errorf("--controls takes known rows and their result, such as " +
			"known.csv,scores.csv")
	}

	known, err := input.LoadFile(ctx, files[0])
	if err != nil {
		return nil, fmt.Errorf("--controls: %w", err)
	}

	scores, err := input.LoadFile(ctx, files[1])
	if err != nil {
		return nil, fmt.Errorf("--controls: %w", err)
	}

	return &gateway.Controls{Data: known, Scores: scores}, nil
}

// RowAt returns a row by its position in the selection.
func (r *Run) RowAt(position int) (row client.Row, err error) {
	one := gateway.Table{First: r.Selection.First + position, Count: 1}
	for row, err = range one.Selected(r.Table.Rows) {
		break
	}
	return row, err
}

// selected yields the selected rows, including those of earlier runs.
func (r *Run) selected() iter.Seq2[client.Row, error] {
	return r.Selection.Selected(r.Table.Rows)
}

// Remaining returns the job for the rows that no earlier run has written. It passes their answers
// to sink, and counts those that sink takes. The job must not run unless its Count is positive,
// because a Count of 0 selects all rows.
func (r *Run) Remaining(sink Sink) gateway.Table {
	rest := r.Selection
	rest.First += r.Earlier.Rows
	rest.Count -= r.Earlier.Rows
	if r.File != nil {
		rest.Journal = r.File.ID()
		rest.JournalDir = r.File.JournalDir()
	}

	rest.OnRows = func(rows []gateway.Row) error {
		answers := answersOf(rows)
		if err := sink.Add(answers); err != nil {
			return err
		}

		r.count(answers)
		return nil
	}
	return rest
}

func answersOf(rows []gateway.Row) []csvask.Answer {
	answers := make([]csvask.Answer, len(rows))
	for i, row := range rows {
		answers[i] = row.Answer
	}
	return answers
}

func (r *Run) count(answers []csvask.Answer) {
	for i, a := range answers {
		if a.Result != nil {
			r.Guesses.Add(a.Notices)
		}
		if !errors.Is(a.Why, client.ErrNotAsked) {
			r.Progress.Add(answers[i : i+1])
			continue
		}

		r.gaps++
		if r.gaps == 1 {
			r.firstGap = a.Row
			r.firstGapAt = r.Progress.Rows
		}
	}
}

// HasGaps reports whether a row was not asked although a later one was.
func (r *Run) HasGaps() bool { return r.gaps > 0 }

// FirstMissing returns the first row that an unfinished run has not asked, and its position in the
// selection. ok is false if the table's text has an error in its place.
func (r *Run) FirstMissing() (row client.Row, position int, ok bool) {
	if r.HasGaps() {
		return r.firstGap, r.firstGapAt, true
	}

	row, _ = r.RowAt(r.Progress.Rows)
	return row, r.Progress.Rows, row.Line != 0
}

// Protocols counts the answers of a sealed Brain, including those of earlier runs.
func (r *Run) Protocols() gateway.Protocols {
	p := r.Progress
	return gateway.Protocols{CKKS: p.Rows - p.Refused - p.Garbled, Garbled: p.Garbled}
}

// layout returns the columns of the result, with those of the table that have the given indices.
// fixed reports that they do not depend on the answers.
func (r *Run) layout(ctx context.Context, copied []int) (_ csvask.Layout, fixed bool, _ error) {
	shape, err := r.Brain.AnswerShape(ctx)
	if err != nil {
		return csvask.Layout{}, false, err
	}

	l := csvask.NewLayout(r.Table.Columns, copied)
	l.Numbers, l.Lengths = shape.Numbers, shape.Lengths
	l.EachBounded = stated.AgainstFormula(r.Brain.Manifest())
	l.Bounded = shape.Model == client.ModelBounded || l.EachBounded
	l.NotGiven = true
	l.Notices = true
	l.Reasons = r.Brain.ReasonGroups() != nil
	l.Versioned = csvask.NamesVersion(r.Brain.Sealed(), r.Brain.Manifest().Version)
	return l, shape.Fixed, nil
}
