package parquet

import (
	"cmp"
	"encoding/json"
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
		if err := checkSingle(f); err != nil {
			return err
		}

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

// columnsOf returns the columns of a file, the keys in its path that it lacks, and its index.
func columnsOf(d *dataset, p *part, f *pq.File) (columns []Column) {
	for _, c := range f.Root().Columns() {
		kind, _ := formatOf(c)
		columns = append(columns, Column{
			Name: c.Name(), Kind: kind, Members: members(c), List: numberListOf(c) != nil,
		})
		if kind != Unsupported {
			columns[len(columns)-1].Type = typeOf(c)
		}
	}
	for _, key := range d.Keys {
		same := func(c Column) bool { return strings.EqualFold(c.Name, key.Name) }
		if _, ok := p.Values[key.Name]; ok && !slices.ContainsFunc(columns, same) {
			columns = append(columns, key)
		}
	}
	if index := rangeIndexOf(f); index != nil && indexOf(columns, index.Name) < 0 {
		columns = append(columns, Column{Name: index.Name, Kind: Integer, Range: true})
	}
	return columns
}

// A rangeIndex is an index of pandas whose values are evenly spaced.
type rangeIndex struct {
	Name  string `json:"name"`
	Start int64  `json:"start"`
	Stop  int64  `json:"stop"`
	Step  int64  `json:"step"`
}

// rangeIndexOf returns the range index of a file, or nil. It ignores the default index, and like
// pyarrow one of the wrong length, which remains in the metadata when rows are filtered.
func rangeIndexOf(f *pq.File) *rangeIndex {
	var pandas struct {
		Indexes []rangeIndex `json:"index_columns"`
	}
	text, _ := f.Lookup("pandas")
	if json.Unmarshal([]byte(text), &pandas) != nil || len(pandas.Indexes) != 1 {
		return nil
	}
	x := &pandas.Indexes[0]
	if x.Step == 0 || x.Name == "" && x.Start == 0 && x.Step == 1 ||
		(x.Stop-x.Start+x.Step-int64(cmp.Compare(x.Step, 0)))/x.Step != f.NumRows() {
		return nil
	}
	x.Name = cmp.Or(x.Name, "__index_level_0__") // pyarrow's name for such a column
	return x
}

func members(c *pq.Column) (names []string) {
	for _, inner := range c.Columns() {
		names = append(append(names, inner.Name()), members(inner)...)
	}
	return names
}
