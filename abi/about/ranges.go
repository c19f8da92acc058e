package about

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
)

// Range is the set of allowed values of a number in a request. The zero value allows every number.
type Range struct {
	// Min and Max are the smallest and the largest number; nil where there is no limit.
	Min *float64 `json:"min,omitempty"`
	Max *float64 `json:"max,omitempty"`
	// OtherUnits has units that people may take by mistake, and what one of each is in the unit of
	// the input: beside mg/dl of cholesterol, "mmol/l" is 38.67. They serve to explain a refusal.
	OtherUnits map[string]float64 `json:"other_units,omitempty"`
	// Advisory makes clients answer a number outside the range with a warning instead of refusing it.
	Advisory bool `json:"advisory,omitempty"`
	// Missing is a number that stands for a missing value, such as -99.9, and is always allowed.
	Missing *float64 `json:"missing,omitempty"`
	// Whole makes [Section.CheckNumbers] refuse a fraction between the limits, of which there must be
	// one. The methods of Range look only at the limits.
	Whole bool `json:"whole,omitempty"`
}

// Refuses reports whether clients refuse a request with the number.
func (r Range) Refuses(v float64) bool {
	return !r.Accepts(v) || r.Whole && v != math.Trunc(v) && !r.meansMissing(v)
}

// limited reports whether there is a limit.
func (r Range) limited() bool { return r.Min != nil || r.Max != nil }

// TakesBooleans reports whether true and false may stand for 1 and 0. They may unless the range
// reaches beyond those two.
func (r Range) TakesBooleans() bool {
	return !r.limited() || r.Min != nil && r.Max != nil && *r.Min >= 0 && *r.Max <= 1
}

// Contains reports whether a number is in the range, its limits included, or stands for a
// missing value.
func (r Range) Contains(v float64) bool {
	return (r.Min == nil || v >= *r.Min) && (r.Max == nil || v <= *r.Max) || r.meansMissing(v)
}

// Accepts reports whether clients answer a request with the number.
func (r Range) Accepts(v float64) bool { return r.Advisory || r.Contains(v) }

// meansMissing reports whether v stands for a missing value. It compares float32s, as models do.
func (r Range) meansMissing(v float64) bool {
	return r.Missing != nil && float32(v) == float32(*r.Missing)
}

// Limits says the range in words, such as "18 to 120"; empty if every number is allowed.
func (r Range) Limits() string {
	switch {
	case r.Min != nil && r.Max != nil:
		return number(*r.Min) + " to " + number(*r.Max)
	case r.Min != nil:
		return "at least " + number(*r.Min)
	case r.Max != nil:
		return "at most " + number(*r.Max)
	}
	return ""
}

func (r Range) equal(o Range) bool {
	same := func(a, b *float64) bool { return a == b || a != nil && b != nil && *a == *b }
	return same(r.Min, o.Min) && same(r.Max, o.Max) && same(r.Missing, o.Missing) &&
		r.Advisory == o.Advisory && r.Whole == o.Whole && maps.Equal(r.OtherUnits, o.OtherUnits)
}

// clean makes a range fit to be shown and used, whoever wrote it.
func (r Range) clean() Range {
	if r.Min != nil && r.Max != nil && *r.Min > *r.Max {
		return Range{} // it would refuse every number
	}
	maps.DeleteFunc(r.OtherUnits, func(unit string, _ float64) bool {
		return abi.Printable(unit, NameBytesMax) != unit
	})
	return r
}

