// Package affine encloses linear operations on 64-bit floats without forgetting how their operands
// are related. Intervals forget that: for them e - e/2 is three times as wide as it really is, and
// a filter multiplies such a factor once for each of its steps.
//
// A symbol stands for an unknown number from -1 to 1, which is the same in all forms.
package affine

import (
	"cmp"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

const (
	// operationError bounds the rounding of one operation, on floats and on their forms together, as a
	// part of the size of its operands.
	operationError = 0x1p-50
	// underflowError bounds it for results that are too small to have all their digits.
	underflowError = 0x1p-1000
)

// A Form is a centre, plus multiples of symbols, plus a number that is unrelated to any other. The
// zero Form is the number 0.
type Form struct {
	centre float64
	// terms are in the order of their symbols.
	terms []term
	// slack bounds the unrelated number.
	slack float64
}

type term struct {
	symbol      int
	coefficient float64
}

// Unknown returns the form of a number in a range, for which the symbol is to stand.
func Unknown(symbol int, values interval.Interval) Form {
	if values.IsPoint() {
		return Form{centre: values.Low}
	}

	centre := values.Middle()
	radius := values.Distance(interval.Point(centre))
	return Form{centre: centre, terms: []term{{symbol, radius + operationError*radius}}}
}

// Terms counts the form's symbols, with which the cost of an operation grows.
func (f Form) Terms() int { return len(f.terms) }

// Size bounds the absolute value, up to the rounding of this sum.
func (f Form) Size() float64 { return math.Abs(f.centre) + f.radius() }

func (f Form) radius() float64 {
	radius := f.slack
	for _, t := range f.terms {
		radius += math.Abs(t.coefficient)
	}
	return radius
}

// Range encloses the form's values. It is not finite if an operation has overflowed.
func (f Form) Range() interval.Interval {
	radius := f.radius()
	rounding := operationError * (math.Abs(f.centre) + float64(len(f.terms)+1)*radius)
	return interval.Point(f.centre).Widen(radius + rounding)
}

// Widen adds an unrelated number of at most that size.
func (f Form) Widen(by float64) Form {
	f.slack += by
	return f
}

// rounded allows for some operations whose operands have that size in all.
func (f Form) rounded(operations int, size float64) Form {
	if size == 0 {
		return f
	}
	return f.Widen(float64(operations) * (operationError*size + underflowError))
}

// Neg returns -f.
func (f Form) Neg() Form { return f.scaled(-1) }

// Times returns factor * f.
func (f Form) Times(factor float64) Form {
	if factor == 0 {
		return Form{}
	}

	size := f.Size()
	if size == 0 {
		return f
	}
	return f.scaled(factor).rounded(1, size*math.Abs(factor)+underflowError)
}

func (f Form) scaled(factor float64) Form {
	product := Form{f.centre * factor, slices.Clone(f.terms), f.slack * math.Abs(factor)}
	for i := range product.terms {
		product.terms[i].coefficient *= factor
	}
	return product
}

// Add returns f + g.
func (f Form) Add(g Form) Form {
	sum := Form{centre: f.centre + g.centre, slack: f.slack + g.slack}

	switch {
	case len(g.terms) == 0:
		sum.terms = f.terms
	case len(f.terms) == 0:
		sum.terms = g.terms
	default:
		sum.terms = merge(f.terms, g.terms)
	}
	return sum.rounded(1, f.Size()+g.Size())
}

func merge(left, right []term) []term {
	terms := make([]term, 0, len(left)+len(right))
	for len(left) > 0 && len(right) > 0 {
		if left[0].symbol > right[0].symbol {
			left, right = right, left
		}
		terms, left = appendTerm(terms, left[0]), left[1:]
	}

	rest := left
	if len(rest) == 0 {
		rest = right
	}
	return append(appendTerm(terms, rest[0]), rest[1:]...)
}

// appendTerm adds a term whose symbol is not below that of the last one.
func appendTerm(terms []term, t term) []term {
	if last := len(terms) - 1; last >= 0 && terms[last].symbol == t.symbol {
		terms[last].coefficient += t.coefficient
		return terms
	}
	return append(terms, t)
}

// Sum returns the sum of some forms, whose floats may be added in any order.
func Sum(forms []Form) Form {
	var sum Form
	var size float64
	var terms []term
	for _, f := range forms {
		sum.centre += f.centre
		sum.slack += f.slack
		size += f.Size()
		terms = append(terms, f.terms...)
	}

	slices.SortFunc(terms, func(a, b term) int { return cmp.Compare(a.symbol, b.symbol) })
	sum.terms = terms[:0]
	for _, t := range terms {
		sum.terms = appendTerm(sum.terms, t)
	}
	return sum.rounded(len(forms), size)
}

// Named returns the same number with a new symbol, which must exceed all that it has. The symbol
// stands for the slack, so that the slack cancels where the form is used twice. It also replaces
// the terms that are negligible, so that a filter does not carry all its past.
func (f Form) Named(symbol int, negligible float64) Form {
	named := Form{centre: f.centre, terms: make([]term, 0, len(f.terms)+1)}
	rest := f.slack
	for _, t := range f.terms {
		if size := math.Abs(t.coefficient); size <= negligible {
			rest += size
		} else {
			named.terms = append(named.terms, t)
		}
	}

	if rest != 0 {
		rest += float64(len(f.terms)+1) * operationError * rest
		named.terms = append(named.terms, term{symbol, rest})
	}
	return named
}
