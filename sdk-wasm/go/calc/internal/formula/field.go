package formula

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// A FieldType is the type of a field, as a manifest names it.
type FieldType string

// The types of fields.
const (
	NumberField  FieldType = "number"
	ArrayField   FieldType = "array"
	BooleanField FieldType = "boolean"
	EnumField    FieldType = "enum"
)

// A Field is a part of the request. Its value is a vector: a Boolean is 0 or 1, and an enum has
// one element for each of its values, of which one is 1 and the others 0.
type Field struct {
	Name   string
	Type   FieldType
	Length int
	// Limits contains every element.
	Limits interval.Interval
	// Whole reports that a number or an array is declared to have no fractions.
	Whole  bool
	Unit   string
	Values []string
	Public bool
	// Fallback is the value of an optional field that a request omits. It is nil for other fields.
	Fallback []float64
	Site     Site
}

// SameDeclaration reports whether clients would see no difference between two fields.
func (f *Field) SameDeclaration(g *Field) bool {
	return f.Name == g.Name && f.Type == g.Type && f.Length == g.Length && f.Limits == g.Limits &&
		f.Unit == g.Unit && slices.Equal(f.Values, g.Values) && f.Public == g.Public &&
		f.Whole == g.Whole && (f.Fallback == nil) == (g.Fallback == nil)
}

// IsWhole reports whether every element of the field's vector is a whole number.
func (f *Field) IsWhole() bool { return f.Whole || f.Type == BooleanField || f.Type == EnumField }

// Vector converts a Go value to the field's vector, and checks it.
func (f *Field) Vector(value any) ([]float64, error) {
	switch f.Type {
	case BooleanField:
		truth, ok := value.(bool)
		if !ok {
			return nil, errors.New(f.Name + " must be true or false")
		}
		if truth {
			return []float64{1}, nil
		}
		return []float64{0}, nil

	case EnumField:
		text, _ := value.(string)
		index := slices.Index(f.Values, text)
		if index < 0 {
			return nil, errors.New(f.Name + " must be one of " + strings.Join(f.Values, ", "))
		}
		vector := make([]float64, f.Length)
		vector[index] = 1
		return vector, nil

	default:
		vector := Numbers(value)
		return vector, f.check(vector)
	}
}

func (f *Field) check(vector []float64) error {
	if len(vector) != f.Length && f.Type == NumberField {
		return errors.New(f.Name + " must be a number")
	}
	if len(vector) != f.Length {
		return errors.New(f.Name + " must be an array of " + strconv.Itoa(f.Length) + " numbers, not " +
			strconv.Itoa(len(vector)))
	}

	for i, v := range vector {
		within := f.Limits.Contains(interval.Point(v))
		if within && (!f.Whole || IsWhole(v)) {
			continue
		}

		name := f.Name
		if f.Type == ArrayField {
			name += "[" + strconv.Itoa(i) + "]"
		}
		if within {
			return errors.New(name + " is " + strconv.FormatFloat(v, 'g', -1, 64) +
				", but must be a whole number")
		}
		return errors.New(name + " is " + interval.Text(v) + ", outside " + f.Limits.String())
	}
	return nil
}

// Numbers returns a copy of a number or a slice of numbers, and nil for any other value.
func Numbers(value any) []float64 {
	switch v := value.(type) {
	case int:
		return []float64{float64(v)}
	case float64:
		return []float64{v}
	case []float64:
		return slices.Clone(v)
	case []int:
		numbers := make([]float64, len(v))
		for i, n := range v {
			numbers[i] = float64(n)
		}
		return numbers
	default:
		return nil
	}
}
