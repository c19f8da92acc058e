package lower

import (
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
)

// factorsMax and junctionsMax limit how far the search for a pair looks back from a node.
const (
	factorsMax   = 16
	junctionsMax = 16
)

// A pair says that a node is a smooth function of two earlier nodes, times a number and some other
// nodes. The function would take two series in a row, and the bases take none.
type pair struct {
	bases [2]*formula.Node
	// function is a curve in the first base, which takes the second for a constant.
	function curve
	factor   float64
	others   []*formula.Node
}

// seriesDepths returns, by the ID of each node, how many series in a row lead to it.
func seriesDepths(f *formula.Formula, chains []chain) []int {
	depths := make([]int, len(f.Nodes))
	for _, n := range f.Nodes {
		if c := chains[n.ID]; c.curved {
			depths[n.ID] = depths[c.base.ID] + 1
			continue
		}

		for _, operand := range n.Operands {
			depths[n.ID] = max(depths[n.ID], depths[operand.ID])
		}
		if n.Place == formula.Encrypted && n.Op.Elementwise() && !isPolynomial(n) {
			depths[n.ID]++
		}
	}
	return depths
}

// pairOf returns a node as a pair, or nil.
func (l *lowering) pairOf(n *formula.Node) *pair {
	// A multiple or a shift of a pair is left out, so that it shares that pair's series.
	if l.depths[n.ID] < 2 || !isJunction(n) || isLinear(n) && l.chains[n.ID].base != n {
		return nil
	}

	factors, _ := l.factorsOf(n, nil)
	deepest := slices.MaxFunc(factors, func(a, b *formula.Node) int {
		return cmp.Compare(l.depths[a.ID], l.depths[b.ID])
	})

	bases := l.basesOf(deepest)
	if bases == nil {
		return nil
	}

	factors, number := l.factorsOf(n, bases)
	p := &pair{bases: [2]*formula.Node(bases), factor: number}
	var own []*formula.Node
	for _, m := range factors {
		if p.covers(m) {
			own = append(own, m)
		} else {
			p.others = append(p.others, m)
		}
	}

	// If one operand has the whole function, that operand is the pair.
	hasAll := func(operand *formula.Node) bool {
		its, _ := l.factorsOf(operand, bases)
		isOther := func(m *formula.Node) bool { return !slices.Contains(own, m) }
		return len(slices.DeleteFunc(its, isOther)) == len(own)
	}
	if !slices.Contains(own, deepest) || slices.ContainsFunc(n.Operands, hasAll) {
		return nil
	}
	if n.Op == formula.Mul && slices.ContainsFunc(n.Operands, l.isSharedProduct) {
		return nil
	}

	p.function = l.productOf(own, p)
	return p
}

// isSharedProduct reports whether several nodes use a product after two series in a row. A total of
// payments then shares the payment's surface, since the planner may have room for only one.
func (l *lowering) isSharedProduct(n *formula.Node) bool {
	if n.Op != formula.Mul || l.depths[n.ID] < 2 {
		return false
	}

	users := n.Formula.Select(func(m *formula.Node) bool { return slices.Contains(m.Operands, n) })
	return len(users) > 1
}

// isJunction reports whether a node is computed from encrypted values and single constants alone,
// by an operation on each element.
func isJunction(n *formula.Node) bool {
	isForeign := func(m *formula.Node) bool {
		return m.Place != formula.Encrypted && !m.IsScalarConstant()
	}
	return n.Op.Elementwise() && !slices.ContainsFunc(n.Operands, isForeign)
}

// factorsOf takes a product apart, except for some bases, and multiplies its single constants.
// Authors write principal*rate first and divide afterwards, although only the rate is related to
// the divisor.
func (l *lowering) factorsOf(
	n *formula.Node, bases []*formula.Node,
) (factors []*formula.Node, number float64) {
	number = 1
	for open := []*formula.Node{n}; len(open) > 0; open = open[1:] {
		m := open[0]
		splits := m.Place == formula.Encrypted && !l.chains[m.ID].curved &&
			!slices.Contains(bases, m) && len(factors)+len(open) < factorsMax

		switch {
		case m.IsScalarConstant():
			number *= l.ranges.At(m, 0).Low
		case splits && m.Op == formula.Mul:
			open = append(open, m.Operands...)
		case splits && m.Op == formula.Div && m.Operands[1].IsScalarConstant():
			number /= l.ranges.At(m.Operands[1], 0).Low
			open = append(open, m.Operands[0])
		default:
			factors = append(factors, m)
		}
	}
	return factors, number
}

// basesOf returns the earliest two nodes that determine a node and take no series, or nil. It goes
// back from chain to chain, the latest first.
func (l *lowering) basesOf(n *formula.Node) (bases []*formula.Node) {
	byID := func(a, b *formula.Node) int { return cmp.Compare(b.ID, a.ID) }
	unfit := func(m *formula.Node) bool { return l.depths[m.ID] > 0 || l.known[m.ID] }

	front := []*formula.Node{l.chains[n.ID].base}
	for range junctionsMax {
		i := slices.IndexFunc(front, isJunction)
		if i < 0 {
			break
		}

		left, right := front[i].Operands[0], front[i].Operands[1]
		front[i] = l.chains[left.ID].base
		front = append(front, l.chains[right.ID].base)
		slices.SortFunc(front, byID)

		front = slices.Compact(front)
		if len(front) == 2 && !slices.ContainsFunc(front, unfit) {
			bases = []*formula.Node{front[1], front[0]}
		}
	}
	return bases
}

func (p *pair) isLeaf(n *formula.Node) bool {
	return n == p.bases[0] || n == p.bases[1] || n.IsScalarConstant()
}

// covers reports whether a node is a smooth function of the bases alone.
func (p *pair) covers(n *formula.Node) bool {
	isForeign := func(m *formula.Node) bool { return !p.isLeaf(m) && !m.Op.Smooth() }
	return !slices.ContainsFunc(n.Formula.Reach([]*formula.Node{n}, p.isLeaf), isForeign)
}

// productOf returns the product of some nodes as a function of a pair's bases. Its links are the
// formula's nodes, and then products that the formula does not have.
func (l *lowering) productOf(factors []*formula.Node, p *pair) curve {
	c := l.curveOf(factors, p.bases[0], p.isLeaf)

	product := factors[0]
	for _, m := range factors[1:] {
		operands := []*formula.Node{product, m}
		product = &formula.Node{ID: len(c.trends), Op: formula.Mul, Operands: operands}

		c.links = append(c.links, product)
		c.trends = append(c.trends, formula.Trend{})
	}
	return c
}
