package wasmgen

import (
	"encoding/binary"
	"math"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// constant writes a constant.
func (g *generator) constant(t wasm.ValueType) { g.put(g.anyConstant(t)) }

// anyConstant returns a constant, which is often at the edge of its type or of an operator.
func (g *generator) anyConstant(t wasm.ValueType) wasm.Instruction {
	switch t {
	case wasm.I32:
		return wasm.Instruction{Op: wasm.OpI32Const, Value: g.integer(32)}
	case wasm.I64:
		return wasm.Instruction{Op: wasm.OpI64Const, Value: g.integer(64)}
	case wasm.F32:
		return wasm.Instruction{Op: wasm.OpF32Const, Value: g.float(32)}
	case wasm.F64:
		return wasm.Instruction{Op: wasm.OpF64Const, Value: g.float(64)}
	case wasm.V128:
		return wasm.Instruction{Op: wasm.OpV128Const, Lanes: g.vector()}
	default:
	}

	if t == wasm.FuncRef && !g.oneIn(3) {
		return wasm.Instruction{Op: wasm.OpRefFunc, Index: uint32(g.below(len(g.signatures)))}
	}
	return wasm.Instruction{Op: wasm.OpRefNull, Type: t}
}

// integer returns the bits of an integer of that width.
func (g *generator) integer(bits int) uint64 {
	if g.oneIn(g.style.zeros) {
		return 0
	}

	power := uint64(1) << g.below(bits)
	sign := uint64(1) << (bits - 1)
	n := pick(g.random, 1, uint64(g.below(8)), uint64(g.below(130)), power, power-1, power+1,
		sign, sign-1, g.Uint64(), g.Uint64()>>g.below(64))

	if g.oneIn(4) {
		n = -n
	}
	return n & (sign<<1 - 1)
}

// float returns the bits of a float of that width.
func (g *generator) float(bits int) uint64 {
	if g.oneIn(g.style.zeros) {
		return 0
	}

	quarters := float64(g.below(64)) / 4
	x := pick(g.random, quarters, quarters, float64(g.below(1<<20))/1000, 0, math.Inf(1),
		math.Ldexp(1, pick(g.random, 23, 31, 32, 52, 63, 64, -140, -1060)))

	n, infinity := math.Float64bits(x), math.Float64bits(math.Inf(1))
	if bits == 32 {
		n, infinity = uint64(math.Float32bits(float32(x))), 0x7f80_0000
	}

	anything := g.Uint64() >> (65 - bits)
	switch g.below(12) {
	case 0:
		n = anything
	case 1:
		n = anything | infinity // a NaN, quiet or signalling
	case 2:
		n = max(n, 1) - 1
	default:
	}

	if g.oneIn(3) {
		n |= 1 << (bits - 1)
	}
	return n
}

// vector returns lanes of one shape.
func (g *generator) vector() (lanes [16]byte) {
	bits := pick(g.random, 8, 16, 32, 64)
	lane := g.integer
	if bits >= 32 && g.oneIn(2) {
		lane = g.float
	}

	for at := 0; at < len(lanes); at += bits / 8 {
		spelled := binary.LittleEndian.AppendUint64(nil, lane(bits))
		copy(lanes[at:], spelled[:bits/8])
	}
	return lanes
}
