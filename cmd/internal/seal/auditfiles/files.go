package auditfiles

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/score"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// Files are a table and its result, which stay on disk if they are long, or else a request to
// the scoring server and its reply.
type Files struct {
	// scores has no file for an exam.
	rows, scores input.Source
	done         []func()
}

// Open opens the files. The caller must close the result.
func Open(ctx context.Context, rows, scores string) (f *Files, err error) {
	f = new(Files)
	open := func(name string) (input.Source, error) {
		r, done, err := input.OpenFile(name)
		f.done = append(f.done, done)
		if err != nil {
			return r, err
		}
		return r.Decompress(ctx)
	}

	f.rows, err = open(rows)
	if err == nil && scores != "" {
		f.scores, err = open(scores)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// Close closes the files.
func (f *Files) Close() {
	for _, done := range f.done {
		done()
	}
}

// module returns the first module that the scores name, or "".
func (f *Files) module(ctx context.Context) string {
	for a := range f.answers(ctx, nil, nil) { // An error appears again when the scores are read.
		if a.Module != "" {
			return a.Module
		}
	}
	return ""
}

// Table reads the files for a model.
func (f *Files) Table(
	ctx context.Context, m *client.CommittedModel, options client.RowOptions,
) (*audit.Table, error) {
	in, err := f.readRows(ctx, m, options)
	if err != nil {
		return nil, fmt.Errorf("%s must have the rows; are the two files swapped? %w",
			display.Plain(filepath.Base(f.rows.Name)), err)
	}

	t := &audit.Table{Model: m, Rows: in}
	for _, column := range in.Columns {
		if rows.IsIdentifier(column) {
			t.IDs = append(t.IDs, column)
		}
	}

	shape, err := m.AnswerShape(ctx)
	if f.scores.Name != "" {
		t.Scores = f.answers(ctx, t.IDs, shape.Numbers)
	}
	return t, cmp.Or(err, in.Err())
}

// readRows reads the rows of the table, or those of the saved request.
func (f *Files) readRows(
	ctx context.Context, m *client.CommittedModel, options client.RowOptions,
) (*client.Rows, error) {
	if saved, ok := score.ParseRequest(f.rows.Bytes); ok {
		return saved.Rows(m, options)
	}

	table, err := input.ReadTable(ctx, m, f.rows, input.Options{Rows: options})
	if err != nil {
		return nil, err
	}
	return table.Rows, nil
}

// answers yields the recorded answers with the named identifiers and numbers.
func (f *Files) answers(
	ctx context.Context, ids, names []string,
) iter.Seq2[csvask.Recorded, error] {
	if saved, ok := score.ParseReply(f.scores.Bytes); ok {
		return func(yield func(csvask.Recorded, error) bool) {
			for _, answer := range saved {
				answer.IDs = make([]string, len(ids)) // A reply repeats no identifier.
				if !yield(answer, nil) {
					return
				}
			}
		}
	}

	needed := func(column string) bool { return csvask.ReadsColumn(column, ids, names) }
	return func(yield func(csvask.Recorded, error) bool) {
		var in *ingest.Rows
		text, err := openColumns(ctx, f.scores, needed)
		if err == nil {
			defer func() { _ = text.Close() }() // nothing was written
			in, err = ingest.OpenStream(text, "", nil, strings.Join(names, ","), needed)
		}
		if err != nil {
			yield(csvask.Recorded{}, fmt.Errorf("%w; %s", err, csvask.OrderAdvice))
			return
		}

		csvask.Read(in, ids, names, 1)(yield)
	}
}

// openColumns returns a file's text, or the needed columns of a Parquet file as JSON Lines.
func openColumns(
	ctx context.Context, r input.Source, needed func(string) bool,
) (io.ReadCloser, error) {
	if !r.Parquet {
		return r.Open()
	}

	file, err := input.OpenParquet(ctx, r)
	if err != nil {
		return nil, err
	}

	var columns []int
	for i, c := range file.Columns {
		if c.Kind != parquet.Unsupported && needed(c.Name) {
			columns = append(columns, i)
		}
	}

	if columns == nil {
		return nil, fmt.Errorf("%s has no column of scores", display.Plain(r.Name))
	}
	return file.Read(ctx, columns)
}
