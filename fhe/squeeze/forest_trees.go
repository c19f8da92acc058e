package squeeze

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/forest"
)

const (
	// keptTests is the number of the most frequent tests that stay in memory between trees.
	keptTests = 400
	// subtreeLevelsMax bounds the levels of a subtree that is multiplied as a whole before its path
	// is full. Higher ones would save products, but move work to higher levels, where it costs more.
	subtreeLevelsMax = 2
)

// A treeEvaluator evaluates trees on the results of comparisons, with one ciphertext for each
// value.
//
// A tree of height h takes ceil(log2(h+1)) levels. With k levels, it is written as a [polynomial]:
// a sum of terms, each the indicator of a path of at most 2^(k-1) branches times a constant or
// times a subtree that takes k-1 levels. An indicator is the product of those of its path's two
// halves. Equal paths within a tree are computed once.
type treeEvaluator struct {
	*assembler

	results blockResults
	// top is the level of the results.
	top int
	// tests has the distinct tests by their text, and branches the test of each branch.
	tests    map[string]*branchTest
	branches map[*forest.Tree]*branchTest
	// indicators has the indicators of the current tree's paths by their halves.
	indicators map[indicatorKey]*indicator
}

// A branchTest is the question of one or more branches.
type branchTest struct {
	column int
	set    forest.Set
	// trees is the number of trees that use the test, and level the highest level at which one does.
	trees, level int
	// x holds the answers in the first lane once they are known, if keep is set.
	keep bool
	x    *operand
}

// An indicatorKey identifies a single branch by its test and direction, and a longer path by its
// halves. The first half has a power of two of branches, and no fewer than the second.
type indicatorKey struct {
	test          *branchTest
	yes           bool
	first, second *indicator
}

// An indicator is 1 for the rows that follow a path, and 0 for the others.
type indicator struct {
	indicatorKey

	// opposite is the indicator of a single branch's other direction.
	opposite *indicator
	// level is the highest level at which the indicator is needed.
	level int
	// x is the value once it has been computed, and wide the same before it was rescaled.
	x, wide *operand
}

// A polynomial is the sum of a constant and of terms.
type polynomial struct {
	constant int64
	terms    []pathTerm
}

// A pathTerm is an indicator times a value or, if subtree is not nil, times a sum of terms.
type pathTerm struct {
	path    *indicator
	value   int64
	subtree []pathTerm
}

func newTreeEvaluator(a *assembler, results blockResults, top int) *treeEvaluator {
	return &treeEvaluator{
		assembler: a, results: results, top: top,
		tests: make(map[string]*branchTest), branches: make(map[*forest.Tree]*branchTest),
	}
}

// sums returns, at level 1, the sum of the trees for each of the scores. spare is any ciphertext of
// level 2, from which a score without branches is made.
func (e *treeEvaluator) sums(trees []*forest.Tree, scores []int, spare *operand) []*operand {
	if e.failed() {
		return nil
	}
	var tests []*branchTest
	for _, t := range trees {
		tests = e.addTests(tests, t)
	}
	polynomials := make([][]polynomial, len(trees))
	indicators := make([]map[indicatorKey]*indicator, len(trees))
	for i, t := range trees {
		e.indicators = make(map[indicatorKey]*indicator)
		for _, score := range scores {
			polynomials[i] = append(polynomials[i], e.expand(t, score, 1))
		}
		indicators[i] = e.indicators
	}
	slices.SortStableFunc(tests, func(a, b *branchTest) int { return cmp.Compare(b.trees, a.trees) })
	for _, t := range tests[:min(len(tests), keptTests)] {
		t.keep = true
	}

	wide := e.above(fhe.ScaleOfBits(sumScaleBits), 2)
	totals, constants := make([]lazySum, len(scores)), make([]int64, len(scores))
	for i := 0; i < len(trees) && !e.failed(); i++ {
		e.indicators = indicators[i]
		for k, p := range polynomials[i] {
			e.accumulate(&totals[k], p.terms, 2, wide)
			constants[k] += p.constant
		}
	}
	out := make([]*operand, len(scores))
	for k, total := range totals {
		if total == (lazySum{}) {
			total.linear = e.times(spare, e.slots(0, 0), wide)
		}
		out[k] = e.plus(e.total(total), e.slots(0, constants[k]))
	}
	return out
}

