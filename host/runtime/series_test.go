package runtime_test

import (
	"bytes"
	"errors"
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/host/runtime"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// TestSeries runs a guest that traps if it finds the traces of an earlier run.
func TestSeries(t *testing.T) {
	ctx := t.Context()
	config, last := observed(runtime.Config{})
	m := load(t, newRuntime(t, config), w.Attach(t, spoiling()))
	encode := func(m *runtime.Module) error {
		_, err := m.RunEncode(ctx, mode(t, "plain"), request(t, m, "plain"))
		return err
	}
	var kept *runtime.Module
	m.Series(ctx, func(s *runtime.Module) {
		if kept = s; encode(s) != nil || encode(m) != nil {
			t.Error("the series shares an instance with other runs")
		}
	})
	for range 2 {
		m.Series(ctx, func(s *runtime.Module) {
			if err := encode(s); err != nil {
				t.Errorf("data has survived a series: %v", err)
			}
		})
	}
	if !last.Restored || !errors.Is(encode(kept), runtime.ErrSeries) {
		t.Error("the instance did not return to the pool")
	}
	m.Series(ctx, func(s *runtime.Module) {
		for i, want := range []error{nil, runtime.ErrTrap, runtime.ErrSeries} {
			if err := encode(s); !errors.Is(err, want) {
				t.Errorf("run %d: got %v, want %v", i, err, want)
			}
		}
	})
	if err := encode(m); err != nil {
		t.Errorf("after a trap in a series: %v", err)
	}
}

// TestSeriesOutlastsItsMemory runs a guest that takes a page in every run, and traps without one.
func TestSeriesOutlastsItsMemory(t *testing.T) {
	const pages, memoryGrow, i32Eq = 16, 0x40, 0x46
	grow := w.Cat(w.I32Const(1), []byte{memoryGrow, 0}, w.I32Const(-1), []byte{i32Eq}, unless)
	config, last := observed(runtime.Config{MemoryPages: pages})
	m := load(t, newRuntime(t, config), w.Attach(t, withInitialize(w.Brain(grow, nil, nil), nil)))
	var most int64
	m.Series(t.Context(), func(s *runtime.Module) {
		for i := range 3 * pages {
			if _, err := s.RunEncode(t.Context(), mode(t, "plain"), request(t, s, "plain")); err != nil {
				t.Fatalf("run %d: %v", i, err)
			}
			most = max(most, last.MemoryBytes>>16)
		}
	})
	if most != pages/2 {
		t.Errorf("the memory grew to %d pages, want %d", most, pages/2)
	}
}

// TestModulesShareCodeButNoData loads modules that differ in a data segment, which they log.
func TestModulesShareCodeButNoData(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cache")
	config, last := observed(runtime.Config{CacheDir: dir})
	r := newRuntime(t, config)
	for _, data := range []string{"data", "dusk", "data", "dawn"} {
		m := load(t, r, w.Attach(t, bytes.Replace(spoiling(), []byte("data"), []byte(data), 1)))
		_, err := m.RunEncode(t.Context(), mode(t, "plain"), request(t, m, "plain"))
		if err != nil || last.Log != data+"\nxx\n" {
			t.Errorf("the module with %q logs %q; %v", data, last.Log, err)
		}
	}
	if found, err := filepath.Glob(filepath.Join(dir, "*", "wazero-*", "*")); len(found) != 1 {
		t.Errorf("the native code is in %v; %v", found, err)
	}
}
