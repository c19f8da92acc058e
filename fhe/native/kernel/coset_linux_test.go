package kernel

import (
	"math/rand/v2"
	"testing"
	"unsafe"
)

// TestCosetStaysInBounds runs every kernel of a Coset on vectors between inaccessible pages, with
// read-only operands. The two transform lengths start with different kernels.
func TestCosetStaysInBounds(t *testing.T) {
	overCosets(t, minLogDegree+1, func(t *testing.T, _ *Prime, c *Coset) {
		t.Helper()
		const terms, from = 9, 12289
		for _, where := range []place{atEnd, atBegin, askew} {
			for _, n := range []int{ShortMin, 2 * ShortMin} {
				f := &fenced{t: t, where: where, rng: rand.New(rand.NewPCG(1, 1))}
				dst, src := f.result(n), f.operand(n, from)
				words := unsafe.Slice((*int64)(unsafe.Pointer(&src[0])), n)
				full, short := f.list(terms, n, from), f.list(terms, n/Repeats, from)
				f.seal()
				for name, call := range map[string]func(){
					"Forward":       func() { c.Forward(dst, words) },
					"ForwardLifted": func() { c.ForwardLifted(dst, src, from) },
					"Reduce":        func() { c.Reduce(dst, words) },
					"ReduceLifted":  func() { c.ReduceLifted(dst, src, from) },
					"Residues":      func() { c.Residues(dst, src) },
					"Dot":           func() { c.Dot(dst, full, full) },
					"DotRepeated":   func() { c.DotRepeated(dst, short, full) },
					"Combine":       func() { c.Combine(dst, full, src[:terms]) },
				} {
					if failure := fault(call); failure != nil {
						t.Errorf("%s of %d words, where a vector %s: %v", name, n, where, failure)
					}
				}
			}
		}
	})
}
