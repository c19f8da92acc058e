package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/table/job"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// readParquet is the name of the hidden command that reads a Parquet file.
const readParquet = "read-parquet"

// newReadParquet returns the command of the process that reads the Parquet file on its standard
// input.
func newReadParquet(g *globals) *cobra.Command {
	return &cobra.Command{
		Use: readParquet, Hidden: true, DisableFlagParsing: true,
		Run: func(_ *cobra.Command, args []string) {
			if err := parquet.Child(os.Stdin, args, g.out); err != nil {
				fmt.Fprintln(g.err, err)
				os.Exit(exitUsage)
			}
		},
	}
}

// A tableReader is a [client.Brain] or a [client.CommittedModel].
type tableReader interface {
	Name() string
	Manifest() *abi.Manifest
	ReadRows(r io.Reader, o client.RowOptions) (*client.Rows, error)
	OpenRows(ctx context.Context, source client.RowSource, o client.RowOptions) (*client.Rows, error)
}

// An inputTable is a table with its source.
type inputTable struct {
	*client.Rows

	name string
	// info is nil unless the table is a file.
	info fs.FileInfo
	// short reports that the table is text or a workbook of at most sourceBytesMax.
	short bool
	// schema has the columns that are read from a Parquet file.
	schema []parquet.Column
	// inPath lists the columns that come from the names of directories.
	inPath []string
	// notices describe the columns that are missing from the result, or from some of its rows.
	notices []string
	// archiveWarnings are those about an archive that was unpacked before the table was read.
	archiveWarnings []string
	// content is nil without --out-dir.
	content *job.Input
}

// askFile asks about the table in a file.
func (g *globals) askFile(
	ctx context.Context, o *opened, brain *client.Brain, r request, f *askFlags,
) (err error) {
	table := &inputTable{name: r.file, info: statOf(r), short: !r.parquet && r.size <= sourceBytesMax}
	o.progress.event(client.Event{Phase: "read the table"})
	f.rows.AllowEmpty = f.out != ""
	if readsConversations(brain) {
		if r, err = table.unpackChat(r); err != nil {
			return err
		}
	}
	if f.outDir != "" && !r.parquet {
		if r.openHashed, err = table.hash(ctx, r.open); err != nil {
			return err
		}
	}

	var unread []string
	switch {
	case r.parquet:
		unread, err = table.openParquet(ctx, brain, r, f)
	case len(f.keep) > 0 && f.out == "":
		err = usage.Errorf("--keep applies to Parquet files and to --out")
	case f.keepTypes:
		err = usage.Errorf("--keep-types needs a Parquet input, which %s is not", display.Plain(r.file))
	case f.out != "" && isEmptyJSON(r):
		table.Rows = &client.Rows{Columns: f.keep}
	case readsConversations(brain) && table.short: // A stream cannot read a chat.
		table.Rows, err = readWhole(brain, r, f)
	default:
		table.Rows, err = openText(ctx, brain, r, f)
	}
	if o.progress.done(); err != nil {
		return err
	}
	table.Warnings = append(table.Warnings, table.archiveWarnings...)
	if len(unread) > 0 {
		err = g.noticeLine("columns that are not read: " + ingest.List(unread) +
			"; --keep names all columns to copy to the result")
	}
	if len(table.inPath) > 0 && err == nil {
		err = g.noticeLine("columns from the names of directories: " + ingest.List(table.inPath))
	}
	for _, line := range table.notices {
		err = errors.Join(err, g.noticeLine(line))
	}
	return errors.Join(err, g.askTable(ctx, o, brain, table, f))
}

// isEmptyJSON reports whether a file is JSON without rows, which has no columns either. Any other
// empty file lacks its header, as after a failed export.
func isEmptyJSON(r request) bool {
	text := string(bytes.Trim(r.bytes, "\ufeff \t\r\n"))
	ext := strings.ToLower(filepath.Ext(r.contentName()))
	return text == "[]" ||
		text == "" && r.unread == nil && slices.Contains([]string{".jsonl", ".ndjson", ".json"}, ext)
}

