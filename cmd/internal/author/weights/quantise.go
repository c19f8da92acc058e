package weights

import (
	"encoding/binary"
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/cores"
)

const (
	// scaleMin is the smallest scale of a row, and weightMax the largest magnitude of a weight. The
	// executor flushes smaller numbers to zero and clamps larger ones.
	scaleMin  = 0x1p-30
	weightMax = 0x1p30
	// unbounded is the bound on the rows of a lookup table.
	unbounded = math.MaxInt64
)

// quantiseRows returns the rows8 form of a matrix with cols columns, in which no row has a squared
// length above bound.
func quantiseRows(pool *cores.Pool, matrix []float32, cols int, bound int64) []byte {
	rows := len(matrix) / cols
	out := make([]byte, len(matrix)+4*rows)
	scratch := make([][]float32, pool.Cores())
	pool.EachSeat(rows, func(seat, i int) {
		if scratch[seat] == nil {
			scratch[seat] = make([]float32, cols)
		}
		row, quantised := matrix[i*cols:][:cols], out[i*cols:][:cols]
		scale := smallestScale(row, bound, scratch[seat])
		for j, w := range row {
			quantised[j] = byte(quantise(w, scale))
		}
		binary.LittleEndian.PutUint32(out[len(matrix)+4*i:], math.Float32bits(scale))
	})
	return out
}

// quantise returns w/scale rounded to the nearest integer, ties to even. The quotient must be below
// 2^22 in magnitude.
func quantise(w, scale float32) int64 {
	// The sum lies where consecutive float32 values are consecutive integers.
	const shift, shiftBits = 0x1.8p23, 0x4b400000
	return int64(math.Float32bits(float32(w/scale)+shift)) - shiftBits
}

// squaredLength returns the squared length of a row after quantisation.
func squaredLength(row []float32, scale float32) int64 {
	sum := int64(0)
	for _, w := range row {
		q := quantise(w, scale)
		sum += q * q
	}
	return sum
}

// smallestScale returns the smallest scale that maps the largest weight of a row to at most 127 and
// gives the row a squared length of at most bound. Scratch has room for the row.
//
// The length never grows with the scale, and positive floats are ordered like their bits, so this
// is a binary search over the bits.
func smallestScale(row []float32, bound int64, scratch []float32) float32 {
	least := max(peak(row)/math.MaxInt8, scaleMin)
	if bound == unbounded || squaredLength(row, least) <= bound {
		return least
	}
	lo, hi := bracket(row, bound, math.Float32bits(least))
	for hi-lo > 1 {
		// Weights that round alike at both ends do so in between, and leave the search.
		open := scratch[:0]
		for _, w := range row {
			if q := quantise(w, math.Float32frombits(hi)); q == quantise(w, math.Float32frombits(lo)) {
				bound -= q * q
			} else {
				open = append(open, w)
			}
		}
		row = open
		if mid := lo + (hi-lo)/2; squaredLength(row, math.Float32frombits(mid)) <= bound {
			hi = mid
		} else {
			lo = mid
		}
	}
	return math.Float32frombits(hi)
}

// bracket returns the bits of two nearby scales, of which only hi keeps the row within the bound.
// The scale with the bits least is known to be too small.
func bracket(row []float32, bound int64, least uint32) (lo, hi uint32) {
	fits := func(bits uint32) bool { return squaredLength(row, math.Float32frombits(bits)) <= bound }
	sum := 0.0
	for _, w := range row {
		sum += float64(float64(w) * float64(w))
	}
	// The search starts at the scale that would be exact without rounding.
	guess := max(least, math.Float32bits(float32(math.Sqrt(sum/float64(bound)))))
	step := uint32(1 << 13)
	if fits(guess) {
		for hi = guess; hi-least > step && fits(hi-step); step *= 2 {
			hi -= step
		}
		return hi - min(step, hi-least), hi
	}
	for lo = guess; !fits(lo + step); step *= 2 {
		lo += step
	}
	return lo, lo + step
}

// quantiseFixed returns numbers as little-endian int32 values with as many fractional bits as fit.
func quantiseFixed(numbers []float32) (out []byte, frac int) {
	_, exponent := math.Frexp(float64(peak(numbers)))
	frac = min(31-exponent, abi.FracBitsMax)
	out = make([]byte, 0, 4*len(numbers))
	for _, w := range numbers {
		mantissa := int32(math.RoundToEven(math.Ldexp(float64(w), frac)))
		out = binary.LittleEndian.AppendUint32(out, uint32(mantissa))
	}
	return out, frac
}

// peak returns the largest magnitude among finite numbers.
func peak(numbers []float32) float32 {
	bits := uint32(0)
	for _, w := range numbers {
		bits = max(bits, math.Float32bits(w)&^(1<<31))
	}
	return math.Float32frombits(bits)
}
