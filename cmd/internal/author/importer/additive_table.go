package importer

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// additiveTable is the table of an additive model.
type additiveTable struct {
	table *table
	// columnOf has the table's column for each field that is an input of the model.
	columnOf map[int]int
	// values has the values of the model's fields for each row of the table.
	values [][]float64

	model *additive.Model
}

// readAdditiveTable is [readTable] for an additive model.
func readAdditiveTable(raw []byte, m *additive.Model, o spec.Options) (*additiveTable, error) {
	a := &additiveTable{model: m}
	if err := a.read(raw, o); err != nil {
		return nil, err
	}
	return a, a.table.readCells(o.CheckedColumns())
}

// askedFields returns the fields of an additive model that requests must have.
func askedFields(m *additive.Model) (fields []int) {
	for i, used := range m.Used() {
		if used && m.Fields[i].Formula == nil {
			fields = append(fields, i)
		}
	}
	return fields
}

// unlistedName returns a category that is none of the names.
func unlistedName(names []string) string {
	name := "?"
	for slices.Contains(names, name) {
		name += "?"
	}
	return name
}

// read matches the columns with the model's fields, and reads the rows as requests.
func (a *additiveTable) read(raw []byte, o spec.Options) error {
	file, err := ingest.Open(raw, o.Encoding, o.Sheet)
	if err != nil {
		return err
	}

	fields := askedFields(a.model)
	for _, field := range fields {
		o.Columns = append(o.Columns, a.model.Fields[field].Name)
	}
	header, err := readHeader(file, new(onnx.Model), o)
	if needsSheet(err) && o.ChoseBins {
		return spec.Problem{
			What: "several of the sheets " + ingest.List(file.Sheets()) +
				" could have the rows, and --sheet " +
				"already chooses the bins",
			Try: "save the rows in a file of their own",
		}
	}
	if err != nil {
		return err
	}

	t, err := a.assign(header, fields, o)
	if err != nil {
		return err
	}
	t.encoding, t.decimal = file.Encoding, o.Decimal
	if o.WithBins {
		header.OtherSheets = sheetsOfRows(raw, file, header.OtherSheets, o.Columns)
	}
	t.noteSheets(header, o)
	a.table = t

	if err := t.parseFormulas(o.Formulas, header); err != nil {
		return err
	}
	if err := t.checkNumbers(header); err != nil {
		return err
	}
	if err := t.read(raw, header); err != nil {
		return err
	}
	if err := a.dropUndefined(); err != nil {
		return err
	}

	if o.Data != "" {
		t.account(o.Scores.Columns, a.obstacleTo)
		t.surveyNames(new(onnx.Model))
	}
	t.measureColumns()
	return t.engineer()
}

// assign matches the table's columns with the options and with some fields.
func (a *additiveTable) assign(header *ingest.Table, fields []int, o spec.Options) (*table, error) {
	c := &client{sealed: o.Sealed, extrapolates: true, front: front{calculator: newCalculator(nil)}}
	t := &table{client: c}
	h, err := t.reserve(header, o)
	if err != nil {
		return nil, err
	}

	a.columnOf = make(map[int]int)
	for i, field := range fields {
		a.columnOf[field] = i
		c.columns = append(c.columns, columnFor(&a.model.Fields[field]))
		c.inputs = append(c.inputs, onnx.Value{Name: a.model.Fields[field].Name})
	}
	if err := h.name(c.columns, o.Columns); err != nil {
		return nil, err
	}

	if at := slices.Index(h.left, a.model.Target); at >= 0 && len(t.labels) == 0 && a.model.Fitted {
		t.labels = []string{h.left[at]}
		h.left = slices.Delete(h.left, at, at+1)
	}
	t.ignored = append(t.ignored, h.left...)

	if err := c.readVocabularies(o.Categories); err != nil {
		return nil, err
	}
	for i := range c.columns {
		c.columns[i].padCategories()
	}
	return t, nil
}

// columnFor returns the column for a field.
func columnFor(f *additive.Field) column {
	col := column{use: columnRead, empty: f.Optional, banded: true}
	if f.Categories == nil {
		col.codes = f.Codes
		return col
	}

	col.values = []string{}
	if f.Accepts(additive.Other) {
		col.values = append(col.values, unlistedName(f.Categories))
		col.open, col.invented = true, true
	}
	if f.Optional {
		col.values = append(col.values, "")
	}
	for _, name := range f.Categories {
		if f.Accepts(f.Category(name)) {
			col.values = append(col.values, name)
		}
	}
	return col
}

// valuesOf returns the values of the model's inputs in a row of the table.
func (a *additiveTable) valuesOf(cells []cell) []float64 {
	row := make([]float64, len(a.model.Fields))
	for field := range row {
		f := &a.model.Fields[field]
		at, read := a.columnOf[field]
		switch {
		case !read:
			accepted, _ := f.Within(additive.All())
			row[field] = accepted.Low
		case f.Categories != nil:
			row[field] = f.Category(cells[at].text)
		case math.IsNaN(cells[at].number):
			row[field] = additive.Missing
		default:
			row[field] = cells[at].number
		}
	}
	return row
}

// obstacleTo returns the reason why the model has no answer to a row, or nil if it has one.
func (a *additiveTable) obstacleTo(cells []cell) *obstacle {
	row := a.valuesOf(cells)
	if a.model.Scores(row) != nil {
		return nil
	}

	for field, v := range row {
		if f := &a.model.Fields[field]; f.Formula == nil && !f.Accepts(v) {
			return &obstacle{
				kind: fmt.Sprint(field, v == additive.Missing, v < f.Range.Low, v > f.Range.High),
				text: "the model is not defined where " + f.Describe(additive.Interval{Low: v, High: v}),
			}
		}
	}
	return &obstacle{text: "the model is not defined for this combination of values"}
}

// dropUndefined sets the values of the rows, and removes those that the model has no answer to.
func (a *additiveTable) dropUndefined() error {
	t := a.table
	all := len(t.rows)
	reported := make(map[int]bool)
	var first string

	t.keep(func(at int) bool {
		row := a.valuesOf(t.rows[at])
		if len(a.values) == rowsMax {
			return false
		}
		if a.model.Scores(row) != nil {
			a.values = append(a.values, row)
			return true
		}

		for field := range row {
			if f := &a.model.Fields[field]; !f.Accepts(row[field]) && !reported[field] {
				reported[field] = true
				first = fmt.Sprintf("row %d, where %s", t.places[at]+1,
					f.Describe(additive.Interval{Low: row[field], High: row[field]}))
				t.unread = append(t.unread, "the model is not defined for "+first+", nor for rows like it")
			}
		}
		return false
	})

	if len(t.rows) < rowsMin {
		return spec.Problem{
			What: fmt.Sprintf("the model is defined for only %d of %d rows, and not for %s", len(t.rows),
				all,
				first),
			Try: "use the units and the categories of the model",
		}
	}
	return nil
}
