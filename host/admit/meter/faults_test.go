package meter_test

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
	"github.com/cerberus-host/cerberus/host/internal/wasmgen"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// TestFaults has the values that the specification requires where wazero alone gives others, and at
// the edges of the replacements. TestSpilledOperands in host/runtime has the faults that depend on
// the allocation of registers.
func TestFaults(t *testing.T) {
	const (
		and, six, minusOne = "\x71", "\x41\x06", "\x41\x7f"
		oneIfTrue          = "\x04\x7f" + one + els + zero + end
		smallest           = "\x41\x80\x80\x80\x80\x78"
		traps              = math.MaxUint64
	)

	// Read as instructions, these bytes end a block, set y to 1, and balance the stack.
	const hidden = end + one + setY + block + zero + zero + zero + "\x01\x01\x01"
	const vector = "\xfd\x0c" + hidden

	for _, c := range []struct {
		name, body string
		x, want    uint64
	}{
		{"0 < x&6, signed", zero + x + six + and + "\x48" + oneIfTrue, 2, 1},
		{"0 >= x&6, signed", zero + x + six + and + "\x4e" + oneIfTrue, 2, 0},
		{"x&6 > 0, unsigned", x + six + and + zero + "\x4b" + oneIfTrue, 2, 1},
		{"0 < x&6, through locals", x + six + and + setX + y + x + ltU + oneIfTrue, 2, 1},
		{"popcnt of a signed byte", zero + "\x2c\x00\x00\x69", 0, 25},
		{"smallest % -1", smallest + x + "\x6f", math.MaxUint32, 0},
		{"-7 % 2", "\x41\x79" + x + "\x6f", 2, math.MaxUint32},
		{"-1 % 10, unsigned", minusOne + x + "\x70", 10, 5},
		{"1 % 0", one + x + "\x6f", 0, traps},
		{"reading an active segment", zero + zero + x + "\xfc\x08\x00\x00" + one, 1, traps},
		{"reading none of it", zero + zero + x + "\xfc\x08\x00\x00" + one, 0, 1},
		{
			"a constant with a padded opcode",
			block + one + againIf + vector + zero + "\xfd\x8c\x00" + hidden + drop + drop + drop + end + y,
			0, 0,
		},
	} {
		code := withActiveData(c.body)

		for _, e := range engines(t, 1_000) {
			instance := e.instance(t, rewrite(t, code).Code)
			results, err := instance.ExportedFunction("run").Call(t.Context(), c.x)

			got := uint64(traps)
			if err == nil {
				got = uint64(uint32(results[0]))
			}
			if got != c.want {
				t.Errorf("%s: the %s gives %d (%v), want %d", c.name, e.name, got, err, c.want)
			}
		}
	}
}

// withActiveData returns a module whose memory begins with the byte 0x80, and whose export has the
// parameter x and the local y.
func withActiveData(body string) []byte {
	return w.Cat(w.Header(),
		w.Section(1, []byte{1, 0x60}, w.Name(w.I32), w.Name(w.I32)),
		w.Section(3, []byte{1, 0}),
		w.Section(5, []byte{1, 0, 1}),
		w.Section(7, []byte{1}, w.Name("run"), []byte{0, 0}),
		w.Section(12, []byte{1}),
		w.Section(10, []byte{1}, w.Name("\x01\x01"+w.I32+body+end)),
		w.Section(11, []byte{1, 0}, []byte(zero+end), w.Name("\x80")))
}

// A loop that the meter takes for a constant would run without gas.
func TestConstantHidesNoLoop(t *testing.T) {
	endless := end + loop + again + end + block + zero + zero + zero + "\x01\x01"
	body := block + one + againIf + "\xfd\x0c" + strings.Repeat("\x00", 16) + zero +
		"\xfd\x8c\x00" + endless + drop + drop + drop + end + y

	code := rewrite(t, withActiveData(body)).Code
	if !bytes.Contains(code, []byte("\xfd\x0c"+endless)) {
		t.Fatalf("the constant has not got the shortest opcode: %x", code)
	}

	for _, e := range engines(t, 1_000) {
		if _, err := e.instance(t, code).ExportedFunction("run").Call(t.Context(), 0); err != nil {
			t.Errorf("%s: %v", e.name, err)
		}
	}
}

// TestEncodingsAreForgotten: all encodings of a module give the same code, as long as its functions
// stay on the same side of the sizes that decide about gas and depth.
func TestEncodingsAreForgotten(t *testing.T) {
	compared := 0
	for seed := range uint64(200) {
		module := wasmgen.New(rand.NewPCG(seed, 0), wasmgen.Options{})
		usual := module.Bytes(wasmgen.Spelling{})
		unusual := module.Bytes(wasmgen.Spelling{Unusual: rand.NewPCG(seed, 1)})
		if bytes.Equal(usual, unusual) || !slices.Equal(sizeClasses(t, usual), sizeClasses(t, unusual)) {
			continue
		}

		compared++
		if !bytes.Equal(rewrite(t, usual).Code, rewrite(t, unusual).Code) {
			t.Errorf("seed %d: the code depends on the encoding", seed)
		}
	}

	if compared < 100 {
		t.Errorf("only %d modules were compared", compared)
	}
}

// sizeClasses returns for each body whether it could be a small leaf, and its weight by size.
func sizeClasses(t *testing.T, code []byte) (classes []int) {
	each(t, code, func(id wasm.SectionID, r *wasm.Reader) {
		if id != wasm.SectionCode {
			return
		}

		bodies, _ := r.U32()
		for range bodies {
			body, _ := r.Body()
			classes = append(classes, min(body.Left()/257, 1), body.Left()/4096)
		}
	})
	return classes
}
