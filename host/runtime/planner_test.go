package runtime_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/admit"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// environmentLogger is a module without public fields, whose encode logs the beginning of its
// environment and then spends some thousand units of gas.
func environmentLogger(t *testing.T) []byte {
	t.Helper()

	const drop = 0x1a
	m := w.Brain(nil, nil, nil)
	pair := w.I32 + w.I32
	get := m.Import(w.Import{
		Module: admit.WASIModule, Name: "environ_get", Params: pair, Results: w.I32,
	})
	log := m.Import(w.Import{Module: abi.ImportModule, Name: "log", Params: pair, Results: w.I32})
	m.Functions[1].Body = w.Cat(
		w.I32Const(0), w.I32Const(8), w.Call(get), []byte{drop},
		w.Repeat(w.Cat(w.I32Const(8), w.I32Const(10), w.Call(log), []byte{drop}), 10),
	)

	manifest := w.Manifest()
	manifest.Request[0].Public = false
	file, err := abi.AttachManifest(m.Bytes(), manifest)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func TestOnlyAPlannerHasAnEnvironmentAndItsOwnGas(t *testing.T) {
	var log string
	config := runtime.Config{GasMax: 5000, Observe: func(r runtime.Report) { log = r.Log }}
	m := load(t, newRuntime(t, config), environmentLogger(t))

	written, err := m.RunPlanner(t.Context(), new(hostcall.Request), 1<<20)
	if err != nil || len(written) > 0 || !strings.HasPrefix(log, "GOMEMLIMIT") {
		t.Errorf("the planner writes %v and logs %q: %v", written, log, err)
	}

	_, err = m.RunPlanner(t.Context(), new(hostcall.Request), 5000)
	if !errors.Is(err, runtime.ErrGas) {
		t.Errorf("with little gas, the planner gives %v", err)
	}

	_, err = m.RunEncode(t.Context(), nil, new(hostcall.Request))
	if !errors.Is(err, runtime.ErrGas) || log == "" || strings.Contains(log, "GOMEMLIMIT") {
		t.Errorf("encode logs %q: %v", log, err)
	}
}
