package meter

import (
	"fmt"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// emitter writes the new form of a body that has been read to its end. It copies no byte of the
// source, so the runtime's decoder sees only the shortest form of each instruction.
type emitter struct {
	*bodies
	// start and end are the offsets of the source's body.
	start, end int
	// code is the new code, and added the types of the locals that it adds.
	code  []byte
	added []wasm.ValueType
	// temporaries has the indices of those locals plus one, by their use.
	temporaries [len(temporaryTypes)]uint32
}

// body appends the new body with its size in front. The source is at its first instruction.
func (e *emitter) body(out []byte, source wasm.Reader, t wasm.FuncType) ([]byte, error) {
	e.drop()
	e.code = e.enter(e.scratch[:0], t)

	for _, x := range e.edits {
		if x.kind == editNone || x.kind == editReturn && !e.nests {
			continue
		}
		if err := e.transcribe(&source, x.at); err != nil {
			return nil, err
		}
		if err := source.Skip(x.until - x.at); err != nil {
			return nil, err
		}
		e.code = e.edit(e.code, x)
	}
	if err := e.transcribe(&source, e.end); err != nil {
		return nil, err
	}

	e.code = e.exit(e.code)
	e.scratch = e.code

	locals := e.locals()
	out = appendCount(out, len(locals)+len(e.code))
	return append(append(out, locals...), e.code...), nil
}

// transcribe writes the instructions of the source up to an offset.
func (e *emitter) transcribe(source *wasm.Reader, until int) error {
	for in := &e.in; source.Pos() < until; {
		if err := source.Instruction(in); err != nil {
			return err
		}

		code, locals := len(e.code), len(e.added)
		if !e.repair(in) {
			e.code = wasm.AppendInstruction(e.code, in)
			continue
		}

		e.result.RepairBytes += len(e.code) - code + 2*(len(e.added)-locals)
		if e.result.RepairBytes > e.options.CodeBytesMax {
			return fmt.Errorf("%w: at %v, the replacements exceed %d bytes", ErrRepairs, in.Op,
				e.options.CodeBytesMax)
		}
	}
	return nil
}

// locals returns the declaration of the function's own locals and of the added ones.
func (e *emitter) locals() []byte {
	out := appendCount(nil, len(e.groups)+len(e.added))
	for _, g := range e.groups {
		out = append(appendCount(out, int(g.count)), byte(g.kind))
	}
	for _, t := range e.added {
		out = append(out, 1, byte(t))
	}
	return out
}

// temporary returns the index of the added local for a use, and declares it if it is new.
func (e *emitter) temporary(use int) uint32 {
	if e.temporaries[use] == 0 {
		e.added = append(e.added, temporaryTypes[use])
		e.temporaries[use] = e.local + uint32(len(e.added))
	}
	return e.temporaries[use] - 1
}

// ops writes operators without immediates.
func (e *emitter) ops(ops ...wasm.Op) {
	for _, op := range ops {
		e.index(op, 0)
	}
}

// index writes an operator that names something.
func (e *emitter) index(op wasm.Op, index uint32) {
	e.code = wasm.AppendInstruction(e.code, &wasm.Instruction{Op: op, Index: index})
}

// constant writes i32.const or i64.const.
func (e *emitter) constant(op wasm.Op, n int64) { e.code = appendConstant(e.code, op, n) }

// drop leaves out charges of nothing.
func (e *emitter) drop() {
	for k := range e.edits {
		x := &e.edits[k]
		if x.kind != editCharge {
			continue
		}
		s := &e.stretches[x.arg]
		if e.price(x.arg) == 0 && (!s.looks || s.prepaid) {
			x.kind = editNone
		}
	}
}

// price returns the charge of a stretch as it is written. The call has paid the first units
// of the entry, but for those that are given back on some way.
func (e *emitter) price(n uint32) int64 {
	units := e.charge(int32(n))
	if n == 0 {
		units -= min(units, e.surely, e.prices.entry)
	}
	return units
}

// edit appends one change.
func (e *emitter) edit(out []byte, x edit) []byte {
	switch x.kind {
	case editCharge:
		e.result.Charges++
		if e.stretches[x.arg].looks {
			e.result.Looks++
		}
		return e.appendCharge(out, x.arg)
	case editCanonical:
		e.result.NaNSites++
		form := wasm.Float(x.arg)
		return canonical(out, form, e.temporary(temporaryOf(form)))
	case editLength:
		return appendIndex(out, wasm.OpCall, e.lengthRoutine())
	case editPages:
		return appendIndex(out, wasm.OpCall, e.lengthRoutine()+1)
	case editReturn:
		return appendIndex(out, wasm.OpBr, x.arg)
	case editCall:
		return appendIndex(out, wasm.OpCall, x.arg)
	default:
		return appendIndex(out, wasm.OpRefFunc, x.arg)
	}
}

// appendCharge appends the charge of a stretch.
func (e *emitter) appendCharge(out []byte, n uint32) []byte {
	out = appendIndex(out, wasm.OpGlobalGet, e.gasGlobal())
	units := e.price(n)
	if units == 0 {
		return e.appendRefill(out)
	}
	out = appendConstant(out, wasm.OpI64Const, units)
	out = append(out, opI64Sub)
	if e.stretches[n].looks {
		return e.appendLook(out, e.temporary(temporaryGas))
	}
	return appendIndex(out, wasm.OpGlobalSet, e.gasGlobal())
}

// appendLook appends the code that stores the gas on the stack and calls for a refill if it
// is below zero. temporary is a local of type i64.
func (m *module) appendLook(out []byte, temporary uint32) []byte {
	out = appendIndex(out, wasm.OpLocalTee, temporary)
	out = appendIndex(out, wasm.OpGlobalSet, m.gasGlobal())
	return m.appendRefill(appendIndex(out, wasm.OpLocalGet, temporary))
}

// appendRefill appends the code that calls for a refill if the number on the stack is below
// zero.
func (m *module) appendRefill(out []byte) []byte {
	out = append(out, byte(wasm.OpI64Const), 0, opI64LtS, byte(wasm.OpIf), blockEmpty)
	out = appendIndex(out, wasm.OpCall, m.importedFunctions)
	return append(out, byte(wasm.OpEnd))
}

// enter appends what a body that calls begins with: the depth grows and is looked at, and a
// block begins that every way out of the function leads to the end of.
func (e *emitter) enter(out []byte, t wasm.FuncType) []byte {
	if !e.nests {
		return out
	}
	temporary := e.temporary(temporaryDepth)
	out = appendIndex(out, wasm.OpGlobalGet, e.depthGlobal())
	out = appendConstant(out, wasm.OpI32Const, e.weight())
	out = append(out, opI32Add)
	out = appendIndex(out, wasm.OpLocalTee, temporary)
	out = appendIndex(out, wasm.OpGlobalSet, e.depthGlobal())
	out = appendIndex(out, wasm.OpLocalGet, temporary)
	out = appendConstant(out, wasm.OpI32Const, int64(e.options.DepthMax))
	out = append(out, opI32GtU, byte(wasm.OpIf), blockEmpty, byte(wasm.OpUnreachable),
		byte(wasm.OpEnd))
	out = append(out, byte(wasm.OpBlock))
	return e.appendBlockType(out, t.Results)
}

// exit appends what such a body ends with; its own end has closed the block.
func (e *emitter) exit(out []byte) []byte {
	if !e.nests {
		return out
	}
	out = appendIndex(out, wasm.OpGlobalGet, e.depthGlobal())
	out = appendConstant(out, wasm.OpI32Const, e.weight())
	out = append(out, opI32Sub)
	out = appendIndex(out, wasm.OpGlobalSet, e.depthGlobal())
	return append(out, byte(wasm.OpEnd))
}

// weight is what a call of the function adds to the depth.
func (e *emitter) weight() int64 {
	size := int64(e.end - e.start)
	w := 1 + size/bodyBytesWeight + int64(e.blocks)*int64(e.local)/blockLocalsWeight
	return min(w, weightMax)
}

// temporaryOf returns which local a float of that form needs.
func temporaryOf(form wasm.Float) int {
	switch form {
	case wasm.F32s:
		return temporaryF32
	case wasm.F64s:
		return temporaryF64
	default:
		return temporaryVector
	}
}

// Operators that are written and have no name in package wasm.
const (
	opI32LtU       = 0x49
	opI32GtU       = 0x4b
	opI64LtS       = 0x53
	opI32Add       = 0x6a
	opI32Sub       = 0x6b
	opI64Sub       = 0x7d
	opI64Shl       = 0x86
	opI64ShrU      = 0x88
	opI64ExtendI32 = 0xad
	blockEmpty     = 0x40
)
