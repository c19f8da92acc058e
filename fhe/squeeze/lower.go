package squeeze

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// raiseBitsMax bounds how far one integer product can raise a scale.
const raiseBitsMax = 61

// constantReadsMax bounds the numbers that a compilation reads from constants and models,
// once for every node that takes them: a short Program can name the same numbers often.
const constantReadsMax = 1 << 28

// lowered is a Program in primitive operations.
type lowered struct {
	graph *graph
	// vectors holds the ciphertexts of every encrypted node: one with slot packing, except in
	// a block, and one for each N elements with coefficient packing.
	vectors [][]valueID
	// water is, for a coefficient-packed node, the logarithm of the largest scale of the
	// inputs it came from; no rescale goes below it.
	water []int
	// places is the number of questions that every slot vector holds, see many.go: an element takes
	// as many slots, one for each.
	places int
	// spreads has the arrangement of each input that is spread.
	spreads map[fhe.NodeID]fhe.Spread
	// measured lets the noise bound measure the errors of constants, see [fhe.Compiled.Values].
	measured bool
}

// outputs returns the ciphertexts of the Program's results, in order.
func (l *lowered) outputs(prog *fhe.Program) []valueID {
	out := make([]valueID, len(prog.Outputs))
	for i, o := range prog.Outputs {
		out[i] = l.vectors[o.Node][0]
	}
	return out
}

// rewrite runs passes on the graph and composes rotations if keys, their number, are bounded.
// Afterwards only inputs and results have ciphertexts.
func (l *lowered) rewrite(prog *fhe.Program, passes passes, keys keyBudget) error {
	var keep []valueID
	for id, n := range prog.Nodes {
		if n.Op == fhe.NodeInput {
			keep = append(keep, l.vectors[id]...)
		}
	}
	keep = append(keep, l.outputs(prog)...)
	l.graph, keep = passes.rewrite(l.graph, keep, 0)
	if keys.most > 0 {
		l.graph, keep = composeRotations(l.graph, keep, keys)
	}
	vectors := make([][]valueID, len(l.vectors))
	for id, n := range prog.Nodes {
		if n.Op == fhe.NodeInput {
			count := len(l.vectors[id])
			vectors[id], keep = keep[:count:count], keep[count:]
		}
	}
	for i, o := range prog.Outputs {
		if vectors[o.Node] == nil {
			vectors[o.Node] = keep[i : i+1]
		}
	}
	l.vectors = vectors
	return l.graph.err
}

// lowerer translates the nodes of one Program in order.
type lowerer struct {
	lowered
	prog   *fhe.Program
	model  fhe.Model
	passes passes
	// baby, if not 0, bounds the baby steps of matrices.
	baby int
	// reads counts the numbers read from constants.
	reads int
	// same names, for every node, the first that computes the same; ahead is the level of a
	// node's result.
	same  []fhe.NodeID
	ahead []int
	// halves has another form of some polynomials of a block.
	halves map[valueID]halves
	// sums has the nodes whose rotations an addition may share, see [lowerer.joinSums].
	sums map[fhe.NodeID]rotatedSum
	// halfOf has the series that were evaluated in pairs.
	halfOf map[fhe.NodeID]pairHalf
	// stencils has the arrangement of the diagonals of each vector.
	stencils map[fhe.NodeID]*stencil
	folds
	// bootstraps marks the bound nodes that bootstrap. The other fields cache the rotations of each
	// period, and the bootstrap's matrices.
	bootstraps []bool
	routers    map[int]*router
	stages     map[stage]*linearMap
	roots      unitRoots
}

func lower(prog *fhe.Program, model fhe.Model, passes passes, baby int) (*lowered, error) {
	places, err := passes.places(prog)
	if err != nil {
		return nil, err
	}
	if passes.diagonals {
		if err := checkDiagonals(prog); err != nil {
			return nil, err
		}
	}
	l := &lowerer{
		lowered: lowered{
			graph: newGraph(prog.Params), vectors: make([][]valueID, len(prog.Nodes)),
			water: make([]int, len(prog.Nodes)), places: places, spreads: passes.spreads,
			measured: passes.precise || passes.diagonals,
		},
		prog: prog, model: model, passes: passes, baby: baby, same: shareNodes(prog),
		halves: make(map[valueID]halves), routers: make(map[int]*router),
		sums: make(map[fhe.NodeID]rotatedSum), halfOf: make(map[fhe.NodeID]pairHalf),
	}
	l.stencils = findStencils(prog, l.same)
	if prog.Params.Bootstraps() {
		l.graph.floor = fhe.BootstrapFloor
	}
	order := nodeOrder(prog, passes.paired)
	if err := l.findFolds(order); err != nil {
		return nil, err
	}
	if err := l.findAhead(); err != nil {
		return nil, err
	}
	for _, id := range order {
		n := prog.Nodes[id]
		if !n.Type.Encrypted || l.vectors[id] != nil { // the second series of a pair
			continue
		}
		if first := l.same[id]; first != id {
			l.vectors[id], l.water[id] = l.vectors[first], l.water[first]
			continue
		}
		v, err := l.node(id, n)
		if err == nil {
			err = l.graph.err
		}
		if err != nil {
			return nil, fmt.Errorf("node %d, %s: %w", id, n.Op, err)
		}
		l.vectors[id] = v
	}
	if passes.block {
		err = l.moveOutputs()
	}
	return &l.lowered, err
}

