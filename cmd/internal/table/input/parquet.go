package input

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// ParquetCommand is the name of the hidden command that reads a Parquet file.
const ParquetCommand = "read-parquet"

// OpenParquet reads the schema of a Parquet source in a child process, which runs [ParquetCommand].
func OpenParquet(ctx context.Context, r Source) (*parquet.File, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find this program: %w", err)
	}
	file, err := parquet.Open(ctx, r.OnDisk, []string{self, ParquetCommand})
	if err != nil {
		return nil, usage.Errorf("%s: %w", display.Plain(r.Name), err)
	}
	return file, nil
}

// openParquet opens the columns of a Parquet file that the Brain reads or that are kept, and
// returns the names of the others.
func (t *Table) openParquet(
	ctx context.Context, brain Model, r Source, o Options,
) (unread []string, _ error) {
	file, err := OpenParquet(ctx, r)
	if err != nil {
		return nil, err
	}

	all := make([]string, len(file.Columns))
	for i, c := range file.Columns {
		all[i] = c.Name
	}

	// One empty row shows which columns the Brain reads.
	header, err := brain.OpenRows(ctx, client.RowSource{
		Open: Source{Bytes: []byte("{}")}.Open, Columns: all, Count: 1,
	}, o.Rows)
	if err != nil {
		return nil, withUnevenFiles(err, file.Columns)
	}

	kept, err := findColumns(all, o.Keep)
	if err != nil {
		return nil, err
	}

	source := client.RowSource{Columns: []string{}, Count: file.Rows}
	var indices []int
	for i, c := range file.Columns {
		if c.List && rows.HasArrays(brain.Manifest()) {
			c.Kind = parquet.Text // A list is copied to the result as its JSON.
		}

		needed := !slices.Contains(header.Ignored, header.Columns[i]) || slices.Contains(kept, i)
		if rows.HasKeySets(brain.Manifest()) && c.Kind != parquet.Unsupported && !c.Range {
			needed = needed || !ingest.HasColumn(c.Name, o.Rows.Ignore) // The rows decide.
		}

		nested := slices.ContainsFunc(c.Members, func(name string) bool {
			return ingest.HasColumn(name, header.Unassigned)
		}) && !ingest.HasColumn(c.Name, o.Rows.Ignore)
		switch {
		case c.Kind == parquet.Unsupported && (needed || nested):
			return nil, usage.Errorf("the column %.80q of %s is nested or binary; write its values as "+
				"columns of numbers or texts", c.Name, display.Plain(r.Name))
		case needed && slices.Contains(source.Columns, c.Name):
			return nil, usage.Errorf("%s has two columns %.80q; rename one", display.Plain(r.Name), c.Name)
		case c.AbsentFrom != "" && !slices.Contains(header.Ignored, header.Columns[i]):
			return nil, usage.Errorf("%s: %s, which others have; add the column, or move the file",
				display.Plain(r.Name), absence(c))
		case needed || t.copiesByDefault(c, o):
			indices = append(indices, i)
			source.Columns = append(source.Columns, c.Name)
			t.note(c)
		case c.Range:
			t.notices = append(t.notices, fmt.Sprintf("the pandas index %.80q is not copied to the result; "+
				"name it in --keep", c.Name))
		case !c.InPath || t.Info.IsDir():
			unread = append(unread, c.Name)
		}
	}

	if len(indices) == 0 {
		return nil, usage.Errorf("%s has no column that %s reads; its columns are %s",
			display.Plain(r.Name), display.Plain(brain.Name()), ingest.List(all))
	}
	if err := verifyParquet(ctx, file, indices, r.Name, o.Range); err != nil {
		return nil, err
	}

	// After an interrupt, the rows that were sent are still written.
	reading := context.WithoutCancel(ctx)
	source.Open = func() (io.ReadCloser, error) { return file.Read(reading, indices) }
	if o.Hash {
		source.Open, err = t.hash(ctx, source.Open)
		if err != nil {
			return nil, err
		}
	}

	t.Rows, err = brain.OpenRows(reading, source, o.Rows)
	return unread, err
}

// note records a column that is read.
func (t *Table) note(c parquet.Column) {
	t.Schema = append(t.Schema, c)
	if c.InPath {
		t.inPath = append(t.inPath, c.Name)
	}
	if c.AbsentFrom != "" {
		t.notices = append(t.notices, absence(c)+", so the result has empty cells in it")
	}
}

func absence(c parquet.Column) string {
	return fmt.Sprintf("the file %.200q lacks the column %.80q", c.AbsentFrom, c.Name)
}

// withUnevenFiles adds a likely cause to an error about the columns of a directory: one of its
// files spells a name differently.
func withUnevenFiles(err error, columns []parquet.Column) error {
	i := slices.IndexFunc(columns, func(c parquet.Column) bool { return c.AbsentFrom != "" })
	if i < 0 {
		return err
	}
	return fmt.Errorf("%w; %s, so give all files the same names", err, absence(columns[i]))
}

// copiesByDefault reports whether a column that the Brain does not read is an identifier to copy.
// The directories above a single file need not belong to its table.
func (t *Table) copiesByDefault(c parquet.Column, o Options) bool {
	return len(o.Keep) == 0 && c.Kind != parquet.Unsupported && rows.IsIdentifier(c.Name) &&
		!ingest.HasColumn(c.Name, o.Rows.Ignore) && (!c.InPath || t.Info.IsDir()) && !c.Range
}

// verifyParquet compares some columns with the file's statistics, up to the last row that the value
// of --row selects.
func verifyParquet(ctx context.Context, file *parquet.File, columns []int, name, row string) error {
	_, last, err := RowRange(row)
	if err != nil { // There is no range, or it is refused later.
		last = file.Rows
	}
	err = file.Verify(ctx, columns, last)
	if err != nil && ctx.Err() == nil {
		return usage.Errorf("%s: %w", display.Plain(name), err)
	}
	return err
}

// LoadParquet returns the flat columns of a Parquet file as JSON Lines in memory. With lists, it
// also returns the columns that are lists of numbers.
func LoadParquet(ctx context.Context, r Source, lists bool) (Source, error) {
	file, err := OpenParquet(ctx, r)
	if err != nil {
		return r, err
	}

	var flat []int
	for i, c := range file.Columns {
		readable := c.Kind != parquet.Unsupported || lists && c.List
		if readable && (!c.InPath || r.size == 0) && !c.Range {
			flat = append(flat, i)
		}
	}

	if len(flat) == 0 {
		return r, usage.Errorf("%s has only nested or binary columns", display.Plain(r.Name))
	}
	if err := verifyParquet(ctx, file, flat, r.Name, ""); err != nil {
		return r, err
	}

	lines, err := file.Read(ctx, flat)
	if err != nil {
		return r, err
	}
	defer func() { _ = lines.Close() }()

	r, err = readBounded(lines, strings.TrimSuffix(r.Name, ".parquet")+".jsonl")
	for _, i := range flat {
		r.Columns = append(r.Columns, file.Columns[i].Name)
	}

	return r, err
}
