package squeeze

import (
	"fmt"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// routeReads is the charge against [constantReadsMax] for finding one route.
const routeReads = 1 << 16

// linearMap is a sum of rotations times constants, in a set for bootstrapping.
type linearMap struct {
	route
	period int
	// terms has the products of each giant step.
	terms map[int][]term
}

// term is the product of a baby step and a constant.
type term struct{ baby, konst int }

// linearMap plans a map of vectors with that period. diagonal interns the constant for offset k,
// rotated to the right by turn.
func (l *lowerer) linearMap(offsets []int, period int, diagonal func(k, turn int) int) *linearMap {
	prices := l.passes.priceAt(l.prog.Params, fhe.BootstrapCeiling)
	m := &linearMap{
		route: l.router(period).cheapest(offsets, prices), period: period, terms: make(map[int][]term),
	}
	if l.reads += routeReads + len(offsets)*period; l.reads > constantReadsMax {
		l.graph.fail(errConstantReads())
		return m
	}
	for k, offset := range offsets {
		giant := (offset - m.baby(offset)) & (period - 1)
		m.terms[giant] = append(m.terms[giant], term{m.baby(offset), diagonal(k, giant)})
	}
	return m
}

// apply applies a map with one rescale at the end, so that the giant steps round at the larger
// scale.
func (l *lowerer) apply(m *linearMap, x valueID) valueID {
	g, babies := l.graph, map[int]valueID{0: x}
	for _, h := range m.babies {
		babies[(h.from+h.key)&(m.period-1)] = g.rotated(babies[h.from], h.key)
	}
	var total partial
	for i, by := range slices.Backward(m.giants) {
		var sum partial
		for _, t := range m.terms[by] {
			v := g.like(opMulConst, babies[t.baby])
			v.konst, v.pending = t.konst, 1
			sum.add(g, g.add(v))
		}
		total.add(g, sum.v)
		if i > 0 {
			by -= m.giants[i-1]
		}
		total.v = l.rotated(total.v, by, m.period)
	}
	return g.rescaled(total.v)
}

// deepMatrix is [lowerer.matVec] in a set for bootstrapping.
func (l *lowerer) deepMatrix(m matrix, frac int, x valueID) valueID {
	period, offsets := max(m.r, m.c)*m.batch, m.diagonals()
	for k := range offsets {
		offsets[k] *= m.batch
	}
	x = l.apply(l.linearMap(offsets, period, func(k, turn int) int {
		values := m.diagonal(offsets[k]/m.batch, turn/m.batch)
		return l.graph.constant(fhe.ArrangeSlots, period, values, frac)
	}), x)
	return l.fold(x, m.r*m.batch, period)
}

// diagonals lowers [fhe.NodeDiagonals]. It keeps diagonals that are zero, so the steps depend only
// on the offsets.
func (l *lowerer) diagonals(id fhe.NodeID, n fhe.Node, x valueID) ([]valueID, error) {
	t, err := l.diagonalTables(id, n)
	if err != nil {
		return nil, err
	}

	d, in, result := n.Diagonals, l.prog.Nodes[n.A].Type, n.Type.Period()
	period, repeat := max(in.Period(), result), max(d.Repeat, 1)

	// The operand's padding is zero but for its noise, which a zero weight removes as well.
	deep, used := l.prog.Params.Bootstraps(), in.Length
	if deep {
		used = in.Period()
	}

	scalars := !deep && d.Blocks == 1 && d.Repeat == 0 && d.Length == result
	size, operandMask := ceilLog2(period/d.Blocks), in.Period()-1
	diagonal := func(k, turn int) int {
		if scalars { // The error of a constant's encoding grows with its period.
			return l.graph.constant(fhe.ArrangeSlots, 1, t.blocks[k:][:1], t.frac)
		}

		u, v, values := t.blocks[k*d.Blocks:], t.repeats[k*repeat:], make([]int64, period)
		for i := range values {
			if i&(result-1) < d.Length && (i+d.Offsets[k])&operandMask < used {
				values[(i+turn)&(period-1)] = mulShift(u[i>>size], v[i&(repeat-1)], t.shift)
			}
		}
		return l.graph.constant(fhe.ArrangeSlots, period*l.places, repeated(values, l.places), t.frac)
	}

	if deep {
		x = l.apply(l.linearMap(d.Offsets, period, diagonal), x)
		return []valueID{l.fold(x, result, period)}, nil
	}

	s := l.stencilOf(id)
	steps := l.products(id, x, s.split, s.signed(d.Offsets), l.places, diagonal)
	return l.finish(id, rotatedSum{steps, result * l.places, period * l.places, l.late[id]}), nil
}

// diagonalTables are the two factors of a node's diagonals. A product divided by 2^shift has at
// most 62 bits, of which frac are fractional.
type diagonalTables struct {
	blocks, repeats []int64
	shift, frac     int
}

func (l *lowerer) diagonalTables(id fhe.NodeID, n fhe.Node) (t diagonalTables, err error) {
	table, frac, err := l.model.ConstantValues(l.prog.Nodes[n.B])
	if err != nil {
		return t, err
	}
	d := n.Diagonals
	for row := range slices.Chunk(table, d.Blocks+d.Repeat) {
		t.blocks, t.repeats = append(t.blocks, row[:d.Blocks]...), append(t.repeats, row[d.Blocks:]...)
	}
	if t.blocks, t.frac, err = l.factor[id].times(t.blocks, frac); err != nil {
		return t, err
	}
	if d.Repeat == 0 {
		t.repeats, frac = slices.Repeat([]int64{1}, len(d.Offsets)), 0
	}
	deep := l.prog.Params.Bootstraps()
	if d.Repeat == 0 && !deep {
		return t, nil
	}
	t.shift = max(0, widestBits(t.blocks)+widestBits(t.repeats)-62, t.frac+frac-abi.FracBitsMax)
	t.frac += frac - t.shift

	// A noise bound allows only for a rounding to the most fractional bits.
	if t.frac < 0 || t.shift > 64 || !deep && t.shift > 0 && t.frac < abi.FracBitsMax {
		return t, fmt.Errorf("%w: the values of the table are too wide; use fewer bits", fhe.ErrRange)
	}
	return t, nil
}

// widestBits returns the width of the largest absolute value.
func widestBits(values []int64) int {
	all := uint64(0)
	for _, v := range values {
		all |= magnitude(v)
	}
	return bits.Len64(all)
}

// mulShift returns a*b / 2^shift, rounded down, for a shift of at most 64.
func mulShift(a, b int64, shift int) int64 {
	hi, lo := bits.Mul64(uint64(a), uint64(b))
	hi -= uint64(a>>63&b + b>>63&a)
	return int64(hi<<uint(64-shift) | lo>>uint(shift))
}
