package runtime_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/cerberus-host/cerberus/host/runtime"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// hoarder returns a module that traps unless its whole memory is as in a new instance. Encode then
// changes one byte in every 4 KiB, and so does infer after it has grown the memory by some pages.
// Both also trap if they find a byte in the new pages.
func hoarder(pages int) []byte {
	const initialPages, step, marker = 3, 4096, 70_000
	size, grow := []byte{0x3f, 0}, []byte{0x40, 0}
	get, set := []byte{0x20, 0}, []byte{0x21, 0}
	store := []byte{0x3a, 0, 0}

	wantPages := func(n int) []byte { return w.Cat(size, w.I32Const(n), []byte{0x47}, unless) }
	checkAndSpoil := w.Cat(wantByte(marker, 42), wantByte(2000, 'd'), w.I32Const(step-1), set,
		[]byte{0x03, 0x40}, get, []byte{0x2d, 0, 0}, unless, get, w.I32Const(1), store,
		get, w.I32Const(step), []byte{0x6a}, set,
		get, size, w.I32Const(16), []byte{0x74, 0x49, 0x0d, 0, 0x0b},
		w.I32Const(marker), w.I32Const(0), store, w.I32Const(2000), w.I32Const(0), store)

	m := w.Brain(w.Cat(wantPages(initialPages), checkAndSpoil),
		w.Cat(wantPages(initialPages), w.I32Const(pages), grow, drop, wantPages(initialPages+pages),
			checkAndSpoil),
		w.Cat(w.I32Const(initialPages<<16), []byte{0x2d, 0, 0}, drop))
	m.MemoryPages = 1
	for i := range m.Functions {
		m.Functions[i].Locals = []byte{1, 1, 0x7f}
	}

	init := w.Cat(w.I32Const(initialPages-1), grow, drop, w.I32Const(marker), w.I32Const(42), store)
	return withInitialize(m, init, w.Section(11, []byte{1, 0}, w.I32Const(2000), []byte{0x0b},
		w.Name("data")))
}

// TestGrownMemoryIsRestored covers both ways to restore, and a memory whose pages are dropped.
func TestGrownMemoryIsRestored(t *testing.T) {
	for _, pages := range []int{1, 20, 200} {
		for _, way := range []string{"tracked", "untracked", "interpreted"} {
			t.Run(fmt.Sprint(way, pages), func(t *testing.T) {
				config, last := observed(runtime.Config{Interpreter: way == "interpreted"})
				r := newRuntime(t, config)
				if way == "untracked" {
					r.Untrack()
				}
				checkHoarder(t, load(t, r, w.Attach(t, hoarder(pages))), last)
			})
		}
	}
}

func checkHoarder(t *testing.T, m *runtime.Module, last *runtime.Report) {
	t.Helper()
	args, seen := mode(t, "plain"), map[string]runtime.Report{}

	for i, phase := range []string{"infer", "infer", "encode", "encode", "infer", "encode", "infer"} {
		// Infer records no Program, but that is not the error of its run.
		if phase == "infer" {
			_, _ = m.RunInfer(t.Context(), args)
		} else {
			_, _ = m.RunEncode(t.Context(), args, request(t, m, "plain"))
		}

		if last.Err != nil || last.Restored != (i > 0) {
			t.Fatalf("run %d: restored: %t, error %v", i, last.Restored, last.Err)
		}
		compare(t, seen, phase, phase, *last)
	}

	_, err := m.RunDecode(t.Context(), args, map[string][]float64{"y": {1}})
	if !errors.Is(err, runtime.ErrTrap) || !last.Restored {
		t.Errorf("a load from pages that another run has added: %v", err)
	}
}

func TestPoolCountsMemoryThatHasShrunk(t *testing.T) {
	config, last := observed(runtime.Config{PoolBytesMax: 4 << 16})
	m := load(t, newRuntime(t, config), w.Attach(t, hoarder(20)))

	for range 2 {
		_, _ = m.RunInfer(t.Context(), mode(t, "plain"))
		if last.Err != nil || last.Restored {
			t.Errorf("restored: %t, error %v", last.Restored, last.Err)
		}
	}
}

func TestInitializeRunsOnce(t *testing.T) {
	config, last := observed(runtime.Config{})
	m := load(t, newRuntime(t, config), w.Attach(t, initialized(nil, []byte{0})))

	m.Prepare(t.Context())
	for range 2 {
		_, err := m.RunInfer(t.Context(), mode(t, "plain"))
		if !errors.Is(err, runtime.ErrTrap) || last.Initialized || last.Restored {
			t.Errorf("initialized: %t, restored: %t, error %v", last.Initialized, last.Restored, err)
		}
	}
}
