// Package blindtest builds a small sealed Brain for tests.
//
// Its request is {"x": number}, with x in [-1, 1]. It computes w*x*x for four secret weights w, and
// answers the first result as "score", with the label "yes" if that is positive and "no" otherwise.
package blindtest

import (
	"crypto/rand"
	"encoding/binary"
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// The weights have frac fractional bits.
const length, frac = 4, 24

// Weights returns the secret weights.
func Weights() []float64 { return []float64{math.Pi, -math.E, math.Sqrt2, -math.Phi} }

// A Brain is a sealed module with its model.
type Brain struct {
	Module, Model []byte
	Manifest      *abi.Manifest
	// The faces are left out of the module if they are nil.
	Face, BlockFace, LongFace *face.Face
	// Commitment, Garbled and Languages are those of the section "about".
	Commitment string
	Garbled    *about.Garbled
	Languages  map[string]about.Text
	// shape is nil unless the Brain computes a forest.
	shape []int64
}

// New returns the Brain with a new model secret. Each change is applied to the manifest and the
// face before they are attached to the module.
func New(tb testing.TB, changes ...func(*Brain)) *Brain {
	tb.Helper()
	b := new(Brain)
	for _, weight := range Weights() {
		mantissa := int32(math.Ldexp(weight, frac))
		b.Model = binary.LittleEndian.AppendUint32(b.Model, uint32(mantissa))
	}
	// With 8 more random bytes, members count each Brain as a model of its own.
	secret := make([]byte, 8+abi.SealedRandomBytes)
	_, _ = rand.Read(secret) // it never fails
	b.Model = append(b.Model, secret...)
	b.Manifest = manifest(b.Model)
	b.Face = faceOf(tb, b, squeeze.Versions()[0])
	for _, change := range changes {
		change(b)
	}
	b.Module = check[[]byte](tb)(abi.AttachManifest(b.code(), b.Manifest))
	for i, f := range []*face.Face{b.Face, b.BlockFace} {
		if section := []string{face.Section, face.BlockSection}[i]; f != nil {
			b.Module = check[[]byte](tb)(abi.AppendSection(b.Module, section, f.Encode()))
		}
	}
	section := about.Section{About: about.Version, Commitment: b.Commitment, Garbled: b.Garbled}
	section.Languages = b.Languages
	if b.LongFace != nil {
		b.LongFace.AddTo(&section)
	}
	if b.LongFace != nil || b.Commitment != "" || b.Garbled != nil || b.Languages != nil {
		b.Module = check[[]byte](tb)(section.Attach(b.Module))
	}
	return b
}

// words returns the little-endian bytes of some integers.
func words(values []int64) []byte {
	data, _ := binary.Append(nil, binary.LittleEndian, values) // The type has a fixed size.
	return data
}

// BlockRows is the size of the block that [WithBlock] adds.
const BlockRows = 64

// WithBlock returns the change that adds the face of a Plan for a block, in a larger ring.
func WithBlock(tb testing.TB) func(*Brain) {
	tb.Helper()
	return func(b *Brain) {
		b.Manifest.Params = "insecure-12-4"
		b.Face, b.BlockFace = faceOf(tb, b, squeeze.Versions()[0]), faceOf(tb, b, squeeze.VersionBlock)
	}
}

// WithLastingKey returns the change to a parameter set for bootstrapping, whose keys are never
// renewed. The range flag is then 2x, so only x = 0 is answered.
func WithLastingKey(tb testing.TB) func(*Brain) {
	tb.Helper()
	return func(b *Brain) {
		b.Manifest.Params, b.Manifest.CheckedBy = "insecure-10b", abi.CheckRerun
		b.Manifest.Outputs = append(b.Manifest.Outputs, face.FlagOutput())
		b.Face = faceOf(tb, b, squeeze.Version6)
	}
}

// check returns a function that ends the test on an error.
func check[T any](tb testing.TB) func(T, error) T {
	tb.Helper()
	return func(v T, err error) T {
		tb.Helper()
		if err != nil {
			tb.Fatal(err)
		}
		return v
	}
}

func manifest(model []byte) *abi.Manifest {
	return &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: "risk", Version: "1",
		Task: abi.TaskClassify, Params: "insecure-10-4", ToleranceBits: 4, IntendedUse: "tests",
		Request: []abi.Field{{Name: "x", Type: abi.FieldNumber}},
		Inputs:  []abi.Input{{Name: "x", Packing: abi.PackSlots, Length: length, Bound: 1}},
		Outputs: []abi.Output{{Name: "y", Length: length, Bound: 4}},
		Answer:  abi.Answer{Labels: []string{"yes", "no"}},
		Model: &abi.Model{
			Digest: abi.SumDigest(model), Bytes: int64(len(model)), Sealed: &abi.Sealed{AnswerBits: 12},
			Tensors: []abi.Tensor{{Name: "w", Type: abi.Int32, Shape: []int{length}, Frac: frac}},
		},
	}
}

// faceOf compiles the Program that the module's infer records.
func faceOf(tb testing.TB, brain *Brain, version squeeze.Version) *face.Face {
	tb.Helper()
	m := brain.Manifest
	node := check[fhe.NodeID](tb)
	b := fhe.NewBuilder(check[*fhe.Params](tb)(fhe.ParamsByName(m.Params)))
	x := node(b.Input(m.Inputs[0]))
	square := node(b.Mul(x, x))
	weights := node(b.Model(fhe.ModelRange{
		Digest: m.Model.Digest, Type: abi.Int32, Count: length, Frac: frac,
	}))
	if err := b.Output("y", node(b.MulPlain(square, weights))); err != nil {
		tb.Fatal(err)
	}
	if m.Bootstraps() {
		if err := b.Output(face.Flag, node(b.Add(x, x))); err != nil {
			tb.Fatal(err)
		}
	}
	prog := check[*fhe.Program](tb)(b.Finish())
	c := check[*fhe.Compiled](tb)(squeeze.CompileWith(prog, fhe.ReadModel(brain.Model), encode.New(),
		version.OptionsFor(m, nil)))
	return check[*face.Face](tb)(face.New(m, prog, c))
}

