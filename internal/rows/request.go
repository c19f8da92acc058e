package rows

import (
	"cmp"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// A form says how the cells of a table's rows become requests. A row's values are first read into a
// slice, in which each place has a slot. From those follow both its document and its parsed
// request. Reading is not padded, so a missing value takes the same path as any other.
type form struct {
	// feeds has that of each column, or nil.
	feeds []*feed
	slots map[place]int
	// members has the manifest's fields, in the order in which package json writes their names.
	members []member
	// schema is nil if documents need more than parsing, as those with pictures do.
	schema *hostcall.Schema
}

// A feed is the place of a column, with its field.
type feed struct {
	place
	*abi.Field
	// slot is 0 for the whole request, and for an element of an array.
	slot int
	// words is nil if the field takes numbers.
	words *vocabulary
}

// A member is a field of the document, or a key of such a field.
type member struct {
	// quoted is the name in JSON, with a colon.
	quoted []byte
	// slot is 0, whose value is always missing, if no column feeds the member.
	slot int

	// index is a field's in the manifest.
	index int
	field *abi.Field
	// keys has those that columns feed, in the document's order. keySlots has the slots of the
	// manifest's keys, by the text in the slot selector.
	keys     []member
	keySlots map[string][]int
	selector int
}

// feedOf returns the feed for a place, without a slot.
func (r *reader) feedOf(to place) *feed {
	f, _ := r.manifest.Field(to.field)
	return &feed{place: to, Field: &f, words: r.vocabularyOf(f)}
}

// newForm returns the form for the reader's places.
func (r *reader) newForm() *form {
	f := &form{feeds: make([]*feed, len(r.table.Columns)), slots: make(map[place]int)}
	var places []place
	for column := range f.feeds {
		to, fed := r.places[column]
		if !fed {
			continue
		}

		f.feeds[column] = r.feedOf(to)
		if r.isElement(to) {
			to.key = ""
		}
		if to != (place{}) && f.slots[to] == 0 {
			places = append(places, to)
			f.slots[to] = len(places)
		}
		f.feeds[column].slot = f.slots[f.feeds[column].place]
	}

	slices.SortFunc(places, func(a, b place) int { return cmp.Compare(a.key, b.key) })
	for i := range r.manifest.Request {
		f.members = append(f.members, f.newMember(i, &r.manifest.Request[i], places))
	}
	slices.SortFunc(f.members, func(a, b member) int {
		return cmp.Compare(a.field.Name, b.field.Name)
	})

	isPicture := func(f abi.Field) bool { return r.texts.Image(f.Name) != nil }
	if !slices.ContainsFunc(r.manifest.Request, isPicture) {
		f.schema = hostcall.NewSchema(r.manifest)
	}
	return f
}

// newMember returns the member of a field, given all places in the order of their keys.
func (f *form) newMember(index int, field *abi.Field, places []place) member {
	quoted := func(name string) []byte { return append(appendText(nil, name), ':') }
	m := member{
		quoted: quoted(field.Name), slot: f.slots[place{field: field.Name}], index: index, field: field,
		keySlots: make(map[string][]int), selector: f.slots[place{field: field.KeysBy}],
	}

	for _, to := range places {
		if to.field == field.Name && to.key != "" {
			m.keys = append(m.keys, member{quoted: quoted(to.key), slot: f.slots[to]})
		}
	}
	for selected, keys := range field.Keys {
		for _, key := range keys {
			m.keySlots[selected] = append(m.keySlots[selected], f.slots[place{field.Name, key}])
		}
	}
	return m
}

// newValues returns a buffer for the values of a row.
func (f *form) newValues() []value { return make([]value, 1+len(f.slots)) }

// valueAt returns the value that a row has for a place.
func (f *form) valueAt(values []value, to place) value { return values[f.slots[to]] }

// request sets the request of a row, and its notices.
func (r *reader) request(source sourceRow, out *Row) error {
	cells, values := source.cells, source.values
	clear(values)

	for i := range cells[:min(len(cells), len(r.form.feeds))] {
		c, to := &cells[i], r.form.feeds[i]
		if c.Kind == ingest.CellOpaque {
			if err := r.checkOpaque(i, *c); err != nil {
				return err
			}
		}

		var err error
		switch {
		case to == nil:
		case to.slot > 0:
			values[to.slot], err = r.cell(to, c)
		case to.place == (place{}):
			err = unusable(*c, whole)
			if notices := r.besideWhole(cells); err == nil && (hasValue(*c) || notices == nil) {
				out.Request, out.Notices = []byte(c.Text), notices
				return nil
			}
		}
		if err != nil {
			return err
		}
	}

	for i := range r.manifest.Request {
		if name := r.manifest.Request[i].Name; r.elements[name] != nil {
			array, err := r.joinElements(name, cells)
			if err != nil {
				return err
			}
			values[r.form.slots[place{field: name}]] = array
		}
	}

	out.Request, out.Notices = r.form.document(values), r.notices(source)
	if r.form.schema != nil && len(out.Request) <= abi.RequestBytesMax {
		out.Parsed = r.form.parsed(values)
	}
	return nil
}

// checkOpaque refuses an object, an array or an opaque value that was meant for the Brain.
func (r *reader) checkOpaque(column int, c ingest.Cell) error {
	to, fed := r.places[column]
	name := r.table.Columns[column].Text
	f, _ := r.manifest.Field(name)
	meant := fed || f.Type == abi.FieldNumbers && !ingest.HasColumn(name, r.options.Ignore)
	if meant && r.cannotTake(to, c) {
		return r.wrongShape(to, c, name)
	}
	return nil
}

// document writes the values of a row as JSON.
func (f *form) document(values []value) []byte {
	var buffer [4096]byte
	b := append(buffer[:0], '{')
	for i := range f.members {
		m := &f.members[i]
		switch {
		case m.field.Type != abi.FieldNumbers:
			b = m.append(b, values)
		case !m.field.Optional || m.givenKeys(values) > 0:
			b = append(append(b, m.quoted...), '{')
			for k := range m.keys {
				b = m.keys[k].append(b, values)
			}
			b = append(closeObject(b), ',')
		}
	}
	return slices.Clone(closeObject(b))
}

// append appends the member and a comma, unless its value is missing.
func (m *member) append(b []byte, values []value) []byte {
	if !values[m.slot].given() {
		return b
	}
	return append(values[m.slot].appendJSON(append(b, m.quoted...)), ',')
}

// closeObject ends an object whose members each end with a comma.
func closeObject(b []byte) []byte {
	if b[len(b)-1] == ',' {
		b = b[:len(b)-1]
	}
	return append(b, '}')
}

func (m *member) givenKeys(values []value) (n int) {
	for k := range m.keys {
		if values[m.keys[k].slot].given() {
			n++
		}
	}
	return n
}

// parsed returns the request that parsing the document gives, or nil if that fails.
func (f *form) parsed(values []value) *hostcall.Request {
	fields := make([]hostcall.Value, len(f.members))
	for i := range f.members {
		m := &f.members[i]
		v, to := &values[m.slot], &fields[m.index]
		to.Given = v.given()

		switch m.field.Type {
		case abi.FieldText, abi.FieldEnum:
			to.Text = ingest.Normal(v.text)
		case abi.FieldNumber, abi.FieldBoolean:
			to.Numbers = []float64{v.number}
		case abi.FieldArray:
			to.Numbers = v.elements
		case abi.FieldNumbers:
			numbers, given := m.numbers(values)
			if given != m.givenKeys(values) { // A key is not among those that the row selects.
				return nil
			}
			to.Given, to.Numbers = given > 0 || !m.field.Optional, numbers
		}
	}

	request, _ := f.schema.Request(fields) // Parsing the document reports the error.
	return request
}

// numbers returns the numbers of a field in the order of its keys, and counts the given ones.
func (m *member) numbers(values []value) (numbers []float64, given int) {
	slots := m.keySlots[values[m.selector].text]
	numbers = make([]float64, len(slots))
	for i, slot := range slots {
		numbers[i] = math.NaN()
		if values[slot].given() {
			numbers[i] = values[slot].number
			given++
		}
	}
	return numbers, given
}
