package lower

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/affine"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// floatError bounds the rounding of 64-bit floats in a form, as a part of its bulk. It allows for
// some thousand roundings in a row.
const floatError = 0x1p-40

// A weight is a number that the build knows. Only its limits are public.
type weight struct {
	value  float64
	limits interval.Interval
}

func public(v float64) weight { return weight{v, interval.Point(v)} }

func (w weight) add(other weight) weight {
	return weight{w.value + other.value, w.limits.Add(other.limits)}
}

func (w weight) mul(other weight) weight {
	if w.limits.IsPoint() && other.limits.IsPoint() {
		return public(w.limits.Low * other.limits.Low)
	}
	return weight{w.value * other.value, w.limits.Mul(other.limits)}
}

// scale returns the rounding of a form that is multiplied by the weight.
func (w weight) scale(rounding affine.Form) affine.Form {
	if w.limits.IsPoint() {
		return rounding.Times(w.limits.Low)
	}
	return affine.Form{}.Widen(rounding.Size() * w.limits.Magnitude())
}

func (w weight) reciprocal() weight {
	return weight{1 / w.value, interval.Point(1).Div(w.limits)}
}

func (w weight) isZero() bool { return w.limits == interval.Point(0) }

// A deviation bounds an error, as the sum of its causes: element 0 is for rounding, and element
// i + 1 for series i.
type deviation []float64

func (d deviation) total() float64 {
	var total float64
	for _, part := range d {
		total += part
	}
	return total
}

// plus returns d + factor*other, and may overwrite d.
func (d deviation) plus(factor float64, other deviation) deviation {
	for len(d) < len(other) {
		d = append(d, 0)
	}
	for i, part := range other {
		d[i] += factor * part
	}
	return d
}

// A register is an encrypted vector of the Program.
type register struct {
	// step is the index of the step that defines it.
	step  int
	slots []slot
	// pending counts, for each slot, the terms of an [accumulator] up to its own. It is 0 for a slot
	// that has none.
	pending []int
	// largest remembers the magnitude, and is 0 before it is needed.
	largest float64
}

// A slot is one element of a register.
type slot struct {
	// exact contains the number that the slot would have without any error.
	exact     interval.Interval
	deviation deviation
}

// magnitude bounds the number that the slot really has.
func (s slot) magnitude() float64 { return s.exact.Magnitude() + s.deviation.total() }

func (r *register) magnitude() float64 {
	var largest float64
	for _, s := range r.slots {
		largest = max(largest, s.magnitude())
	}
	return largest
}

// A term is a slot times a weight.
type term struct {
	register *register
	index    int
	weight   weight
}

func (t term) slot() slot { return t.register.slots[t.index] }

// magnitude bounds the number that the term really has.
func (t term) magnitude() float64 { return t.weight.limits.Magnitude() * t.slot().magnitude() }

func (t term) compare(other term) int {
	if t.register != other.register {
		return t.register.step - other.register.step
	}
	return t.index - other.index
}

// A form is an encrypted number, as a constant plus terms.
type form struct {
	constant weight
	// terms are in the order of their slots, and none has a weight of zero.
	terms []term
	// exact contains the formula's value. It can be narrower than the terms suggest.
	exact interval.Interval
	// bulk bounds the sums that led to the form since it was last settled, as if nothing had
	// cancelled. rounding encloses the error of the floats before that.
	bulk     float64
	rounding affine.Form
}

func constantForm(w weight) form {
	return form{constant: w, exact: w.limits, bulk: w.limits.Magnitude()}
}

// slotForm returns the value that a slot stands for.
func slotForm(r *register, index int, scale Scale) form {
	s := r.slots[index]
	return form{
		constant: public(scale.Offset),
		terms:    []term{{r, index, public(scale.Factor)}},
		exact:    scale.Value(s.exact),
		bulk:     math.Abs(scale.Offset) + math.Abs(scale.Factor)*s.magnitude(),
	}
}

