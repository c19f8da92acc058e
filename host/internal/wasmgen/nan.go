package wasmgen

import (
	"encoding/binary"
	"slices"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// withCanonicalNaNs returns a copy of the module with a function for each shape of floats, which
// makes NaNs canonical. The code calls it after every operator that can compute one.
func (m *Module) withCanonicalNaNs() *Module {
	with := *m
	with.types = slices.Clone(m.types)
	with.signatures = slices.Clone(m.signatures)
	with.bodies = nil

	shapes := []string{"f32", "f64", "f32x4", "f64x2"}
	for _, b := range m.bodies {
		var code []wasm.Instruction
		for _, in := range b.code {
			code = append(code, in)
			if shape := slices.Index(shapes, nanShape(in.Op)); shape >= 0 {
				code = append(code, wasm.Instruction{Op: wasm.OpCall, Index: uint32(len(m.signatures) + shape)})
			}
		}
		with.bodies = append(with.bodies, body{locals: b.locals, code: code})
	}

	const nan32, nan64 = 0x7fc0_0000, 0x7ff8_0000_0000_0000
	nans := []wasm.Instruction{
		{Op: wasm.OpF32Const, Value: nan32},
		{Op: wasm.OpF64Const, Value: nan64},
		repeated(nan32<<32 | nan32),
		repeated(nan64),
	}

	for i, t := range []wasm.ValueType{wasm.F32, wasm.F64, wasm.V128, wasm.V128} {
		choose := wasm.OpSelect
		if t == wasm.V128 {
			choose = operators().byName["v128.bitselect"]
		}

		x := wasm.Instruction{Op: wasm.OpLocalGet}
		equal := wasm.Instruction{Op: operators().byName[shapes[i]+".eq"]}
		code := []wasm.Instruction{x, nans[i], x, x, equal, {Op: choose}, {Op: wasm.OpEnd}}
		with.bodies = append(with.bodies, body{code: code})

		signature := wasm.FuncType{Params: list(t), Results: list(t)}
		with.signatures = append(with.signatures, signature)
		with.typeIndex(signature)
	}
	return &with
}

// repeated returns a vector constant with these bits in both halves.
func repeated(half uint64) wasm.Instruction {
	in := wasm.Instruction{Op: wasm.OpV128Const}
	binary.LittleEndian.PutUint64(in.Lanes[:8], half)
	binary.LittleEndian.PutUint64(in.Lanes[8:], half)
	return in
}
