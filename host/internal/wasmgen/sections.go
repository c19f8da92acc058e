package wasmgen

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// The one import of a module, of type () -> i32.
const (
	ImportModule = "wasi_snapshot_preview1"
	ImportName   = "sched_yield"
)

// A Spelling chooses among the files that encode a module.
type Spelling struct {
	// Unusual, unless it is nil, chooses padded numbers, explicit forms of segments, split groups of
	// locals and custom sections.
	Unusual Source
	// Canonical makes the module replace each computed NaN with the positive canonical one, as the
	// meter promises to. An engine then has no freedom in its results.
	Canonical bool
	// Drops makes the entry point drop the active data segments first. That has no effect in an
	// engine that drops them at instantiation, as the specification requires.
	Drops bool
}

// Bytes encodes the module.
func (m *Module) Bytes(spelling Spelling) []byte {
	if spelling.Canonical {
		m = m.withCanonicalNaNs()
	}
	if spelling.Drops {
		m = m.withDrops()
	}

	e := &encoder{unusual: random{spelling.Unusual}}
	if spelling.Unusual != nil {
		e.rarity = pick(e.unusual, 1, 10, 100, 1000)
	}

	e.bytes([]byte("\x00asm\x01\x00\x00\x00")...)
	m.encodeDeclarations(e)
	m.encodeExports(e)

	section(e, wasm.SectionElement, m.elements, e.element)
	if m.hasDataCount() {
		e.bytes(byte(wasm.SectionDataCount))
		e.sized(func() { e.count(len(m.data)) })
	}
	section(e, wasm.SectionCode, m.bodies, e.body)
	section(e, wasm.SectionData, m.data, e.segment)
	return e.out
}

// withDrops returns a copy of the module whose entry point drops the active data segments.
func (m *Module) withDrops() *Module {
	var drops []wasm.Instruction
	for i, s := range m.data {
		if s.mode == wasm.Active {
			drops = append(drops, wasm.Instruction{Op: wasm.OpDataDrop, Index: uint32(i)})
		}
	}

	with := *m
	with.bodies = slices.Clone(m.bodies)
	entry := &with.bodies[m.entry-1]
	entry.code = slices.Concat(drops, entry.code)
	return &with
}

// hasDataCount reports whether an instruction names a data segment.
func (m *Module) hasDataCount() bool {
	return slices.ContainsFunc(m.Operators(), func(op wasm.Op) bool {
		return op == wasm.OpMemoryInit || op == wasm.OpDataDrop
	})
}

// section writes a section that is a list.
func section[T any](e *encoder, id wasm.SectionID, entries []T, write func(T)) {
	if e.departs() {
		e.bytes(byte(wasm.SectionCustom))
		e.sized(func() { e.name("remark") })
	}

	e.bytes(byte(id))
	e.sized(func() {
		e.count(len(entries))
		for _, entry := range entries {
			write(entry)
		}
	})
}

// encodeDeclarations writes the sections from the types to the globals.
func (m *Module) encodeDeclarations(e *encoder) {
	section(e, wasm.SectionType, m.types, func(t wasm.FuncType) {
		e.bytes(0x60)
		e.name(string(t.Params))
		e.name(string(t.Results))
	})

	signature := func(t wasm.FuncType) { e.count(slices.Index(m.types, t)) }
	section(e, wasm.SectionImport, m.signatures[:1], func(t wasm.FuncType) {
		e.name(ImportModule)
		e.name(ImportName)
		e.bytes(byte(wasm.KindFunction))
		signature(t)
	})
	section(e, wasm.SectionFunction, m.signatures[1:], signature)

	section(e, wasm.SectionTable, []int{tableEntries}, func(entries int) {
		e.bytes(byte(wasm.FuncRef), 0)
		e.count(entries)
	})
	section(e, wasm.SectionMemory, []int{1}, func(pages int) {
		e.bytes(1)
		e.count(pages)
		e.count(PagesMax)
	})

	types := allTypes + list(wasm.I32, wasm.I32)
	section(e, wasm.SectionGlobal, m.globals, func(initial wasm.Instruction) {
		e.bytes(types[0], 1)
		e.expression(initial)
		types = types[1:]
	})
}

// encodeExports exports the memory, and the entry point under each name that a Brain needs.
func (m *Module) encodeExports(e *encoder) {
	names := []string{
		abi.ExportMemory, abi.ExportMarker, abi.ExportEncode, abi.ExportInfer, abi.ExportDecode,
	}

	section(e, wasm.SectionExport, names, func(name string) {
		e.name(name)
		if name == abi.ExportMemory {
			e.bytes(byte(wasm.KindMemory))
			e.count(0)
		} else {
			e.bytes(byte(wasm.KindFunction))
			e.count(m.entry)
		}
	})
}

func (e *encoder) element(segment element) {
	const notActive, explicit, expressions = 1, 2, 4

	flags := 0
	if segment.mode != wasm.Active {
		flags |= notActive
	}
	if segment.mode == wasm.Declared || segment.mode == wasm.Active && e.departs() {
		flags |= explicit
	}
	null := func(item wasm.Instruction) bool { return item.Op == wasm.OpRefNull }
	if segment.expressions || slices.ContainsFunc(segment.items, null) {
		flags |= expressions
	}
	e.count(flags)

	if segment.mode == wasm.Active {
		e.place(flags&explicit != 0, segment.offset)
	}
	switch {
	case flags&(notActive|explicit) == 0:
	case flags&expressions != 0:
		e.bytes(byte(wasm.FuncRef))
	default:
		e.bytes(0)
	}

	e.count(len(segment.items))
	for _, item := range segment.items {
		if flags&expressions != 0 {
			e.expression(item)
		} else {
			e.count(int(item.Index))
		}
	}
}

func (e *encoder) segment(s segment) {
	switch {
	case s.mode == wasm.Passive:
		e.count(1)
	case e.departs():
		e.count(2)
		e.place(true, s.offset)
	default:
		e.count(0)
		e.place(false, s.offset)
	}

	e.name(string(s.content))
}

// place writes where an active segment goes. If it is explicit, it names its table or memory.
func (e *encoder) place(explicit bool, offset int) {
	if explicit {
		e.count(0)
	}
	e.expression(wasm.Instruction{Op: wasm.OpI32Const, Value: uint64(offset)})
}

func (e *encoder) body(b body) {
	type group struct {
		count int
		kind  wasm.ValueType
	}

	var groups []group
	for i := range len(b.locals) {
		if e.departs() {
			groups = append(groups, group{kind: allTypes.At(e.unusual.below(len(allTypes)))})
		}
		if len(groups) == 0 || groups[len(groups)-1].kind != b.locals.At(i) {
			groups = append(groups, group{kind: b.locals.At(i)})
		}
		groups[len(groups)-1].count++
	}

	e.sized(func() {
		e.count(len(groups))
		for _, g := range groups {
			e.count(g.count)
			e.bytes(byte(g.kind))
		}

		for _, in := range b.code {
			e.instruction(in)
		}
	})
}
