package mask

import (
	"slices"
	"testing"

	"golang.org/x/sys/cpu"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// traceKernels runs every arithmetic kernel on n residues, and returns all intermediate words. The
// buffers are longer than their operands, so that a write beyond the end shows too.
func traceKernels(e *engine, n int) (trace [][]uint64) {
	rng := seeded(n)
	const spare = 32
	x, y := extremes(n+spare, rng), extremes(n+spare, rng)
	step := func() { trace = append(trace, slices.Concat(x, y)) }
	e.load(x[:n])
	e.load(y[:n])
	step()
	e.split(x[:n], y[:n], rng.Uint64N(q))
	step()
	e.join(x[:n], y[:n], rng.Uint64N(q))
	step()
	e.mulAdd(x[:n], y[:n], extremes(n/32, rng))
	step()
	weights, w := make([]byte, accumulateRows*n), make([]uint64, accumulateRows*n+spare)
	for i := range weights {
		weights[i] = byte(rng.Uint32())
	}
	e.loadWeights(w[:len(weights)], weights)
	trace = append(trace, slices.Clone(w))
	e.split(w[:n], w[n:2*n], rng.Uint64N(q))
	e.accumulate(x, 10, w, n, loaded(e, extremes(n*accumulateLanes, rng)))
	step()
	e.store(x[:n])
	e.store(y[:n])
	step()
	return trace
}

// The two sets of kernels do the same operations in the same order, so they agree even in the
// working form.
func TestAVX512EqualsAVX2(tb *testing.T) {
	if kernel.IFMA.Check() != nil || !cpu.X86.HasAVX512VNNI {
		tb.Skip("this CPU lacks AVX-512 IFMA or VNNI")
	}
	wide, narrow := must(newEngine(kernel.IFMA)), must(newEngine(kernel.AVX2))
	if wide.arithmetic != (avx512{}) || narrow.arithmetic != (avx2{}) {
		tb.Fatalf("the paths have the kernels %T and %T", wide.arithmetic, narrow.arithmetic)
	}
	for n := 32; n <= termsMax; n += 32 {
		want := traceKernels(narrow, n)
		for i, got := range traceKernels(wide, n) {
			if !slices.Equal(got, want[i]) {
				tb.Errorf("step %d differs for %d residues", i, n)
			}
		}
	}
}
