package meter

import (
	"math"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// wazero v1.12.0 executes a few instructions wrongly. A repair replaces such an instruction with
// equivalent ones that it executes correctly. Each names its report in github.com/wazero/wazero,
// and can go once go.mod requires a release with the fix. TestFaults and the generated tests of
// host/runtime must then pass without it, on amd64 and arm64.
//
// Repairs are the same on every machine. They are written after the prices and the weights have
// been counted, so they are free, and they add no blocks, which would slow the compiler.

// integerOps are the operators of one integer type that repairs use.
type integerOps struct {
	temporary                                        int
	constant, ne, add, sub, mul, divS, divU, and, or wasm.Op
}

// floatOps describe how repairs treat a float as an integer.
type floatOps struct {
	integerOps

	toBits, fromBits wasm.Op
	sign             int64
}

//nolint:gochecknoglobals // never written
var (
	i32Ops = integerOps{operandI32, wasm.OpI32Const, 0x47, 0x6a, 0x6b, 0x6c, 0x6d, 0x6e, 0x71, 0x72}
	i64Ops = integerOps{operandI64, wasm.OpI64Const, 0x52, 0x7c, 0x7d, 0x7e, 0x7f, 0x80, 0x83, 0x84}
	f32Ops = floatOps{i32Ops, 0xbc, 0xbe, math.MinInt32}
	f64Ops = floatOps{i64Ops, 0xbd, 0xbf, math.MinInt64}
)

// Further operators that are repaired, or that repairs use.
const (
	opI32Popcnt   = 0x69
	opI32RemS     = 0x6f
	opI32RemU     = 0x70
	opI64Popcnt   = 0x7b
	opI64RemS     = 0x81
	opI64RemU     = 0x82
	opF32Copysign = 0x98
	opF64Copysign = 0xa6
	opI32Wrap     = 0xa7

	opI32x4Splat       = 0xfd0011
	opI32x4ReplaceLane = 0xfd001c
	opI64x2ReplaceLane = 0xfd001e
	opF32x4ReplaceLane = 0xfd0020
	opF64x2ReplaceLane = 0xfd0022
	opVectorOr         = 0xfd0050
	opBitselect        = 0xfd0052
	opI8x16NarrowS     = 0xfd0065
	opI8x16NarrowU     = 0xfd0066
	opI16x8NarrowS     = 0xfd0085
	opI16x8NarrowU     = 0xfd0086
	opI64x2Mul         = 0xfd00d5
	opF32x4Min         = 0xfd00e8
	opF32x4Max         = 0xfd00e9
	opF64x2Min         = 0xfd00f4
	opF64x2Max         = 0xfd00f5
	opF64x2ConvertLowU = 0xfd00ff
)

// repair writes a replacement for an instruction, and reports whether it needs one.
func (e *emitter) repair(in *wasm.Instruction) bool {
	switch in.Op {
	case i32Ops.and:
		e.mask(&i32Ops)
	case i64Ops.and:
		e.mask(&i64Ops)
	case opI32RemS, opI32RemU:
		e.remainder(&i32Ops, in.Op == opI32RemS)
	case opI64RemS, opI64RemU:
		e.remainder(&i64Ops, in.Op == opI64RemS)
	case opF32Copysign:
		e.copysign(&f32Ops)
	case opF64Copysign:
		e.copysign(&f64Ops)
	case opI32Popcnt:
		e.popcount()
	case opBitselect, opI64x2Mul, opF32x4Min, opF32x4Max, opF64x2Min, opF64x2Max, opF64x2ConvertLowU,
		opI8x16NarrowS, opI8x16NarrowU, opI16x8NarrowS, opI16x8NarrowU:
		e.onCopies(in.Op)
	case opF32x4ReplaceLane:
		e.replaceLane(&f32Ops, opI32x4ReplaceLane, in.Lane)
	case opF64x2ReplaceLane:
		e.replaceLane(&f64Ops, opI64x2ReplaceLane, in.Lane)
	case wasm.OpSelect:
		return e.selection(e.nextSelect())
	case wasm.OpSelectTyped:
		return e.selection(in.Type)
	case wasm.OpMemoryInit:
		return e.initialisation(in)
	default:
		return false
	}
	return true
}

// mask adds zero to the result of an and.
//
// Pull request 2622: a branch on a comparison of that result with zero uses the flags of the and.
// They are wrong if zero is on the left, and on arm64 for unsigned comparisons too. The compiler
// follows both operands through locals, so the meter cannot tell which results are affected.
func (e *emitter) mask(t *integerOps) {
	e.ops(t.and)
	e.constant(t.constant, 0)
	e.ops(t.add)
}

// remainder computes a - a/b*b.
//
// Pull request 2508: on arm64, a remainder can lose its quotient when a register is reloaded.
func (e *emitter) remainder(t *integerOps, signed bool) {
	a, b := e.temporary(t.temporary), e.temporary(t.temporary+1)
	divide := t.divU

	// Dividing the smallest number by -1 would trap. Dividing by 1 gives the same remainder.
	if signed {
		divide = t.divS
		e.index(wasm.OpLocalTee, b)
		e.constant(t.constant, 1)
		e.index(wasm.OpLocalGet, b)
		e.constant(t.constant, -1)
		e.ops(t.ne, wasm.OpSelect)
	}

	e.index(wasm.OpLocalSet, b)
	e.index(wasm.OpLocalTee, a)
	e.index(wasm.OpLocalGet, a)
	e.index(wasm.OpLocalGet, b)
	e.ops(divide)
	e.index(wasm.OpLocalGet, b)
	e.ops(t.mul, t.sub)
}

// copysign combines the bits as integers.
//
// Issue 2555: on amd64, reloading an operand can evict a mask that has been changed in place.
func (e *emitter) copysign(t *floatOps) {
	sign := e.temporary(t.temporary)

	e.ops(t.toBits)
	e.constant(t.constant, t.sign)
	e.ops(t.and)
	e.index(wasm.OpLocalSet, sign)

	e.ops(t.toBits)
	e.constant(t.constant, ^t.sign)
	e.ops(t.and)
	e.index(wasm.OpLocalGet, sign)
	e.ops(t.or, t.fromBits)
}

// onCopies applies a vector operator to new copies of its operands.
//
// The cause is that of issue 2555, which does not list these operators. Each becomes several steps,
// with an intermediate value that cannot be spilled. Reloading an operand evicts it if later code
// wants that operand in the same register. No later code wants a copy. Wrong results
// are known for bitselect and the conversion; the others have the same form.
func (e *emitter) onCopies(op wasm.Op) {
	info, _ := wasm.Info(op)
	operands := len(info.Params)

	for i := operands - 1; i >= 0; i-- {
		e.index(wasm.OpLocalSet, e.temporary(operandVector+i))
	}

	for i := range operands {
		e.index(wasm.OpLocalGet, e.temporary(operandVector+i))
		e.index(wasm.OpLocalGet, e.temporary(operandVector+i))
		e.ops(opVectorOr)
	}
	e.ops(op)
}

// popcount counts the bits of an i32 as an i64.
//
// Pull request 2633: on arm64, i32.popcnt also counts the upper half of its register.
func (e *emitter) popcount() { e.ops(opI64ExtendI32, opI64Popcnt, opI32Wrap) }

// replaceLane replaces a float's lane as an integer.
//
// The cause is that of issue 2534, which does not list these operators: reloading the float can
// evict the other lanes.
func (e *emitter) replaceLane(t *floatOps, replace wasm.Op, lane byte) {
	e.ops(t.toBits)
	e.code = wasm.AppendInstruction(e.code, &wasm.Instruction{Op: replace, Lane: lane})
}

// selection selects floats as integers, and vectors with a mask.
//
// Issue 2534: on amd64, reloading the first operand can evict the second. The select that makes a
// NaN canonical is safe, because its first operand has just been computed, and is not reloaded.
func (e *emitter) selection(t wasm.ValueType) bool {
	switch t {
	case wasm.F32:
		e.floatSelection(&f32Ops)
	case wasm.F64:
		e.floatSelection(&f64Ops)
	case wasm.V128:
		e.vectorSelection()
	default:
		return false
	}
	return true
}

func (e *emitter) floatSelection(t *floatOps) {
	condition, second := e.temporary(operandI32), e.temporary(t.temporary+1)

	e.index(wasm.OpLocalSet, condition)
	e.ops(t.toBits)
	e.index(wasm.OpLocalSet, second)

	e.ops(t.toBits)
	e.index(wasm.OpLocalGet, second)
	e.index(wasm.OpLocalGet, condition)
	e.ops(wasm.OpSelect, t.fromBits)
}

func (e *emitter) vectorSelection() {
	e.constant(wasm.OpI32Const, 0)
	e.ops(i32Ops.ne)
	e.constant(wasm.OpI32Const, -1)
	e.ops(i32Ops.mul, opI32x4Splat)
	e.onCopies(opBitselect)
}

// initialisation drops an active data segment before memory.init reads it.
//
// Issue 2602: instantiation should have dropped it, so that reading it traps.
func (e *emitter) initialisation(in *wasm.Instruction) bool {
	if uint64(in.Index) >= uint64(len(e.activeData)) || !e.activeData[in.Index] {
		return false
	}

	e.index(wasm.OpDataDrop, in.Index)
	e.index(wasm.OpMemoryInit, in.Index)
	return true
}