func (f form) add(g form) form {
	sum := form{
		constant: f.constant.add(g.constant),
		terms:    make([]term, 0, len(f.terms)+len(g.terms)),
		exact:    f.exact.Add(g.exact),
		bulk:     f.bulk + g.bulk,
		rounding: f.rounding.Add(g.rounding),
	}

	left, right := f.terms, g.terms
	for len(left) > 0 && len(right) > 0 {
		switch order := left[0].compare(right[0]); {
		case order < 0:
			sum.terms, left = append(sum.terms, left[0]), left[1:]
		case order > 0:
			sum.terms, right = append(sum.terms, right[0]), right[1:]
		default:
			merged := left[0]
			merged.weight = merged.weight.add(right[0].weight)
			if !merged.weight.isZero() {
				sum.terms = append(sum.terms, merged)
			}
			left, right = left[1:], right[1:]
		}
	}

	sum.terms = append(append(sum.terms, left...), right...)
	return sum
}

func (f form) sub(g form) form { return f.add(g.times(public(-1))) }

func (f form) times(w weight) form {
	if w.isZero() {
		return form{}
	}

	product := form{
		constant: f.constant.mul(w),
		terms:    slices.Clone(f.terms),
		exact:    f.exact.Mul(w.limits),
		bulk:     f.bulk * w.limits.Magnitude(),
		rounding: w.scale(f.rounding),
	}
	for i := range product.terms {
		product.terms[i].weight = product.terms[i].weight.mul(w)
	}
	return product
}

// spread bounds the sum of the terms, as if none cancelled another.
func (f form) spread() float64 {
	var spread float64
	for _, t := range f.terms {
		spread += t.magnitude()
	}
	return spread
}

// floatError bounds the error that floats have caused.
func (f form) floatError() float64 { return floatError*f.bulk + f.rounding.Size() }

// within narrows the form's range to a known one, and to what its terms can reach.
func (f form) within(known interval.Interval) form {
	reach := f.constant.limits
	for _, t := range f.terms {
		reach = reach.Add(t.slot().exact.Mul(t.weight.limits))
	}

	// The known range comes last, because later operations are only defined within it.
	f.exact = f.exact.Clamp(reach).Widen(f.floatError()).Clamp(known)
	return f
}

// deviation bounds the distance of the form's real value from the formula's.
func (f form) deviation() deviation {
	d := deviation{f.floatError()}
	for _, t := range f.terms {
		d = d.plus(t.weight.limits.Magnitude(), t.slot().deviation)
	}
	return d
}

// worstDeviation returns the largest deviation of some forms, divided by a unit.
func worstDeviation(forms []form, unit float64) deviation {
	var worst deviation
	for _, f := range forms {
		if d := f.deviation(); d.total() >= worst.total() {
			worst = d
		}
	}
	return deviation{}.plus(1/math.Abs(unit), worst)
}

// reach contains the form's real value.
func (f form) reach() interval.Interval { return f.exact.Widen(f.deviation().total()) }

// equal reports whether two forms are certain to be the same number.
func (f form) equal(g form) bool {
	same := func(a, b weight) bool { return a.limits.IsPoint() && a.limits == b.limits }
	sameTerm := func(a, b term) bool { return a.compare(b) == 0 && same(a.weight, b.weight) }
	return same(f.constant, g.constant) && slices.EqualFunc(f.terms, g.terms, sameTerm)
}

// aligned returns the register of which each form has only its own slot, or nil. Such forms can be
// used without a new register.
func aligned(forms []form) *register {
	if len(forms[0].terms) == 0 {
		return nil
	}

	r := forms[0].terms[0].register
	for i, f := range forms {
		if len(r.slots) != len(forms) || len(f.terms) != 1 {
			return nil
		}
		if f.terms[0].register != r || f.terms[0].index != i {
			return nil
		}
	}
	return r
}

// publicScales returns the scale of each aligned form, or nil unless the scales are public and have
// one factor.
func publicScales(forms []form) []Scale {
	scales := make([]Scale, len(forms))
	for i, f := range forms {
		offset, factor := f.constant.limits, f.terms[0].weight.limits
		if !offset.IsPoint() || !factor.IsPoint() || factor != forms[0].terms[0].weight.limits {
			return nil
		}
		scales[i] = Scale{offset.Low, factor.Low}
	}
	return scales
}
