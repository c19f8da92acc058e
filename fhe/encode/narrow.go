package encode

import (
	"fmt"
	"math/big"
	"math/bits"
	"sync"

	"github.com/cerberus-host/cerberus/fhe"
)

const (
	// narrowRootBits is the number of fractional bits of a root in the narrow transform.
	narrowRootBits = 62
	// narrowValueBits is the width to which the largest part of an input is shifted. The difference
	// of two complex values then has parts below 2^62, and can be doubled.
	narrowValueBits = 60
)

// complexWord is a complex number in 64-bit fixed point.
type complexWord struct{ re, im int64 }

// stageRoots caches the factors of one stage of the narrow transform.
type stageRoots struct {
	once  sync.Once
	roots []complexWord
}

// narrow encodes a constant with [fhe.PlanConstant.Narrow].
func (e *Encoder) narrow(p *fhe.Params, c fhe.PlanConstant, values []int64) (fhe.Poly, error) {
	_, length := c.Shape(p)
	if c.Period < 1 || p.Slots()%c.Period != 0 || len(values) != length || c.Scale.IsZero() ||
		p.Invariant() && length > 1 {
		return fhe.Poly{}, fmt.Errorf("%w: a narrow constant of %d values with period %d", fhe.ErrRange,
			len(values), c.Period)
	}
	all := uint64(0)
	for _, v := range values {
		all |= magnitude(v)
	}
	shift := narrowValueBits - bits.Len64(all)
	up, down := uint(max(shift, 0)), uint(max(-shift, 0))
	z := make([]complexWord, c.Period)
	for i := range z {
		if length == c.Period {
			z[i].re = values[i] << up >> down
		} else {
			z[i] = complexWord{values[2*i] << up >> down, values[2*i+1] << up >> down}
		}
	}
	e.toCoefficients(z)

	// The scale is factor * 2^(exponent-63), and mulHigh divides by 2^64.
	mantissa := new(big.Float)
	exponent := c.Scale.Float().MantExp(mantissa)
	factor, _ := mantissa.SetMantExp(mantissa, 63).Int64()
	drop := shift + c.Frac - exponent - 1
	if drop < 1 {
		return fhe.Poly{}, fmt.Errorf("%w: values too large for a narrow constant", fhe.ErrRange)
	}
	round := func(v int64) uint64 { return uint64((mulHigh(v, factor)>>(drop-1) + 1) >> 1) }
	out, width := fhe.NewPoly(length, 1), logOf(c.Period)
	for i, v := range z {
		k := reverse(i, width)
		if out.Limbs[0][k] = round(v.re); length > c.Period {
			out.Limbs[0][c.Period+k] = round(v.im)
		}
	}
	return out, nil
}

// toCoefficients replaces p slots by the numbers c_k + i c_(p+k), in bit-reversed order of k. Each
// stage halves its values, and adds less than three units to their error.
func (e *Encoder) toCoefficients(z []complexWord) {
	for size := len(z); size > 1; size /= 2 {
		roots := e.rootsOfStage(size)
		for at := 0; at < len(z); at += size {
			low, high := z[at:][:len(roots)], z[at+len(roots):][:len(roots)]
			for j, w := range roots {
				x, y := low[j], high[j]
				re, im := (x.re-y.re)<<1, (x.im-y.im)<<1
				low[j] = complexWord{(x.re + y.re) >> 1, (x.im + y.im) >> 1}
				high[j] = complexWord{
					mulHigh(re, w.re) - mulHigh(im, w.im), mulHigh(re, w.im) + mulHigh(im, w.re),
				}
			}
		}
	}
}

// rootsOfStage returns exp(-2*pi*i * 5^j / (4*size)) for j below size/2.
func (e *Encoder) rootsOfStage(size int) []complexWord {
	s := &e.stages[logOf(size)]
	s.once.Do(func() {
		const unused = rootBits - 64 - narrowRootBits
		cosines := e.cosines(size)
		for power := 1; len(s.roots) < size/2; power = power * 5 % (4 * size) {
			w := unitRoot(cosines, power%(2*size))
			if power >= 2*size {
				w = complexFixed{w.re.neg(), w.im.neg()}
			}
			s.roots = append(s.roots, complexWord{int64(w.re.hi) >> unused, int64(w.im.hi) >> unused})
		}
	})
	return s.roots
}

// mulHigh returns a*b / 2^64, rounded down.
func mulHigh(a, b int64) int64 {
	hi, _ := bits.Mul64(uint64(a), uint64(b))
	return int64(hi) - a>>63&b - b>>63&a
}
