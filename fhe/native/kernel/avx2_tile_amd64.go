package kernel

import (
	"math"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// avx2Tiler is the [tiler] of the AVX2 path. Its bounds are derived in asm/avx2/tile.go.
type avx2Tiler struct {
	*biased

	dot   sumConstants
	zeros [LargeTile]uint64
}

const (
	// tiledPrimeBits bounds the primes of an [avx2Tiler], and pairedMax the primes of a basis.
	tiledPrimeBits = 47
	pairedMax      = 14
	// The high parts of sums start with these multiples of 2^groundShift.
	groundShift, dotGround, conversionGround = 98, 16, 9
)

// newTiler returns nil if the arithmetic has no kernels for tiles.
func newTiler(do arithmetic, degree int) tiler {
	a, ok := do.(*avx2)
	if !ok || a.biased == nil || a.q>>tiledPrimeBits != 0 || !evenLevels(degree) ||
		a.biased.room < 1<<SignedBits {
		return nil
	}
	t := &avx2Tiler{biased: a.biased}
	t.dot.set(a.modulus, dotGround, -(1 << 52)) // the kernel biases the vector that it adds
	return t
}

// sumConstants are q, 1/q, q as an integer, a float that rounds signed integers, and the starts of
// the high and of the low part of a sum, each four times.
type sumConstants [24]uint64

// set computes the constants of a sum that starts with plus.
func (c *sumConstants) set(m rns.Modulus, ground uint64, plus float64) {
	q := m.Value()
	excess := m.Mul(m.Reduce(ground<<(groundShift/2)), m.Reduce(1<<(groundShift/2)))
	for i, v := range [...]uint64{
		math.Float64bits(float64(q)), math.Float64bits(1 / float64(q)), q, math.Float64bits(3 << 51),
		math.Float64bits(float64(ground) * (1 << groundShift)), math.Float64bits(plus - float64(excess)),
	} {
		copy(c[4*i:], []uint64{v, v, v, v})
	}
}

func (t *avx2Tiler) start(dst, src []uint64, tile int) {
	half := len(dst) / 2
	if len(src) > half {
		avx2BiasedStart2(dst, src, &t.nodes[1], &t.constants, t.bias)
		t.descendTo(dst[half:], 3, tile)
	} else {
		last := [4]uint64{src[half-3], src[half-2], src[half-1], 0}
		avx2RealStart(dst[:4], src, &last[0], &t.nodes[1], &t.constants)
		avx2RealStart(dst[4:half], src[4:], &src[half-7], &t.nodes[1], &t.constants)
	}
	t.descendTo(dst[:half], 2, tile)
}

// descendTo transforms a node's block until its tiles are independent.
func (t *avx2Tiler) descendTo(x []uint64, node, tile int) {
	if len(x) == tile {
		return
	}
	t.pass(x, len(x), node, nil)
	for i := range 4 {
		t.descendTo(x[i*len(x)/4:][:len(x)/4], 4*node+i, tile)
	}
}

func (t *avx2Tiler) finish(x []uint64, node int, next [2][]uint64) {
	for size := len(x); size > twigWords; size, node = size/4, 4*node {
		if next[0] = t.pass(x, size, node, next[0]); len(next[0]) == 0 {
			next = [2][]uint64{next[1]}
		}
	}
	t.descend(x, twigWords, node, nil)
}

func (t *avx2Tiler) dotTwoAdd(dst, plus [2][]uint64, a, b0, b1, next [][]uint64) {
	if len(next) == 0 {
		next = b0[:1]
	}
	for c, v := range plus {
		if v == nil {
			plus[c] = t.zeros[:]
		}
	}
	if len(a[0]) == len(dst[0]) {
		avx2DotAdd(dst[0], dst[1], plus[0], plus[1], a, b0, b1, next, (*[24]uint64)(&t.dot))
	} else {
		avx2DotAddRepeated(dst[0], dst[1], plus[0], plus[1], a, b0, b1, next, (*[24]uint64)(&t.dot))
	}
}

// conversionTarget describes one conversion to avx2ConvertAll.
type conversionTarget struct {
	constants sumConstants
	byV       float64
	factors   [pairedMax]float64
	// source is the vector to prefetch.
	dst, source *uint64
	_           uint64
}

func (t *conversionTarget) set(c *Conversion) {
	const least = 1 << 48
	m, plus := c.to.modulus, c.plus
	q := m.Value()
	var by [pairedMax]uint64
	copy(by[:], c.by)
	for i, w := range by {
		t.factors[i] = float64(w + (least-w+q-1)/q*q)
	}
	for i := 1; i < len(c.by); i += 2 {
		plus = m.Reduce(plus + m.Neg(m.Mul(c.by[i-1], c.by[i])))
	}
	t.byV, _ = centred(c.byD, q)
	t.constants.set(m, conversionGround, float64(plus))
}

func (*avx2Tiler) applyAll(dst [][]uint64, to []*Conversion, y [][]uint64, v []uint64) bool {
	if len(y) > pairedMax {
		return false
	}
	var (
		targets [TargetsMax]conversionTarget
		sources [pairedMax + 1][]uint64
		work    [552]uint64
	)
	sources[copy(sources[:], y)] = v // also completes an odd pair, with the factor 0
	for i, c := range to {
		targets[i].set(c)
		targets[i].dst, targets[i].source = &dst[i][0], &sources[min(i, len(y))][0]
	}
	avx2ConvertAll(v, sources[:len(y)+len(y)%2], &targets[0].constants[0], len(to), &work)
	return true
}
