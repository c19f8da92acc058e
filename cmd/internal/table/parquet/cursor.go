package parquet

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	pq "github.com/parquet-go/parquet-go"
	meta "github.com/parquet-go/parquet-go/format"
)

// batchRows is the number of values that are taken from a page at once.
const batchRows = 256

// A cursor reads the values of a flat column or a list in one file, with one page in memory.
type cursor struct {
	name string
	// key is the name as that of a JSON member, with its colon.
	key []byte
	// column is nil if the file lacks it. All rows then have the JSON value constant, or null.
	column   *pq.Column
	constant []byte
	format   format
	// list is nil for a flat column. ended reports that the row group has no further elements.
	list  *numberList
	ended bool
	// index, if not nil, supplies the constant of each row.
	index *rangeIndex
	// isText reports that the bytes of a value are its text.
	isText bool
	// onlyNulls reports that the statistics of the current row group count every value as null.
	onlyNulls bool
	// summary is nil unless the values are verified.
	summary *summary

	pages  pq.Pages
	page   pq.Page
	reader pq.ValueReader
	// values are the unread ones in buffer.
	values []pq.Value
	buffer [batchRows]pq.Value
}

// newCursor returns the cursor of the table's column i in a file.
func newCursor(d *dataset, i int, p *part, f *pq.File) *cursor {
	name, own := d.Columns[i].Name, f.Root().Columns()
	c := &cursor{name: name, key: append(appendText(nil, name), ':'), column: f.Root().Column(name)}
	if i < len(own) && own[i].Name() == name { // Two columns can have one name.
		c.column = own[i]
	}
	if c.column != nil {
		_, c.format = formatOf(c.column)
		if c.list = numberListOf(c.column); c.list != nil {
			c.column = c.list.element
			_, c.format = leafFormat(c.column)
		}
		_, isDecimal := logicalType(c.column).(*meta.DecimalType)
		c.isText = c.column.Type().Kind() == pq.ByteArray && !isDecimal
	} else if value, ok := p.Values[name]; ok {
		c.constant = keyValue(value, d.Keys[indexOf(d.Keys, name)].Kind)
	} else if index := rangeIndexOf(f); index != nil && index.Name == name {
		c.index = index
	}
	return c
}

// next returns the next value of a column that the file has.
func (c *cursor) next(out *bufio.Writer) (pq.Value, error) {
	if len(c.values) == 0 {
		// parquet-mr writes no bytes for a page of nulls, which the library's Snappy cannot decode.
		if err := c.fill(out); err != nil && c.onlyNulls {
			clear(c.buffer[:])
			c.values = c.buffer[:]
		} else if err != nil {
			return pq.Value{}, err
		}
	}
	v := c.values[0]
	c.values = c.values[1:]
	return v, nil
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
