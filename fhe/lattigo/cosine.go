package lattigo

import (
	"math"
	"math/bits"
	"math/cmplx"
)

// A cosineTransform maps the N slots z of the conjugate-invariant ring to the coefficients
//
//	a_j = 1/N * sum over r of z_r * cos(pi * 5^r * j / 2N).
//
// Write 5^r modulo 4N as 4n+1, and let v_n = z_r. If V is the Fourier transform of v, then a_j and
// a_(N-j) are the real and the imaginary part of exp(i*pi*j/2N) * V_j / N. Since v is real, its
// even and odd entries share one complex transform of length N/2.
//
// The results are the same on every machine, because the roots come from square roots, and every
// product is rounded before it is added.
type cosineTransform struct {
	// roots[s+k] is exp(i*pi*k/s), for each power of two s up to 2N.
	roots []complex128
	// pairs has the slots of v_2m and v_(2m+1), in bit-reversed order of m.
	pairs [][2]int32
}

func newCosineTransform(logN int) *cosineTransform {
	n := 1 << logN
	t := &cosineTransform{roots: make([]complex128, 4*n), pairs: make([][2]int32, n/2)}
	t.roots[1] = 1
	for s, step := 1, 1i; s < 2*n; s *= 2 {
		for k := s; k < 2*s; k++ {
			t.roots[2*k], t.roots[2*k+1] = t.roots[k], times(t.roots[k], step)
		}
		cos := math.Sqrt((1 + real(step)) / 2)
		step = complex(cos, imag(step)/(2*cos))
	}
	for r, power := 0, 1; r < n; r, power = r+1, 5*power%(4*n) {
		t.pairs[bits.Reverse32(uint32(power/8))>>(33-logN)][power/4%2] = int32(r)
	}
	return t
}

// times returns x*y. The conversions rule out fused multiply-add.
func times(x, y complex128) complex128 {
	return complex(float64(real(x)*real(y))-float64(imag(x)*imag(y)),
		float64(real(x)*imag(y))+float64(imag(x)*real(y)))
}

// apply replaces slots by 2N times their coefficients. work has N/2 entries.
func (t *cosineTransform) apply(z []float64, work []complex128) {
	n, half := len(z), len(work)
	for m, pair := range t.pairs {
		// Adding and subtracting 1 removes subnormal numbers, whose products would take longer.
		work[m] = complex(z[pair[0]]+1-1, z[pair[1]]+1-1)
	}
	for s := 1; s < half; s *= 2 {
		roots := t.roots[s : 2*s]
		for at := 0; at < half; at += 2 * s {
			low, high := work[at:][:len(roots)], work[at+s:][:len(roots)]
			for k, w := range roots {
				x, y := low[k], times(high[k], w)
				low[k], high[k] = x+y, x-y
			}
		}
	}
	z[0], z[half] = 2*(real(work[0])+imag(work[0])), math.Sqrt2*(real(work[0])-imag(work[0]))
	for j := 1; j < half; j++ {
		x, y := work[j], cmplx.Conj(work[half-j])
		even, odd := x+y, complex(imag(x-y), real(y-x))
		a := times(even+times(odd, t.roots[half+j]), t.roots[2*n+j])
		z[j], z[n-j] = real(a), imag(a)
	}
}
