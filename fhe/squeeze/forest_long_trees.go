package squeeze

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// obliviousTestsMax bounds the tests of a tree that is evaluated as a table. It keeps the integer
// factors below 2^61.
const obliviousTestsMax = 10

// A longBit is 0 or 1 in each row: the test of a branch, or else 1-a if b is nil, or else a*b.
type longBit struct {
	branch *forest.Tree
	a, b   *longBit
	// sibling is a*(1-b), if a path has that too.
	sibling *longBit
	// level is the highest level at which the bit is needed, and x its value once it is computed.
	level int
	x     *operand
}

// A longSum is a constant plus multiples of bits plus products.
type longSum struct {
	constant int64
	linear   []multiple
	products []*longProduct
}

// A multiple is a bit times a value in the unit of leaves.
type multiple struct {
	bit   *longBit
	value int64
}

// A longProduct is a bit times the sum of some multiples and of a subtree without its constant.
type longProduct struct {
	bit     *longBit
	linear  []multiple
	subtree *longSum
}

// times returns the sum's product with a bit, which it adds if there is none.
func (s *longSum) times(bit *longBit) *longProduct {
	i := slices.IndexFunc(s.products, func(p *longProduct) bool { return p.bit == bit })
	if i < 0 {
		i, s.products = len(s.products), append(s.products, &longProduct{bit: bit})
	}
	return s.products[i]
}

// A treeExpander writes one tree as sums, whose scores share their bits.
type treeExpander struct {
	*longCompiler

	tests map[*forest.Tree]*longBit
	// derived has the negations and the products by their operands.
	derived map[[2]*longBit]*longBit
}

// expandTree returns a sum of level 1 for each of a tree's scores. It emits no steps.
func (c *longCompiler) expandTree(t *forest.Tree, scores []int) (sums []*longSum) {
	e := treeExpander{c, make(map[*forest.Tree]*longBit), make(map[[2]*longBit]*longBit)}
	var distinct []*longBit
	byText := make(map[string]*longBit)
	for n := range t.All {
		if n.IsLeaf() {
			continue
		}
		text := fmt.Sprint(n.Column, n.Set)
		if byText[text] == nil {
			byText[text] = &longBit{branch: n}
			distinct = append(distinct, byText[text])
		}
		e.tests[n] = byText[text]
	}
	n := len(distinct)
	oblivious := n <= min(t.Height(), obliviousTestsMax) && len(e.tests) > max(2*n, 1<<n/4)
	for _, score := range scores {
		if oblivious {
			sums = append(sums, e.table(t, distinct, score))
		} else {
			sums = append(sums, e.paths(t, score, 1))
		}
	}
	return sums
}

// paths writes a tree as a sum whose products are made at a level. The tree's height must be at
// most 2^(e.top-level+1).
//
// The terms are those of [treeEvaluator.expand]: the indicator of a path times either a difference
// of leaves or a subtree. Here a leaf's value takes no level, so a path can have 2^(e.top-level)
// branches. It is cut earlier where the subtree is at most one higher than the path is long, which
// balances the products above and below the cut. If an indicator serves only a leaf, its last
// product becomes part of the sum, whose products share one relinearisation.
func (e treeExpander) paths(root *forest.Tree, score, level int) *longSum {
	s, longest := new(longSum), 1<<(e.top-level)
	var differences []multiple
	var walk func(n *forest.Tree, path []*longBit) int64
	walk = func(n *forest.Tree, path []*longBit) int64 {
		if n.IsLeaf() {
			return n.Values[score]
		}
		if len(path) == longest || len(path) > 0 && n.Height() <= min(longest, len(path)+1) {
			return e.subtree(s, n, path, score, level)
		}
		no := append(slices.Clip(path), e.negation(e.tests[n]))
		yes := append(slices.Clip(path), e.tests[n])
		base, other, side := walk(n.No, no), walk(n.Yes, yes), yes
		if n.Yes.Height() < n.No.Height() {
			base, other, side = other, base, no
		}
		if other != base {
			differences = append(differences, multiple{e.conjunction(side), other - base})
		}
		return base
	}
	s.constant = walk(root, nil)
	for _, m := range differences {
		if m.bit.b == nil || m.bit.level >= level {
			e.addTerm(s, nil, m, level)
		} else {
			e.addTerm(s, m.bit.a, multiple{m.bit.b, m.value}, level)
		}
	}
	return s
}

// subtree adds a path's indicator times the subtree n to a sum, except for the subtree's constant,
// which it returns.
func (e treeExpander) subtree(s *longSum, n *forest.Tree, path []*longBit, score, level int) int64 {
	if n.Height() == 1 {
		no, yes := n.No.Values[score], n.Yes.Values[score]
		e.addTerm(s, e.conjunction(path), multiple{e.tests[n], yes - no}, level)
		return no
	}
	below := e.paths(n, score, level+1)
	if len(below.linear)+len(below.products) > 0 {
		s.times(e.require(e.conjunction(path), level)).subtree = below
	}
	return below.constant
}

// addTerm adds a multiple to a sum, times another bit unless that is nil.
func (e treeExpander) addTerm(s *longSum, factor *longBit, m multiple, level int) {
	if m.value == 0 {
		return
	}
	to := &s.linear
	if e.require(m.bit, level); factor != nil {
		to = &s.times(e.require(factor, level)).linear
	}
	*to = append(*to, m)
}

