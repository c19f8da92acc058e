package meter_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/admit/meter"
	"github.com/cerberus-host/cerberus/host/admit/validate"
	"github.com/cerberus-host/cerberus/host/internal/wasmgen"
)

// Limits of runs of generated modules. What is charged ahead is well below the slack.
const (
	runUnits = 60_000
	runSlack = 250_000
)

// run is what the entry point of a generated module did.
type run struct {
	// trap is the reason it ended for, "" for none.
	trap string
	used int64
	// state is a digest of the memory.
	state [32]byte
}

// choices is a source of a generated module that spends one byte on each choice, so that a fuzzer
// can change them one by one.
type choices []byte

func (c *choices) Uint64() uint64 {
	if len(*c) == 0 {
		return 0
	}

	b := (*c)[0]
	*c = (*c)[1:]
	return rand.NewPCG(uint64(b), 0).Uint64()
}

// generate returns a module that may never end.
func generate(source wasmgen.Source) []byte {
	module := wasmgen.New(source, wasmgen.Options{Endless: source.Uint64()%4 == 0})
	return module.Bytes(wasmgen.Spelling{Drops: true})
}

// bindImport gives generated modules what they import.
func bindImport(tb testing.TB, e *engine) {
	tb.Helper()
	_, err := e.NewHostModuleBuilder(wasmgen.ImportModule).NewFunctionBuilder().
		WithFunc(func() uint32 { return 0 }).Export(wasmgen.ImportName).
		Instantiate(context.Background())
	if err != nil {
		tb.Fatal(err)
	}
}

// enter runs a generated module. used tells how much gas it has used.
func enter(tb testing.TB, e *engine, code []byte, used func(m api.Module) int64) run {
	tb.Helper()
	m := e.instance(tb, code)
	defer m.Close(context.Background())
	defer delete(e.granted, m)

	_, err := m.ExportedFunction(abi.ExportEncode).Call(context.Background())
	memory, _ := m.Memory().Read(0, m.Memory().Size())
	return run{trap: trap(m, err, used(m)), used: used(m), state: sha256.Sum256(memory)}
}

// trap names the reason of an error.
func trap(m api.Module, err error, used int64) string {
	if err == nil {
		return ""
	}
	reason := outcome{err: err}.reason()
	switch d := m.ExportedGlobal(meter.ExportDepth); {
	case errors.Is(err, errNoGas), d == nil && used > runUnits:
		return "gas"
	case d != nil && d.Get() > meter.DepthLimit, strings.Contains(reason, "stack overflow"):
		return "depth"
	}
	return reason
}

// laboratory holds the engines that generated modules are compared on.
type laboratory struct {
	compiler, interpreter, exact, naive *engine
}

func newLaboratory(tb testing.TB) *laboratory {
	tb.Helper()
	both := engines(tb, runUnits+runSlack)
	l := &laboratory{
		compiler: both[0], interpreter: both[1],
		exact: newEngine(tb, "exact", wazero.NewRuntimeConfigInterpreter(), runUnits+runSlack),
		naive: newEngine(tb, "naive", wazero.NewRuntimeConfigInterpreter(), 0),
	}
	for _, e := range []*engine{l.compiler, l.interpreter, l.exact, l.naive} {
		bindImport(tb, e)
	}
	return l
}

// check compares a generated module with its rewritten forms and counts what happened.
func (l *laboratory) check(t *testing.T, code []byte, seen map[string]int) {
	t.Helper()
	if err := validate.Module(code); err != nil {
		t.Fatalf("generated: %v", err)
	}
	o := meter.Options{MemoryPagesMax: wasmgen.PagesMax, DepthMax: meter.DepthLimit}
	r, err := meter.Rewrite(code, o)
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Module(r.Code); err != nil {
		t.Fatalf("rewritten: %v", err)
	}
	exact, err := meter.RewriteExact(code, o)
	if err != nil {
		t.Fatal(err)
	}
	c := enter(t, l.compiler, r.Code, l.compiler.used)
	i := enter(t, l.interpreter, r.Code, l.interpreter.used)
	x := enter(t, l.exact, exact.Code, l.exact.used)
	n := enter(t, l.naive, naiveModule(t, code, runUnits, wasmgen.PagesMax), func(m api.Module) int64 {
		return runUnits - int64(m.ExportedGlobal(naiveExport).Get())
	})
	if c != i {
		t.Errorf("%+v compiled, %+v interpreted", c, i)
	}

	seen[kindOf(n.trap)]++
	if n.trap == "gas" || n.trap == "depth" || x.trap == "depth" {
		if n.trap == "gas" && x.trap == "" && x.used <= runUnits {
			t.Errorf("ran to its end for %d units, simply for more", x.used)
		}
		return
	}

	if x.trap != n.trap || x.state != n.state {
		t.Errorf("%+v, simply %+v", x, n)
	}
	if n.trap == "" && x.used != n.used {
		t.Errorf("%d units, simply %d", x.used, n.used)
	}
	// A call pays 8 units of its 12 for what may be cheaper, an if of 2 units pays 8.
	if n.trap == "" && (c.trap != "" || c.used < x.used/3-8 || c.used > 5*x.used) {
		t.Errorf("%q for %d units with all prices, exactly %d", c.trap, c.used, x.used)
	}
}

func kindOf(trap string) string {
	switch trap {
	case "", "gas", "depth":
		return trap
	default:
		return "trap"
	}
}

// TestGenerated: of generated modules, the rewritten form computes what the simplest
// injector lets compute, for the same gas where prices are exact, in both engines.
func TestGenerated(t *testing.T) {
	l := newLaboratory(t)
	seen := map[string]int{}
	for seed := range uint64(200) {
		l.check(t, generate(rand.NewPCG(seed, 0)), seen)
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
	t.Log(seen)
	for _, kind := range []string{"", "gas", "trap"} {
		if seen[kind] < 10 {
			t.Errorf("%d runs ended with %q, too few to say anything", seen[kind], kind)
		}
	}
}

// FuzzPrograms looks for a module that is rewritten into something else.
func FuzzPrograms(f *testing.F) {
	for seed := range byte(4) {
		data := make([]byte, 2<<10)
		rand.NewChaCha8([32]byte{seed}).Read(data)
		f.Add(data)
	}
	l := newLaboratory(f)
	f.Fuzz(func(t *testing.T, data []byte) {
		if len(data) > 4<<10 {
			return
		}
		l.check(t, generate((*choices)(&data)), map[string]int{})
	})
}
