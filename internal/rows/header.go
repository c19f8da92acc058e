package rows

import (
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// Header describes the columns of a table.
type Header struct {
	Columns []Column
	// Sheets are the visible sheets of a workbook, and Sheet is the one that was read.
	Sheets []string
	Sheet  string
	// Encoding is the file's legacy encoding, if it has one.
	Encoding string
}

// Column is a column with its first cell that is not blank, the input that it feeds, and otherwise
// the input that it resembles.
type Column struct{ Name, Sample, Field, Near string }

// ReadHeader returns the columns of a table, even if [Read] refuses them. Of several sheets that
// fit equally well it reads the first.
func ReadHeader(raw []byte, m *abi.Manifest, texts *about.Section, o Options) (*Header, error) {
	r := newReader(m, texts, o)
	err := r.load(raw)
	if e, ok := errors.AsType[*ingest.InputError](err); ok && e.Values["first"] != "" {
		r.options.Sheet = e.Values["first"]
		err = r.load(raw)
	}
	if err != nil && !r.hasRows(1) {
		return nil, err
	}
	if r.mapping() != nil {
		r.options.Columns = nil
	}
	_ = r.sortColumns() // a duplicate feeds no input, and Read reports it
	h := &Header{Sheets: r.file.Sheets(), Sheet: r.table.Sheet, Encoding: r.file.Encoding}
	near := r.nearMisses()
	for i, c := range r.table.Columns {
		column := Column{Name: c.Text, Near: near[i]}
		if to, ok := r.places[i]; ok {
			column.Field = to.String()
		}
		for _, row := range r.table.Rows {
			if column.Sample = row[i].Shown(); column.Sample != "" {
				break
			}
		}
		h.Columns = append(h.Columns, column)
	}
	return h, nil
}
