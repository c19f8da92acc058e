package parquet

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"sync/atomic"
	"time"
	"unicode/utf8"

	pq "github.com/parquet-go/parquet-go"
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
	// batchRows is the number of values that are taken from a page at once.
	batchRows = 256
)

var errMemory = fmt.Errorf("the Parquet file needs more than %d MiB of memory: it is corrupt, or "+
	"must be written with smaller pages and row groups", MemoryBytesMax>>20)

// Child is the main function of the process that reads a file. Without arguments it prints the
// schema, and otherwise the columns with those indices. The process must exit when Child returns,
// because a reader that has exceeded the memory limit is still running.
func Child(file *os.File, args []string, stdout io.Writer) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	debug.SetMemoryLimit(MemoryBytesMax / 2)
	debug.SetMaxStack(MemoryBytesMax / 8)
	r, done := &reader{out: bufio.NewWriterSize(stdout, 2*RowBytesMax)}, make(chan error, 1)
	go func() { done <- r.read(file, info.Size(), args) }()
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

// reader converts a file.
type reader struct {
	// out is flushed only at the end of a row.
	out *bufio.Writer
	// row is the number of the row that is being read, from 1, and column the name of its column.
	row    atomic.Int64
	column atomic.Pointer[string]
	// room is the number of bytes that further values may have.
	room int64
}

// place returns the beginning of an error's text.
func (r *reader) place() string {
	if name := r.column.Load(); name != nil {
		return fmt.Sprintf("row %d, column %.80q: ", r.row.Load(), *name)
	}
	return ""
}

// limitError is the error of a file that may be valid.
type limitError struct{ error }

func (r *reader) read(file io.ReaderAt, size int64, args []string) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
		if err != nil && !errors.As(err, new(limitError)) {
			err = fmt.Errorf("the Parquet file is truncated, corrupt or encrypted (%.200w): copy or write it "+
				"again", err)
		}
		if err != nil {
			err = fmt.Errorf("%s%w", r.place(), err)
		}
		err = errors.Join(err, r.out.Flush())
	}()
	f, err := pq.OpenFile(file, size, pq.SkipPageIndex(true), pq.SkipBloomFilters(true))
	if err != nil {
		return err
	}
	schema, err := describe(f)
	if err != nil {
		return err
	}
	if len(args) == 0 {
		return json.NewEncoder(r.out).Encode(schema)
	}
	columns := make([]*cursor, len(args))
	for i, arg := range args {
		index, _ := strconv.Atoi(arg) // The parent has written it.
		columns[i] = newCursor(f.Root().Columns()[index])
	}
	r.room = inflationBytes + inflationMax*size
	for _, group := range f.RowGroups() {
		if err := r.readGroup(group, columns); err != nil {
			return err
		}
	}
	return nil
}

func describe(f *pq.File) (*File, error) {
	schema := new(File)
	for i, group := range f.RowGroups() {
		n := group.NumRows()
		if schema.Rows += int(n); n < 0 || n > GroupRowsMax || schema.Rows > math.MaxInt32/2 {
			return nil, limitError{fmt.Errorf("row group %d of the Parquet file has %d rows; the limits are "+
				"%d for a group and %d for a file: write smaller ones", i+1, n, GroupRowsMax, math.MaxInt32/2)}
		}
	}
	for _, c := range f.Root().Columns() {
		kind, _ := formatOf(c)
		schema.Columns = append(schema.Columns, Column{Name: c.Name(), Kind: kind, Members: members(c)})
	}
	return schema, nil
}

func members(c *pq.Column) (names []string) {
	for _, inner := range c.Columns() {
		names = append(append(names, inner.Name()), members(inner)...)
	}
	return names
}

func (r *reader) readGroup(group pq.RowGroup, columns []*cursor) error {
	for _, c := range columns {
		c.pages, c.page, c.values = group.ColumnChunks()[c.index].Pages(), nil, nil
		defer func() { _ = c.pages.Close() }()
	}
	var line []byte
	for range group.NumRows() {
		r.row.Add(1)
		line = append(line[:0], '{')
		for _, c := range columns {
			r.column.Store(&c.name)
			if len(c.values) == 0 {
				if err := c.fill(r.out); err != nil {
					return err
				}
			}
			v := c.values[0]
			if c.values = c.values[1:]; v.IsNull() {
				continue
			}
			if err := r.check(c, v, len(line)); err != nil {
				return limitError{fmt.Errorf("%w: leave the column out with --ignore", err)}
			}
			if len(line) > 1 {
				line = append(line, ',')
			}
			line = c.format(append(line, c.key...), v)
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

// A cursor reads the values of a flat column, with one page in memory.
type cursor struct {
	name string
	// key is the name as that of a JSON member, with its colon.
	key    []byte
	index  int
	format format
	// isText reports that the bytes of a value are its text.
	isText bool

	pages  pq.Pages
	page   pq.Page
	reader pq.ValueReader
	// values are the unread ones in buffer.
	values []pq.Value
	buffer [batchRows]pq.Value
}

func newCursor(c *pq.Column) *cursor {
	_, f := formatOf(c)
	_, isDecimal := logicalType(c).(*meta.DecimalType)
	return &cursor{
		name: c.Name(), key: append(appendText(nil, c.Name()), ':'), index: c.Index(), format: f,
		isText: c.Type().Kind() == pq.ByteArray && !isDecimal,
	}
}

// fill reads further values. It flushes the rows so far before it decodes a page, which may end the
// process.
func (c *cursor) fill(out *bufio.Writer) (err error) {
	for {
		if c.page != nil {
			n, err := c.reader.ReadValues(c.buffer[:])
			if c.values = c.buffer[:n]; n > 0 {
				return nil
			}
			if !errors.Is(err, io.EOF) {
				return errors.Join(io.ErrNoProgress, err)
			}
			pq.Release(c.page)
		}
		if err := out.Flush(); err != nil {
			return err
		}
		if c.page, err = c.pages.ReadPage(); err != nil {
			return fmt.Errorf("read a page: %w", err)
		}
		c.reader = c.page.Values()
	}
}
