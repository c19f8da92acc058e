package parquet

import (
	"errors"
	"fmt"
	"io"

	pq "github.com/parquet-go/parquet-go"
	meta "github.com/parquet-go/parquet-go/format"
)

// A numberList is a column whose values are lists of numbers.
type numberList struct {
	// element is the column that stores the numbers.
	element *pq.Column
	// filled is the least definition level of an element, which may be null. One level less marks an
	// empty list, and any lower one a null in place of the list.
	filled int
}

// numberListOf returns the layout of a top-level column, or nil if it is not a list of numbers.
// Older writers omit one or both of the groups around the element.
func numberListOf(c *pq.Column) *numberList {
	repeated := c
	if !c.Leaf() {
		if c.Repeated() || len(c.Columns()) != 1 {
			return nil
		}
		repeated = c.Columns()[0]
	}

	element := repeated
	if len(repeated.Columns()) == 1 {
		element = repeated.Columns()[0]
	}
	if !repeated.Repeated() || !element.Leaf() || element.MaxRepetitionLevel() != 1 {
		return nil
	}

	kind, _ := leafFormat(element)
	_, isDecimal := logicalType(element).(*meta.DecimalType)
	if kind != Integer && kind != Float && (kind != Text || !isDecimal) {
		return nil
	}
	return &numberList{element: element, filled: repeated.MaxDefinitionLevel()}
}

// continues reports whether the next value of a list's column belongs to the current row.
func (r *reader) continues(c *cursor) (bool, error) {
	if len(c.values) == 0 && !c.ended {
		err := c.fill(r.out)
		c.ended = errors.Is(err, io.EOF)
		if err != nil && !c.ended {
			return false, err
		}
	}
	return !c.ended && c.values[0].RepetitionLevel() > 0, nil
}

// eachElement calls use with each value of the current row after its first. A flat column has none.
func (r *reader) eachElement(c *cursor, use func(pq.Value) error) error {
	for c.list != nil {
		more, err := r.continues(c)
		if !more {
			return err
		}

		v := c.values[0]
		c.values = c.values[1:]
		if err := use(v); err != nil {
			return err
		}
	}
	return nil
}

// appendList adds the list that begins with a value to a row, unless the list is null.
func (r *reader) appendList(line []byte, c *cursor, first pq.Value) ([]byte, error) {
	if first.DefinitionLevel() < c.list.filled-1 {
		return line, nil
	}
	if len(line) > 1 {
		line = append(line, ',')
	}
	line = append(line, c.key...)
	if first.DefinitionLevel() < c.list.filled {
		return append(line, "[]"...), nil
	}

	separator := byte('[')
	add := func(v pq.Value) error {
		before := len(line)
		line, separator = append(line, separator), ','
		if v.IsNull() {
			line = append(line, "null"...)
		} else {
			line = c.format(line, v)
		}

		r.room -= int64(len(line) - before)
		if r.room < 0 || len(line) > RowBytesMax {
			return plainError{fmt.Errorf("the row exceeds %d KiB, or the file inflates more than %d times",
				RowBytesMax>>10, inflationMax)}
		}
		return nil
	}
	if err := add(first); err != nil {
		return nil, err
	}
	if err := r.eachElement(c, add); err != nil {
		return nil, err
	}
	return append(line, ']'), nil
}

// summarizeRow adds the values of a column's next row to its summary.
func (r *reader) summarizeRow(c *cursor) error {
	v, err := c.next(r.out)
	if err != nil {
		return err
	}
	c.summary.add(v)

	count := 0
	return r.eachElement(c, func(v pq.Value) error {
		c.summary.add(v)
		if count++; count > RowBytesMax { // Reading will refuse the row.
			return errVerified
		}
		return nil
	})
}
