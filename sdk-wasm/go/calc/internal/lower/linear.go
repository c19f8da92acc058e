package lower

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/affine"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

const (
	// operationError bounds the rounding of one linear operation, in the formula and in its form
	// together, as a part of the bulk of the result.
	operationError = 0x1p-50
	// negligibleTerm is the part of all terms of a form below which one counts as an error. No
	// constant has that many digits, and a recursive filter would otherwise carry all its past.
	negligibleTerm = 0x1p-52
	// negligibleRounding is the part of a form's bulk below which the causes of its rounding are not
	// told apart.
	negligibleRounding = 0x1p-44
)

// An accumulator adds multiples of forms.
type accumulator struct {
	sum form
	// roundings has that of each multiple, if it has any.
	roundings  []affine.Form
	operations int
}

// isLinear reports whether a node is a weighted sum of its operands' elements.
func (l *lowering) isLinear(n *formula.Node) bool {
	switch {
	case l.isCurve(n), l.covaried(n) != nil:
		return false
	case n.Op == formula.Mul:
		return l.known[n.Operands[0].ID] || l.known[n.Operands[1].ID]
	default: // A quotient that is no curve has a known divisor.
		return n.Op == formula.Add || n.Op == formula.Sub || n.Op == formula.Div || n.Op == formula.Sum
	}
}

// linear returns the forms of a linear node.
func (l *lowering) linear(n *formula.Node) []form {
	var a accumulator
	terms := 0

	forms := make([]form, n.Length)
	for i := range forms {
		l.expand(&a, n, i, public(1))
		forms[i] = l.settle(a.result(), l.ranges.At(n, i))

		terms += len(forms[i].terms)
		l.checkTerms(terms)
	}
	return forms
}

// expand adds a multiple of element i of a linear node.
func (l *lowering) expand(a *accumulator, n *formula.Node, i int, w weight) {
	left, right := n.Operands[0], n.Operands[len(n.Operands)-1]
	if n.Op == formula.Mul && l.known[left.ID] {
		left, right = right, left
	}

	switch n.Op {
	case formula.Sum:
		for j := range left.Length {
			l.accumulate(a, n, left, j, w)
		}

	case formula.Add:
		l.accumulate(a, n, left, i, w)
		l.accumulate(a, n, right, i, w)

	case formula.Sub:
		l.accumulate(a, n, left, i, w)
		l.accumulate(a, n, right, i, w.mul(public(-1)))

	case formula.Mul:
		l.accumulate(a, n, left, i, w.mul(l.constant(right, i)))

	default:
		l.accumulate(a, n, left, i, w.mul(l.constant(right, i).reciprocal()))
	}
}

// accumulate adds a multiple of element i of an operand of n.
func (l *lowering) accumulate(a *accumulator, n, operand *formula.Node, i int, w weight) {
	a.operations++

	switch forms := l.forms[operand.ID]; {
	case w.isZero():
	case l.known[operand.ID]:
		a.add(constantForm(l.constant(operand, i)), w)
	case forms == nil:
		l.expand(a, operand, i, w)
	case operand.Length < n.Length:
		a.add(l.broadcast(operand, n.Length), w)
	default:
		a.add(forms[i], w)
	}
}

func (a *accumulator) add(f form, w weight) {
	a.sum.constant = a.sum.constant.add(f.constant.mul(w))
	a.sum.exact = a.sum.exact.Add(f.exact.Mul(w.limits))
	a.sum.bulk += f.bulk * w.limits.Magnitude()
	if f.rounding.Size() != 0 {
		a.roundings = append(a.roundings, w.scale(f.rounding))
	}

	for _, t := range f.terms {
		t.weight = t.weight.mul(w)

		r := t.register
		if r.pending == nil {
			r.pending = make([]int, len(r.slots))
		}

		if r.pending[t.index] == 0 {
			a.sum.terms = append(a.sum.terms, t)
			r.pending[t.index] = len(a.sum.terms)
		} else {
			merged := &a.sum.terms[r.pending[t.index]-1]
			merged.weight = merged.weight.add(t.weight)
		}
	}
}

// result returns the sum, and begins a new one.
func (a *accumulator) result() form {
	f, pending := a.sum, a.sum.terms
	f.rounding = affine.Sum(a.roundings).Widen(float64(a.operations) * operationError * f.bulk)

	negligible := negligibleTerm * min(f.spread(), math.MaxFloat64)
	f.terms = make([]term, 0, len(pending))
	for _, t := range pending {
		t.register.pending[t.index] = 0

		if own := t.magnitude(); own <= negligible {
			f.rounding = f.rounding.Widen(own)
		} else {
			f.terms = append(f.terms, t)
		}
	}
	slices.SortFunc(f.terms, term.compare)

	*a = accumulator{sum: form{terms: pending[:0]}, roundings: a.roundings[:0]}
	return f
}

// settle completes the form of a node, whose rounding already has that of its bulk. What has
// cancelled no longer counts as bulk, and the rounding is named so that it can cancel too.
func (l *lowering) settle(f form, known interval.Interval) form {
	f.bulk = f.constant.limits.Magnitude() + f.spread()

	l.symbols++
	f.rounding = f.rounding.Named(l.symbols, negligibleRounding*f.bulk)
	return f.within(known)
}

// settleAll completes the forms of a node that is not linear.
func (l *lowering) settleAll(n *formula.Node, forms []form) []form {
	settled := make([]form, len(forms))
	for i, f := range forms {
		f.rounding = f.rounding.Widen(floatError * f.bulk)
		settled[i] = l.settle(f, l.ranges.At(n, i))
	}
	return settled
}
