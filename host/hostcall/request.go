package hostcall

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// Request is a client's request, checked against a manifest's schema. It is read-only and
// safe for concurrent use.
type Request struct {
	// fields are in the manifest's order. Many thousands of requests wait for a block, so they keep
	// no part of their document, and share the positions of their keys.
	fields []requestField
}

// A Value is what a request has in one field.
type Value struct {
	// Given is false if the request leaves the field out.
	Given bool
	// Text is that of a text or an enum.
	Text string
	// Numbers has the one number of a number or a Boolean (1 or 0), the elements of an array, or a
	// number for each of the manifest's keys. There, NaN stands for a key that is left out.
	Numbers []float64
}

type requestField struct {
	name string
	// positions has the index in Numbers of each key. It is nil for a text or an enum.
	positions map[string]int
	Value
}

// number returns the number of a key, which is NaN if it is left out. It returns false if the field
// has no such key.
func (f *requestField) number(key string) (float64, bool) {
	at, known := f.positions[key]
	if !known || !f.Given {
		return math.NaN(), known
	}
	return f.Numbers[at], true
}

// field returns the field of that name, or nil.
func (r *Request) field(name string) *requestField {
	for i := range r.fields {
		if r.fields[i].name == name {
			return &r.fields[i]
		}
	}
	return nil
}

// ParseRequest reads a request document of at most [abi.RequestBytesMax] bytes: a JSON
// object of the schema's fields or, where the schema has one text field and asks for no
// other, plain text; one line end after it is left out. Text that is a JSON object, or begins
// as one of the schema's fields would, is taken for JSON.
//
// The document can be saved in any way that package intake reads, and texts get its one form.
// Unknown and repeated fields, wrong types, numbers that are not finite and values outside
// the schema are refused with a [*RequestError].
func ParseRequest(m *abi.Manifest, doc []byte) (*Request, error) { return NewSchema(m).Parse(doc) }

// Parse is [ParseRequest] for the schema's manifest.
func (s *Schema) Parse(doc []byte) (*Request, error) {
	m := s.manifest
	if len(doc) > abi.RequestBytesMax {
		return nil, requestError("", "has %d bytes, more than %d", len(doc), abi.RequestBytesMax)
	}
	text, err := ingest.Text(doc)
	if err != nil {
		return nil, requestError("", "%v", err)
	}
	members, err := parseDocument(m, text)
	if err != nil {
		return nil, err
	}

	for _, name := range sortedNames(members) {
		if _, ok := m.Field(name); !ok {
			return nil, requestError(name, "is not in the schema, which has %s%s", fieldNames(m),
				otherReading(m))
		}
	}
	return s.build(func(i int, positions map[string]int) (Value, error) {
		return members[m.Request[i].Name].forField(&m.Request[i], positions)
	})
}

// Text returns a text or enum field of the request, or false if the request leaves it out.
func (r *Request) Text(field string) (string, bool) {
	f := r.field(field)
	if f == nil || f.positions != nil {
		return "", false
	}
	return f.Text, f.Given
}

// Number returns a number of the request: that of a number field or a Boolean (1 or 0), whose key
// is "", of a key of a numbers field, or of an element of an array, whose key is its index. It
// returns false for one that the request leaves out.
func (r *Request) Number(field, key string) (float64, bool) {
	if f := r.field(field); f != nil {
		if v, _ := f.number(key); !math.IsNaN(v) {
			return v, true
		}
	}
	return 0, false
}

// Numbers returns the [Value.Numbers] of a field, or nil if the request leaves it out. They must
// not be changed.
func (r *Request) Numbers(field string) []float64 {
	if f := r.field(field); f != nil {
		return f.Numbers
	}
	return nil
}

// PublicArgs returns the public arguments of a request: its public fields and nothing else. They
// leave the client's machine as plaintext.
func PublicArgs(m *abi.Manifest, r *Request) (abi.Args, error) { return r.publicArgs(m) }

func (r *Request) publicArgs(m *abi.Manifest) (abi.Args, error) {
	var list []abi.Arg
	for _, f := range m.PublicFields() {
		v, ok := r.Text(f.Name)
		if !ok || !slices.Contains(f.Values, v) {
			return nil, requestError(f.Name, "is public but missing, or the request belongs to a different "+
				"schema")
		}
		list = append(list, abi.Arg{Name: f.Name, Value: v})
	}
	return abi.NewArgs(list)
}

