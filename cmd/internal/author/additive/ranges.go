package additive

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

const (
	// ExactValuesMax is the most values of a field for which a curve is tabulated exactly.
	ExactValuesMax = 4096
	// evidenceMin is the number of rows that must be multiples of a step before a field is restricted
	// to those, and decimalsMax bounds the decimals of that step.
	evidenceMin, decimalsMax = 20, 6
	// A band that ends beyond farEnd is unbounded, and one that ends within nearZero of 0 stops at a
	// pole, as that of a logarithm does.
	farEnd, nearZero = 1e15, 1e-300
)

// A RangeError reports that the ranges of some numbers cannot be determined.
type RangeError struct{ Fields []string }

// Error implements error.
func (e *RangeError) Error() string {
	return "lines and curves need a public range, but there is none for " + ingest.List(e.Fields)
}

// A usage describes the lines and curves in one field.
type usage struct {
	// reach is the hull of the numbers that reach them.
	reach        Interval
	curves, logs bool
}

// usages returns the usage of each field, or nil for a field that is only compared.
func (m *Model) usages() []*usage {
	usages := make([]*usage, len(m.Fields))
	w := m.walker()
	for _, t := range m.Terms {
		w.leaves(t.Root, func(leaf *Node) {
			for _, p := range leaf.Parts {
				if usages[p.Field] == nil {
					usages[p.Field] = &usage{reach: nothing()}
				}

				u := usages[p.Field]
				numbers, _ := m.Fields[p.Field].numbersIn(w.box[p.Field])
				u.reach = u.reach.hull(numbers)
				u.curves = u.curves || p.Curve != nil
				u.logs = u.logs || p.Log
			}
		})
	}
	return usages
}

// Limit makes the field refuse the numbers outside an interval, and reports whether any are left.
func (f *Field) Limit(to Interval) bool {
	f.Range = f.Range.intersect(to)
	_, ok := f.numbersIn(f.Range)
	return ok
}

// bound restricts the fields so that all lines and curves are bounded, around some complete rows.
func (m *Model) bound(rows [][]float64) error {
	var unbounded []string
	for field, u := range m.usages() {
		if u == nil {
			continue
		}

		var values []float64
		for _, row := range rows {
			if v := row[field]; v >= u.reach.Low && v <= u.reach.High {
				values = append(values, v)
			}
		}
		if f := &m.Fields[field]; !f.bound(u, values) {
			unbounded = append(unbounded, f.Name)
		}
	}

	if unbounded != nil {
		return &RangeError{unbounded}
	}
	return nil
}

// bound restricts the field at each end at which its lines and curves are unbounded, and reports
// whether it could. If the values show that a curve has few enough, it also restricts the field to
// those.
func (f *Field) bound(u *usage, values []float64) bool {
	usual := f.usualRange(u, values)
	if isOpen(u.reach.Low) {
		f.Range.Low = usual.Low
		u.reach.Low = usual.Low
	}
	if isOpen(u.reach.High) {
		f.Range.High = usual.High
		u.reach.High = usual.High
	}
	if u.reach.empty() || isOpen(u.reach.Low) || isOpen(u.reach.High) {
		return false
	}

	if !u.curves || f.Per > 0 || f.Codes != nil || f.Formula != nil || len(values) < evidenceMin {
		return true
	}
	for decimals := range decimalsMax + 1 {
		per := math.Pow10(decimals)
		between := func(v float64) bool { return multipleFrom(v, per) != v }
		if (u.reach.High-u.reach.Low)*per < ExactValuesMax && !slices.ContainsFunc(values, between) {
			f.Per = per
			break
		}
	}
	return true
}

// isOpen reports whether a line or a curve cannot be tabulated up to an end of its band.
func isOpen(end float64) bool {
	return !(math.Abs(end) < farEnd) || end != 0 && math.Abs(end) < nearZero
}

// usualRange returns round limits for the numbers of later rows, or an empty interval if there are
// no values to go by.
//
// The error of an answer grows with the range of the score. Lines get room for outliers, but curves
// get little, because a polynomial soon dwarfs the rest of a model.
func (f *Field) usualRange(u *usage, values []float64) Interval {
	r := nothing()
	for _, v := range values {
		r = r.hull(Interval{v, v})
	}

	switch seen := r; {
	case r.empty():
	case u.logs && !u.curves:
		r = Interval{roundDown(r.Low / 4), roundUp(r.High * 4)}
	default:
		room := r.High - r.Low
		if u.curves {
			room /= 10
		}
		r = roundOutward(Interval{r.Low - room, r.High + room})

		// The range keeps the sign of the values, and stays clear of a pole at 0.
		if seen.Low >= 0 && r.Low <= 0 {
			r.Low = 0
			if u.reach.Low > 0 {
				r.Low = roundDown(seen.Low / 2)
			}
		}
		if seen.High <= 0 && r.High >= 0 && seen.Low < 0 {
			r.High = 0
			if u.reach.High < 0 {
				r.High = -roundDown(-seen.High / 2)
			}
		}
	}

	// An exposure may last from 0.001 to 10 periods.
	switch {
	case f.Exposure && u.logs:
		r = r.hull(Interval{0.001, 10})
	case f.Exposure:
		r = r.hull(Interval{-7, 2.5})
	}
	return r.intersect(f.Range)
}

// roundNumbers returns the numbers beside a positive v that are 1, 2 or 5 times a power of ten.
func roundNumbers(v float64) (down, up float64) {
	_, exponent := math.Frexp(v)
	for power := exponent*3/10 - 3; power < 309; power++ {
		for _, digit := range []float64{1, 2, 5} {
			up = multipleOf(digit, power)
			if up <= v {
				down = up
			}
			if up >= v {
				return down, up
			}
		}
	}
	return down, math.MaxFloat64
}

func roundDown(v float64) float64 {
	down, _ := roundNumbers(v)
	return down
}

func roundUp(v float64) float64 {
	_, up := roundNumbers(v)
	return up
}

// multipleOf returns the float that is nearest to the integer n times a power of ten.
func multipleOf(n float64, power int) float64 {
	if power < 0 {
		return n/math.Pow10(-power) + 0
	}
	return n*math.Pow10(power) + 0
}

// powerBelow returns the exponent of the largest power of ten that is at most the positive v.
func powerBelow(v float64) int {
	_, exponent := math.Frexp(v)
	power := exponent*3/10 + 2
	for math.Pow10(power) > v {
		power--
	}
	return power
}

// roundOutward widens an interval to multiples of a power of ten, which is 1 % to 10 % of its width
// but at least 1 for a single number.
func roundOutward(r Interval) Interval {
	if r.Low == r.High {
		room := max(1, math.Abs(r.Low))
		r = Interval{r.Low - room, r.High + room}
	}
	if !(r.High-r.Low < 4*farEnd) {
		return r
	}

	power := powerBelow(max(r.High-r.Low, 1e-200)) - 1
	step := math.Pow10(power)
	first, last := math.Floor(r.Low/step), math.Ceil(r.High/step)
	return Interval{multipleOf(first, power), multipleOf(last, power)}
}
