package formula

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/affine"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

const (
	// negligiblePart is the part of a value below which its relation to another is forgotten.
	negligiblePart = 0x1p-40
	// termsBudget is how many terms the operations of one enclosure may read in all. From then on,
	// each may read termsPerNode, and termsPerElement for each of its elements.
	termsBudget     = 1 << 22
	termsPerNode    = 1 << 9
	termsPerElement = 8
)

// An enclosure follows the linear operations of a formula beside its intervals. Every other value
// is a new unknown.
type enclosure struct {
	results Results
	// forms has those of a node until its last use, and is nil for a node of unknowns.
	forms [][]affine.Form
	// uses counts the uses of each node that are still to come, and shared reports that it has
	// several in all.
	uses   []int
	shared []bool
	// symbols has the first symbol of each node. An element has two: one for its rounding, and one
	// for itself as an unknown.
	symbols []int
	budget  int
}

// Enclose is like [Formula.Evaluate], but gives a value that is linear in others its exact range.
func (f *Formula) Enclose(nodes []*Node, steps int, leaf func(*Node) []interval.Interval) Results {
	e := newEnclosure(len(f.Nodes), nodes)
	lengths, room := norms{results: e.results}, new(slab)
	for _, n := range nodes {
		e.results[n.ID] = leaf(n)
		if e.results[n.ID] == nil {
			e.results[n.ID] = e.results.compute(n, steps, room)
			lengths.narrow(n)
			e.follow(n)
		}
		e.release(n)
	}
	return e.results
}

func newEnclosure(count int, nodes []*Node) *enclosure {
	e := &enclosure{
		results: make(Results, count), forms: make([][]affine.Form, count), uses: make([]int, count),
		shared: make([]bool, count), symbols: make([]int, count), budget: termsBudget,
	}

	symbols := 0
	for _, n := range nodes {
		e.symbols[n.ID] = symbols
		symbols += 2 * n.Length

		for _, operand := range n.Operands {
			e.uses[operand.ID]++
			e.shared[operand.ID] = e.uses[operand.ID] > 1 || n.Op.Elementwise() && operand.Length < n.Length
		}
	}
	return e
}

func (e *enclosure) release(n *Node) {
	for _, operand := range n.Operands {
		e.uses[operand.ID]--
		if e.uses[operand.ID] == 0 {
			e.forms[operand.ID] = nil
		}
	}
}

// follow finds the forms of a node whose intervals are known, and narrows these by them.
func (e *enclosure) follow(n *Node) {
	if n.Place == Constant {
		return
	}

	forms := e.moved(n)
	if forms == nil {
		forms = e.computed(n)
		e.narrow(n, forms)
	}

	if forms != nil && e.shared[n.ID] {
		named := make([]affine.Form, len(forms))
		for i, form := range forms {
			named[i] = form.Named(e.symbols[n.ID]+2*i, negligiblePart*form.Size())
		}
		forms = named
	}
	e.forms[n.ID] = forms
}

// moved returns the forms of a node that only passes on elements, or nil.
//
// Decrypt is no such node. The client continues with numbers that each have an error of their own,
// and an operation must be defined for these too.
func (e *enclosure) moved(n *Node) []affine.Form {
	switch n.Op {
	case Condition:
		return e.formsOf(n.Operands[0])

	case Encrypt: // Clients check each element for a peak that samples have missed, but no relation.
		if n.mapped {
			return nil
		}
		return e.formsOf(n.Operands[0])

	case Slice:
		return e.formsOf(n.Operands[0])[n.Start : n.Start+n.Length]

	case Join:
		joined := make([]affine.Form, 0, n.Length)
		for _, operand := range n.Operands {
			joined = append(joined, e.formsOf(operand)...)
		}
		return joined

	case Require: // It clamps, and so is linear only if it never has to.
		if !n.Limits.Contains(Hull(e.results[n.Operands[0].ID])) {
			return nil
		}
		return e.formsOf(n.Operands[0])

	default:
		return nil
	}
}

// computed returns the forms of a linear operation, or nil.
func (e *enclosure) computed(n *Node) []affine.Form {
	switch n.Op {
	case Sum:
		return []affine.Form{affine.Sum(e.read(n, n.Operands[0]))}

	case Add, Sub:
		return e.added(n)

	case Mul:
		if e.isKnown(n.Operands[0]) {
			return e.scaled(n, n.Operands[1], n.Operands[0])
		}
		return e.scaled(n, n.Operands[0], n.Operands[1])

	case Div:
		return e.scaled(n, n.Operands[0], n.Operands[1])

	default:
		return nil
	}
}

func (e *enclosure) added(n *Node) []affine.Form {
	left, right := e.read(n, n.Operands[0]), e.read(n, n.Operands[1])

	forms := make([]affine.Form, n.Length)
	for i := range forms {
		other := right[i%len(right)]
		if n.Op == Sub {
			other = other.Neg()
		}
		forms[i] = left[i%len(left)].Add(other)
	}
	return forms
}

// scaled returns the forms of a product or a quotient, or nil unless the factor is known.
func (e *enclosure) scaled(n, operand, factor *Node) []affine.Form {
	if !e.isKnown(factor) {
		return nil
	}

	values := e.read(n, operand)
	forms := make([]affine.Form, n.Length)
	for i := range forms {
		by := e.results.At(factor, i).Low
		if n.Op == Div {
			by = 1 / by
		}
		if by != 0 && math.Abs(by) < 0x1p-1000 { // Such a reciprocal lacks digits.
			return nil
		}
		forms[i] = values[i%len(values)].Times(by)
	}
	return forms
}

func (e *enclosure) isKnown(n *Node) bool {
	for _, values := range e.results[n.ID] {
		if !values.IsPoint() {
			return false
		}
	}
	return true
}

// narrow intersects the intervals of a node with the ranges of its forms. The intervals stay exact
// where nothing is related, and the forms are wider by their rounding.
func (e *enclosure) narrow(n *Node, forms []affine.Form) {
	for i, form := range forms {
		values := &e.results[n.ID][i]
		if reach := form.Range(); reach.Finite() && values.Finite() {
			*values = reach.Clamp(*values)
		}
	}
}

// read returns the forms of an operand of n. If they have more terms than the budget allows, they
// become unknowns. That forgets only how they are related to values that were computed earlier.
func (e *enclosure) read(n, operand *Node) []affine.Form {
	terms := 0
	for _, form := range e.formsOf(operand) {
		terms += form.Terms()
	}
	terms *= max(1, n.Length/operand.Length)

	// The state of a filter is shared, and must be cut before the values that are derived from it.
	allowed := termsPerNode + termsPerElement*max(n.Length, operand.Length)
	if !e.shared[operand.ID] {
		allowed *= 3
	}

	if terms > max(allowed, e.budget) {
		e.forms[operand.ID] = nil
	} else {
		e.budget -= terms
	}
	return e.formsOf(operand)
}

func (e *enclosure) formsOf(n *Node) []affine.Form {
	if e.forms[n.ID] == nil {
		e.forms[n.ID] = make([]affine.Form, n.Length)
		for i, values := range e.results[n.ID] {
			e.forms[n.ID][i] = affine.Unknown(e.symbols[n.ID]+2*i+1, values)
		}
	}
	return e.forms[n.ID]
}
