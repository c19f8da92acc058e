package hostcall

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// Request is a client's request, checked against a manifest's schema. It is read-only and
// safe for concurrent use.
type Request struct {
	texts   map[string]string        // text and enum fields
	numbers map[string][]keyedNumber // sorted by key; a number or a Boolean has the one key ""
	arrays  map[string][]float64     // nil unless the request has an array
	args    abi.Args
}

// A keyedNumber is a number of a request. Many thousands of requests wait for a block, so they keep
// neither a map of numbers nor any part of their document: key is the manifest's string.
type keyedNumber struct {
	key   string
	value float64
}

func (n keyedNumber) compare(key string) int { return strings.Compare(n.key, key) }

// ParseRequest reads a request document of at most [abi.RequestBytesMax] bytes: a JSON
// object of the schema's fields or, where the schema has one text field and asks for no
// other, plain text; one line end after it is left out. Text that is a JSON object, or begins
// as one of the schema's fields would, is taken for JSON.
//
// The document can be saved in any way that package intake reads, and texts get its one form.
// Unknown and repeated fields, wrong types, numbers that are not finite and values outside
// the schema are refused with a [*RequestError].
func ParseRequest(m *abi.Manifest, doc []byte) (*Request, error) {
	if len(doc) > abi.RequestBytesMax {
		return nil, requestError("", "has %d bytes, more than %d", len(doc), abi.RequestBytesMax)
	}
	text, err := ingest.Text(doc)
	if err != nil {
		return nil, requestError("", "%v", err)
	}
	values, err := parseDocument(m, text)
	if err != nil {
		return nil, err
	}
	r := &Request{texts: map[string]string{}, numbers: map[string][]keyedNumber{}}
	for _, name := range sortedNames(values) {
		if _, ok := m.Field(name); !ok {
			return nil, requestError(name, "is not in the schema, which has %s%s", fieldNames(m),
				otherReading(m))
		}
	}
	// Public fields first, because they select the keys of others.
	for _, public := range []bool{true, false} {
		for _, f := range m.Request {
			if f.Public != public {
				continue
			}
			if err := r.take(f, values[f.Name]); err != nil {
				return nil, err
			}
		}
		if public {
			if r.args, err = r.publicArgs(m); err != nil {
				return nil, err
			}
		}
	}
	return r, nil
}

// Number returns a number of the request: that of a number field or a Boolean (1 or 0), whose key
// is "", of a key of a numbers field, or of an element of an array, whose key is its index. It
// returns false for one that the request leaves out.
func (r *Request) Number(field, key string) (float64, bool) {
	if elements, ok := r.arrays[field]; ok {
		i, ok := elementIndex(key, len(elements))
		if !ok {
			return 0, false
		}
		return elements[i], true
	}

	numbers := r.numbers[field]
	if i, ok := slices.BinarySearchFunc(numbers, key, keyedNumber.compare); ok {
		return numbers[i].value, true
	}
	return 0, false
}

// elementIndex returns the index that a key names in an array of that length. An index has only one
// spelling, so "01" and "+1" name nothing.
func elementIndex(key string, length int) (int, bool) {
	i, err := strconv.ParseUint(key, 10, 16)
	if err != nil || int(i) >= length || key[0] == '0' && key != "0" {
		return 0, false
	}
	return int(i), true
}

// PublicArgs returns the public arguments of a request: its public fields and nothing else. They
// leave the client's machine as plaintext.
func PublicArgs(m *abi.Manifest, r *Request) (abi.Args, error) { return r.publicArgs(m) }

func (r *Request) publicArgs(m *abi.Manifest) (abi.Args, error) {
	var list []abi.Arg
	for _, f := range m.PublicFields() {
		v, ok := r.texts[f.Name]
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

// take checks one field's value and keeps it. It consumes v.numbers.
func (r *Request) take(f abi.Field, v value) error {
	if v.kind == kindAbsent {
		if !f.Optional {
			return requestError(f.Name, "is missing")
		}
		return nil
	}
	want := map[abi.FieldType]valueKind{
		abi.FieldText: kindText, abi.FieldEnum: kindText, abi.FieldNumber: kindNumber,
		abi.FieldNumbers: kindNumbers, abi.FieldArray: kindArray, abi.FieldBoolean: kindBoolean,
	}[f.Type]
	if v.kind != want {
		return requestError(f.Name, "is %s; the schema requires %s", v.kind, want)
	}
	switch f.Type {
	case abi.FieldText:
		if len(v.text) > f.MaxBytes {
			return requestError(f.Name, "has %d bytes, more than %d", len(v.text), f.MaxBytes)
		}
		r.texts[f.Name] = strings.Clone(v.text)
	case abi.FieldEnum:
		if !slices.Contains(f.Values, v.text) {
			return requestError(f.Name, "is not one of %s", strings.Join(f.Values, ", "))
		}
		r.texts[f.Name] = strings.Clone(v.text)
	case abi.FieldNumber, abi.FieldBoolean:
		r.numbers[f.Name] = []keyedNumber{{value: v.number}}
	case abi.FieldArray:
		return r.takeArray(f, v)
	case abi.FieldNumbers:
		numbers := make([]keyedNumber, 0, len(v.numbers))
		for _, key := range keysOf(f, r.args) {
			if x, ok := v.numbers[key]; ok {
				numbers = append(numbers, keyedNumber{key, x})
				delete(v.numbers, key)
			}
		}
		if len(v.numbers) > 0 {
			return requestError(f.Name+"."+sortedNames(v.numbers)[0], "is not in the schema")
		}
		slices.SortFunc(numbers, func(a, b keyedNumber) int { return a.compare(b.key) })
		r.numbers[f.Name] = numbers
	}
	return nil
}

func (r *Request) takeArray(f abi.Field, v value) error {
	if len(v.elements) != f.Length {
		return requestError(f.Name, "has length %d; the schema requires %d", len(v.elements), f.Length)
	}

	if r.arrays == nil {
		r.arrays = make(map[string][]float64)
	}
	r.arrays[f.Name] = slices.Clone(v.elements) // The copy has no spare capacity.
	return nil
}

// keysOf returns the keys that a numbers field may hold for these public arguments: those
// under "" if no argument selects them.
func keysOf(f abi.Field, args abi.Args) []string {
	v, _ := args.Get(f.KeysBy)
	return f.Keys[v]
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
