package input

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

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/table/job"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/dialogue"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// A Model is a [client.Brain] or a [client.CommittedModel].
type Model interface {
	Name() string
	Manifest() *abi.Manifest
	ReadRows(r io.Reader, o client.RowOptions) (*client.Rows, error)
	OpenRows(ctx context.Context, source client.RowSource, o client.RowOptions) (*client.Rows, error)
}

// A Table has the rows that a model has read from a [Source].
type Table struct {
	*client.Rows

	// Name is that of the source.
	Name string
	// Info is nil unless the table is a file.
	Info fs.FileInfo
	// Short reports that the table is text or a workbook of at most [BytesMax].
	Short bool
	// Schema has the columns that are read from a Parquet file.
	Schema []parquet.Column
	// Content has the digest of the table. It is nil without [Options.Hash].
	Content *job.Input

	// unread lists the other columns of a Parquet file.
	unread []string
	// inPath lists the columns that come from the names of directories.
	inPath []string
	// notices describe the columns that are missing from the result, or from some of its rows.
	notices []string
	// archiveWarnings are those about an archive that was unpacked before the table was read.
	archiveWarnings []string
}

// Options say how a table is read. Errors name the flags of "cerberus ask" that set them.
type Options struct {
	// Rows go to the model's reader.
	Rows client.RowOptions
	// Range is the value of --row, or empty for all rows.
	Range string
	// Keep names the columns to copy to the result. With KeepTypes they keep their Parquet types.
	Keep      []string
	KeepTypes bool
	// ToFile reports that the answers go to a file, in which a later run can continue.
	ToFile bool
	// Hash computes the digest of the content, after which the file of answers is named.
	Hash bool
	// Chats accepts the export of a chat, also inside an archive.
	Chats bool
}

// ReadTable opens the table in a source for a model.
func ReadTable(ctx context.Context, model Model, r Source, o Options) (_ *Table, err error) {
	info, _ := os.Stat(r.Name) // A pipe has no description.
	table := &Table{Name: r.Name, Info: info, Short: !r.Parquet && r.size <= BytesMax}

	if o.Chats {
		r, err = table.unpackChat(r)
		if err != nil {
			return nil, err
		}
	}

	if o.Hash && !r.Parquet {
		r.openHashed, err = table.hash(ctx, r.Open)
		if err != nil {
			return nil, err
		}
	}

	switch {
	case r.Parquet:
		table.unread, err = table.openParquet(ctx, model, r, o)
	case len(o.Keep) > 0 && !o.ToFile:
		err = usage.Errorf("--keep applies to Parquet files and to --out")
	case o.KeepTypes:
		err = usage.Errorf("--keep-types needs a Parquet input, which %s is not", display.Plain(r.Name))
	case o.ToFile && isEmptyJSON(r):
		table.Rows = &client.Rows{Columns: o.Keep}
	case o.Chats && table.Short: // A stream cannot read a chat.
		table.Rows, err = readWhole(model, r, o)
	default:
		table.Rows, err = openText(ctx, model, r, o)
	}
	if err != nil {
		return nil, err
	}

	table.Warnings = append(table.Warnings, table.archiveWarnings...)
	return table, nil
}

// Notices describes the columns that are not read, that come from the names of directories, or that
// some files lack.
func (t *Table) Notices() (lines []string) {
	if len(t.unread) > 0 {
		lines = append(lines, "columns that are not read: "+ingest.List(t.unread)+
			"; --keep names all columns to copy to the result")
	}
	if len(t.inPath) > 0 {
		lines = append(lines, "columns from the names of directories: "+ingest.List(t.inPath))
	}

	return append(lines, t.notices...)
}

// isEmptyJSON reports whether a file is JSON without rows, which has no columns either. Any other
// empty file lacks its header, as after a failed export.
func isEmptyJSON(r Source) bool {
	text := string(bytes.Trim(r.Bytes, "\ufeff \t\r\n"))
	ext := strings.ToLower(filepath.Ext(r.ContentName()))
	return text == "[]" ||
		text == "" && r.OnDisk == nil && slices.Contains([]string{".jsonl", ".ndjson", ".json"}, ext)
}

// openText reads a table that is not Parquet. A stream takes only CSV and JSON Lines, and may end
// in an error. A short file is then read as a whole, so that an error costs nothing, unless --out
// can continue after it. A long compressed file never is, because few bytes could fill the memory.
func openText(
	ctx context.Context, brain Model, r Source, o Options,
) (stream *client.Rows, err error) {
	options := o.Rows
	if (r.OnDisk != nil || o.ToFile) && options.Sheet == "" {
		stream, err = brain.OpenRows(ctx, client.RowSource{Open: r.Open}, options)
		if r.size > BytesMax || err == nil && (stream.Err() == nil || o.ToFile) {
			return stream, err
		}
		if r.compression != nil && r.long() {
			if err == nil {
				err = stream.Err()
			}
			return nil, err
		}
	}

	whole, err := readWhole(brain, r, o)
	if e, ok := errors.AsType[*ingest.InputError](err); ok && e.Code == ingest.CodeTooLarge &&
		stream != nil {
		return stream, nil
	}
	return whole, err
}

// readWhole reads a table into memory, up to the last row that --row selects.
func readWhole(brain Model, r Source, o Options) (*client.Rows, error) {
	r, err := r.Load()
	if err != nil {
		return nil, err
	}

	options := o.Rows
	if o.Range != "" {
		_, options.Limit, err = RowRange(o.Range)
		if err != nil {
			return nil, err
		}
	}
	return brain.ReadRows(bytes.NewReader(r.Bytes), options)
}

// ColumnsToCopy returns the indices of the columns to copy to an output: the named ones, or else
// those that the Brain does not read.
func (t *Table) ColumnsToCopy(names []string) ([]int, error) {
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

// hash hashes the table's content for --out-dir. It returns the function that opens that content
// from then on.
func (t *Table) hash(
	ctx context.Context, open func() (io.ReadCloser, error),
) (_ func() (io.ReadCloser, error), err error) {
	t.Content, err = job.HashInput(ctx, open)
	if errors.As(err, new(*ingest.InputError)) {
		return nil, usage.Errorf("%s: %w", display.Plain(t.Name), err)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", display.Plain(t.Name), err)
	}
	return t.Content.Open, nil
}

// unpackChat returns the chat in an archive that is too large for memory, as one with videos is. It
// returns any other request as it is.
func (t *Table) unpackChat(r Source) (Source, error) {
	if r.OnDisk == nil || r.Parquet || r.compression != nil {
		return r, nil
	}

	text, warnings, err := dialogue.Unzip(r.OnDisk, r.size, BytesMax)
	if err != nil {
		return r, usage.Errorf("%s: %w", display.Plain(r.Name), err)
	}
	if text == nil {
		return r, nil
	}

	t.Short = true
	t.archiveWarnings = warnings
	return Source{Bytes: text, Name: r.Name, size: int64(len(text))}, nil
}
