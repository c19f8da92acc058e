package runtime_test

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/host/runtime"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// withData returns a module whose entry points trap unless its data is "a".
func withData(t *testing.T, data string) []byte {
	t.Helper()
	section := w.Section(11, []byte{1, 0}, w.I32Const(2000), []byte{0x0b}, w.Name(data))
	return w.Attach(t, initialized(nil, wantByte(2000, 'a'), section))
}

func encodeWith(t *testing.T, m *runtime.Module) error {
	t.Helper()
	_, err := m.RunEncode(t.Context(), mode(t, "plain"), request(t, m, "plain"))
	return err
}

func TestModulesShareCodeInMemory(t *testing.T) {
	r := newRuntime(t, runtime.Config{})
	a, b := load(t, r, withData(t, "a")), load(t, r, withData(t, "b"))
	for range 2 {
		if errA, errB := encodeWith(t, a), encodeWith(t, b); errA != nil ||
			!errors.Is(errB, runtime.ErrTrap) {
			t.Fatalf("the modules give %v and %v, want a trap of the second only", errA, errB)
		}
	}
	if n := r.Codes(); n != 1 {
		t.Errorf("two modules with the same code have %d copies", n)
	}

	load(t, r, w.Attach(t, w.Brain(nil, nil, nil).Bytes()))
	if n := r.Codes(); n != 2 {
		t.Errorf("two different codes have %d copies", n)
	}
}

func TestUnusedModulesExpire(t *testing.T) {
	r := newRuntime(t, runtime.Config{})
	used := load(t, r, withData(t, "a"))
	load(t, r, withData(t, "b"))
	load(t, r, w.Attach(t, w.Brain(nil, nil, nil).Bytes()))

	// Code outlives the modules that shared it with one in use.
	for round, want := range []int{2, 1, 1} {
		if err := encodeWith(t, used); err != nil {
			t.Fatal(err)
		}
		if r.Expire(); r.Codes() != want {
			t.Errorf("round %d leaves %d codes, want %d", round, r.Codes(), want)
		}
	}

	// A series pins its module, however long it pauses.
	used.Series(t.Context(), func(m *runtime.Module) {
		for range 2 {
			if err := encodeWith(t, m); err != nil {
				t.Fatal(err)
			}
			r.Expire()
			r.Expire()
		}
	})

	if r.Expire(); r.Codes() != 0 || r.Bytes() != 0 {
		t.Errorf("an idle sandbox has %d codes and %d bytes", r.Codes(), r.Bytes())
	}
	if err := encodeWith(t, used); err != nil {
		t.Errorf("an expired module fails: %v", err)
	}
}