// findAhead finds for every node how many levels its results still go down. Of equal nodes
// the first has what all of them need.
func (l *lowerer) findAhead() error {
	l.ahead = make([]int, len(l.prog.Nodes))
	depths := make([]int, len(l.prog.Nodes))
	for i, n := range slices.Backward(l.prog.Nodes) {
		id := fhe.NodeID(i)
		first := l.same[id]
		l.ahead[first] = max(l.ahead[first], l.ahead[id])
		depth := 0
		switch n.Op {
		case fhe.NodeMul, fhe.NodeMulPlain, fhe.NodeMatVec, fhe.NodeMatMul, fhe.NodeDiagonals:
			depth = 1
		case fhe.NodeDot:
			if n.Type.Packing == abi.PackSlots {
				depth = 1
			}
		case fhe.NodePoly, fhe.NodeChebyshev:
			series, err := l.series(id)
			if err != nil {
				return fmt.Errorf("node %d, %s: %w", id, n.Op, err)
			}
			depth = series.depth()
		case fhe.NodeCurves:
			depth = ceilLog2(n.Degree)
		default: // the other kinds add
		}
		if l.absorbed[id] {
			depth = 0
		}
		for _, operand := range n.Operands() {
			l.ahead[operand] = max(l.ahead[operand], l.ahead[id]+depth)
		}
		depths[id] = depth
	}
	if l.prog.Params.Bootstraps() {
		return l.placeBootstraps(depths)
	}
	return nil
}

// values returns the mantissas and fractional bits of the constant c of a node, multiplied by
// what the node's result is multiplied by.
func (l *lowerer) values(id, c fhe.NodeID) (values []int64, frac int, err error) {
	n := l.prog.Nodes[c]
	if l.reads += n.Type.Length; l.reads > constantReadsMax {
		return nil, 0, errConstantReads()
	}
	if values, frac, err = l.model.ConstantValues(n); err != nil {
		return nil, 0, err
	}
	return l.factor[id].times(values, frac)
}

func errConstantReads() error {
	return fmt.Errorf("%w: the Program's nodes read more than %d numbers from constants",
		fhe.ErrLimit, constantReadsMax)
}

func (l *lowerer) node(id fhe.NodeID, n fhe.Node) ([]valueID, error) {
	switch n.Op {
	case fhe.NodeInput:
		return l.input(id, n), nil
	case fhe.NodeAdd, fhe.NodeSub:
		if sum, ok := l.joinSums(n); ok {
			return l.finish(id, sum), nil
		}
		return l.linear(id, n)
	case fhe.NodeNeg:
		l.water[id] = l.water[n.A]
		return l.each(l.vectors[n.A], l.graph.negated), nil
	case fhe.NodeDot:
		if n.Type.Packing == abi.PackCoeffs {
			return l.coeffsDot(id, n)
		}
		return l.slotsDot(id, n)
	default:
		switch {
		case l.passes.block && n.Op == fhe.NodeMatVec:
			return l.blockMatrix(id, n)
		case l.wide(id):
			return l.elementwise(id, n)
		}
		return l.slots(id, n)
	}
}

