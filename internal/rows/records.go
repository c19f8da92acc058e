package rows

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// pathBytesMax bounds the name of an object that is searched for inputs, because each of its
// members repeats that name.
const pathBytesMax = 128

// unknownMax bounds the names of a record's unused members that are kept for its notice.
const unknownMax = 256

// records builds the table for [Options.Records].
//
// The members of a row, and those inside a field of the Brain, are columns as in any table. Other
// objects are flattened in the same way, but they can hold anything that the caller knows. As
// columns, their members could resemble an input, collide or exceed the limits, and fail all rows.
// So only those that name an input enter the table, and join its column if it has one.
type records struct {
	reader *reader
	table  *ingest.ObjectTable
	// row is the index of the current row.
	row int
	// inner has the members of other objects that name an input.
	inner []innerMember
	// unread is the row's current other object, as long as none of its members has named an input.
	unread *ingest.Member
}

// An innerMember waits until all columns are known.
type innerMember struct {
	row  int
	to   place
	name string
	cell ingest.Cell
}

// loadRecords sets the table to some JSON rows, and notes the members that it omits.
func (r *reader) loadRecords(text string) (err error) {
	r.omitted = make(map[int]omissions)
	b := &records{reader: r, table: ingest.NewObjectTable(), row: -1}
	if err := ingest.WalkObjects(text, b); err != nil {
		return err
	}
	if err := b.endObject(); err != nil {
		return err
	}
	if err := b.mergeInner(); err != nil {
		return err
	}

	r.table, err = b.table.Table()
	return err
}

// Row implements [ingest.RowVisitor].
func (b *records) Row(begin ingest.Cell) error {
	if err := b.endObject(); err != nil {
		return err
	}
	b.row++
	return b.table.Row(begin)
}

// Member implements [ingest.RowVisitor].
func (b *records) Member(m ingest.Member) (descend bool, err error) {
	if m.Depth == 1 {
		if err := b.endObject(); err != nil {
			return false, err
		}
	}

	if len(b.reader.names.arrays) > 0 {
		m = m.WithArrayKept()
	}
	if m.Kind == ingest.MemberNull {
		if _, err := b.table.Member(m); err != nil {
			return false, err
		}
	}

	_, inField := b.reader.manifest.Field(m.Root)
	searchable := m.Kind == ingest.MemberObject && len(m.Name) <= pathBytesMax
	switch {
	case inField && searchable:
		return b.table.Member(m)
	case m.Depth == 1 && searchable && !b.reader.ignores(m.Name) && !b.reader.takesScalar(m.Name):
		b.unread = new(m)
		return true, nil
	case m.Depth == 1, inField && m.Kind != ingest.MemberNull:
		return false, b.addCell(m)
	}

	if to, ok := b.reader.inputOf(m.Name); ok {
		b.inner = append(b.inner, innerMember{b.row, to, m.Name, m.Cell})
		b.unread = nil
		return false, nil
	}
	o := b.reader.omitted[b.row]
	if !searchable && hasValue(m.Cell) && len(o.unknown) < unknownMax && b.reader.isReported(m.Name) {
		o.unknown = append(o.unknown, m.Name)
		b.reader.omitted[b.row] = o
	}
	return searchable, nil
}

// endObject makes an object without inputs one opaque cell, so that its name is checked like that
// of any column. The cell has no text, because its members are reported by their own names.
func (b *records) endObject() error {
	if b.unread == nil {
		return nil
	}

	m := *b.unread
	m.Cell.Text = ""
	b.unread = nil
	return b.addCell(m)
}

// addCell adds a member under its own name. A null is a blank cell, so that its column exists.
func (b *records) addCell(m ingest.Member) error {
	old, twice := b.table.Cell(b.row, m.Name)
	if !twice || isBlank(old) {
		return b.table.Set(b.row, m.Name, m.Cell)
	}
	if differ(old, m.Cell) && b.reader.known(m.Name) {
		return m.Cell.Errorf("duplicate key %.80q in a row", m.Name)
	}
	return nil
}

// mergeInner puts each inner member into the column of its input, unless that has a value.
func (b *records) mergeInner() error {
	if len(b.inner) == 0 {
		return nil
	}

	columns := make(map[place]string)
	for _, name := range b.table.Columns() {
		if to, ok := b.reader.inputOf(name); ok {
			columns[to] = name
		}
	}

	for _, m := range b.inner {
		if _, ok := columns[m.to]; !ok {
			columns[m.to] = m.name
		}

		old, _ := b.table.Cell(m.row, columns[m.to])
		if isBlank(old) {
			if err := b.table.Set(m.row, columns[m.to], m.cell); err != nil {
				return err
			}
		} else if differ(old, m.cell) {
			o := b.reader.omitted[m.row]
			o.conflicting = appendName(o.conflicting, m.name)
			b.reader.omitted[m.row] = o
		}
	}
	return nil
}

// inputOf returns the input that a column of this name feeds under the options.
func (r *reader) inputOf(name string) (place, bool) {
	for _, field := range slices.Sorted(maps.Keys(r.options.Columns)) {
		if ingest.SameColumn(name, r.options.Columns[field]) {
			return r.names.find(field)
		}
	}

	to, known := r.names.find(name)
	return to, known && to != (place{}) && !r.assigned(to) && !r.ignores(name)
}

// adviceForRecords tells a server's caller how to supply a field that no column feeds. If a row has
// it inside another object, the advice names all inputs that this row hides in such a way.
func (r *reader) adviceForRecords(field string) string {
	for row := range r.table.Rows {
		var nested []string
		hasField := false
		for _, path := range r.omitted[row].unknown {
			if to, ok := r.names.find(lastKey(path)); ok {
				nested = appendName(nested, path)
				hasField = hasField || to.field == field
			}
		}

		if hasField {
			return "inputs belong at the top level of a row, so move " + listNames(nested) + " there"
		}
	}

	return "add it to each row. The rows have only " + ingest.List(r.columnNames())
}

func isBlank(c ingest.Cell) bool { return !hasValue(c) && c.Kind == ingest.CellPlain }

// differ reports whether a second cell for an input says something else than the first.
func differ(first, second ingest.Cell) bool { return !isBlank(second) && first.Text != second.Text }
