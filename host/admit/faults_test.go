package admit_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/host/admit"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// wazero would skip such a segment, and run the module with a table that it does not describe.
func TestElementsMustFitTheTable(t *testing.T) {
	m := w.Brain(nil, nil, nil)
	m.TableSize, m.Elements = 2, []int{0, 1}
	if _, err := admit.Admit(w.Attach(t, m.Bytes())); err != nil {
		t.Fatal(err)
	}

	m.Elements = []int{0, 1, 2}
	refused(t, w.Attach(t, m.Bytes()), "element", "a segment ends at entry 3 of a table with 2")
}

// Replacements do not count towards the limit of the code, and have one of their own.
func TestReplacementsAreBounded(t *testing.T) {
	const copysign = 0xa6
	first := w.Cat([]byte{0x44}, make([]byte, 8))
	steps := w.Repeat([]byte{0x20, 0, copysign}, 40_000)

	m := w.Brain(nil, nil, nil)
	add := func(functions int) []byte {
		for range functions {
			f := w.Function{Locals: []byte{1, 1, 0x7c}, Body: w.Cat(first, steps, []byte{0x1a})}
			m.Functions = append(m.Functions, f)
		}
		return w.Attach(t, m.Bytes())
	}

	admitted, err := admit.Admit(add(13))
	if err != nil {
		t.Fatal(err)
	}
	if n := len(admitted.Code); n <= admit.CodeBytesMax || n > admit.RepairedBytesMax {
		t.Errorf("the code has %d bytes", n)
	}

	refused(t, add(1), "code", "at f64.copysign, the replacements exceed")
}
