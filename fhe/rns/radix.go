package rns

import (
	"fmt"
	"math/big"
	"math/bits"
	"slices"
)

// radixStretch is the number of coefficients that a [Radix] converts at a time. Their digits and
// words fit the nearest cache.
const radixStretch = 256

// A Radix converts limbs to the centred integers that [Basis.ReconstructPoly] returns, in machine
// words. It follows Garner: digit i has the weight of the product of the primes before prime i.
// A Radix is immutable and safe for concurrent use.
//
// Its methods take one limb of reduced residues for each prime. All limbs and results must have the
// same length.
type Radix struct {
	moduli []Modulus
	// inverses[i][k] is the inverse of prime k modulo prime i, for k < i.
	inverses [][]uint64
}

// NewRadix returns the Radix of some moduli, in their order. It returns [ErrBasis] if there is none
// or one is there twice.
func NewRadix(moduli []Modulus) (*Radix, error) {
	if len(moduli) == 0 {
		return nil, fmt.Errorf("%w: no primes", ErrBasis)
	}

	r := &Radix{moduli: slices.Clone(moduli), inverses: make([][]uint64, len(moduli))}
	for i, m := range moduli {
		for _, earlier := range moduli[:i] {
			inverse, err := m.Inv(earlier.q)
			if err != nil {
				return nil, fmt.Errorf("%w: %d is there twice", ErrBasis, m.q)
			}
			r.inverses[i] = append(r.inverses[i], inverse)
		}
	}
	return r, nil
}

// First returns the Radix of the first count primes.
func (r *Radix) First(count int) *Radix {
	return &Radix{moduli: r.moduli[:count], inverses: r.inverses[:count]}
}

// Weight returns the product of the first count primes, which is the weight of the next digit.
func (r *Radix) Weight(count int) *big.Int {
	weight := big.NewInt(1)
	for _, m := range r.moduli[:count] {
		weight.Mul(weight, new(big.Int).SetUint64(m.q))
	}
	return weight
}

// Digits writes the digits of the integers, one polynomial for each prime. A digit is less than
// half of its prime in absolute value.
func (r *Radix) Digits(out [][]int64, limbs [][]uint64) {
	digits := make([][radixStretch]uint64, len(r.moduli))
	for from := 0; from < len(limbs[0]); from += radixStretch {
		to := min(from+radixStretch, len(limbs[0]))
		r.raisedDigits(digits, limbs, from, to)

		for i, m := range r.moduli {
			for at, digit := range digits[i][:to-from] {
				out[i][from+at] = int64(digit - m.q/2)
			}
		}
	}
}

// Parts writes the integers as balanced parts in base 2^width, the lowest first. All but the last
// are in [-2^(width-1), 2^(width-1)), and width is below 64. It reports whether the rest of every
// integer fits the last part.
func (r *Radix) Parts(out [][]int64, limbs [][]uint64, width int) bool {
	last := len(out) - 1
	offset := r.partsOffset(last, width)
	digits := make([][radixStretch]uint64, len(r.moduli))
	words := make([][radixStretch]uint64, len(offset))

	fits := true
	for from := 0; from < len(limbs[0]); from += radixStretch {
		to := min(from+radixStretch, len(limbs[0]))
		r.raisedDigits(digits, limbs, from, to)
		r.join(words, digits)
		addConstant(words, offset)

		for k, part := range out[:last] {
			readPart(part[from:to], words, k*width, width)
		}
		fits = readRest(out[last][from:to], words, last*width) && fits
	}
	return fits
}

// raisedDigits computes the digits of some of the integers plus (Q-1)/2. These sums are never
// negative, and each of their digits is the centred one plus half of its prime.
func (r *Radix) raisedDigits(digits [][radixStretch]uint64, limbs [][]uint64, from, to int) {
	for i, m := range r.moduli {
		own := &digits[i]
		for at, residue := range limbs[i][from:to] {
			own[at] = m.Add(residue, m.q/2)
		}

		for k, inverse := range r.inverses[i] {
			// This multiple of the prime exceeds the earlier digit, so that no difference is negative.
			multiple := (r.moduli[k].q/m.q + 1) * m.q
			companion := m.Shoup(inverse)
			for at, earlier := range &digits[k] {
				own[at] = m.MulShoup(own[at]+multiple-earlier, inverse, companion)
			}
		}
	}
}

// join converts digits to 64-bit words, the lowest first, by Horner's rule. It overwrites digits.
func (r *Radix) join(words, digits [][radixStretch]uint64) {
	top := len(r.moduli) - 1
	words[0] = digits[top]
	used, width := 1, bits.Len64(r.moduli[top].q)

	for i := top - 1; i >= 0; i-- {
		q, carries := r.moduli[i].q, &digits[i]
		for k := range used {
			word := &words[k]
			for at, carry := range carries {
				high, low := bits.Mul64(word[at], q)
				low, over := bits.Add64(low, carry, 0)
				word[at], carries[at] = low, high+over
			}
		}

		width += bits.Len64(q)
		if width > 64*used {
			words[used] = *carries
			used++
		}
	}
	clear(words[used:])
}

// partsOffset returns the constant that turns the result of [Radix.join] into the integer plus half
// the base in each of its lower parts, which can then be read without carries. The constant is in
// two's complement, with enough words for the sum and for [readRest].
func (r *Radix) partsOffset(lower, width int) []uint64 {
	offset := new(big.Int)
	for k := range lower {
		offset.SetBit(offset, (k+1)*width-1, 1)
	}
	half := r.Weight(len(r.moduli))
	offset.Sub(offset, half.Rsh(half, 1))

	total := 0
	for _, m := range r.moduli {
		total += bits.Len64(m.q)
	}
	words := make([]uint64, max(total/64+1, lower*width/64+2))
	mask := new(big.Int).SetUint64(1<<64 - 1)
	for k := range words {
		words[k] = new(big.Int).And(offset, mask).Uint64()
		offset.Rsh(offset, 64)
	}
	return words
}

// addConstant adds one number to all numbers of a stretch, and drops the last carry.
func addConstant(words [][radixStretch]uint64, constant []uint64) {
	var carries [radixStretch]uint64
	for k, c := range constant {
		word := &words[k]
		for at, carry := range &carries {
			word[at], carries[at] = bits.Add64(word[at], c, carry)
		}
	}
}

// readPart reads width bits from the bit first on, and takes half their range off.
func readPart(out []int64, words [][radixStretch]uint64, first, width int) {
	low, high := words[first/64][:len(out)], words[first/64+1][:len(out)]
	shift, half := uint(first)%64, int64(1)<<(width-1)
	for at := range out {
		out[at] = int64(low[at]>>shift|high[at]<<1<<(63-shift))&(2*half-1) - half
	}
}

// readRest reads the signed numbers from the bit first on, and reports whether they fit 64 bits.
func readRest(out []int64, words [][radixStretch]uint64, first int) bool {
	low, high := words[first/64][:len(out)], words[first/64+1][:len(out)]
	shift, lost := uint(first)%64, int64(0)
	for at := range out {
		out[at] = int64(low[at]>>shift | high[at]<<1<<(63-shift))
		lost |= int64(high[at])>>shift ^ out[at]>>63
	}

	for k := first/64 + 2; k < len(words); k++ {
		for at, word := range words[k][:len(out)] {
			lost |= int64(word) ^ out[at]>>63
		}
	}
	return lost == 0
}
