package parquet

import (
	"fmt"
	"math"
	"slices"
	"strings"

	pq "github.com/parquet-go/parquet-go"
)

// describe returns the number of rows and the columns of a dataset. Files are matched by the names
// of their columns. One without rows counts only as long as no other has any.
func (r *reader) describe(d *dataset) (*File, error) {
	schema, first := new(File), ""
	err := r.each(d, func(p *part, f *pq.File) error {
		before := schema.Rows
		for i, group := range f.RowGroups() {
			n := group.NumRows()
			if schema.Rows += int(n); n < 0 || n > GroupRowsMax || schema.Rows > math.MaxInt32/2 {
				return plainError{fmt.Errorf("row group %d of the Parquet file has %d rows; the limits are "+
					"%d for a group and %d for a table: write smaller ones", i+1, n, GroupRowsMax, math.MaxInt32/2)}
			}
		}
		switch own := columnsOf(d, p, f); {
		case before == 0:
			schema.Columns, first = own, p.Name
		case schema.Rows > before:
			schema.addPart(own, p.Name, first)
		}
		return nil
	})
	for i, c := range schema.Columns {
		if c.Kind == null {
			schema.Columns[i].Kind = Text
		}
	}
	return schema, err
}

// addPart adds the columns of a further file. first is the name of the first.
func (f *File) addPart(own []Column, name, first string) {
	for i, c := range f.Columns {
		if c.AbsentFrom == "" && (i >= len(own) || own[i].Name != c.Name) && indexOf(own, c.Name) < 0 {
			f.Columns[i].AbsentFrom = name
		}
	}
	for _, c := range own {
		c.AbsentFrom = first // This stays only if the column is new.
		f.Columns = merge(f.Columns, c)
	}
}

// columnsOf returns the columns of a file, and then the keys in its path that it lacks.
func columnsOf(d *dataset, p *part, f *pq.File) (columns []Column) {
	for _, c := range f.Root().Columns() {
		kind, _ := formatOf(c)
		columns = append(columns, Column{Name: c.Name(), Kind: kind, Members: members(c)})
	}
	for _, key := range d.Keys {
		same := func(c Column) bool { return strings.EqualFold(c.Name, key.Name) }
		if _, ok := p.Values[key.Name]; ok && !slices.ContainsFunc(columns, same) {
			columns = append(columns, key)
		}
	}
	return columns
}

func members(c *pq.Column) (names []string) {
	for _, inner := range c.Columns() {
		names = append(append(names, inner.Name()), members(inner)...)
	}
	return names
}