// openText reads a table that is not Parquet. A stream takes only CSV and JSON Lines, and may end
// in an error. A short file is then read as a whole, so that an error costs nothing, unless --out
// can continue after it. A long compressed file never is, because few bytes could fill the memory.
func openText(
	ctx context.Context, brain tableReader, r request, f *askFlags,
) (stream *client.Rows, err error) {
	options := f.rows.RowOptions
	if (r.unread != nil || f.out != "") && options.Sheet == "" {
		stream, err = brain.OpenRows(ctx, client.RowSource{Open: r.open}, options)
		if r.size > sourceBytesMax || err == nil && (stream.Err() == nil || f.out != "") {
			return stream, err
		}
		if r.compression != nil && r.long() {
			if err == nil {
				err = stream.Err()
			}
			return nil, err
		}
	}
	whole, err := readWhole(brain, r, f)
	if e, ok := errors.AsType[*ingest.InputError](err); ok && e.Code == ingest.CodeTooLarge &&
		stream != nil {
		return stream, nil
	}
	return whole, err
}

// readWhole reads a table into memory, up to the last row that --row selects.
func readWhole(brain tableReader, r request, f *askFlags) (*client.Rows, error) {
	r, err := r.load()
	if err != nil {
		return nil, err
	}

	options := f.rows.RowOptions
	if f.row != "" {
		if _, options.Limit, err = rowRange(f.row); err != nil {
			return nil, err
		}
	}
	return brain.ReadRows(bytes.NewReader(r.bytes), options)
}

func openParquet(ctx context.Context, r request) (*parquet.File, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find this program: %w", err)
	}
	file, err := parquet.Open(ctx, r.unread, []string{self, readParquet})
	if err != nil {
		return nil, usage.Errorf("%s: %w", display.Plain(r.file), err)
	}
	return file, nil
}

// openParquet opens the columns of a Parquet file that the Brain reads or that are kept, and
// returns the names of the others.
func (t *inputTable) openParquet(
	ctx context.Context, brain tableReader, r request, f *askFlags,
) (unread []string, _ error) {
	file, err := openParquet(ctx, r)
	if err != nil {
		return nil, err
	}
	all := make([]string, len(file.Columns))
	for i, c := range file.Columns {
		all[i] = c.Name
	}
	// One empty row shows which columns the Brain reads.
	header, err := brain.OpenRows(ctx, client.RowSource{
		Open: request{bytes: []byte("{}")}.open, Columns: all, Count: 1,
	}, f.rows.RowOptions)
	if err != nil {
		return nil, withUnevenFiles(err, file.Columns)
	}
	kept, err := findColumns(all, f.keep)
	if err != nil {
		return nil, err
	}
	source := client.RowSource{Columns: []string{}, Count: file.Rows}
	var indices []int
	for i, c := range file.Columns {
		needed := !slices.Contains(header.Ignored, header.Columns[i]) || slices.Contains(kept, i)
		if rows.HasKeySets(brain.Manifest()) && c.Kind != parquet.Unsupported && !c.Range {
			needed = needed || !ingest.HasColumn(c.Name, f.rows.Ignore) // The rows decide.
		}
		nested := slices.ContainsFunc(c.Members, func(name string) bool {
			return ingest.HasColumn(name, header.Unassigned)
		}) && !ingest.HasColumn(c.Name, f.rows.Ignore)
		switch {
		case c.Kind == parquet.Unsupported && (needed || nested):
			return nil, usage.Errorf("the column %.80q of %s is nested or binary; write its values as columns of "+
				"numbers or texts", c.Name, display.Plain(r.file))
		case needed && slices.Contains(source.Columns, c.Name):
			return nil, usage.Errorf("%s has two columns %.80q; rename one", display.Plain(r.file), c.Name)
		case c.AbsentFrom != "" && !slices.Contains(header.Ignored, header.Columns[i]):
			return nil, usage.Errorf("%s: %s, which others have; add the column, or move the file",
				display.Plain(r.file), absence(c))
		case needed || t.copiesByDefault(c, f):
			indices, source.Columns = append(indices, i), append(source.Columns, c.Name)
			t.note(c)
		case c.Range:
			t.notices = append(t.notices, fmt.Sprintf("the pandas index %.80q is not copied to the result; "+
				"name it in --keep", c.Name))
		case !c.InPath || t.info.IsDir():
			unread = append(unread, c.Name)
		}
	}
	if len(indices) == 0 {
		return nil, usage.Errorf("%s has no column that %s reads; its columns are %s", display.Plain(r.file),
			display.Plain(brain.Name()), ingest.List(all))
	}
	if err := verifyParquet(ctx, file, indices, r.file, f.row); err != nil {
		return nil, err
	}
	// After an interrupt, the rows that were sent are still written.
	reading := context.WithoutCancel(ctx)
	source.Open = func() (io.ReadCloser, error) { return file.Read(reading, indices) }
	if f.outDir != "" {
		if source.Open, err = t.hash(ctx, source.Open); err != nil {
			return nil, err
		}
	}
	t.Rows, err = brain.OpenRows(reading, source, f.rows.RowOptions)
	return unread, err
}

