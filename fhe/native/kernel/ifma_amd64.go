package kernel

import (
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

//go:generate go -C asm run ./ifma -pkg kernel -out ../ifma_amd64.s -stubs ../ifma_stubs_amd64.go

// ifma is arithmetic with the 52-bit multiplier of AVX-512. The folder asm/ifma explains it.
type ifma struct {
	m rns.Modulus
	// constants is what the kernels read.
	constants *ifmaConstants
	ifmaTables
	// up has the tables of the inverse transform, which differ only in the conjugate-invariant ring.
	up ifmaTables

	// exact and lazy are the ways of the forward transform, back is that of the inverse one.
	exact, lazy, back ifmaPlan
}

// ifmaMultiples is one more than the greatest multiple of the prime that the kernels add.
const ifmaMultiples = 33

// ifmaConstants is read by the kernels, which know the order: see asm/ifma/vectors.go.
type ifmaConstants struct {
	negQ, q, twiceQ, mask uint64
	unit                  uint64
	oneCompanion          uint64
	carry                 ifmaRoot
	lastScale, lastRoot   ifmaRoot
	multiples             [ifmaMultiples]uint64
}

// ifmaRoot is a constant to multiply with and its companion.
type ifmaRoot struct {
	value, companion uint64
}

// ifmaCompanion returns floor(w*2^52/q) for a reduced w.
func ifmaCompanion(w, q uint64) uint64 {
	quotient, _ := bits.Div64(w>>(64-LazyBits), w<<LazyBits, q)
	return quotient
}

// root pairs a reduced constant with its companion.
func (p *ifma) root(w uint64) ifmaRoot {
	return ifmaRoot{value: w, companion: ifmaCompanion(w, p.m.Value())}
}

func newIFMA(t *roots) *ifma {
	q := t.modulus.Value()
	p := &ifma{m: t.modulus}
	p.ifmaTables = newIFMATables(p.m, t.down)
	mirrored := slices.Clone(t.down)
	for node := 1; node < len(mirrored); node++ {
		mirrored[mirror(node)] = p.m.Neg(t.up[node])
	}
	if p.up = p.ifmaTables; !slices.Equal(mirrored, t.down) {
		p.up = newIFMATables(p.m, mirrored)
	}
	c := &ifmaConstants{
		negQ: 1<<LazyBits - q, q: q, twiceQ: 2 * q, mask: 1<<LazyBits - 1, unit: 1,
		oneCompanion: ifmaCompanion(1, q),
	}
	for i := range c.multiples {
		c.multiples[i] = uint64(i) * q
	}
	c.carry = p.root(p.m.Reduce(1 << LazyBits))
	// The last stage of the inverse transform divides by N too.
	c.lastScale = p.root(t.division)
	c.lastRoot = p.root(p.m.Mul(t.division, mirrored[1]))
	p.constants = c
	p.plan(t.logN)
	return p
}

func (p *ifma) add(dst, a, b []uint64) {
	ifmaAdd(&dst[0], &a[0], &b[0], &p.constants.negQ, uint64(len(dst)))
}

func (p *ifma) sub(dst, a, b []uint64) {
	ifmaSub(&dst[0], &a[0], &b[0], &p.constants.negQ, uint64(len(dst)))
}

func (p *ifma) mul(dst, a, b []uint64) {
	ifmaMul(&dst[0], &a[0], &b[0], &p.constants.negQ, uint64(len(dst)))
}

func (p *ifma) scale(dst, a []uint64, c uint64) {
	by := p.root(c)
	ifmaScale(&dst[0], &a[0], &p.constants.negQ, uint64(len(dst)), by.value, by.companion)
}

func (p *ifma) fold(dst, src []uint64, c uint64) {
	by := p.root(c)
	ifmaFold(&dst[0], &src[0], &p.constants.negQ, uint64(len(dst)), &by.value)
}

// dotChunk is how many products of lazy and reduced residues can be summed before the sum of their
// high halves, with the carry from the low ones, could leave 52 bits.
func (p *ifma) dotChunk() uint64 { return (1<<LazyBits - 2) / p.m.Value() }

func (p *ifma) dot(dst []uint64, a, b [][]uint64) {
	ifmaDot(&dst[0], &a[0], &b[0], &p.constants.negQ, uint64(len(a)), p.dotChunk(),
		uint64(len(dst)))
}

func (p *ifma) dotTwo(dst0, dst1 []uint64, a, b0, b1 [][]uint64) {
	ifmaDotTwo(&dst0[0], &dst1[0], &a[0], &b0[0], &b1[0], &p.constants.negQ, uint64(len(a)),
		p.dotChunk(), uint64(len(dst0)))
}

func (p *ifma) dotTwoRepeated(dst0, dst1 []uint64, a, b0, b1 [][]uint64) {
	ifmaDotTwoRepeated(&dst0[0], &dst1[0], &a[0], &b0[0], &b1[0], &p.constants.negQ,
		uint64(len(a)), p.dotChunk(), uint64(len(dst0)))
}

func (p *ifma) subScale(dst, a, b []uint64, c uint64) {
	by, minus := p.root(c), p.root(p.m.Neg(c))
	ifmaSubScale(&dst[0], &a[0], &b[0], &p.constants.negQ, uint64(len(dst)),
		by.value, by.companion, minus.value, minus.companion)
}

func (p *ifma) subScaleAdd(dst, a, b []uint64, c uint64, d []uint64) {
	by, minus := p.root(c), p.root(p.m.Neg(c))
	ifmaSubScaleAdd(&dst[0], &a[0], &b[0], &d[0], &p.constants.negQ, uint64(len(dst)),
		by.value, by.companion, minus.value, minus.companion)
}

func (p *ifma) centre(dst, src []uint64, from, edge uint64) {
	shift := p.m.Neg(p.m.Reduce(from))
	ifmaCentre(&dst[0], &src[0], &p.constants.negQ, uint64(len(dst)), edge, shift)
}

func (p *ifma) combine(
	dst []uint64, y [][]uint64, v []uint64, by []uint64, byV, plus uint64,
) {
	// Left operands are below 2^PrimeBits here, and v*byV with plus is less than 16*2^52.
	chunk := (1<<LazyBits - 16) << (LazyBits - PrimeBits) / p.m.Value()
	ifmaCombine(&dst[0], &y[0], &v[0], &by[0], &p.constants.negQ, uint64(len(y)), chunk,
		uint64(len(dst)), byV, plus)
}

// ifmaPart is what splitting reads of each prime of a basis: see asm/ifma/basis.go.
type ifmaPart struct {
	half               uint64
	inverse            ifmaRoot
	negQ, q            uint64
	floatQ, reciprocal float64
}

func (p *ifma) split(y [][]uint64, v []uint64, x [][]uint64, b *Basis) {
	var parts [BasisMax]ifmaPart
	for i, prime := range b.primes {
		q := prime.modulus.Value()
		parts[i] = ifmaPart{
			half:    b.half[i],
			inverse: ifmaRoot{b.inverse[i], ifmaCompanion(b.inverse[i], q)},
			negQ:    1<<LazyBits - q, q: q,
			floatQ: float64(q), reciprocal: 1 / float64(q),
		}
	}
	ifmaSplit(&y[0], &v[0], &x[0], &parts[0].half, uint64(len(y)), uint64(len(v)))
}
