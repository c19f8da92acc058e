//go:build linux

package driver

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda/stubtest"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/known"
)

// TestMemory holds the memory that a run, a Plan and keys take to what was said of them, and
// asserts that closing gives all of it back. It counts the engine's allocations, since the driver's
// figure for free memory moves in pages and includes other processes.
func TestMemory(t *testing.T) {
	e := OpenTest(t, "")
	p, err := fhe.ParamsByName("ckks-13")
	if err != nil {
		t.Fatal(err)
	}
	c, err := known.StepsCase(p, p.MaxLevel())
	if err != nil {
		t.Fatal(err)
	}
	// The tables of a parameter set stay.
	if err := e.device.do(func() error { _, err := e.set(p); return err }); err != nil {
		t.Fatal(err)
	}
	used := e.device.allocated.Load
	start := used()
	took := func(what string, before, said int64) {
		t.Helper()
		if got := used() - before; got < said || got > said+said/10 {
			t.Errorf("%s took %d bytes, said were %d", what, got, said)
		}
	}
	plan, err := e.LoadPlan(t.Context(), c.Compiled)
	if err != nil {
		t.Fatal(err)
	}
	took("the Plan", start, plan.Bytes())
	before := used()
	keys, err := e.LoadKeys(t.Context(), c.Keys)
	if err != nil {
		t.Fatal(err)
	}
	took("the keys", before, keys.Bytes())
	before = used()
	said, err := e.RunBytes(c.Compiled.Plan)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second one has the memory of the first
		if _, err := plan.Run(t.Context(), keys, c.Inputs, fhe.RunOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	took("two runs", before, said)
	if err := together(t.Context(), plan, keys, c.Inputs, 4)(); err != nil {
		t.Fatal(err)
	}
	took("four runs together", before, 4*said)
	if trimmed := plan.(*loadedPlan).Trim(); !trimmed || used() != before {
		t.Errorf("Trim returned %t and left %d bytes of runs", trimmed, used()-before)
	}
	opts := fhe.RunOptions{Recorder: &fhetest.Tape{}}
	if _, err := plan.Run(t.Context(), keys, c.Inputs, opts); !errors.Is(err, fhe.ErrUnsupported) {
		t.Errorf("a recorded run: %v", err)
	}
	for _, loaded := range []any{plan, keys} {
		if err := loaded.(io.Closer).Close(); err != nil {
			t.Error(err)
		}
	}
	if left := used() - start; left != 0 {
		t.Errorf("%d bytes were not given back", left)
	}
}

func freeBytes(t *testing.T, e *Engine) (free int64) {
	t.Helper()
	err := e.device.do(func() (err error) { free, err = e.device.freeBytes(); return err })
	if err != nil {
		t.Fatal(err)
	}
	return free
}

// TestLittleMemory gives the device more and more memory until there is enough, so that each
// allocation fails once: whoever asked hears of it, and has nothing left.
func TestLittleMemory(t *testing.T) {
	p, err := fhe.ParamsByName("insecure-10-4")
	if err != nil {
		t.Fatal(err)
	}
	c, err := known.StepsCase(p, p.MaxLevel())
	if err != nil {
		t.Fatal(err)
	}
	e := OpenTest(t, "")
	basis := func() error {
		b, err := e.LoadBasis(t.Context(), make([]uint64, 100*basisMultiples*affineWords))
		if err != nil {
			return err
		}
		_, err = b.Commit(t.Context(), [][]int64{make([]int64, 100)})
		return errors.Join(err, b.Close())
	}
	for name, do := range map[string]func() error{
		"basis": basis,
		"run": func() error {
			_, err := once(t.Context(), e, c)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			const step = 16 << 10 // less than anything that is allocated but for lists
			failures := 0
			for room := int64(step); ; room += step {
				back, sets := leave(t, e, room), len(e.sets)
				err := do()
				// The tables of a parameter set stay.
				if left := freeBytes(t, e); left != room && len(e.sets) == sets {
					t.Errorf("of %d bytes %d are left", room, left)
				}
				back()
				if err == nil {
					break
				}
				if failures++; !errors.Is(err, fhe.ErrDeviceMemory) {
					t.Fatalf("with %d bytes: %v", room, err)
				}
			}
			if failures < 2 {
				t.Errorf("%d allocations failed", failures)
			}
		})
	}
}

// once loads a case, runs it and closes everything.
func once(ctx context.Context, e *Engine, c known.Case) ([]fhe.Ciphertext, error) {
	plan, err := e.LoadPlan(ctx, c.Compiled)
	if err != nil {
		return nil, err
	}
	if c.Keys == nil {
		out, err := plan.Run(ctx, nil, c.Inputs, fhe.RunOptions{})
		return out, errors.Join(err, plan.(io.Closer).Close())
	}
	keys, err := e.LoadKeys(ctx, c.Keys)
	if err != nil {
		return nil, errors.Join(err, plan.(io.Closer).Close())
	}
	out, err := plan.Run(ctx, keys, c.Inputs, fhe.RunOptions{})
	return out, errors.Join(err, plan.(io.Closer).Close(), keys.(io.Closer).Close())
}

// TestCapability checks the oldest supported GPU and the one before it. The stub has the shared
// memory of the former.
func TestCapability(t *testing.T) {
	t.Setenv("CERBERUS_STUB_DEVICES", "2")
	t.Setenv("CERBERUS_STUB_CAPABILITY", "75,70")
	if _, err := Open(Options{Library: stubtest.Library(t)}); err != nil {
		t.Errorf("compute capability 7.5: %v", err)
	}
	_, err := Open(Options{Library: stubtest.Library(t), Device: 1})
	if !errors.Is(err, ErrLibrary) || !strings.Contains(err.Error(), "at least 7.5") {
		t.Errorf("compute capability 7.0: %v", err)
	}
}

// TestUnsupported asserts that a library that is no driver is refused with a reason.
func TestUnsupported(t *testing.T) {
	if _, err := Open(Options{Library: "libc.so.6"}); !errors.Is(err, ErrLibrary) {
		t.Errorf("a library without the driver's functions: %v", err)
	}
	if _, err := Open(Options{Library: stubtest.Library(t), Device: 4}); !errors.Is(err, ErrLibrary) {
		t.Errorf("a device that is not there: %v", err)
	}
	e := OpenTest(t, "")
	if _, err := e.LoadPlan(context.Background(), nil); !errors.Is(err, fhe.ErrPlan) {
		t.Errorf("no Plan: %v", err)
	}
}