// note records a column that is read.
func (t *inputTable) note(c parquet.Column) {
	t.schema = append(t.schema, c)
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
func (t *inputTable) copiesByDefault(c parquet.Column, f *askFlags) bool {
	return len(f.keep) == 0 && c.Kind != parquet.Unsupported && rows.IsIdentifier(c.Name) &&
		!ingest.HasColumn(c.Name, f.rows.Ignore) && (!c.InPath || t.info.IsDir()) && !c.Range
}

// verifyParquet compares some columns with the file's statistics, up to the last row that the value
// of --row selects.
func verifyParquet(ctx context.Context, file *parquet.File, columns []int, name, row string) error {
	_, last, err := rowRange(row)
	if err != nil { // There is no range, or it is refused later.
		last = file.Rows
	}
	if err = file.Verify(ctx, columns, last); err != nil && ctx.Err() == nil {
		return usage.Errorf("%s: %w", display.Plain(name), err)
	}
	return err
}

// loadParquet returns the flat columns of a Parquet file as JSON Lines in memory.
func loadParquet(ctx context.Context, r request) (request, error) {
	file, err := openParquet(ctx, r)
	if err != nil {
		return r, err
	}
	var flat []int
	for i, c := range file.Columns {
		if c.Kind != parquet.Unsupported && (!c.InPath || r.size == 0) && !c.Range {
			flat = append(flat, i)
		}
	}
	if len(flat) == 0 {
		return r, usage.Errorf("%s has only nested or binary columns", display.Plain(r.file))
	}
	if err := verifyParquet(ctx, file, flat, r.file, ""); err != nil {
		return r, err
	}
	lines, err := file.Read(ctx, flat)
	if err != nil {
		return r, err
	}
	defer func() { _ = lines.Close() }()
	r, err = readBounded(lines, strings.TrimSuffix(r.file, ".parquet")+".jsonl")
	for _, i := range flat {
		r.columns = append(r.columns, file.Columns[i].Name)
	}
	return r, err
}

// keptColumns returns the indices of the columns to copy to an output: the named ones, or else
// those that the Brain does not read.
func (t *inputTable) keptColumns(names []string) ([]int, error) {
	if len(names) == 0 {
		return append([]int{}, t.KeptColumns()...), nil
	}
	return findColumns(t.Columns, names)
}

func findColumns(columns, names []string) ([]int, error) {
	indices := []int{}
	for _, name := range names {
		i, _ := ingest.FindColumn(ingest.Normal(name), columns) // An ambiguous name is no column.
		if i < 0 {
			return nil, usage.Errorf("--keep: there is no column %.80q; the columns are %s", name,
				ingest.List(columns))
		}
		indices = append(indices, i)
	}
	return indices, nil
}
