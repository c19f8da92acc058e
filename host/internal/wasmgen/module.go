package wasmgen

import (
	"slices"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

const (
	pageBytes = 1 << 16
	// PagesMax is the largest size of a module's memory.
	PagesMax = 3

	// Loads, stores and data segments aim below scratchBytes. Each call of the entry point has its
	// own recordBytes above that, with a slot for each place that records a value.
	scratchBytes = 1 << 11
	recordBytes  = 1 << 13
	slotBytes    = 16

	// These globals follow those of allTypes. Fuel counts the loops and the recursion that are left,
	// and the record global points to the current record.
	fuelGlobal   = uint32(len(allTypes))
	recordGlobal = fuelGlobal + 1
	fuelUnits    = 12

	tableEntries = 8
)

// Options choose the kind of module.
type Options struct {
	// Endless allows loops and recursion that never end.
	Endless bool
}

// A Module is a generated module, which [Module.Bytes] encodes.
type Module struct {
	types []wasm.FuncType
	// signatures has the type of each function. The import is the first, and has no body. The entry
	// point follows the random functions.
	signatures []wasm.FuncType
	bodies     []body
	entry      int

	globals  []wasm.Instruction
	elements []element
	data     []segment
}

type body struct {
	locals wasm.Types
	code   []wasm.Instruction
}

// An element is an element segment. Its items are ref.func or ref.null.
type element struct {
	mode   wasm.Mode
	offset int
	items  []wasm.Instruction
	// expressions says that the items are encoded as expressions even if none is null.
	expressions bool
}

// A segment is a data segment.
type segment struct {
	mode    wasm.Mode
	offset  int
	content []byte
}

// A generator makes one module.
type generator struct {
	random
	*Module

	options Options
	style   style

	// table is the content of the table, with -1 for null.
	table [tableEntries]int
	// namesData says that instructions may name data segments.
	namesData bool
	slots     int

	function
}

// New returns a module that depends only on the source and the options.
func New(source Source, options Options) *Module {
	g := &generator{random: random{source}, Module: new(Module), options: options}
	g.style = newStyle(g.random)

	g.declareFunctions()
	g.declareGlobals()
	g.declareElements()
	g.declareData()

	for index := 1; index < g.entry; index++ {
		g.bodies = append(g.bodies, g.randomBody(index))
	}
	g.bodies = append(g.bodies, g.entryBody())
	return g.Module
}

// Operators returns the operators of the module's code, with repetitions.
func (m *Module) Operators() []wasm.Op {
	var all []wasm.Op
	for _, b := range m.bodies {
		for _, in := range b.code {
			all = append(all, in.Op)
		}
	}
	return all
}

func (g *generator) declareFunctions() {
	g.signatures = []wasm.FuncType{{Results: list(wasm.I32)}}

	// Long lists do not fit in registers.
	for range 2 + g.below(2) {
		params := g.someTypes(pick(g.random, 0, 1, 2, 3, 3, 5, 14))
		results := g.someTypes(pick(g.random, 0, 1, 1, 1, 1, 2, 4))
		g.signatures = append(g.signatures, wasm.FuncType{Params: params, Results: results})
	}

	g.entry = len(g.signatures)
	g.signatures = append(g.signatures, wasm.FuncType{})

	for _, t := range g.signatures {
		g.typeIndex(t)
	}
}

func (g *generator) someTypes(n int) wasm.Types {
	return list(sample(g.random, n, g.style.types)...)
}

// typeIndex returns the index of a type, which it adds if it is new.
func (m *Module) typeIndex(t wasm.FuncType) uint32 {
	if !slices.Contains(m.types, t) {
		m.types = append(m.types, t)
	}
	return uint32(slices.Index(m.types, t))
}

func (g *generator) declareGlobals() {
	for i := range len(allTypes) {
		g.globals = append(g.globals, g.anyConstant(allTypes.At(i)))
	}

	zero := wasm.Instruction{Op: wasm.OpI32Const}
	g.globals = append(g.globals, zero, zero)
}

// declareElements fills the table with segments that may overlap. The entry point stays outside of
// it, because it renews the fuel.
func (g *generator) declareElements() {
	// A reference may only be taken to a function that is named outside of the code.
	declared := element{mode: pick(g.random, wasm.Declared, wasm.Passive), expressions: g.oneIn(2)}
	for index := range g.signatures {
		declared.items = append(declared.items, reference(index))
	}
	g.elements = []element{declared}

	for i := range g.table {
		g.table[i] = -1
	}

	for range 1 + g.below(3) {
		e := element{mode: wasm.Active, offset: g.below(tableEntries), expressions: g.oneIn(4)}
		for i := range g.below(tableEntries - e.offset + 1) {
			index := g.below(g.entry+1) - 1
			g.table[e.offset+i] = index
			e.items = append(e.items, reference(index))
		}
		g.elements = append(g.elements, e)
	}
}

// reference returns the reference to a function, or null for -1.
func reference(index int) wasm.Instruction {
	if index < 0 {
		return wasm.Instruction{Op: wasm.OpRefNull, Type: wasm.FuncRef}
	}
	return wasm.Instruction{Op: wasm.OpRefFunc, Index: uint32(index)}
}

// declareData adds segments that may touch or overlap. Admission joins them unless they are named.
func (g *generator) declareData() {
	g.namesData = g.oneIn(2)

	for range 1 + g.below(4) {
		s := segment{mode: wasm.Active, offset: g.below(pick(g.random, 64, scratchBytes/2))}
		if g.namesData && g.oneIn(2) {
			s.mode = wasm.Passive
		}

		for range pick(g.random, 0, 1, 4, 64) {
			lanes := g.vector()
			s.content = append(s.content, lanes[:]...)
		}
		g.data = append(g.data, s)
	}
}