// number writes a number as people do, without an exponent.
func number(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// RangeError reports which number of a request is outside its range, or has a fraction although it
// must be whole. It wraps [abi.ErrRequest].
type RangeError struct {
	// Field is the field's name, with the key of a numbers field as "field.key" and the index of
	// an array's element as "field[0]".
	Field string
	Value float64
	// Unit is empty if the module does not say it.
	Unit  string
	Range Range
}

// Error implements error. If the number would be right in another unit, it says what to write.
func (e *RangeError) Error() string {
	if e.Range.Whole && e.Range.Accepts(e.Value) {
		return fmt.Sprintf("%v: field %.130q is %s but must be a whole number", abi.ErrRequest, e.Field,
			number(e.Value))
	}

	text := fmt.Sprintf("%v: field %.130q is %s but must be %s", abi.ErrRequest, e.Field,
		number(e.Value), e.Range.Limits())
	if e.Unit != "" {
		text += " " + e.Unit
	}
	if unit, v, ok := e.Converted(); ok {
		return text + fmt.Sprintf("; if it is in %s, write %s", unit, number(v))
	}
	if e.Unit != "" {
		return text + ": check the value and its unit"
	}
	return text
}

// Converted returns the other unit in which the number would be right, if there is one, and what it
// is in the input's own unit then.
func (e *RangeError) Converted() (unit string, v float64, ok bool) {
	for _, unit := range slices.Sorted(maps.Keys(e.Range.OtherUnits)) {
		v, err := strconv.ParseFloat(fmt.Sprintf("%.4g", e.Value*e.Range.OtherUnits[unit]), 64)
		if err == nil && !math.IsInf(v, 0) && e.Range.Contains(v) && !e.Range.Refuses(v) {
			return unit, v, true
		}
	}
	return "", 0, false
}

// Unwrap returns [abi.ErrRequest].
func (e *RangeError) Unwrap() error { return abi.ErrRequest }

// CheckNumbers refuses a request with a number that is outside its range, with a [*RangeError].
// number is the method of a [Request] that has that name.
// An advisory range refuses nothing, and a nil Section has no ranges.
func (s *Section) CheckNumbers(
	m *abi.Manifest, number func(field, key string) (float64, bool),
) error {
	known := s.rules()
	check := func(field, key string) error {
		in := known[cmp.Or(key, field)]
		if !in.limited() {
			return nil
		}
		if v, ok := number(field, key); ok && in.Refuses(v) {
			at := field
			if key != "" {
				at += "." + key
			}
			return &RangeError{Field: at, Value: v, Unit: in.Unit, Range: in.Range}
		}
		return nil
	}
	for _, f := range m.Request {
		if f.Type == abi.FieldNumber {
			if err := check(f.Name, ""); err != nil {
				return err
			}
		}
		if in := known[f.Name]; f.Type == abi.FieldArray && !in.Advisory {
			if name, v, found := in.firstElement(f, number, in.Refuses); found {
				return &RangeError{Field: name, Value: v, Unit: in.Unit, Range: in.Range}
			}
		}
		for _, by := range slices.Sorted(maps.Keys(f.Keys)) {
			for _, key := range f.Keys[by] {
				if err := check(f.Name, key); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (r Range) excludes(v float64) bool { return !r.Contains(v) }

// firstElement returns the name and the value of an array's first element that has a fault. It
// finds none if there are no limits.
func (r Range) firstElement(
	f abi.Field, number func(field, key string) (float64, bool), faulty func(float64) bool,
) (name string, v float64, found bool) {
	if !r.limited() {
		return "", 0, false
	}

	for i := range f.Length {
		if v, given := number(f.Name, strconv.Itoa(i)); given && faulty(v) {
			return fmt.Sprintf("%s[%d]", f.Name, i), v, true
		}
	}
	return "", 0, false
}

// tags returns the language tags in order of precedence: English, then the others alphabetically.
func (s *Section) tags() []string {
	return append([]string{fallback}, slices.Sorted(maps.Keys(s.Languages))...)
}

// rules returns the range, the unit, the categories and the reference of each input. They apply to
// all languages, even if only one declares them.
func (s *Section) rules() map[string]Input {
	if s == nil {
		return nil
	}
	for _, text := range s.Languages {
		if len(s.Languages) == 1 { // Every row of a table needs the rules, so they are not copied.
			return text.Inputs
		}
	}
	out := make(map[string]Input)
	for _, tag := range s.tags() {
		for name, in := range s.Languages[tag].Inputs {
			have := out[name]
			if !have.limited() {
				have.Range = in.Range
			}
			if len(have.Categories) == 0 {
				have.Categories = in.Categories
			}
			have.Unit = cmp.Or(have.Unit, in.Unit)
			have.Reference = cmp.Or(have.Reference, in.Reference)
			out[name] = have
		}
	}
	return out
}
