package wasmgen

import "github.com/cerberus-host/cerberus/host/admit/wasm"

// Spills returns a module that tries one operator where a register allocator has the most to do.
// In each trial, a call has spilled the operands, and later code wants them in certain registers.
// It returns nil for an operator that computes nothing from operands.
func Spills(source Source, op wasm.Op) *Module {
	info, _ := wasm.Info(op)
	if op != wasm.OpSelect && (!info.Is(wasm.Plain) || info.Is(wasm.Bulk) || len(info.Params) == 0) {
		return nil
	}

	g := &generator{random: random{source}, Module: new(Module)}
	g.style = style{zeros: 3, leafWeights: []int{leafConstant: 1}}
	g.signatures = []wasm.FuncType{{Results: list(wasm.I32)}}
	g.typeIndex(g.signatures[0])

	var trials []int
	if op == wasm.OpSelect {
		types := []wasm.ValueType{wasm.I64, wasm.F32, wasm.F64, wasm.V128}
		for _, t := range sample(g.random, 120, types) {
			selection := wasm.FuncType{Params: list(t, t, wasm.I32), Results: list(t)}
			trials = append(trials, g.addTrial(op, selection))
		}
	}
	for range 16 * len(info.Params) {
		trials = append(trials, g.addTrial(op, wasm.FuncType{Params: info.Params, Results: info.Results}))
	}

	g.addEntry(op, trials)
	g.declareGlobals()
	g.declareData()
	return g.Module
}

// add adds a function whose code comes from write.
func (g *generator) add(t wasm.FuncType, locals wasm.Types, write func()) (index int) {
	index = len(g.signatures)
	g.signatures = append(g.signatures, t)
	g.typeIndex(t)

	g.begin(index, t, locals)
	write()
	g.bodies = append(g.bodies, g.finish(t))
	return index
}

// addTrial adds a function that applies an operator of type t to its parameters.
func (g *generator) addTrial(op wasm.Op, t wasm.FuncType) int {
	if g.oneIn(2) {
		return g.addLoop(op, t)
	}

	values := t.Params + t.Results
	arguments := make([]int, 1+g.below(4))

	var sinkType wasm.FuncType
	for i := range arguments {
		arguments[i] = g.below(len(values))
		sinkType.Params += list(values.At(arguments[i]))
	}

	sink := g.add(sinkType, "", func() {
		for i := range arguments {
			g.recordLocal(i)
		}
	})

	// The call of the sink wants its arguments in certain registers.
	return g.add(wasm.FuncType{Params: t.Params}, t.Results, func() {
		g.load(t.Params)
		g.apply(op, t)

		for _, local := range arguments {
			g.putIndex(wasm.OpLocalGet, local)
		}
		g.putIndex(wasm.OpCall, sink)
	})
}

// addLoop adds a trial whose loop wants the operands back in the registers that they began in.
func (g *generator) addLoop(op wasm.Op, t wasm.FuncType) int {
	return g.add(wasm.FuncType{Params: t.Params}, t.Results, func() {
		g.i32(2)
		g.put(wasm.Instruction{Op: wasm.OpGlobalSet, Index: fuelGlobal})
		g.load(t.Params)
		g.whileLoop(func() { g.apply(op, t) })
	})
}

// load passes the parameters through memory, since compilers treat them unlike other values. The
// order varies, and with it their registers.
func (g *generator) load(params wasm.Types) {
	first := g.below(len(params))

	for n := range len(params) {
		i := (first + n) % len(params)
		g.recordLocal(i)
		slot := g.code[len(g.code)-1].Offset

		g.put(wasm.Instruction{Op: wasm.OpGlobalGet, Index: recordGlobal})
		g.put(wasm.Instruction{Op: operators().byName[params.At(i).String()+".load"], Offset: slot})
		g.putIndex(wasm.OpLocalSet, i)
	}
}

// apply has the parameters spilled, and some of them reloaded. It then applies the operator to
// them, and records the result.
func (g *generator) apply(op wasm.Op, t wasm.FuncType) {
	g.putIndex(wasm.OpCall, 0)
	g.putOp(wasm.OpDrop)

	for i := range len(t.Params) {
		if g.oneIn(3) {
			g.recordLocal(i)
		}
	}

	for i := range len(t.Params) {
		g.putIndex(wasm.OpLocalGet, i)
	}
	g.put(g.withImmediates(op))

	if t.Results != "" {
		g.putIndex(wasm.OpLocalSet, len(t.Params))
		g.recordLocal(len(t.Params))
	}
}

// addEntry adds the entry point, which calls each trial with several sets of operands.
func (g *generator) addEntry(op wasm.Op, trials []int) {
	g.entry = g.add(wasm.FuncType{}, "", func() {
		for round := range 3 {
			g.i32(scratchBytes + round*recordBytes)
			g.put(wasm.Instruction{Op: wasm.OpGlobalSet, Index: recordGlobal})

			for _, trial := range trials {
				params := g.signatures[trial].Params
				for i := range len(params) {
					g.operand(op, i, params.At(i), 0)
				}
				g.putIndex(wasm.OpCall, trial)
			}
		}
	})
}
