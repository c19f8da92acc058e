// Package cosine computes tables of cosines with integers, so that all machines get the same.
package cosine

import (
	"math/big"
	"math/bits"
)

// Table returns cos(πk/2p) for k below 4p, rounded down to frac fractional bits. p must be a power
// of two.
func Table(p, frac int) []int64 {
	const precision = 128
	one := new(big.Int).Lsh(big.NewInt(1), precision)
	first := new(big.Int) // cos(π/2), and then the cosine of half the angle
	for range bits.TrailingZeros(uint(p)) {
		first.Sqrt(first.Lsh(first.Add(first, one), precision-1))
	}
	out, previous, current := make([]int64, 4*p), first, one
	for k := range out {
		out[k] = new(big.Int).Rsh(current, uint(precision-frac)).Int64()
		next := new(big.Int).Mul(first, current)
		previous, current = current, next.Sub(next.Rsh(next, precision-1), previous)
	}
	return out
}
