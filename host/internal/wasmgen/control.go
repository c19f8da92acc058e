package wasmgen

import (
	"slices"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// blockStatement writes a block, a loop or an if, which may have parameters and several results.
func (g *generator) blockStatement(depth int) {
	if depth < 0 {
		return
	}

	if g.oneIn(6) {
		g.whileLoop(func() { g.statements(depth) })
		return
	}

	var t wasm.FuncType
	if g.oneIn(3) {
		t = wasm.FuncType{Params: g.someTypes(g.below(3)), Results: g.someTypes(g.below(4))}
	}

	g.values(t.Params, 1)
	g.block(t, depth)
	g.assign(t.Results)
}

// whileLoop writes a loop that tests its fuel first, and ends with an unconditional branch.
func (g *generator) whileLoop(body func()) {
	g.open(wasm.OpBlock, wasm.FuncType{})
	g.open(wasm.OpLoop, wasm.FuncType{})
	g.fuel()
	g.named("i32.eqz")
	g.putIndex(wasm.OpBrIf, 1)

	body()
	g.putIndex(wasm.OpBr, 0)
	g.end()
	g.end()
}

// block writes a block, a loop or an if, whose parameters are on the stack.
func (g *generator) block(t wasm.FuncType, depth int) {
	op := pick(g.random, wasm.OpBlock, wasm.OpLoop, wasm.OpIf, wasm.OpIf)
	if op == wasm.OpIf {
		g.condition(min(depth+1, g.style.depth))
	}

	arm := func() {
		g.assign(t.Params)
		g.statements(depth)
		if op == wasm.OpLoop && !g.oneIn(4) {
			g.branchTo(0, 1)
		}
		g.values(t.Results, depth)
	}

	g.open(op, t)
	arm()
	if op == wasm.OpIf && (t.Params != t.Results || g.oneIn(2)) {
		g.putOp(wasm.OpElse)
		arm()
	}
	g.end()
}

func (g *generator) open(op wasm.Op, t wasm.FuncType) {
	in := wasm.Instruction{Op: op, Block: wasm.BlockEmpty}
	switch {
	case len(t.Params) > 0 || len(t.Results) > 1 || g.oneIn(8):
		in.Block = wasm.BlockType(g.typeIndex(t))
	case len(t.Results) == 1:
		in.Block = wasm.BlockType(t.Results[0]) - 0x80
	default:
	}
	g.put(in)

	target := label{takes: t.Results}
	if op == wasm.OpLoop {
		target = label{takes: t.Params, loop: true}
	}
	g.labels = append(g.labels, target)
}

func (g *generator) end() {
	g.putOp(wasm.OpEnd)
	g.labels = g.labels[:len(g.labels)-1]
}

// label returns the label at a depth, where 0 is the innermost.
func (g *generator) label(depth int) label { return g.labels[len(g.labels)-1-depth] }

// fuel spends a unit of fuel, and leaves whether there was one.
func (g *generator) fuel() {
	if g.options.Endless {
		g.i32(1)
		return
	}

	g.put(wasm.Instruction{Op: wasm.OpGlobalGet, Index: fuelGlobal})
	g.i32(1)
	g.named("i32.sub")
	g.put(wasm.Instruction{Op: wasm.OpGlobalSet, Index: fuelGlobal})

	g.put(wasm.Instruction{Op: wasm.OpGlobalGet, Index: fuelGlobal})
	g.i32(0)
	g.named("i32.ge_s")
}

// branch writes a statement that may leave a block or repeat a loop.
func (g *generator) branch(depth int) { g.branchTo(g.below(len(g.labels)), depth) }

func (g *generator) branchTo(target, depth int) {
	to := g.label(target)
	decide := func() {
		if to.loop {
			g.fuel()
		} else {
			g.condition(depth + 1)
		}
	}

	if g.oneIn(2) {
		g.values(to.takes, depth)
		decide()
		g.putIndex(wasm.OpBrIf, target)
		g.assign(to.takes)
		return
	}

	// A jump usually has an if around it, or little of the function would run.
	if !to.loop && target < len(g.labels)-1 && g.oneIn(4) {
		g.jump(target, depth)
		return
	}
	decide()
	g.open(wasm.OpIf, wasm.FuncType{})
	g.statements(0)
	g.jump(target+1, depth)
	g.end()
}

// jump writes a branch that is always taken, and sometimes unreachable code after it.
func (g *generator) jump(target, depth int) {
	to := g.label(target)
	g.values(to.takes, depth)

	switch {
	case g.oneIn(g.style.risk / 8):
		g.putOp(wasm.OpUnreachable)
	case g.oneIn(3):
		g.branchTable(target, depth)
	case target == len(g.labels)-1 && g.oneIn(2):
		g.putOp(wasm.OpReturn)
	default:
		g.putIndex(wasm.OpBr, target)
	}

	// Here the stack has operands of every type.
	if g.oneIn(4) {
		if g.oneIn(4) {
			g.putOp(wasm.OpSelect)
		} else {
			result := list(allTypes.At(g.below(5)))
			g.put(g.withImmediates(pick(g.random, operators().byResult[result]...)))
		}
		g.putOp(wasm.OpDrop)
		g.statements(1)
	}
}

// branchTable branches to the target, or to another label that takes the same values and needs no
// fuel.
func (g *generator) branchTable(target, depth int) {
	candidates := []uint32{uint32(target)}
	for other := range g.labels {
		if l := g.label(other); !l.loop && l.takes == g.label(target).takes {
			candidates = append(candidates, uint32(other))
		}
	}

	if g.oneIn(2) {
		g.masked(7, depth)
	} else {
		g.value(wasm.I32, depth)
	}
	g.put(wasm.Instruction{Op: wasm.OpBrTable, Targets: sample(g.random, 1+g.below(8), candidates)})
}

// branchWith writes a value, and a conditional branch with it if a label takes one.
func (g *generator) branchWith(t wasm.ValueType, depth int) {
	g.value(t, depth)

	target := g.below(len(g.labels))
	if g.label(target) == (label{takes: list(t)}) && g.tamed {
		g.condition(depth)
		g.putIndex(wasm.OpBrIf, target)
	}
}

// callee returns a function to call, which is usually an earlier one.
func (g *generator) callee() int {
	if g.index > 1 && g.index < g.entry && !g.oneIn(4) {
		return 1 + g.below(g.index-1)
	}
	return g.below(g.entry)
}

// callFor writes a call of a function whose first result has type t, or else a leaf.
func (g *generator) callFor(t wasm.ValueType, depth int) {
	callee := g.callee()
	results := g.signatures[callee].Results
	if len(results) == 0 || results.At(0) != t {
		g.leaf(t)
		return
	}

	g.call(callee, depth)
	g.assign(results[1:])
}

// call writes a call that leaves the function's results. Calls of earlier functions cannot form a
// cycle, and the others need fuel.
func (g *generator) call(callee, depth int) {
	t := g.signatures[callee]
	if callee < g.index {
		g.invoke(callee, depth)
		return
	}

	g.fuel()
	g.open(wasm.OpIf, wasm.FuncType{Results: t.Results})
	g.invoke(callee, depth)
	g.putOp(wasm.OpElse)
	g.values(t.Results, 0)
	g.end()
}

// invoke writes the arguments and a direct or an indirect call.
func (g *generator) invoke(callee, depth int) {
	t := g.signatures[callee]
	g.values(t.Params, depth)

	entry := slices.Index(g.table[:], callee)
	if g.oneIn(g.style.risk) {
		entry = g.trappingEntry(t)
	}
	if entry < 0 || g.oneIn(2) {
		g.putIndex(wasm.OpCall, callee)
		return
	}

	g.i32(entry)
	g.put(wasm.Instruction{Op: wasm.OpCallIndirect, Index: g.typeIndex(t)})
}

// trappingEntry returns an index of the table at which a call of type t traps.
func (g *generator) trappingEntry(t wasm.FuncType) int {
	entry := g.below(tableEntries)
	if callee := g.table[entry]; callee >= 0 && g.signatures[callee] == t {
		return tableEntries
	}
	return entry
}
