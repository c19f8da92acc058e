package wasmgen

import (
	"slices"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// A function is the state of the body that a generator is writing.
type function struct {
	index int
	code  []wasm.Instruction
	// locals begins with the parameters. Only the first writable ones are ever assigned. The others
	// are one of each number type, and hold tame values once tamed is set.
	locals   wasm.Types
	writable int
	tamed    bool
	// labels has the open blocks, the innermost last.
	labels []label
	// budget is the number of expressions and statements that may still be nested.
	budget int
}

// A label is the target of a branch.
type label struct {
	takes wasm.Types
	loop  bool
}

// randomBody returns a body for the function with this index.
func (g *generator) randomBody(index int) body {
	t := g.signatures[index]
	g.begin(index, t, g.someTypes(pick(g.random, 1, 3, 6, 12, 40)))

	// The other locals keep their initial zero, which a compiler knows.
	for i := len(t.Params); i < len(g.locals); i++ {
		switch {
		case i >= g.writable:
			g.tame(g.locals.At(i), 1)
		case g.oneIn(4):
			continue
		default:
			g.value(g.locals.At(i), 1)
		}
		g.putIndex(wasm.OpLocalSet, i)
	}
	g.tamed = true

	g.budget = pick(g.random, 5, 20, 50, 100)
	for g.budget > 0 {
		g.statement(3)
	}

	// A recorded local stays alive to the end, which raises the pressure on registers.
	share := pick(g.random, 1, 2, 6)
	for i := range g.writable {
		if g.oneIn(share) {
			g.recordLocal(i)
		}
	}

	g.values(t.Results, 1)
	return g.finish(t)
}

// entryBody returns the entry point, which calls each function twice and records the results and
// the globals.
func (g *generator) entryBody() body {
	g.begin(g.entry, wasm.FuncType{}, allTypes)

	for call := range 2 * (g.entry - 1) {
		g.i32(scratchBytes + call*recordBytes)
		g.put(wasm.Instruction{Op: wasm.OpGlobalSet, Index: recordGlobal})
		g.i32(fuelUnits)
		g.put(wasm.Instruction{Op: wasm.OpGlobalSet, Index: fuelGlobal})

		callee := 1 + call/2
		t := g.signatures[callee]
		for i := range len(t.Params) {
			g.constant(t.Params.At(i))
		}
		g.putIndex(wasm.OpCall, callee)

		for i := len(t.Results) - 1; i >= 0; i-- {
			local := globalOf(t.Results.At(i))
			g.putIndex(wasm.OpLocalSet, local)
			g.recordLocal(local)
		}
	}

	for i := range len(allTypes) {
		g.record(allTypes.At(i), func() { g.putIndex(wasm.OpGlobalGet, i) })
	}
	return g.finish(wasm.FuncType{})
}

// begin starts a body with these locals.
func (g *generator) begin(index int, t wasm.FuncType, locals wasm.Types) {
	g.function = function{
		index:    index,
		locals:   t.Params + locals + allTypes[:4],
		writable: len(t.Params) + len(locals),
		labels:   []label{{takes: t.Results}},
	}
}

func (g *generator) finish(t wasm.FuncType) body {
	g.putOp(wasm.OpEnd)
	return body{locals: g.locals[len(t.Params):], code: g.code}
}

// globalOf returns the index of a type in allTypes, which is also that of its global.
func globalOf(t wasm.ValueType) int { return slices.Index([]byte(allTypes), byte(t)) }

// local returns one of the first n locals that has this type.
func (g *generator) local(t wasm.ValueType, n int) (index int, ok bool) {
	var fitting []int
	for i := range n {
		if g.locals.At(i) == t {
			fitting = append(fitting, i)
		}
	}

	if len(fitting) == 0 {
		return 0, false
	}
	return pick(g.random, fitting...), true
}

// record writes the value that produce leaves to a slot of its own. Of a reference it writes
// whether it is null.
func (g *generator) record(t wasm.ValueType, produce func()) {
	g.put(wasm.Instruction{Op: wasm.OpGlobalGet, Index: recordGlobal})
	produce()
	if t.Reference() {
		g.putOp(wasm.OpRefIsNull)
		t = wasm.I32
	}

	g.slots++
	store := operators().byName[t.String()+".store"]
	g.put(wasm.Instruction{Op: store, Offset: uint64(g.slots * slotBytes % recordBytes)})
}

func (g *generator) recordLocal(index int) {
	g.record(g.locals.At(index), func() { g.putIndex(wasm.OpLocalGet, index) })
}

func (g *generator) put(in wasm.Instruction) { g.code = append(g.code, in) }

func (g *generator) putOp(op wasm.Op) { g.put(wasm.Instruction{Op: op}) }

func (g *generator) putIndex(op wasm.Op, index int) {
	g.put(wasm.Instruction{Op: op, Index: uint32(index)})
}

// named writes the operators with these names.
func (g *generator) named(names ...string) {
	for _, name := range names {
		g.putOp(operators().byName[name])
	}
}

func (g *generator) i32(n int) {
	g.put(wasm.Instruction{Op: wasm.OpI32Const, Value: uint64(uint32(n))})
}