// The indices of the module's imports.
const (
	callNumber = iota
	callPut
	callInput
	callMul
	callModel
	callLast
	callOutput
	callResult
	callLabel
	callAnswer
	callAdd
)

// code returns the module without its sections.
func (b *Brain) code() []byte {
	const (
		names, buffer = "xywyesnoscore", 128
		f64           = "\x7c"
		drop, trapIf  = "\x1a", "\x04\x40\x00\x0b"
		load          = "\x2b\x03\x00"
		// ifPositive begins a block that runs if the number on the stack is above zero.
		ifPositive, otherwise, end = "\x44\x00\x00\x00\x00\x00\x00\x00\x00\x64\x04\x40", "\x05", "\x0b"
	)
	call := func(function int, then string, operands ...[]byte) []byte {
		return w.Cat(w.Cat(operands...), w.Call(function), []byte(then))
	}
	pair := func(a, b int) []byte { return w.Cat(w.I32Const(a), w.I32Const(b)) }
	x, y, score := call(callInput, "", pair(0, 1)), pair(1, 1), w.Cat(w.I32Const(buffer), []byte(load))
	last := w.Import{Name: "mul_plain", Params: w.I64 + w.I64, Results: w.I64}
	result := call(callLast, "", call(callMul, "", x, x),
		call(callModel, "", pair(2, 1), pair(0, length)))
	if b.shape != nil {
		last.Name, last.Params = "forest", last.Params+w.I32+w.I32+w.I32
		table := call(callModel, "", pair(2, 1), pair(0, b.Manifest.Model.Tensors[0].Count()))
		result = call(callLast, "", x, table, pair(len(names), len(b.shape)), w.I32Const(0))
	}
	infer, data := call(callOutput, drop, y, result), names+string(words(b.shape))
	if b.Manifest.Bootstraps() {
		flag := pair(len(data), len(face.Flag))
		infer = w.Cat(infer, call(callOutput, drop, flag, call(callAdd, "", x, x)))
		data += face.Flag
	}
	m := w.Brain(
		w.Cat(call(callNumber, trapIf, pair(0, 1), pair(0, 0), w.I32Const(buffer)),
			call(callPut, trapIf, pair(0, 1), w.I32Const(0), pair(buffer, 1))),
		infer,
		w.Cat(b.errorRun(y, pair(3, 3), pair(8, 5), buffer),
			call(callResult, drop, y, pair(buffer, b.Manifest.Outputs[0].Length)),
			score, []byte(ifPositive),
			call(callLabel, drop+otherwise, pair(3, 3)), call(callLabel, drop+end, pair(6, 2)),
			call(callAnswer, drop, pair(8, 5), score)))
	i32s := func(n int) string { return string(w.Repeat([]byte(w.I32), n)) }
	for _, i := range []w.Import{
		{Name: "request_number", Params: i32s(5), Results: w.I32},
		{Name: "encode_put", Params: i32s(5), Results: w.I32},
		{Name: "input", Params: i32s(2), Results: w.I64},
		{Name: "mul", Params: w.I64 + w.I64, Results: w.I64},
		{Name: "model", Params: i32s(4), Results: w.I64},
		last,
		{Name: "output", Params: i32s(2) + w.I64, Results: w.I32},
		{Name: "result", Params: i32s(4), Results: w.I32},
		{Name: "answer_label", Params: i32s(2), Results: w.I32},
		{Name: "answer_number", Params: i32s(2) + f64, Results: w.I32},
	} {
		i.Module = abi.ImportModule
		m.Import(i)
	}
	if b.Manifest.Bootstraps() {
		m.Import(w.Import{Module: abi.ImportModule, Name: "add", Params: w.I64 + w.I64, Results: w.I64})
	}
	const dataSection = 11
	m.Extra = append(m.Extra,
		w.Section(dataSection, []byte{1, 0}, w.I32Const(0), []byte(end), w.Name(data)))
	return m.Bytes()
}

// ErrorFactor is the multiple of the radius that an error run states as the error of the score. It
// tells such a run from spot checks, which would find the radius itself.
const ErrorFactor = 2

// errorRun returns code that answers an error run and returns, if the manifest has answer.errors.
// It settles only the label "yes". The arguments are code that pushes a name.
func (b *Brain) errorRun(output, yes, number []byte, buffer int) []byte {
	if b.Manifest.Answer.Errors == "" {
		return nil
	}

	const (
		drop, load, add, end = "\x1a", "\x2b\x03\x00", "\xa0", "\x0b"
		ifEqual, ifAbove     = "\x46\x04\x40", "\x64\x04\x40"
		leave                = "\x0f"
	)
	score := w.Cat(w.I32Const(buffer), []byte(load))
	radius := w.Cat(w.I32Const(buffer+8*length), []byte(load))
	return w.Cat(
		output, w.I32Const(buffer), w.I32Const(length+1), w.Call(callResult),
		w.I32Const(length+1), []byte(ifEqual),
		number, radius, radius, []byte(add), w.Call(callAnswer), []byte(drop),
		score, radius, []byte(ifAbove), yes, w.Call(callLabel), []byte(drop+end),
		[]byte(leave+end))
}