// slots lowers the operations that only slot vectors have.
func (l *lowerer) slots(id fhe.NodeID, n fhe.Node) ([]valueID, error) {
	a := n.A
	if n.Op == fhe.NodeMatVec || n.Op == fhe.NodeMatMul {
		a = n.B
	}
	x := l.vectors[a][0]
	period := l.period(a)
	switch n.Op {
	case fhe.NodeMul:
		y := l.vectors[n.B][0]
		if both, ok := l.bothLanes[id]; ok {
			x = l.vectors[both][0]
			y = l.graph.rotated(x, period)
		}
		l.graph.factor(x, 0)
		l.graph.factor(y, 0)
		return []valueID{l.graph.product(x, y)}, nil
	case fhe.NodeMulPlain:
		if l.absorbed[id] {
			return []valueID{x}, nil
		}
		k, err := l.slotsConstant(id, n.B, period)
		if err != nil {
			return nil, err
		}
		return []valueID{l.scaledNode(n.A, k)}, nil
	case fhe.NodeRotate:
		return []valueID{l.rotated(x, n.By*l.places, period)}, nil
	case fhe.NodeBound:
		if l.bootstraps[id] {
			x = l.bootstrap(x, n)
		}
		return []valueID{x}, nil
	case fhe.NodeDiagonals:
		return l.diagonals(id, n, x)
	case fhe.NodeSum:
		return []valueID{l.fold(x, l.places, period)}, nil
	case fhe.NodeMatVec, fhe.NodeMatMul:
		return l.matVec(id, n, x)
	case fhe.NodePoly, fhe.NodeChebyshev:
		if _, ok := l.scaled[id]; ok {
			return l.scaledSeries(id)
		}
		series, err := l.series(id)
		if err != nil {
			return nil, err
		}
		if n.Op == fhe.NodePoly && series.degree() > 1 {
			l.graph.factor(x, l.argument[id].log2())
		}
		split := l.polynomialSplit(series, l.ahead[id])
		e := series.evaluator(l.graph, x, n.Type.Length*l.places, period, split)
		y := e.polynomial(series.coeffs, series.polyDepth())
		return []valueID{y}, e.err
	case fhe.NodeCurves:
		rows, frac, err := l.curveRows(id, n)
		if err != nil {
			return nil, err
		}
		return []valueID{l.curves(x, rows, frac, period)}, nil
	default:
		return nil, fmt.Errorf("%w: node kind %.20q is unknown", fhe.ErrType, n.Op)
	}
}

func (l *lowerer) each(in []valueID, f func(valueID) valueID) []valueID {
	out := make([]valueID, len(in))
	for i, v := range in {
		out[i] = f(v)
	}
	return out
}

func (l *lowerer) input(id fhe.NodeID, n fhe.Node) []valueID {
	bits := 0
	if n.Type.Packing == abi.PackCoeffs {
		bits = inputScaleBits(l.prog.Params, n)
		l.water[id] = bits
	}
	out := make([]valueID, fhe.CiphertextCount(l.prog.Params, n.Type.Packing, n.Type.Length*l.places))
	for i := range out {
		out[i] = l.graph.add(value{
			op: opInput, input: id, chunk: i, packing: n.Type.Packing, bits: bits,
		})
	}
	return out
}

// inputScaleBits returns the logarithm of the scale that an input declares.
func inputScaleBits(p *fhe.Params, n fhe.Node) int {
	if n.ScaleBits != 0 {
		return n.ScaleBits
	}
	return p.DefaultScale().Log2Floor()
}

// linear lowers sums and differences; either operand may be a constant.
func (l *lowerer) linear(id fhe.NodeID, n fhe.Node) ([]valueID, error) {
	g := l.graph
	negate := n.Op == fhe.NodeSub
	a, b := l.vectors[n.A], l.vectors[n.B]
	if a != nil && b != nil {
		a, b, err := l.aligned(id, n, a, b)
		if err != nil {
			return nil, err
		}
		out := make([]valueID, len(a))
		for i := range out {
			if negate {
				out[i] = g.difference(a[i], b[i])
			} else {
				out[i] = g.sum(a[i], b[i])
			}
		}
		return out, nil
	}
	x, c := n.A, n.B
	if a == nil { // the constant comes first: c - x is -x + c
		x, c = n.B, n.A
		a = b
		if negate {
			a, negate = l.each(a, g.negated), false
		}
	}
	l.water[id] = l.water[x]
	constants, err := l.addends(id, c, negate)
	if err != nil {
		return nil, err
	}
	out := make([]valueID, len(a))
	for i := range out {
		out[i] = g.plusConstant(a[i], constants[i])
	}
	return out, nil
}

// aligned brings coefficient-packed operands to the larger of their scales. Slot values
// need no such step: their scale follows from their level.
func (l *lowerer) aligned(id fhe.NodeID, n fhe.Node, a, b []valueID) (x, y []valueID, err error) {
	if n.Type.Packing == abi.PackSlots {
		return a, b, nil
	}
	l.water[id] = max(l.water[n.A], l.water[n.B])
	g := l.graph
	have, want := g.values[a[0]].bits, g.values[b[0]].bits
	if d := want - have; d > raiseBitsMax || -d > raiseBitsMax {
		return nil, nil, fmt.Errorf("%w: operands have scales of 2^%d and 2^%d; use constants with a "+
			"similar number of fractional bits", fhe.ErrRange, have, want)
	}
	if have < want {
		a = l.each(a, func(v valueID) valueID { return g.raised(v, want-have) })
	} else {
		b = l.each(b, func(v valueID) valueID { return g.raised(v, have-want) })
	}
	return a, b, nil
}

