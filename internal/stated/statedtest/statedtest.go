// Package statedtest assembles a small public Brain that declares its own error, for the tests of
// clients and of the authors' tools.
//
// Its request is {"share": number}, between 0 and 1, and its exact formula returns that share. The
// Brain computes [Gain] times as much, which stands for a rounded constant. It answers the result
// as "share", with the label "high" above [Limit] and "low" otherwise.
package statedtest

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

const (
	// Gain is the factor by which the Brain is wrong.
	Gain = 1.015
	// OwnError is the error that it declares.
	OwnError = 0.016
	// Limit is the highest share that is low.
	Limit = 0.4
	// BoundedMax is the highest result for which an error run gives a bound.
	BoundedMax = 0.95
)

// Manifest returns the Brain's manifest, with the given value of answer.errors.
func Manifest(name, errors string) *abi.Manifest {
	return &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: name, Version: "1",
		Task: abi.TaskClassify, Params: "insecure-10-4", ToleranceBits: 8, IntendedUse: "tests",
		Request: []abi.Field{{Name: "share", Type: abi.FieldNumber}},
		Inputs:  []abi.Input{{Name: "x", Packing: abi.PackSlots, Length: 1, Bound: 2}},
		Outputs: []abi.Output{{Name: "y", Length: 1, Bound: 2, ErrorPPM: OwnError / 2 * 1e6}},
		Answer: abi.Answer{
			Labels: []string{"low", "high"}, Numbers: []string{"share"}, Errors: errors,
		},
	}
}

// The indices of the module's imports.
const (
	callRequest = iota
	callPut
	callInput
	callMul
	callOutput
	callResult
	callLabel
	callNumber
)

// The module's memory begins with its names, and has room for a value and its radius.
const (
	names             = "xysharelowhigh"
	atValue, atRadius = 64, 72
)

// The operators that the module uses.
const (
	opDrop, opSelect        = "\x1a", "\x1b"
	opIf, opElse, opEnd     = "\x04\x40", "\x05", "\x0b"
	opLoad, opStore         = "\x2b\x03\x00", "\x39\x03\x00"
	opAdd, opSub, opMul     = "\xa0", "\xa1", "\xa2"
	opSqrt                  = "\x9f"
	opAbove, opAtMost, opEq = "\x64", "\x65", "\x46"
	// opCountDown loops as often as the number on the stack says, which must be positive.
	opCountDown = "\x21\x00\x03\x40\x20\x00\x41\x01\x6b\x22\x00\x0d\x00\x0b"
)

// Module returns the Brain. An error run with a radius first idles for the given number of loops.
// If the manifest makes the share a vector, all its elements are equal.
func Module(tb testing.TB, m *abi.Manifest, loops int) []byte {
	tb.Helper()

	// The node squares its input, so that a proof leaves room for an error.
	encode := join(name(2, 5), name(0, 0), w.I32Const(atValue), w.Call(callRequest), opDrop,
		w.I32Const(atValue), load(atValue), constant(Gain), opMul, opSqrt, opStore,
		name(0, 1), w.I32Const(0), w.I32Const(atValue), w.I32Const(1), w.Call(callPut), opDrop)
	x := join(name(0, 1), w.Call(callInput))
	infer := join(name(1, 1), x, x, w.Call(callMul), w.Call(callOutput), opDrop)

	module := w.Brain([]byte(encode), []byte(infer), []byte(decode(m, loops)))
	module.Functions[3].Locals = []byte("\x01\x01" + w.I32)

	const text, f64 = w.I32 + w.I32, "\x7c"
	for _, i := range []w.Import{
		{Name: "request_number", Params: text + text + w.I32, Results: w.I32},
		{Name: "encode_put", Params: text + w.I32 + text, Results: w.I32},
		{Name: "input", Params: text, Results: w.I64},
		{Name: "mul", Params: w.I64 + w.I64, Results: w.I64},
		{Name: "output", Params: text + w.I64, Results: w.I32},
		{Name: "result", Params: text + text, Results: w.I32},
		{Name: "answer_label", Params: text, Results: w.I32},
		{Name: "answer_number", Params: text + f64, Results: w.I32},
	} {
		i.Module = abi.ImportModule
		module.Import(i)
	}
	segment := join("\x01\x00", w.I32Const(0), opEnd, w.Name(names))
	module.Extra = append(module.Extra, w.Section(11, []byte(segment)))

	file, err := abi.AttachManifest(module.Bytes(), m)
	if err != nil {
		tb.Fatal(err)
	}
	return file
}

// decode returns the code for both kinds of run. In an ordinary run the radius stays zero.
func decode(m *abi.Manifest, loops int) string {
	value, radius := load(atValue), load(atRadius)
	share := func(number string) string {
		element := join(name(2, 5), number, w.Call(callNumber), opDrop)
		return strings.Repeat(element, max(1, m.Answer.Lengths["share"]))
	}
	label := func(text string) string { return join(opIf, text, w.Call(callLabel), opDrop, opEnd) }

	isErrorRun := join(name(1, 1), w.I32Const(atValue), w.I32Const(2), w.Call(callResult),
		w.I32Const(2), opEq)
	idle := join(radius, constant(0), opAbove, opIf, w.I32Const(loops+1), opCountDown, opEnd)
	bound := join(constant(-1), radius, value, constant(BoundedMax), opAbove, opSelect)

	return join(isErrorRun, opIf, idle, share(bound), opElse, share(value), opEnd,
		value, radius, opAdd, constant(Limit), opAtMost, label(name(7, 3)),
		value, radius, opSub, constant(Limit), opAbove, label(name(10, 4)))
}

// name returns code that pushes the position and the length of one of the names.
func name(at, length int) string { return join(w.I32Const(at), w.I32Const(length)) }

func load(at int) string { return join(w.I32Const(at), opLoad) }

func constant(v float64) string {
	return string(binary.LittleEndian.AppendUint64([]byte{0x44}, math.Float64bits(v)))
}

// join concatenates strings and byte slices.
func join(parts ...any) (code string) {
	for _, part := range parts {
		switch part := part.(type) {
		case string:
			code += part
		case []byte:
			code += string(part)
		}
	}
	return code
}
