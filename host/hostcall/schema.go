package hostcall

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
)

// A Schema makes the requests of one manifest. For many requests it is faster than [ParseRequest],
// and they take less memory. It is safe for concurrent use.
type Schema struct {
	manifest *abi.Manifest
	// positions has those of each field's keys, by the public value that selects them.
	positions []map[string]map[string]int
}

// NewSchema returns the schema of a manifest, which must not be changed afterwards.
func NewSchema(m *abi.Manifest) *Schema {
	s := &Schema{manifest: m}
	for _, f := range m.Request {
		sets := make(map[string]map[string]int)
		switch f.Type {
		case abi.FieldText, abi.FieldEnum:
		case abi.FieldNumber, abi.FieldBoolean:
			sets[""] = positionsOf([]string{""})
		case abi.FieldArray:
			sets[""] = make(map[string]int, f.Length)
			for i := range f.Length {
				sets[""][strconv.Itoa(i)] = i
			}
		case abi.FieldNumbers:
			for selected, keys := range f.Keys {
				sets[selected] = positionsOf(keys)
			}
		}
		s.positions = append(s.positions, sets)
	}
	return s
}

func positionsOf(keys []string) map[string]int {
	positions := make(map[string]int, len(keys))
	for i, key := range keys {
		positions[key] = i
	}
	return positions
}

// Request returns the request that has a value for each field, in the manifest's order. It checks
// them as [Schema.Parse] checks a document, but does not normalise the texts. The request keeps the
// slices of numbers.
func (s *Schema) Request(values []Value) (*Request, error) {
	if len(values) != len(s.manifest.Request) {
		return nil, requestError("", "has %d values for %d fields", len(values), len(s.positions))
	}
	return s.build(func(i int, _ map[string]int) (Value, error) { return values[i], nil })
}

// build makes a request. It calls value with the index of each field and the positions of its keys.
func (s *Schema) build(value func(int, map[string]int) (Value, error)) (*Request, error) {
	r := &Request{fields: make([]requestField, len(s.positions))}

	// Public fields come first, because they select the keys of others.
	for _, public := range []bool{true, false} {
		for i := range s.manifest.Request {
			f := &s.manifest.Request[i]
			if f.Public != public {
				continue
			}

			selected, _ := r.Text(f.KeysBy)
			positions := s.positions[i][selected]
			v, err := value(i, positions)
			if err == nil {
				err = v.check(f, len(positions))
			}
			if err != nil {
				return nil, err
			}

			r.fields[i] = requestField{name: f.Name, positions: positions}
			if v.Given {
				v.Text = strings.Clone(v.Text)
				r.fields[i].Value = v
			}
		}
	}
	return r, nil
}

// empty returns a request that leaves out all fields.
func (s *Schema) empty(args abi.Args) *Request {
	r := new(Request)
	for i, f := range s.manifest.Request {
		selected, _ := args.Get(f.KeysBy)
		r.fields = append(r.fields, requestField{name: f.Name, positions: s.positions[i][selected]})
	}
	return r
}

// check refuses a value that does not fit a field with so many numbers.
func (v Value) check(f *abi.Field, numbers int) error {
	switch {
	case !v.Given && !f.Optional:
		return requestError(f.Name, "is missing")
	case !v.Given:
		return nil
	case len(v.Numbers) != numbers:
		return requestError(f.Name, "has length %d; the schema requires %d", len(v.Numbers), numbers)
	case f.Type == abi.FieldText && len(v.Text) > f.MaxBytes:
		return requestError(f.Name, "has %d bytes, more than %d", len(v.Text), f.MaxBytes)
	case f.Type == abi.FieldText && !utf8.ValidString(v.Text):
		return requestError(f.Name, "is not UTF-8")
	case f.Type == abi.FieldEnum && !slices.Contains(f.Values, v.Text):
		return requestError(f.Name, "is not one of %s", strings.Join(f.Values, ", "))
	case f.Type == abi.FieldBoolean && v.Numbers[0] != 0 && v.Numbers[0] != 1:
		return requestError(f.Name, "is neither true nor false")
	}

	for _, x := range v.Numbers {
		if math.IsInf(x, 0) || f.Type != abi.FieldNumbers && math.IsNaN(x) {
			return notFinite(f.Name)
		}
	}
	return nil
}
