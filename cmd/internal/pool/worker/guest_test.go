package worker_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/wasmtest"
)

// squares returns a module that answers the square of a text's length as the number z.
func squares(t *testing.T, name string, rerun bool) []byte {
	const (
		x, y, z, text, scratch     = 0, 1, 2, 3, 1024
		drop, load, store, toFloat = "\x1a", "\x2b\x03\x00", "\x39\x03\x00", "\xb7"
		i32, i64, f64              = wasmtest.I32, wasmtest.I64, "\x7c"

		input, mul, output, put, requestText, result, number = 0, 1, 2, 3, 4, 5, 6
	)
	cat, push := wasmtest.Cat, wasmtest.I32Const
	call := func(function int, args ...int) (code []byte) {
		for _, a := range args {
			code = cat(code, push(a))
		}
		return cat(code, wasmtest.Call(function))
	}
	module := wasmtest.Brain(
		cat(push(scratch), call(requestText, text, 4, 0, 0), []byte(toFloat+store),
			call(put, x, 1, 0, scratch, 1), []byte(drop)),
		cat(push(y), push(1), call(input, x, 1), call(input, x, 1), call(mul), call(output),
			[]byte(drop)),
		cat(call(result, y, 1, scratch, 4), []byte(drop), push(z), push(1), push(scratch),
			[]byte(load), call(number), []byte(drop)),
	)
	for _, i := range []wasmtest.Import{
		{Name: "input", Params: i32 + i32, Results: i64},
		{Name: "mul", Params: i64 + i64, Results: i64},
		{Name: "output", Params: i32 + i32 + i64, Results: i32},
		{Name: "encode_put", Params: strings.Repeat(i32, 5), Results: i32},
		{Name: "request_text", Params: strings.Repeat(i32, 4), Results: i32},
		{Name: "result", Params: strings.Repeat(i32, 4), Results: i32},
		{Name: "answer_number", Params: i32 + i32 + f64, Results: i32},
	} {
		i.Module = abi.ImportModule
		module.Import(i)
	}
	data := cat([]byte{1, 0}, push(0), []byte("\x0b"), wasmtest.Name("xyztext"))
	module.Extra = append(module.Extra, wasmtest.Section(11, data))
	m := hosttest.SquareManifest(name)
	m.Task, m.Answer, m.Request[0].MaxBytes = abi.TaskRegress, abi.Answer{Numbers: []string{"z"}}, 4
	if rerun {
		m.CheckedBy, m.ToleranceBits = abi.CheckRerun, 0
	}
	return hosttest.Attach(t, module.Bytes(), m)
}
