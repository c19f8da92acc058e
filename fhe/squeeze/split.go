package squeeze

import (
	"math"
	"math/bits"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// matrixSplit returns the number of baby steps for a matrix with these diagonals: in the
// baseline 2^ceil(log2(count)/2), where count includes zeros, and with [PassSplit] what is
// cheapest at the level of the vector. Matrices that are multiplied with the same vector
// share their baby steps.
func (l *lowerer) matrixSplit(id fhe.NodeID, diagonals []int, count int) int {
	n := l.prog.Nodes[id]
	fixed := baselineBabies(count)
	if !l.passes.has(PassSplit) {
		return fixed
	}
	if l.baby > 0 {
		fixed = min(fixed, l.baby)
	}
	sharing := int64(0)
	for other, o := range l.prog.Nodes {
		if o.Op == n.Op && o.Batch == n.Batch && l.same[other] == fhe.NodeID(other) &&
			l.same[o.B] == l.same[n.B] {
			sharing++
		}
	}
	sizes := append([]int{fixed}, babyCounts(count)...)
	return l.cheapestSplit(id, sizes, count, [][]int{diagonals}, sharing).size
}

// baselineBabies returns the baseline's number of baby steps for count diagonals.
func baselineBabies(count int) int { return 1 << ((ceilLog2(count) + 1) / 2) }

// A split divides the offsets of diagonals into baby steps below size, and giant steps that are
// multiples of it. The vector repeats after period elements.
type split struct{ size, period int }

// steps returns the two steps of an offset, which may be negative.
func (s split) steps(offset int) (baby, giant int) {
	baby = (offset%s.size + s.size) % s.size

	return baby, (offset - baby) % s.period
}

// babyCounts returns the numbers of baby steps that are tried for count diagonals.
func babyCounts(count int) []int {
	var counts []int
	for size := 1; size <= count; size *= 2 {
		counts = append(counts, size, size+size/2)
	}

	return counts
}

// cheapestSplit returns the first of the cheapest splits for several maps of one vector. Each has
// ascending offsets, and stands for sharing maps.
func (l *lowerer) cheapestSplit(
	id fhe.NodeID, sizes []int, period int, maps [][]int, sharing int64,
) split {
	best, bestCost := split{1, period}, int64(math.MaxInt64)
	for _, size := range sizes {
		s := split{size, period}
		babies, giants := s.rotations(maps)
		if l.baby > 0 && size > l.baby && (!l.passes.diagonals || babies >= int64(l.baby)) {
			continue
		}
		if c := l.splitCost(id, babies, sharing*giants); c < bestCost {
			best, bestCost = s, c
		}
	}
	return best
}

// rotations counts the baby steps that the maps share, and the giant steps of each.
func (s split) rotations(maps [][]int) (babies, giants int64) {
	turned := map[int]bool{0: true}
	for _, offsets := range maps {
		last := 0
		for _, offset := range offsets {
			baby, giant := s.steps(offset)
			turned[baby] = true
			if giant != 0 && giant != last {
				last = giant
				giants++
			}
		}
	}

	return int64(len(turned) - 1), giants
}

// splitCost returns the work of the rotations of a node's matrices.
func (l *lowerer) splitCost(id fhe.NodeID, babies, giants int64) int64 {
	low, high := workAt(l.prog.Params, l.ahead[id]), workAt(l.prog.Params, l.ahead[id]+1)
	each, once := high.keySwitch(), int64(0)
	if l.passes.has(PassHoist) && babies > 1 {
		each, once = high.hoisted(), high.decompose()
	}
	giant := low.keySwitch() + high.rescale()
	if l.passes.has(PassRescale) {
		giant = min(giant, high.keySwitch())
	}
	if l.passes.diagonals && l.late[id] {
		giant = high.keySwitch()
	}
	if l.passes.has(PassDouble) && l.passes.has(PassRescale) && babies > 0 {
		keys := (l.passes.keyWeight - 1) * high.innerProduct()
		each += keys - high.modDown()
		giant = high.keySwitch() - high.modDown()/2 + keys
	}
	return once + babies*each + giants*giant
}

// polynomialSplit returns the logarithm of the number of baby steps for a series whose result
// has that level. The baseline takes the fewest products, then the fewest products with
// constants; [PassSplit] what is cheapest after the other passes.
func (l *lowerer) polynomialSplit(s *series, level int) int {
	best, bestCost := 1, int64(-1)
	for split := 1; split <= bits.Len(uint(s.degree())); split++ {
		g := newGraph(l.prog.Params)
		e := &evaluator{series: s, g: g, length: 1, period: 1}
		e.start(g.add(value{op: opInput, packing: abi.PackSlots}), split)
		result := []valueID{e.eval(s.coeffs, s.polyDepth())}
		cost := int64(g.count(opTensor))<<32 + int64(g.count(opMulConst))
		if l.passes.has(PassSplit) {
			g, result = l.passes.rewrite(g, result, level)
			cost = g.work(needLevels(g, result), level)
		}
		if bestCost < 0 || cost < bestCost {
			best, bestCost = split, cost
		}
	}
	return best
}

// work estimates the work of a graph without rotations whose levels begin at base. Values that
// are brought to a lower level are multiplied and rescaled for it.
func (g *graph) work(levels []int, base int) int64 {
	total := int64(0)
	for id, v := range g.values {
		level := levels[id] + base
		if levels[id] == notNeeded || level > g.params.MaxLevel() {
			continue
		}
		w := workAt(g.params, level)
		switch v.op {
		case opTensor:
			total += w.tensor()
		case opRelin:
			total += w.keySwitch()
		case opMulConst, opLift:
			total += w.plaintextProduct()
		case opRescale:
			total += workAt(g.params, level+1).rescale()
		default: // additions
		}
		if v.op != opAdd && v.op != opSub && v.op != opTensor {
			continue
		}
		for _, operand := range v.operands() {
			if levels[operand]+base > level && g.values[operand].pending == 0 {
				above := workAt(g.params, level+1)
				total += above.plaintextProduct() + above.rescale()
			}
		}
	}
	return total
}
