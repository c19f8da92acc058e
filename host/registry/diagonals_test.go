package registry_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/registry"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/internal/level"
)

// shiftCode returns the code of a Brain that imports "diagonals". If it uses that function, it
// shifts its input by one place.
func shiftCode(used bool) []byte {
	const (
		input, constant, diagonals, output = 0, 1, 2, 3
		one, x, y                          = 0, 8, 9 // where they lie in memory
		drop, end, dataSection             = 0x1a, 0x0b, 11
	)

	vector := w.Cat(w.I32Const(x), w.I32Const(1), w.Call(input))
	if used {
		vector = w.Cat(vector, w.I32Const(one), w.I32Const(1), w.I32Const(0), w.Call(constant),
			w.I32Const(one), w.I32Const(1), w.I32Const(1), w.I32Const(0),
			w.I32Const(hosttest.SquareLength), w.Call(diagonals))
	}

	m := w.Brain(nil, w.Cat(w.I32Const(y), w.I32Const(1), vector, w.Call(output), []byte{drop}), nil)
	for _, i := range []w.Import{
		{Name: "input", Params: w.I32 + w.I32, Results: w.I64},
		{Name: "constant", Params: w.I32 + w.I32 + w.I32, Results: w.I64},
		{
			Name: "diagonals", Params: w.I64 + w.I64 + w.I32 + w.I32 + w.I32 + w.I32 + w.I32,
			Results: w.I64,
		},
		{Name: "output", Params: w.I32 + w.I32 + w.I64, Results: w.I32},
	} {
		i.Module = abi.ImportModule
		m.Import(i)
	}

	data := w.Name("\x01\x00\x00\x00\x00\x00\x00\x00xy")
	m.Extra = append(m.Extra, w.Section(dataSection, []byte{1, 0}, w.I32Const(0), []byte{end}, data))

	return m.Bytes()
}

func TestDiagonalsNeedTheirLevel(t *testing.T) {
	m, before := memory{}, registry.Admission{Level: level.Diagonals - 1}
	used := m.put(hosttest.Attach(t, shiftCode(true), hosttest.SquareManifest("used")))
	unused := m.put(hosttest.Attach(t, shiftCode(false), hosttest.SquareManifest("unused")))
	r := newRegistry(t, m, nil)

	checked, err := r.CheckAt(t.Context(), used, registry.Admission{Level: level.Diagonals})
	if err != nil {
		t.Fatal(err)
	}

	want := squeeze.WithMany([]squeeze.Version{squeeze.VersionDiagonals})
	if len(checked.Variants) != len(want) {
		t.Fatalf("%d Plans are registered", len(checked.Variants))
	}
	for i, v := range checked.Variants {
		if v.Compiled.Squeezer != string(want[i]) {
			t.Errorf("Plan %d is of %s", i, v.Compiled.Squeezer)
		}
		if _, err := newRegistry(t, m, nil).Variant(t.Context(), used, nil, v.PlanDigest); err != nil {
			t.Errorf("another node lacks Plan %d: %v", i, err)
		}
	}

	_, err = r.CheckAt(t.Context(), used, before)
	if !errors.Is(err, registry.ErrPlan) || !strings.Contains(err.Error(), "cluster level 9") {
		t.Errorf("the level before: %v", err)
	}
	if _, err := r.CheckAt(t.Context(), unused, before); err != nil {
		t.Errorf("a module that only imports the function: %v", err)
	}
}
