package fhetest

import (
	"math"
	"math/bits"
	"math/cmplx"
)

// embedding converts between the real coefficients of a polynomial and its slots, in floats.
type embedding struct {
	// roots are the powers of exp(pi i / n), where n is the number of coefficients.
	roots []complex128
	// powers has the exponent of the root at which each slot is the polynomial's value.
	powers []int
}

func newEmbedding(n int) embedding {
	e := embedding{roots: make([]complex128, n), powers: make([]int, n/2)}
	for i := range e.roots {
		e.roots[i] = cmplx.Rect(1, math.Pi*float64(i)/float64(n))
	}

	power := 1
	for slot := range e.powers {
		e.powers[slot] = power
		power = power * 5 % (2 * n)
	}

	return e
}

func (e embedding) slots(coeffs []float64) []complex128 {
	values := make([]complex128, len(coeffs))
	for i, c := range coeffs {
		values[i] = complex(c, 0) * e.roots[i]
	}
	values = e.transform(values)

	slots := make([]complex128, len(e.powers))
	for slot, power := range e.powers {
		slots[slot] = values[power/2]
	}

	return slots
}

func (e embedding) coeffs(slots []complex128) []float64 {
	values := make([]complex128, len(e.roots))
	for slot, power := range e.powers {
		values[power/2] = cmplx.Conj(slots[slot])
	}
	values = e.transform(values)

	coeffs := make([]float64, len(values))
	for i, v := range values {
		coeffs[i] = real(v*e.roots[i]) / float64(len(slots))
	}

	return coeffs
}

// transform returns the discrete Fourier transform with positive exponents.
func (e embedding) transform(values []complex128) []complex128 {
	n := len(values)
	out := make([]complex128, n)
	for i, v := range values {
		out[bits.Reverse(uint(i))>>bits.LeadingZeros(uint(n-1))] = v
	}

	for half := 1; half < n; half *= 2 {
		for start := 0; start < n; start += 2 * half {
			for k := range half {
				low, high := out[start+k], out[start+k+half]*e.roots[k*(n/half)]
				out[start+k], out[start+k+half] = low+high, low-high
			}
		}
	}

	return out
}

// rotation returns by how many slots a Galois element rotates to the left, and whether it also
// conjugates them.
func (e embedding) rotation(galois uint64) (by int, conjugates bool) {
	for slot, power := range e.powers {
		if power == int(galois) || 2*len(e.roots)-power == int(galois) {
			return slot, power != int(galois)
		}
	}

	return 0, false
}