// table writes a tree with few distinct tests, such as CatBoost's, as a sum of level 1.
//
// A function of n bits is a polynomial with one monomial for each subset of them, and the Möbius
// transform of its table of values gives the coefficients. Each monomial is the product of one
// from the first half of the bits and one from the second. So only about 2^(n/2+1) products need
// a relinearisation of their own, instead of one for every second leaf.
func (e treeExpander) table(root *forest.Tree, tests []*longBit, score int) *longSum {
	values := make([]int64, 1<<len(tests))
	for set := range values {
		n := root
		for !n.IsLeaf() {
			if set>>slices.Index(tests, e.tests[n])&1 == 1 {
				n = n.Yes
			} else {
				n = n.No
			}
		}
		values[set] = n.Values[score]
	}
	for bit := 1; bit < len(values); bit *= 2 {
		for set := bit; set < len(values); set = (set + 1) | bit {
			values[set] -= values[set&^bit]
		}
	}
	monomial := func(set int) *longBit {
		var factors []*longBit
		for ; set > 0; set &= set - 1 {
			factors = append(factors, tests[bits.TrailingZeros(uint(set))])
		}
		return e.conjunction(factors)
	}
	s, half := &longSum{constant: values[0]}, 1<<(len(tests)/2)-1
	for set := 1; set < len(values); set++ {
		second := cmp.Or(set&^half, set)
		e.addTerm(s, monomial(set-second), multiple{monomial(second), values[set]}, 1)
	}
	return s
}

func (e treeExpander) negation(a *longBit) *longBit {
	if a.branch == nil && a.b == nil {
		return a.a
	}
	return e.derive(a, nil)
}

// conjunction returns the product of some bits as a balanced tree, or nil if there are none.
func (e treeExpander) conjunction(factors []*longBit) *longBit {
	if len(factors) <= 1 {
		return cmp.Or(factors...)
	}
	half := 1 << (bits.Len(uint(len(factors)-1)) - 1)
	p := e.derive(e.conjunction(factors[:half]), e.conjunction(factors[half:]))
	if p.sibling = e.derived[[2]*longBit{p.a, e.negation(p.b)}]; p.sibling != nil {
		p.sibling.sibling = p
	}
	return p
}

func (e treeExpander) derive(a, b *longBit) *longBit {
	key := [2]*longBit{a, b}
	if e.derived[key] == nil {
		e.derived[key] = &longBit{a: a, b: b}
	}
	return e.derived[key]
}

// require records that a bit is needed at a level, and returns it.
func (e treeExpander) require(v *longBit, level int) *longBit {
	if level <= v.level {
		return v
	}
	switch v.level = level; {
	case v.branch != nil:
		for _, threshold := range v.branch.Set {
			at := cut{v.branch.Column, threshold}
			use := cmp.Or(e.cuts[at], new(longCut))
			e.cuts[at], use.level, use.added = use, max(use.level, level), use.added || len(v.branch.Set) > 1
		}
	case v.b == nil:
		e.require(v.a, level)
	default:
		e.require(v.a, level+1)
		e.require(v.b, level+1)
	}
	return v
}

// value returns a bit at a level at which it was required.
func (c *longCompiler) value(v *longBit, level int) *operand {
	switch other := v.sibling; {
	case v.x != nil:
	case v.branch != nil:
		for i, threshold := range v.branch.Set {
			if x := c.lowered(c.comparison(cut{v.branch.Column, threshold}), v.level); i%2 == 0 {
				v.x = c.add(v.x, x)
			} else {
				v.x = c.sub(v.x, x)
			}
		}
	case v.b == nil:
		v.x = c.not(c.value(v.a, v.level))
	case other != nil && (other.level > v.level || other.level == v.level && other.x != nil):
		// a*b = a - a*(1-b) needs no key switch.
		x := c.value(other, v.level)
		v.x = c.sub(c.rescale(c.scaled(c.value(v.a, v.level+1), leafOne, c.above(x.scale, v.level+1))), x)
	default:
		v.x = c.product(c.value(v.a, v.level+1), c.value(v.b, v.level+1))
	}
	return c.lowered(v.x, level)
}

// accumulate adds a sum without its constant to a total with the given level and scale.
func (c *longCompiler) accumulate(total *lazySum, s *longSum, level int, scale fhe.Scale) {
	for _, p := range s.products {
		x := c.value(p.bit, level)
		growth := c.over(scale, x.scale)
		var below lazySum
		if p.subtree != nil {
			c.accumulate(&below, p.subtree, level+1, c.above(growth, level+1))
		}
		factor := c.addMultiples(c.total(below), p.linear, level, growth)
		total.quadratic = c.add(total.quadratic, c.tensor(factor, x))
	}
	total.linear = c.addMultiples(total.linear, s.linear, level, scale)
}

func (c *longCompiler) addMultiples(
	sum *operand, terms []multiple, level int, scale fhe.Scale,
) *operand {
	for _, m := range terms { // Engines fuse a sum of products that no other steps interrupt.
		c.value(m.bit, level)
	}
	for _, m := range terms {
		sum = c.add(sum, c.scaled(c.value(m.bit, level), m.value, scale))
	}
	return sum
}
