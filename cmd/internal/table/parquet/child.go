package parquet

import (
	"bufio"
	"cmp"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	pq "github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding"
	meta "github.com/parquet-go/parquet-go/format"
)

const (
	// MemoryBytesMax bounds the memory of the process that reads a file.
	MemoryBytesMax = 1 << 30
	// GroupRowsMax bounds a row group.
	GroupRowsMax = 1 << 26
	// RowBytesMax bounds the texts of a row.
	RowBytesMax = 256 << 10
	// The values of a file may have inflationMax times its size, and inflationBytes more.
	inflationMax, inflationBytes = 1000, 1 << 30

	// With datasetFlag, the child's input is a [dataset] in gob. With verifyFlag and a number of rows,
	// it prints only a contradiction between the columns and the file's statistics.
	datasetFlag, verifyFlag = "--dataset", "--verify="
)

var errMemory = fmt.Errorf("the Parquet file needs more than %d MiB of memory: it is corrupt, or "+
	"must be written with smaller pages and row groups", MemoryBytesMax>>20)

// Child is the main function of the process that reads a table. Without the indices of columns as
// arguments it prints the schema, and otherwise those columns. The process must exit when Child
// returns, because a reader that has exceeded the memory limit is still running.
func Child(stdin *os.File, args []string, stdout io.Writer) error {
	debug.SetMemoryLimit(MemoryBytesMax / 2)
	debug.SetMaxStack(MemoryBytesMax / 8)
	r := &reader{stdin: stdin, out: bufio.NewWriterSize(stdout, 2*RowBytesMax), room: inflationBytes}
	done := make(chan error, 1)
	go func() { done <- r.run(args) }()
	memory := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
	}
	for poll := time.Tick(2 * time.Millisecond); ; {
		select {
		case err := <-done:
			return err
		case <-poll:
		}
		if metrics.Read(memory); memory[0].Value.Uint64()-memory[1].Value.Uint64() > MemoryBytesMax {
			return fmt.Errorf("%s%w", r.place(), errMemory)
		}
	}
}

// reader converts a table.
type reader struct {
	stdin *os.File
	// out is flushed only at the end of a row.
	out *bufio.Writer
	// verify is the number of rows that remain to be verified, if verifies is set.
	verify   int64
	verifies bool
	// file and column are the names of those that are being read, and row is the number of the row in
	// that file, from 1.
	file, column atomic.Pointer[string]
	row          atomic.Int64
	// room is the number of bytes that further values may have.
	room int64
}

// place returns the beginning of an error's text.
func (r *reader) place() (text string) {
	if name := r.file.Load(); name != nil && *name != "" {
		text = fmt.Sprintf("file %.200q: ", *name)
	}
	if name := r.column.Load(); name != nil {
		text += fmt.Sprintf("row %d, column %.80q: ", r.row.Load(), *name)
	}
	return text
}

// plainError is an error that already names its cause and a fix.
type plainError struct{ error }

// errVerified ends a verification before the end of the table.
var errVerified = errors.New("verified")

func (r *reader) run(args []string) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
		err = errors.Join(r.explain(err), r.out.Flush())
	}()
	d, indices := &dataset{Parts: []part{{}}}, []int(nil)
	for _, arg := range args {
		rows, verifies := strings.CutPrefix(arg, verifyFlag)
		n, _ := strconv.Atoi(rows) // The parent has written it.
		switch {
		case arg == datasetFlag:
			d = new(dataset)
			if err := gob.NewDecoder(r.stdin).Decode(d); err != nil {
				return err
			}
		case verifies:
			r.verify, r.verifies = int64(n), true
		default:
			indices = append(indices, n)
		}
	}
	if d.Columns == nil {
		schema, err := r.describe(d)
		if err != nil {
			return err
		}
		if d.Columns = schema.Columns; indices == nil {
			return json.NewEncoder(r.out).Encode(schema)
		}
	}
	return r.each(d, func(p *part, f *pq.File) error { return r.readFile(d, indices, p, f) })
}

// explain adds the place, the cause and a fix to an error.
func (r *reader) explain(err error) error {
	switch {
	case err == nil || errors.Is(err, errVerified):
		return nil
	case errors.As(err, new(plainError)):
	case errors.Is(err, encoding.ErrNotSupported) || strings.Contains(err.Error(), "unsupported"):
		err = fmt.Errorf("the Parquet file uses a feature that is not supported (%.200w): write it "+
			"again with pyarrow's default settings", err)
	default:
		err = fmt.Errorf("the Parquet file is truncated, corrupt or encrypted (%.200w): copy or write it "+
			"again", err)
	}
	return fmt.Errorf("%s%w", r.place(), err)
}