func parseDocument(m *abi.Manifest, text string) (map[string]value, error) {
	if name, ok := plainTextField(m); ok && !meansJSON(m, text) {
		return map[string]value{name: {kind: kindText, text: strings.TrimSuffix(text, "\n")}}, nil
	}
	return parseObject(m, text)
}

// quotes are the characters that people, shells and word processors put in the place of a quote.
const quotes = "\"'`‘’“”„«»"

// meansJSON reports whether somebody wrote a JSON document and no text that begins with a brace:
// it is one, or begins with the name of a field and a colon, whatever became of the quotes. Lines
// that JSON does not have, a comment or the fence around code, can stand before it.
func meansJSON(m *abi.Manifest, text string) bool {
	text = strings.TrimSpace(text)
	for _, mark := range []string{"```", "//", "#"} {
		for strings.HasPrefix(text, mark) {
			_, text, _ = strings.Cut(text, "\n")
			text = strings.TrimSpace(text)
		}
	}
	rest, ok := strings.CutPrefix(text, "{")
	if !ok {
		return false
	}
	rest = strings.TrimLeft(rest, quotes+" \t\n")
	for _, f := range m.Request {
		after, ok := strings.CutPrefix(rest, f.Name)
		if ok && strings.HasPrefix(strings.TrimLeft(after, quotes+" \t\n"), ":") {
			return true
		}
	}
	return json.Valid([]byte(text))
}

// otherReading tells how to send a text that was taken for JSON.
func otherReading(m *abi.Manifest) string {
	name, ok := plainTextField(m)
	if !ok {
		return ""
	}
	return fmt.Sprintf("; if the whole document is the text, wrap it in {%q: \"…\"}", name)
}

// plainTextField returns the field that plain text stands for.
func plainTextField(m *abi.Manifest) (string, bool) {
	name := ""
	for _, f := range m.Request {
		switch {
		case f.Type == abi.FieldText && name == "":
			name = f.Name
		case f.Type == abi.FieldText || !f.Optional:
			return "", false
		}
	}
	return name, name != ""
}

// forField returns a member as the value of a field. It consumes v.numbers.
func (v value) forField(f *abi.Field, positions map[string]int) (Value, error) {
	if v.kind == kindAbsent {
		return Value{}, nil
	}
	if want := kindOf(f.Type); v.kind != want {
		return Value{}, requestError(f.Name, "is %s; the schema requires %s", v.kind, want)
	}

	out := Value{Given: true, Text: v.text}
	switch f.Type {
	case abi.FieldText, abi.FieldEnum:
	case abi.FieldNumber, abi.FieldBoolean:
		out.Numbers = []float64{v.number}
	case abi.FieldArray:
		out.Numbers = slices.Clone(v.elements) // The copy has no spare capacity.
	case abi.FieldNumbers:
		out.Numbers = slices.Repeat([]float64{math.NaN()}, len(positions))
		for key, x := range v.numbers {
			if at, known := positions[key]; known {
				out.Numbers[at] = x
				delete(v.numbers, key)
			}
		}
		if len(v.numbers) > 0 {
			return Value{}, requestError(f.Name+"."+sortedNames(v.numbers)[0], "is not in the schema")
		}
	}
	return out, nil
}

// kindOf returns the kind of member that a type of field takes.
func kindOf(t abi.FieldType) valueKind {
	return map[abi.FieldType]valueKind{
		abi.FieldText: kindText, abi.FieldEnum: kindText, abi.FieldNumber: kindNumber,
		abi.FieldNumbers: kindNumbers, abi.FieldArray: kindArray, abi.FieldBoolean: kindBoolean,
	}[t]
}

func fieldNames(m *abi.Manifest) string {
	names := make([]string, len(m.Request))
	for i, f := range m.Request {
		names[i] = f.Name
	}
	return strings.Join(names, ", ")
}

func finite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

func sortedNames[V any](m map[string]V) []string {
	names := make([]string, 0, len(m))
	for name := range m {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}
