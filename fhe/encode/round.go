package encode

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"math/bits"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// scaleBits is the width of a scale's mantissa.
const scaleBits = 128

// rounder scales numbers, rounds them to integers and writes their residues.
type rounder struct {
	// The factor is mantissa * 2^exponent: the scale times 2^-frac.
	mantissa *big.Int
	exponent int
	basis    *rns.Basis
	// half is the largest coefficient that the modulus can tell from its negative.
	half *big.Int
	poly fhe.Poly
	// words is the mantissa again, and most is half if that has no more than 128 bits, or else all
	// that they can hold.
	words, most fixed
}

// newRounder checks the arguments that all encodings share and makes a zero polynomial.
func newRounder(p *fhe.Params, level, frac int, scale fhe.Scale) (*rounder, error) {
	if p.Invariant() {
		return nil, fmt.Errorf("%w: %s has only narrow constants", fhe.ErrRange, p)
	}
	if level < 0 || level > p.MaxLevel() {
		return nil, fmt.Errorf("%w: level %d is not in [0, %d]", fhe.ErrRange, level, p.MaxLevel())
	}
	if frac < 0 || frac > FracBitsMax {
		return nil, fmt.Errorf("%w: %d fractional bits are not in [0, %d]",
			fhe.ErrRange, frac, FracBitsMax)
	}
	if scale.IsZero() {
		return nil, fmt.Errorf("%w: the scale is missing", fhe.ErrRange)
	}
	basis, err := rns.NewBasis(p.Moduli(level))
	if err != nil {
		return nil, fmt.Errorf("encode: %w", err)
	}
	product := basis.Product()
	// A scale beyond the modulus leaves no number but zero; refusing it bounds the shifts.
	// Below the other bound every value rounds to zero.
	if log := scale.Log2Floor(); log > product.BitLen()+frac || log < -FracBitsMax {
		return nil, fmt.Errorf("%w: a scale near 2^%d at a modulus of %d bits",
			fhe.ErrRange, log, product.BitLen())
	}
	r := &rounder{basis: basis, half: product.Rsh(product, 1)}
	mantissa := new(big.Float)
	r.exponent = scale.Float().MantExp(mantissa) - scaleBits - frac
	r.mantissa, _ = mantissa.SetMantExp(mantissa, scaleBits).Int(nil)
	r.poly = fhe.NewPoly(p.N(), basis.Len())
	r.words, r.most = wordsOf(r.mantissa), fixed{hi: math.MaxUint64, lo: math.MaxUint64}
	if r.half.BitLen() <= scaleBits {
		r.most = wordsOf(r.half)
	}
	return r, nil
}

// wordsOf returns an integer of up to 128 bits.
func wordsOf(x *big.Int) fixed {
	var bytes [16]byte
	x.FillBytes(bytes[:])
	return fixed{hi: binary.BigEndian.Uint64(bytes[:8]), lo: binary.BigEndian.Uint64(bytes[8:])}
}

// extend adds the special primes to those whose residues are written. How large coefficients may
// be stays as it is.
func (r *rounder) extend(p *fhe.Params, level int) error {
	basis, err := rns.NewBasis(p.ModuliExtended(level))
	if err != nil {
		return fmt.Errorf("encode: %w", err)
	}
	r.basis, r.poly = basis, fhe.NewPoly(p.N(), basis.Len())
	return nil
}

// round returns x * 2^-shift times the factor, rounded to nearest, ties to even.
func (r *rounder) round(x fixed, shift uint) *big.Int {
	negative := x.negative()
	if negative {
		x = x.neg()
	}
	c := new(big.Int).SetUint64(x.hi)
	c.Or(c.Lsh(c, 64), new(big.Int).SetUint64(x.lo))
	c.Mul(c, r.mantissa)
	if exponent := r.exponent - int(shift); exponent >= 0 {
		c.Lsh(c, uint(exponent))
	} else {
		c = rns.DivRound(c, new(big.Int).Lsh(big.NewInt(1), uint(-exponent)))
	}
	if negative {
		c.Neg(c)
	}
	return c
}

// short is round for a result that fits the modulus and 128 bits, as most do: it takes no memory.
// size is the absolute value; ok is false for other results.
func (r *rounder) short(x fixed, shift uint) (size fixed, ok bool) {
	if x.negative() {
		x = x.neg()
	}
	down := int(shift) - r.exponent
	if down < 1 || down >= 4*64 {
		return size, false
	}
	p := mulWords(x, r.words)
	word, bit := down/64, uint(down%64)
	var q [4]uint64
	for i := range 4 - word {
		q[i] = p[i+word] >> bit
		if i+word < 3 {
			q[i] |= p[i+word+1] << (64 - bit) // nothing for bit 0
		}
	}
	// What was shifted out, half of the last bit first.
	word, bit = (down-1)/64, uint((down-1)%64)
	half := p[word]>>bit&1 == 1
	rest := p[word] << (63 - bit) << 1
	for _, lower := range p[:word] {
		rest |= lower
	}
	if half && (rest != 0 || q[0]&1 == 1) {
		carry := uint64(1)
		for i := range q {
			q[i], carry = bits.Add64(q[i], 0, carry)
		}
	}
	size = fixed{hi: q[1], lo: q[0]}
	fits := size.hi < r.most.hi || size.hi == r.most.hi && size.lo <= r.most.lo
	return size, q[2]|q[3] == 0 && fits
}

// putShort writes the residues of what short returned into coefficient at.
func (r *rounder) putShort(at int, size fixed, negative bool) {
	for i, limb := range r.poly.Limbs {
		m := r.basis.Modulus(i)
		limb[at] = m.ReduceWide(size.hi, size.lo)
		if negative {
			limb[at] = m.Neg(limb[at])
		}
	}
}

// put writes the residues of c into coefficient at.
func (r *rounder) put(at int, c *big.Int) error {
	if c.CmpAbs(r.half) > 0 {
		return fmt.Errorf("%w: coefficient %d needs %d bits, the modulus has %d",
			fhe.ErrRange, at, c.BitLen()+1, r.half.BitLen()+1)
	}
	if c.BitLen() > 128 {
		for i, residue := range r.basis.Decompose(c) {
			r.poly.Limbs[i][at] = residue
		}
		return nil
	}
	r.putShort(at, wordsOf(c), c.Sign() < 0)
	return nil
}

// logOf returns log2 of a power of two.
func logOf(n int) int { return bits.Len(uint(n)) - 1 }
