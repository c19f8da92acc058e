package native

import (
	"math/bits"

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

// loadNarrow prepares the limbs of constant i and returns their memory.
func (l *loadedPlan) loadNarrow(i int, coeffs, spare []uint64) int64 {
	c, p := l.plan.Constants[i], l.plan.Params
	all, words := uint64(0), len(coeffs)
	for _, v := range coeffs {
		all |= min(v, -v)
	}
	plain := narrowLimb{coeffs: coeffs, edge: 1 << bits.Len64(all), period: c.Period}
	for _, s := range l.layout.constant(i, false) {
		l.constants.narrow[s] = &plain
	}
	for k, s := range l.layout.constant(i, true) {
		limb, prime := plain, l.tables.primes[l.layout.primeAt(c.Level, k)]
		limb.transformed = true
		switch run := p.Slots() / c.Period; {
		case len(coeffs) == 1:
			limb.distinct = []uint64{residue(int64(coeffs[0]), prime.Modulus().Value())}
		case run >= kernel.Repeats && l.constants.distinctBytes < distinctBytesMax:
			l.constants.distinctBytes += wordBytes * 2 * c.Period
			limb.reduced(prime, spare)
			limb.distinct = make([]uint64, 2*c.Period)
			for j := range limb.distinct {
				limb.distinct[j] = spare[j*run]
			}
		}
		l.constants.narrow[s], words = &limb, words+len(limb.distinct)
	}
	return wordBytes * int64(words)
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

// repeat fills dst with equally long runs of the distinct values, and returns it.
func (n *narrowLimb) repeat(dst []uint64) []uint64 {
	shift := bits.TrailingZeros(uint(len(dst)/len(n.distinct))) & 63
	for i := range dst {
		dst[i] = n.distinct[i>>shift]
	}
	return dst
}

// reduced computes the limb in dst, and returns it.
func (n *narrowLimb) reduced(p *kernel.Prime, dst []uint64) []uint64 {
	if n.distinct != nil {
		return n.repeat(dst)
	}
	n.expand(dst)
	if p.Centre(dst, dst, 2*n.edge, n.edge); n.transformed {
		p.Forward(dst, dst)
	}
	return dst
}

// factor computes a transformed limb in dst as lazy residues, or as a repeated vector if short.
func (n *narrowLimb) factor(p *kernel.Prime, dst []uint64, short bool) []uint64 {
	if short {
		dst = dst[:len(dst)/kernel.Repeats]
	}
	if n.distinct != nil {
		return n.repeat(dst)
	}
	n.expand(dst)
	p.ForwardCentred(dst, dst, 2*n.edge, n.edge, nil)
	return dst
}

// narrowAt returns the narrow limb behind a slot, or nil.
func (c *constants) narrowAt(s slot) *narrowLimb {
	if int(s) >= len(c.narrow) {
		return nil
	}
	return c.narrow[s]
}

// narrowScratch returns the number of scratch vectors of a unit that reads that many constants.
func narrowScratch(p *fhe.Params, constants int) int {
	if !p.Bootstraps() {
		return 0
	}
	return constants
}