// addTests finds the test of each branch of a tree, and appends the new ones to tests.
func (e *treeEvaluator) addTests(tests []*branchTest, t *forest.Tree) []*branchTest {
	for n := range t.All {
		if n.IsLeaf() {
			continue
		}
		text := fmt.Sprint(n.Column, n.Set)
		if e.tests[text] == nil {
			e.tests[text] = &branchTest{column: n.Column, set: n.Set}
			tests = append(tests, e.tests[text])
		}
		e.branches[n] = e.tests[text]
	}
	return tests
}

// expand writes one score of a tree as a polynomial whose value will have the given level. It
// emits no steps, but records in e.indicators the paths that the terms need, and at which
// levels.
//
// A branch is worth no + indicator(yes) * (yes - no). Applied from the leaves up, this gives
// each subtree a constant, which is one of its leaves, and adds at most one term for each
// branch: the indicator of the whole path to one side, times the difference of the two sides'
// constants. For example, "if a then (if b then 7 else 3) else 1" is 1 + 2a + 4ab. For any row,
// the terms along its path telescope to its leaf, and all others are zero. Either side can carry
// the term. If only one side has further branches, it is taken, since those need its indicator
// anyway.
//
// With k = e.top - level, the tree's height must be below 2^k. The indicator of 2^(k-1) branches
// takes k-1 levels, which leaves one for its product with a value or a subtree. A path is
// therefore cut at that length. The subtree below it has a height below 2^(k-1), so it can be
// expanded with k-1 levels, and the bound holds by induction. A higher tree would need the
// results of comparisons above the level at which they exist. Low subtrees are cut off earlier,
// to save products (see [subtreeLevelsMax]).
//
// All trees must be expanded before the first is evaluated, because a test that is kept between
// trees is computed only once, at the highest level that any of them has recorded.
func (e *treeEvaluator) expand(root *forest.Tree, score, level int) (p polynomial) {
	levels := e.top - level
	var walk func(n *forest.Tree, path []indicatorKey) int64
	walk = func(n *forest.Tree, path []indicatorKey) int64 {
		if n.IsLeaf() {
			return n.Values[score]
		}
		if len(path) == 1<<(levels-1) ||
			len(path) > 0 && bits.Len(uint(n.Height())) <= min(levels-1, subtreeLevelsMax) {
			below := e.expand(n, score, level+1)
			if len(below.terms) > 0 {
				p.terms = append(p.terms, pathTerm{path: e.require(path, level+1), subtree: below.terms})
			}
			return below.constant
		}
		no := append(slices.Clip(path), indicatorKey{test: e.branches[n]})
		yes := append(slices.Clip(path), indicatorKey{test: e.branches[n], yes: true})
		base, other, side := walk(n.No, no), walk(n.Yes, yes), yes
		if n.Yes.IsLeaf() && !n.No.IsLeaf() {
			base, other, side = other, base, no
		}
		if other != base {
			p.terms = append(p.terms, pathTerm{path: e.require(side, level+1), value: other - base})
		}
		return base
	}
	p.constant = walk(root, nil)
	return p
}

// require returns the indicator of a path, and records that it is needed at a level.
func (e *treeEvaluator) require(path []indicatorKey, level int) *indicator {
	key := path[0]
	if len(path) > 1 {
		half := 1 << (bits.Len(uint(len(path)-1)) - 1)
		key = indicatorKey{
			first: e.require(path[:half], level+1), second: e.require(path[half:], level+1),
		}
	}
	v := e.indicators[key]
	if v == nil {
		v = &indicator{indicatorKey: key}
		if e.indicators[key] = v; key.yes {
			key.test.trees++
		}
	}
	v.level = max(v.level, level)
	switch {
	case key.yes:
		key.test.level = max(key.test.level, level)
	case key.test != nil:
		v.opposite = e.require([]indicatorKey{{test: key.test, yes: true}}, level)
		v.opposite.opposite = v
	}
	return v
}

