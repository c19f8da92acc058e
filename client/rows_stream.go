package client

import (
	"context"
	"errors"
	"io"
	"iter"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// A RowSource is CSV or JSON Lines that can be read several times.
type RowSource struct {
	// Open returns the text from its beginning.
	Open func() (io.ReadCloser, error)
	// Columns, if not nil, are the keys of JSON Lines, and Count is the number of their rows. They
	// save a pass over the text.
	Columns []string
	Count   int
}

// OpenRows is [Brain.ReadRows] for a table of any length. The result has no [Rows.List]; [Rows.All]
// reads its rows again, in constant memory. If the text is invalid from some row on, the table has
// the rows before that one, and [Rows.Err] is the error. [RowOptions.Limit] does not apply.
func (b *Brain) OpenRows(ctx context.Context, source RowSource, o RowOptions) (*Rows, error) {
	options, err := o.internal()
	if err == nil {
		err = b.checkTogether(o)
	}
	if err != nil {
		return nil, err
	}
	s, err := rows.OpenStream(ctx, rows.Source(source), b.manifest, b.texts, options)
	if err != nil {
		return nil, streamError(err)
	}
	if err := b.checkRequired(&s.List); err != nil {
		return nil, err
	}
	out := newRows(&s.List, o)
	out.stream, out.brain = s, b
	return out, nil
}

// streamError makes an error in a table's text a usage error.
func streamError(err error) error {
	if errors.As(err, new(*ingest.InputError)) {
		return invalidInput(err)
	}
	return err
}

// Len returns the number of rows.
func (r *Rows) Len() int {
	if r.stream != nil {
		return r.stream.Count
	}
	return len(r.List)
}

// Err returns the error that follows the last row of a result of [Brain.OpenRows], or nil.
func (r *Rows) Err() error {
	if r.stream == nil {
		return nil
	}
	return streamError(r.stream.Err)
}

// Together returns [RowOptions.Together].
func (r *Rows) Together() bool { return r.together }

// Stream returns all rows as a table for [Brain.AskStream]. The caller must set OnAnswers.
func (r *Rows) Stream() Stream {
	return Stream{Rows: r.All(0), Count: r.Len(), Together: r.together, Alone: r.alone}
}

// All yields the rows from the first on, and then an error if the text has one. The rows before the
// index from may have only their lines and cells, which is faster. A row without an error may still
// be an invalid request.
func (r *Rows) All(from int) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		if r.stream == nil {
			slices.Values(r.List)(func(row Row) bool { return yield(row, nil) })
			return
		}
		r.stream.All(from)(func(row rows.Row, err error) bool {
			return yield(r.brain.newRow(row), streamError(err))
		})
	}
}

// KeptOf is [Rows.Kept] for a row of [Rows.All].
func (r *Rows) KeptOf(row Row) (cells []KeptCell) {
	for k, column := range r.kept {
		cells = append(cells, KeptCell{r.keptNames[k], row.Cells[column]})
	}
	return cells
}

// KeptColumns returns the indices in [Rows.Columns] of the cells that [Rows.Kept] returns.
func (r *Rows) KeptColumns() []int { return slices.Clone(r.kept) }

// An AnswerShape describes the answers of a Brain before any is known.
type AnswerShape struct {
	// Numbers are the names of an answer's numbers. Unless Fixed is set, an answer may have others.
	Numbers []string
	Fixed   bool
	// Lengths has the length of those among Numbers that are vectors. They come last.
	Lengths map[string]int
	// Model is the [Precision.Model] of every answer.
	Model string
}

// AnswerShape returns the shape of the answers. It decodes scores of zero, for each set of public
// arguments, and sends nothing.
func (b *Brain) AnswerShape(ctx context.Context) (AnswerShape, error) {
	var shape AnswerShape
	if b.language != nil {
		return shape, nil
	}
	shape.Model = b.traits.fidelity
	shape.Lengths = maps.Clone(b.manifest.Answer.Lengths)
	shape.Fixed = b.manifest.Answer.Numbers != nil || b.recipe() != nil
	for _, args := range b.manifest.Combinations() {
		answer, err := b.zeroDecoder(ctx, args)(b.sandbox)
		shape.Fixed = shape.Fixed && err == nil
		for _, n := range answer.Numbers {
			shape.Numbers = append(shape.Numbers, n.Name)
		}
	}
	seen := make(map[string]bool)
	shape.Numbers = slices.DeleteFunc(
		slices.Concat(shape.Numbers, b.singleNumbers(), b.manifest.Answer.Numbers),
		func(name string) bool {
			repeated := seen[name]
			seen[name] = true
			return repeated
		})
	return shape, ctx.Err()
}
