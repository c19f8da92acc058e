package requesttest

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/internal/clock"
)

// Name is that of the Brain. Its inputs are all optional: the numbers age, sex and chol in the
// group features, and the category home. It answers their squares under the same names.
const Name = "echo"

// Numbers returns the names of the numbers in an answer, in their order.
func Numbers() []string { return []string{"age", "sex", "chol", "home"} }

// StartNode starts a node that has the Brain, with the named parameter set.
func StartNode(tb testing.TB, params string) *hosttest.Node {
	tb.Helper()
	return startNode(tb, params, nil)
}

// StartProvingNode starts a node that has the Brain, and proves under a development setup.
func StartProvingNode(tb testing.TB) *hosttest.Node {
	tb.Helper()
	setup := hosttest.Setup(tb)
	return startNode(tb, hosttest.Params, func(o *host.Options) { o.Setup = setup })
}

func startNode(tb testing.TB, params string, change func(*host.Options)) *hosttest.Node {
	tb.Helper()
	m := hosttest.SquareManifest(Name)
	m.Params = params
	m.Task = abi.TaskRegress
	m.Answer = abi.Answer{Numbers: Numbers()}
	m.Request = []abi.Field{
		{Name: "features", Type: abi.FieldNumbers, Keys: map[string][]string{"": Numbers()[:3]}},
		{Name: "home", Type: abi.FieldText, MaxBytes: 4, Optional: true},
	}

	texts := about.Section{About: about.Version, Languages: map[string]about.Text{"en": {
		Inputs: map[string]about.Input{"home": {Categories: []string{"NULL", "own"}}},
	}}}
	module, err := texts.Attach(hosttest.Attach(tb, code(), m))
	if err != nil {
		tb.Fatal(err)
	}

	node := hosttest.Start(tb, clock.System, change)
	node.Install(1, module)
	return node
}

// NewClient returns a client of a new node that has the Brain.
func NewClient(tb testing.TB) *client.Client {
	tb.Helper()
	c, err := client.New(client.Config{
		Node: StartNode(tb, hosttest.Params).URL, Store: client.NewMemStore(), AllowInsecureParams: true,
	})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(c.Close)
	return c
}

// The indices of the module's imports.
const (
	callInput = iota
	callMul
	callOutput
	callPut
	callText
	callNumber
	callResult
	callAnswer
)

// code returns the module without its sections.
func code() []byte {
	const (
		names  = "x y features age sex chol home"
		buffer = 1024

		drop, load, store, toFloat = "\x1a", "\x2b\x03\x00", "\x39\x03\x00", "\xb7"
		// atLeastZero replaces the negative length of an absent text.
		atLeastZero = "\x44\x00\x00\x00\x00\x00\x00\x00\x00\xa5"
	)
	name := func(s string) []byte {
		return w.Cat(w.I32Const(strings.Index(names, s)), w.I32Const(len(s)))
	}
	slot := func(i int) []byte { return w.I32Const(buffer + 8*i) }
	call := func(function int, then string, operands ...[]byte) []byte {
		return w.Cat(w.Cat(operands...), w.Call(function), []byte(then))
	}
	zero, count := w.I32Const(0), w.I32Const(len(Numbers()))

	var encode []byte
	for i, key := range Numbers()[:3] {
		encode = w.Cat(encode, call(callNumber, drop, name("features"), name(key), slot(i)))
	}
	encode = w.Cat(encode,
		slot(3), call(callText, toFloat+atLeastZero+store, name("home"), zero, zero),
		call(callPut, drop, name("x"), zero, slot(0), count))

	x := call(callInput, "", name("x"))
	infer := call(callOutput, drop, name("y"), call(callMul, "", x, x))

	decode := call(callResult, drop, name("y"), slot(0), count)
	for i, number := range Numbers() {
		decode = w.Cat(decode, call(callAnswer, drop, name(number), slot(i), []byte(load)))
	}

	m := w.Brain(encode, infer, decode)
	i32s := func(n int) string { return strings.Repeat(w.I32, n) }
	for _, i := range []w.Import{
		{Name: "input", Params: i32s(2), Results: w.I64},
		{Name: "mul", Params: w.I64 + w.I64, Results: w.I64},
		{Name: "output", Params: i32s(2) + w.I64, Results: w.I32},
		{Name: "encode_put", Params: i32s(5), Results: w.I32},
		{Name: "request_text", Params: i32s(4), Results: w.I32},
		{Name: "request_number", Params: i32s(5), Results: w.I32},
		{Name: "result", Params: i32s(4), Results: w.I32},
		{Name: "answer_number", Params: i32s(2) + "\x7c", Results: w.I32},
	} {
		i.Module = abi.ImportModule
		m.Import(i)
	}

	const dataSection, end = 11, "\x0b"
	m.Extra = append(m.Extra, w.Section(dataSection, []byte{1, 0}, zero, []byte(end), w.Name(names)))
	return m.Bytes()
}