// value returns an indicator at a level. Only its first lane is meaningful.
//
// An indicator is computed once, at v.level, and dropped for each use at a lower level. A
// ciphertext cannot regain a level, so [treeEvaluator.require] must have recorded every use
// before the first call, and level must not exceed v.level. e.indicators must be the map of v's
// tree.
//
// The yes of a single branch is the answer to its test, and the no is 1 minus that. A longer
// path is the product of its halves, which require has requested one level higher. Relinearising
// that product takes a key switch, the expensive part. If the second half is a single branch b,
// the path shares the key switch with its sibling, which takes the other direction there,
// because
//
//	first * (1-b) = first - first*b
//
// So v.wide keeps each product as it was before rescaling. If the sibling's product exists at a
// level above v.level, value raises first to that product's scale, subtracts, and rescales the
// difference. The result has the level that a product of its own would have. A second half of
// several branches has no opposite, so the search for its sibling finds nothing.
func (e *treeEvaluator) value(v *indicator, level int) *operand {
	switch {
	case v.x != nil:
	case v.yes:
		v.x = e.answers(v.test, v.level)
	case v.test != nil:
		v.x = e.not(e.value(v.opposite, v.level))
	default:
		first := e.value(v.first, v.level+1)
		sibling := e.indicators[indicatorKey{first: v.first, second: v.second.opposite}]
		if sibling != nil && sibling.wide != nil && sibling.wide.level > v.level {
			// first * (1-b) = first - first*b needs no key switch.
			v.x = e.rescale(e.sub(e.raise(first, sibling.wide.scale), e.drop(sibling.wide, v.level+1)))
			break
		}
		v.wide = e.relin(e.tensor(first, e.value(v.second, v.level+1)))
		v.x = e.rescale(v.wide)
	}
	return e.drop(v.x, level)
}

// answers returns the answers to a test in the first lane, at a level or above. They are the
// alternating sum of the comparisons with its thresholds; those in one lane are rotated together.
func (e *treeEvaluator) answers(t *branchTest, level int) (sum *operand) {
	if t.x != nil {
		return t.x
	}
	if t.keep {
		level = t.level
	}
	var lanes []laneResult
	for i, threshold := range slices.Backward(t.set) {
		all := e.results[cut{t.column, threshold}]
		r, at := all[0], -1
		for _, other := range all {
			if k := slices.IndexFunc(lanes, func(l laneResult) bool { return l.by == other.by }); k >= 0 {
				r, at = other, k
			}
		}
		if at < 0 {
			lanes, at = append(lanes, laneResult{by: r.by}), len(lanes)
		}
		if i%2 == 0 {
			lanes[at].x = e.add(lanes[at].x, e.drop(r.x, level))
		} else {
			lanes[at].x = e.sub(lanes[at].x, e.drop(r.x, level))
		}
	}
	for _, l := range lanes {
		sum = e.add(sum, e.rotate(l.x, nil, l.by))
	}
	if t.keep {
		t.x = sum
	}
	return sum
}

// A lazySum is a sum that has not been relinearised or rescaled, by the degree of its terms.
type lazySum struct{ linear, quadratic *operand }

// total relinearises and rescales a sum.
func (e *treeEvaluator) total(s lazySum) *operand {
	return e.rescale(e.add(s.linear, e.relin(s.quadratic)))
}

// accumulate adds terms to a sum of the given level and scale.
//
// The values are integers, so a term with a value needs no encoded constant. The terms with the
// same scale are added first, and then raised to the sum's by an integer. That integer is rounded,
// which each value compensates for.
func (e *treeEvaluator) accumulate(sum *lazySum, terms []pathTerm, level int, scale fhe.Scale) {
	const ratioBits = 31
	var linear []*operand
	var ratios []int64
	for _, t := range terms {
		x := e.value(t.path, level)
		growth := e.over(scale, x.scale)
		if t.subtree != nil {
			var below lazySum
			e.accumulate(&below, t.subtree, level+1, e.above(growth, level+1))
			sum.quadratic = e.add(sum.quadratic, e.tensor(x, e.total(below)))
			continue
		}
		at := slices.IndexFunc(linear, func(o *operand) bool { return o.scale == x.scale })
		if at < 0 {
			ratio := growth.Mul(fhe.ScaleOfBits(ratioBits)).DivInt(max(1, growth.RoundInt().Uint64()))
			at, linear, ratios = len(linear), append(linear, nil), append(ratios, ratio.RoundInt().Int64())
		}
		linear[at] = e.add(linear[at], e.timesInt(x, (t.value*ratios[at]+1<<(ratioBits-1))>>ratioBits))
	}
	for _, x := range linear {
		sum.linear = e.add(sum.linear, e.raise(x, scale))
	}
}
