package wasmgen

import "github.com/cerberus-host/cerberus/host/admit/wasm"

// The kinds of statements.
const (
	statementAssign = iota
	statementRecord
	statementGlobal
	statementStore
	statementCall
	statementBlock
	statementBranch
	statementBulk
	statementDrop
)

func usualStatementWeights() []int {
	return []int{
		statementAssign: 10, statementRecord: 4, statementGlobal: 1, statementStore: 2,
		statementCall: 4, statementBlock: 4, statementBranch: 3, statementBulk: 1, statementDrop: 1,
	}
}

// statements writes a few statements, whose blocks are nested at most to that depth.
func (g *generator) statements(depth int) {
	for n := g.below(4); n > 0 && g.budget > 0; n-- {
		g.statement(depth)
	}
}

// statement writes code that leaves the stack as it is.
func (g *generator) statement(depth int) {
	g.budget--
	t := pick(g.random, g.style.types...)
	nesting := g.style.depth

	switch g.weighted(g.style.statementWeights) {
	case statementAssign:
		g.value(t, nesting)
		g.assign(list(t))
	case statementRecord:
		g.record(t, func() { g.value(t, nesting) })
	case statementGlobal:
		g.value(t, nesting)
		g.putIndex(wasm.OpGlobalSet, globalOf(t))
	case statementStore:
		g.operator(pick(g.random, g.style.operators[""]...), nesting-1)
	case statementCall:
		callee := g.callee()
		g.call(callee, g.below(nesting))
		g.assign(g.signatures[callee].Results)
	case statementBlock:
		g.blockStatement(depth - 1)
	case statementBranch:
		g.branch(nesting - 1)
	case statementBulk:
		g.bulk(nesting - 1)
	default:
		g.value(t, nesting)
		g.putOp(wasm.OpDrop)
		g.putOp(wasm.OpNop)
	}
}

// assign moves values from the stack to locals, or to globals if no local has their type.
func (g *generator) assign(types wasm.Types) {
	for i := len(types) - 1; i >= 0; i-- {
		if index, ok := g.local(types.At(i), g.writable); ok {
			g.putIndex(wasm.OpLocalSet, index)
		} else {
			g.putIndex(wasm.OpGlobalSet, globalOf(types.At(i)))
		}
	}
}

// bulk writes an operator on a range of memory or on a segment.
func (g *generator) bulk(depth int) {
	const longMask = 1<<14 - 1
	index := g.below(len(g.data))

	switch kind := g.below(8); {
	case kind == 0:
		g.putIndex(wasm.OpElemDrop, g.below(len(g.elements)))
	case kind == 1 && g.namesData && g.style.risk != 0:
		g.putIndex(wasm.OpDataDrop, index)
	case kind <= 3 && g.namesData:
		g.initialise(index, depth)
	case kind <= 5:
		g.address(depth)
		g.address(depth)
		g.masked(pick(g.random, 15, 255, scratchBytes-1), depth)
		g.putOp(wasm.OpMemoryCopy)
	default:
		g.address(depth)
		g.value(wasm.I32, depth)
		g.masked(pick(g.random, 15, 15, 255, 255, longMask), depth)
		g.putOp(wasm.OpMemoryFill)
	}
}

// initialise copies a part of a data segment.
func (g *generator) initialise(index, depth int) {
	size := len(g.data[index].content)
	if g.data[index].mode == wasm.Active && g.style.risk == 0 {
		size = 0 // the instance has dropped it
	}
	start := g.below(size + 1)

	g.address(depth)
	g.i32(start)
	g.i32(g.below(size - start + 1))
	g.putIndex(wasm.OpMemoryInit, index)
}
