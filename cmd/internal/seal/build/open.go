package build

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// pipedBytesMax bounds a file that is kept in memory because it cannot be read twice.
const pipedBytesMax = 1 << 30

// Open opens one of the author's files, or reads stdin if the path is "-". After the build, the
// caller must call done.
func Open(path string, stdin io.Reader) (_ File, done func(), _ error) {
	from := stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return File{}, nil, fmt.Errorf("read the entries: %w", err)
		}

		closeFile := func() { _ = f.Close() } // Nothing was written.
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			return File{Name: path, Content: io.NewSectionReader(f, 0, info.Size())}, closeFile, nil
		}
		defer closeFile()

		from = f
	}

	data, err := io.ReadAll(io.LimitReader(from, pipedBytesMax+1))
	if err == nil && len(data) > pipedBytesMax {
		err = errors.New("a pipe can carry at most 1 GiB: save the entries in a file")
	}
	if err != nil {
		return File{}, nil, fmt.Errorf("read the entries: %w", err)
	}

	content := io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))
	return File{Name: path, Content: content}, func() {}, nil
}

// CheckFile returns an error if the file may be a table and the configuration does not say how to
// read it, because a list of its whole lines would silently match nothing.
func (c *Config) CheckFile(f File) error {
	if len(c.Keys) > 0 || c.Lines != "" {
		return nil
	}

	expectsTable := len(c.Values) > 0 || len(c.Columns) > 0 || c.Sheet != ""
	if !expectsTable && !f.mayBeTable(c.Encoding) {
		return nil
	}

	columns := ""
	if names := f.columnNames(c.Encoding, c.Sheet); len(names) > 0 {
		columns = "; the columns are " + ingest.List(names)
	}
	return fmt.Errorf("name the key's column with --key COLUMN, or use --lines RULE if each whole "+
		"line is a key%s", columns)
}
