package ledger

import (
	"math/bits"
	"slices"
)

// Split shares an amount by weights. Each part is rounded down; the rest goes, one micro-unit each,
// to the largest remainders, with ties going to the earlier part. The parts add up to the amount,
// unless all weights are 0: then they are 0.
func Split(amount uint64, weights []uint32) []uint64 {
	parts := make([]uint64, len(weights))
	var sum uint64
	for _, w := range weights {
		sum += uint64(w)
	}
	if sum == 0 {
		return parts
	}
	left := amount
	remainders := make([]uint64, len(weights))
	order := make([]int, len(weights))
	for i, w := range weights {
		high, low := bits.Mul64(amount, uint64(w))
		parts[i], remainders[i] = bits.Div64(high, low, sum)
		left -= parts[i]
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int {
		switch {
		case remainders[i] > remainders[j]:
			return -1
		case remainders[i] < remainders[j]:
			return 1
		}
		return 0
	})
	for _, i := range order[:left] {
		parts[i]++
	}
	return parts
}
