package native

import (
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// distinctBytesMax bounds the memory for the transformed limbs of a Plan's constants with short
// periods, which is up to 80 times that of their narrow form. Package planmem allows for it.
const distinctBytesMax = 256 << 20

// narrowLimb stands for one limb of a narrow constant. The limb is computed whenever it is read,
// because all limbs of a transformer's constants would take tens of gigabytes.
type narrowLimb struct {
	// coeffs is the narrow form, see [fhe.NarrowBits]. Its absolute values are below edge, a power
	// of two.
	coeffs []uint64
	edge   uint64
	period int
	// transformed is the form of the limb.
	transformed bool
	// distinct, if the period is short, has one value of each run of the transformed limb.
	distinct []uint64
}

// loadNarrow prepares the limbs of constant i and returns their memory. spare has a vector for each
// core.
func (l *loadedPlan) loadNarrow(i int, coeffs, spare []uint64) int64 {
	c, p := l.plan.Constants[i], l.plan.Params
	all := uint64(0)
	for _, v := range coeffs {
		all |= min(v, -v)
	}
	plain := narrowLimb{coeffs: coeffs, edge: 1 << bits.Len64(all), period: c.Period}
	for _, s := range l.layout.constant(i, false) {
		l.constants.narrow[s] = &plain
	}
	slots, run := l.layout.constant(i, true), p.Slots()/c.Period
	short := run >= kernel.Repeats && l.constants.distinctBytes < distinctBytesMax
	l.engine.cores.EachSeat(len(slots), func(seat, k int) {
		limb, prime := plain, l.tables.primes[l.layout.primeAt(c.Level, k)]
		limb.transformed = true
		switch {
		case len(coeffs) == 1:
			limb.distinct = []uint64{residue(int64(coeffs[0]), prime.Modulus().Value())}
		case short:
			whole := limb.reduced(prime, spare[seat*p.N():][:p.N()])
			limb.distinct = make([]uint64, 2*c.Period)
			for j := range limb.distinct {
				limb.distinct[j] = whole[j*run]
			}
		}
		l.constants.narrow[slots[k]] = &limb
	})
	distinct := len(slots) * len(l.constants.narrow[slots[0]].distinct)
	if len(coeffs) > 1 {
		l.constants.distinctBytes += wordBytes * distinct
	}
	return wordBytes * int64(len(coeffs)+distinct)
}

// expand sets dst to all coefficients modulo 2*edge.
func (n *narrowLimb) expand(dst []uint64) {
	stride, mask := len(dst)/(2*n.period), 2*n.edge-1
	if stride > 1 {
		clear(dst)
	}
	if len(n.coeffs) > n.period {
		for k, c := range n.coeffs {
			dst[k*stride] = c & mask
		}
		return
	}
	dst[0], dst[len(dst)/2] = n.coeffs[0]&mask, 0
	at := 0
	for _, c := range n.coeffs[1:] {
		at += stride
		dst[at], dst[len(dst)-at] = c&mask, -c&mask
	}
}

// repeat fills dst with equally long runs of the distinct values that a limb of that degree has in
// the size positions from at on, and returns it.
func (n *narrowLimb) repeat(dst []uint64, at, size, degree int) []uint64 {
	log := func(v int) int { return bits.TrailingZeros(uint(v)) }
	run := log(degree) - log(len(n.distinct))
	values, shift := n.distinct[at>>run:], (run-log(size)+log(len(dst)))&63
	for i := range dst {
		dst[i] = values[i>>shift]
	}
	return dst
}

// reduced computes the limb in dst, and returns it.
func (n *narrowLimb) reduced(p *kernel.Prime, dst []uint64) []uint64 {
	if len(n.distinct) == 1 {
		dst[0] = n.distinct[0]
		for done := 1; done < len(dst); done *= 2 {
			copy(dst[done:], dst[:done])
		}
		return dst
	}
	if n.distinct != nil {
		return n.repeat(dst, 0, len(dst), len(dst))
	}
	n.expand(dst)
	if p.Centre(dst, dst, 2*n.edge, n.edge); n.transformed {
		p.Forward(dst, dst)
	}
	return dst
}

// start begins the transform of a limb without distinct values in dst.
func (n *narrowLimb) start(p *kernel.Prime, dst []uint64) {
	if n.distinct != nil {
		return
	}
	src := n.coeffs
	if stride := len(dst) / (2 * n.period); stride > 1 {
		src = dst[len(dst)-len(n.coeffs)*stride:]
		clear(src)
		for k, c := range n.coeffs {
			src[k*stride] = c
		}
	}
	if !p.StartSigned(dst, src, kernel.SmallTile) {
		n.expand(dst)
		p.ForwardCentred(dst, dst, 2*n.edge, n.edge, nil)
	}
}

// finish returns the tile at a position of a started limb, as lazy residues. The transform of a
// real constant is a palindrome: a tile of the second half must follow its mirror image, and
// replaces it.
func (n *narrowLimb) finish(p *kernel.Prime, limb []uint64, at int) []uint64 {
	next := at + matrixTile
	if at >= len(limb)/2 {
		if len(n.coeffs) == n.period {
			tile := limb[len(limb)-next:][:matrixTile]
			slices.Reverse(tile)
			return tile
		}
		next = at - matrixTile
	}
	tile := limb[at:][:matrixTile]
	p.FinishForward(tile, at, [2][]uint64{limb[next:][:matrixTile]})
	return tile
}

// narrowAt returns the narrow limb behind a slot, or nil.
func (c *constants) narrowAt(s slot) *narrowLimb {
	if int(s) >= len(c.narrow) {
		return nil
	}
	return c.narrow[s]
}

// narrowScratch returns the number of scratch vectors for computing that many limbs at once.
func narrowScratch(p *fhe.Params, limbs int) int {
	if !p.NarrowConstants() {
		return 0
	}
	return limbs
}
