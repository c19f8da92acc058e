package rows

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// Values makes a request of pairs such as "age=67". Names and values are read as the header and the
// cells of a table are, except that an unknown name is an error.
func Values(pairs []string, m *abi.Manifest, texts *about.Section, o Options) ([]byte, error) {
	r := newReader(m, texts, o)
	r.places, r.label, r.original = make(map[int]place), -1, -1
	r.table = &ingest.Table{Rows: make([][]ingest.Cell, 1)}
	for i, pair := range pairs {
		name, value, ok := strings.Cut(ingest.Normal(pair), "=")
		if !ok {
			return nil, &ingest.InputError{Text: fmt.Sprintf("argument %d is not NAME=VALUE", i+1)}
		}
		r.table.Columns = append(r.table.Columns, ingest.Cell{Text: name})
		r.table.Rows[0] = append(r.table.Rows[0], ingest.Cell{Text: strings.TrimSpace(value)})
		to, known := r.names.find(name)
		if !known {
			return nil, r.unknownField(name)
		}
		if other, taken := r.columnOf(to); taken {
			return nil, r.duplicate(other, i, to)
		}
		r.places[i] = to
	}
	if err := r.orderElements(); err != nil {
		return nil, err
	}
	if err := r.findDecimal(); err != nil {
		return nil, err
	}

	r.form = r.newForm()
	var row Row
	err := r.request(sourceRow{cells: r.table.Rows[0], values: r.form.newValues()}, &row)
	if row.Notices != nil {
		return nil, &ingest.InputError{Text: row.Notices[0]}
	}
	return row.Request, err
}

// HasUnknownCategory reports whether a request has a text that is not among its field's categories.
// [Loosen] may find the category under another spelling.
func HasUnknownCategory(r about.Request, m *abi.Manifest, texts *about.Section) bool {
	return slices.ContainsFunc(m.Request, func(f abi.Field) bool {
		if f.Type != abi.FieldText {
			return false
		}
		text, given := r.Text(f.Name)
		known := texts.Categories(f.Name)
		return given && known != nil && !slices.Contains(known, text)
	})
}

// errNotOneObject is returned by [Loosen] for a document that it does not apply to.
var errNotOneObject = errors.New("the request is not one JSON object with distinct fields")

// Loosen rewrites a JSON request in the form of the schema, reading its members as the cells of a
// table: names and choices in any case or language, numbers in quotes, null for a value that is not
// given. Members that it cannot read stay as they are, for the schema's check to report. If two
// members name one input, the error has [CodeDuplicateColumn]. A Boolean in place of a number is a
// *hostcall.RequestError.
func Loosen(request []byte, m *abi.Manifest, texts *about.Section) ([]byte, error) {
	text, err := ingest.Text(request)
	if err != nil || len(request) > abi.RequestBytesMax ||
		!strings.HasPrefix(strings.TrimSpace(text), "{") {
		return nil, errNotOneObject
	}
	r := newReader(m, texts, Options{})
	r.table, err = r.arrayRules().ReadObjects(text)
	if err != nil || len(r.table.Rows) != 1 {
		if d := make(document); r.addMissingNumbers(d, text) && len(d) > 0 {
			return d.marshal()
		}
		return nil, errNotOneObject
	}
	r.places, r.label, r.original = make(map[int]place), -1, -1
	for i, c := range r.table.Columns {
		if to, ok := r.names.find(c.Text); ok && to != (place{}) {
			r.places[i] = to
		}
	}
	if err := r.orderElements(); err != nil {
		return nil, err
	}
	if err := r.findDecimal(); err != nil {
		return nil, err
	}

	d, err := r.looseDocument(r.table.Rows[0])
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(m.Request, d.lacksNumbers) {
		r.addMissingNumbers(d, text)
	}
	return d.marshal()
}

// looseDocument returns the members of a request in their places.
func (r *reader) looseDocument(cells []ingest.Cell) (document, error) {
	d, sources := make(document), make(map[place]int)
	for i, c := range cells {
		to, known := r.places[i]

		var v any = c.Text
		switch {
		case c.Kind == ingest.CellOpaque && !strings.HasPrefix(c.Text, "["):
			return nil, errNotOneObject
		case r.isElement(to):
			continue
		case c.Kind == ingest.CellOpaque:
			v = json.RawMessage(c.Text)
		case c.Exact:
			v = json.Number(c.Text)
		}

		if !known {
			to = unknownPlace(r.manifest, r.table.Columns[i].Text)
		} else if !r.cannotTake(to, c) {
			if read, err := r.cell(r.feedOf(to), &c); err == nil && !read.given() {
				continue
			} else if err == nil {
				v = read
			} else if refusal := booleanRefusal(err); refusal != nil {
				return nil, refusal
			}
		}
		if first, twice := sources[to]; twice && known {
			return nil, r.duplicate(first, i, to)
		}
		if !d.set(to, v) {
			return nil, errNotOneObject
		}
		sources[to] = i
	}

	for _, f := range r.manifest.Request {
		array, err := r.joinElements(f.Name, cells)
		if err != nil {
			return nil, cmp.Or(booleanRefusal(err), err)
		}
		if array.given() {
			d[f.Name] = array
		}
	}
	return d, nil
}

func (d document) lacksNumbers(f abi.Field) bool {
	return f.Type == abi.FieldNumbers && !f.Optional && d[f.Name] == nil
}

// addMissingNumbers adds an empty object for each required field of numbers that d lacks, although
// the request names one of them without a value. It reports whether all members are null.
func (r *reader) addMissingNumbers(d document, request string) (onlyNulls bool) {
	var members map[string]any
	onlyNulls = json.Unmarshal([]byte(request), &members) == nil
	for name, v := range members {
		to, _ := r.names.find(name)
		if _, nested := v.(map[string]any); nested {
			to.field = name
		}
		if f, ok := r.manifest.Field(to.field); ok && d.lacksNumbers(f) {
			d[f.Name] = make(document)
		}
		onlyNulls = onlyNulls && v == nil
	}
	return onlyNulls
}

// unknownPlace returns the place of a member that the schema does not have.
func unknownPlace(m *abi.Manifest, name string) place {
	if _, taken := m.Field(whole); !taken {
		name = strings.TrimPrefix(name, whole+".")
	}

	field, key, _ := strings.Cut(name, ".")
	f, known := m.Field(field)
	for _, group := range m.Request {
		if !known && key != "" && group.Type == abi.FieldNumbers && ingest.SameColumn(group.Name, field) {
			f, known = group, true
		}
	}

	switch {
	case !known:
		return place{field: field}
	case f.Type == abi.FieldNumbers:
		return place{f.Name, key}
	}
	return place{field: name} // A member of {"dose":{"old":2}} must not become the dose.
}

// document is a request that [Loosen] has rearranged. It can have members that the schema lacks.
type document map[string]any

// set puts a value in its place, and reports whether that was free.
func (d document) set(to place, v any) bool {
	if to.key == "" {
		_, taken := d[to.field]
		d[to.field] = v
		return !taken
	}
	if d[to.field] == nil {
		d[to.field] = make(document)
	}
	numbers, ok := d[to.field].(document)
	return ok && numbers.set(place{field: to.key}, v)
}

func (d document) marshal() ([]byte, error) {
	out, err := json.Marshal(d)
	if err != nil {
		return nil, fmt.Errorf("write request: %w", err)
	}
	return out, nil
}