// each opens the files of a dataset in turn.
func (r *reader) each(d *dataset, use func(*part, *pq.File) error) error {
	for i := range d.Parts {
		r.file.Store(&d.Parts[i].Name)
		r.column.Store(nil)
		r.row.Store(0)
		if err := r.open(&d.Parts[i], use); err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) open(p *part, use func(*part, *pq.File) error) (err error) {
	file := r.stdin
	if p.Path != "" {
		if file, err = os.Open(p.Path); err != nil {
			return plainError{err}
		}
		defer func() { _ = file.Close() }()
	}
	info, err := file.Stat()
	if err != nil {
		return plainError{err}
	}
	head := make([]byte, len("PAR1"))
	_, _ = file.ReadAt(head, 0) // OpenFile reports the error.
	switch {
	case p.Path != "" && (info.Size() != p.Size || info.ModTime().UnixNano() != p.Modified):
		return plainError{errors.New("the file changed while it was read")}
	case string(head) == "PARE":
		return plainError{errors.New("encrypted Parquet is not supported: write a decrypted copy")}
	case p.Name != "" && string(head) != "PAR1":
		return plainError{errors.New("a directory is read as one Parquet table, but this file is not " +
			"Parquet: move it, or ask about each file")}
	}
	f, err := pq.OpenFile(file, info.Size(), pq.SkipPageIndex(true), pq.SkipBloomFilters(true))
	if err != nil {
		return err
	}
	r.room += inflationMax * info.Size()
	return use(p, f)
}

func (r *reader) readFile(d *dataset, indices []int, p *part, f *pq.File) error {
	var columns, stored []*cursor
	for g, group := range f.RowGroups() {
		if group.NumRows() == 0 {
			continue
		}
		for _, i := range indices[len(columns):] {
			c := newCursor(d, i, p, f)
			if columns = append(columns, c); c.column != nil {
				stored = append(stored, c)
			}
		}
		for _, c := range stored {
			c.pages, c.page, c.values = group.ColumnChunks()[c.column.Index()].Pages(), nil, nil
			chunk := &f.Metadata().RowGroups[g].Columns[c.column.Index()].MetaData
			c.onlyNulls = chunk.Statistics.NullCount == group.NumRows() && c.list == nil
			c.ended = false
		}
		var err error
		if r.verifies {
			err = r.verifyGroup(f.Metadata(), g, stored)
		} else {
			err = r.readGroup(group.NumRows(), columns)
		}
		for _, c := range stored {
			_ = c.pages.Close()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// verifyGroup decodes a row group, and prints the first contradiction with its statistics. It goes
// row by row, so that it covers all rows before a page that cannot be decoded.
func (r *reader) verifyGroup(m *meta.FileMetaData, g int, columns []*cursor) (err error) {
	group := &m.RowGroups[g]
	for _, c := range columns {
		recorded := &group.Columns[c.column.Index()].MetaData.Statistics
		c.summary = newSummary(c.column, recorded, len(m.ColumnOrders) > 0)
	}
	for row := int64(0); row < group.NumRows && err == nil; row++ {
		for i := 0; i < len(columns) && err == nil; i++ {
			err = r.summarizeRow(columns[i])
			if err != nil && strings.Contains(err.Error(), "first value out of range") {
				columns[i].summary.leap = math.MaxUint32 // DuckDB has widened an unsigned number too.
			}
		}
	}
	for _, c := range columns {
		if c.summary.overflows(m.CreatedBy, &group.Columns[c.column.Index()].MetaData) {
			_, err = fmt.Fprintf(r.out, "%scolumn %.80q has a delta encoding that DuckDB writes wrongly "+
				"for such large numbers; write the file with PARQUET_VERSION V1\n", r.place(), c.name)
			return cmp.Or(err, errVerified)
		}
		if wrong := c.summary.check(err == nil); wrong != nil {
			_, err = fmt.Fprintf(r.out, "%scolumn %.80q of row group %d has %v, which the file's statistics "+
				"record: the file is corrupt or is decoded wrongly; copy it again, or rewrite it with "+
				"pyarrow\n", r.place(), c.name, g+1, wrong)
			return cmp.Or(err, errVerified)
		}
	}
	if r.verify -= group.NumRows; r.verify <= 0 {
		return errVerified
	}
	return err
}

func (r *reader) readGroup(rows int64, columns []*cursor) (err error) {
	var line []byte
	for range rows {
		r.row.Add(1)
		line = append(line[:0], '{')
		for _, c := range columns {
			r.column.Store(&c.name)
			if line, err = r.appendMember(line, c); err != nil {
				return err
			}
		}
		if r.out.Available() <= len(line)+1 {
			_ = r.out.Flush() // Write returns the error.
		}
		if _, err := r.out.Write(append(line, '}', '\n')); err != nil {
			return err
		}
	}
	return nil
}

// appendMember adds a column's next value to a row, unless it is null.
func (r *reader) appendMember(line []byte, c *cursor) (_ []byte, err error) {
	var v pq.Value
	if c.column != nil {
		if v, err = c.next(r.out); err != nil {
			return nil, err
		}
		if c.list != nil {
			return r.appendList(line, c, v)
		}
	} else if x := c.index; x != nil {
		c.constant = strconv.AppendInt(c.constant[:0], x.Start+(r.row.Load()-1)*x.Step, 10)
	}
	if v.IsNull() && c.constant == nil {
		return line, nil
	}
	if len(line) > 1 {
		line = append(line, ',')
	}
	if line = append(line, c.key...); c.constant != nil {
		return append(line, c.constant...), nil
	}
	if err := r.check(c, v, len(line)); err != nil {
		return nil, plainError{fmt.Errorf("%w: cast the column, or leave it out of --keep and use --ignore", err)}
	}
	return c.format(line, v), nil
}

// check counts the bytes of a value that follows others in its row.
func (r *reader) check(c *cursor, v pq.Value, before int) error {
	if v.Kind() != pq.ByteArray && v.Kind() != pq.FixedLenByteArray {
		return nil
	}
	text := v.ByteArray()
	if r.room -= int64(len(text)); r.room < 0 || before+len(text) > RowBytesMax {
		return fmt.Errorf("the row exceeds %d KiB, or the file inflates more than %d times",
			RowBytesMax>>10, inflationMax)
	}
	if c.isText && !utf8.Valid(text) {
		return errors.New("the value is binary, not UTF-8 text")
	}
	return nil
}