// addends makes the constants that a node adds to the ciphertexts of a vector.
func (l *lowerer) addends(id, c fhe.NodeID, negate bool) ([]int, error) {
	t := l.prog.Nodes[id].Type
	values, frac, err := l.values(id, c)
	if err != nil {
		return nil, err
	}
	if negate {
		if values, err = negatedValues(values); err != nil {
			return nil, err
		}
	}
	if l.wide(id) {
		return l.wideConstants(id, values, frac), nil
	}
	if t.Packing == abi.PackSlots {
		return []int{l.nodeValues(id, values, l.period(id), frac)}, nil
	}
	var out []int
	for _, chunk := range chunks(l.passes.layout.forEachRow(values), l.prog.Params.N()) {
		out = append(out, l.graph.constant(fhe.ArrangeCoeffs, 0, chunk, frac))
	}
	return out, nil
}

func negatedValues(values []int64) ([]int64, error) {
	out := make([]int64, len(values))
	for i, v := range values {
		if v == math.MinInt64 {
			return nil, fmt.Errorf("%w: constant value -2^63 has no negation", fhe.ErrRange)
		}
		out[i] = -v
	}
	return out, nil
}

// padded returns a copy of values with zeros behind, period long.
func padded(values []int64, period int) []int64 {
	out := make([]int64, period)
	copy(out, values)
	return out
}

func chunks(values []int64, size int) [][]int64 {
	var out [][]int64
	for len(values) > size {
		out = append(out, values[:size:size])
		values = values[size:]
	}
	return append(out, values)
}

// slotsConstant interns the constant of a node, padded with zeros to the period.
func (l *lowerer) slotsConstant(id, c fhe.NodeID, period int) (int, error) {
	values, frac, err := l.values(id, c)
	if err != nil {
		return 0, err
	}
	return l.nodeValues(id, values, period, frac), nil
}

// slotsValues interns a constant, every element once for each place.
func (l *lowerer) slotsValues(values []int64, period, frac int) int {
	return l.graph.constant(fhe.ArrangeSlots, period, padded(repeated(values, l.places), period), frac)
}

// period returns after how many slots the vector of a node repeats.
func (l *lowerer) period(id fhe.NodeID) int { return l.prog.Nodes[id].Type.Period() * l.places }

// fold adds up the slots of x that are a multiple of step apart within the period: the
// result has period step. Both are powers of two.
func (l *lowerer) fold(x valueID, step, period int) valueID {
	for by := period / 2; by >= step; by /= 2 {
		x = l.graph.sum(x, l.rotated(x, by, period))
	}
	return x
}

// slotsDot multiplies element by element and adds up all slots of the period.
func (l *lowerer) slotsDot(id fhe.NodeID, n fhe.Node) ([]valueID, error) {
	period := l.period(n.A)
	k, err := l.slotsConstant(id, n.B, period)
	if err != nil {
		return nil, err
	}
	product := giantStep{sum: partial{l.term(id, l.vectors[n.A][0], k), true}}
	return l.finish(id, rotatedSum{[]giantStep{product}, l.places, period, l.late[id]}), nil
}

// coeffsDot multiplies each ciphertext with its part of the constant, arranged so that the
// inner product is coefficient 0, and adds up in order. The constant is exact, so the scale
// grows by 2^frac; it is rescaled as long as it stays at or above the inputs' scale.
// Parts of the constant that are all zero are left out.
func (l *lowerer) coeffsDot(id fhe.NodeID, n fhe.Node) ([]valueID, error) {
	values, frac, err := l.values(id, n.B)
	if err != nil {
		return nil, err
	}
	g := l.graph
	l.water[id] = l.water[n.A]
	bits := g.values[l.vectors[n.A][0]].bits + frac
	rescales := 0
	for prime := l.prog.Params.DefaultScale().Log2Floor(); bits-prime >= l.water[id]; {
		bits -= prime
		rescales++
	}
	var total partial
	parts := chunks(values, l.prog.Params.N())
	for i, part := range parts {
		if allZero(part) && (total.some || i < len(parts)-1) {
			continue
		}
		k := g.constant(fhe.ArrangeDot, 0, part, frac)
		v := g.like(opMulConst, l.vectors[n.A][i])
		v.konst, v.pending, v.bits = k, rescales, bits
		y := g.add(v)
		for range rescales {
			y = g.rescaled(y)
		}
		total.add(g, y)
	}
	return []valueID{total.v}, nil
}

func allZero(values []int64) bool {
	for _, v := range values {
		if v != 0 {
			return false
		}
	}
	return true
}
