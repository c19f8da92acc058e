package num

import (
	"fmt"
	"math"
	"math/bits"
	"strconv"
	"strings"
)

// Finite reports whether v is neither infinite nor NaN.
func Finite(v float64) bool { return math.Abs(v) <= math.MaxFloat64 }

// Identical reports whether two numbers are equal, or both NaN.
func Identical(a, b float64) bool { return a == b || math.IsNaN(a) && math.IsNaN(b) }

// Bit returns 1 for true, and 0 for false.
func Bit(b bool) int {
	if b {
		return 1
	}
	return 0
}

// ErrorMax stands for an error that is not finite, which JSON cannot represent.
const ErrorMax = math.MaxFloat32

// Distance returns the absolute difference of two numbers, at most [ErrorMax].
func Distance(have, want float64) float64 {
	if d := math.Abs(have - want); d < ErrorMax {
		return d
	}
	if have == want {
		return 0
	}
	return ErrorMax
}

// Tolerance is the relative error up to which a result counts as equal to the model's own.
const Tolerance = 1e-5

// Rounding bounds the relative error of a feature that a scaler computes with 32-bit constants.
const Rounding = 0x1p-22

// ShiftFor returns the exponent of the smallest power of two that is at least v.
func ShiftFor(v float64) int {
	part, shift := math.Frexp(max(v, 0x1p-20))
	if part == 0.5 {
		shift--
	}
	return shift
}

// Bound returns the smallest power of two that is at least v, from 1 to 2^30.
func Bound(v float64) int {
	b := 1
	for float64(b) < v && b < 1<<30 {
		b *= 2
	}
	return b
}

// Period returns the smallest power of two that is at least length.
func Period(length int) int { return 1 << bits.Len(uint(max(length, 1)-1)) }

// RoundUp rounds a positive number up to two significant digits.
func RoundUp(v float64) float64 {
	switch {
	case v == 0:
		return 0
	case !(v < ErrorMax):
		return ErrorMax
	}

	digits, exponent, _ := strings.Cut(strconv.FormatFloat(v, 'e', 9, 64), "e")
	leading, _ := strconv.ParseFloat(digits, 64)
	up, _ := strconv.ParseFloat(fmt.Sprintf("%.1fe%s", math.Ceil(leading*10-1e-6)/10, exponent), 64)
	return up
}

// RoundTo removes the floating-point error from a multiple of step.
func RoundTo(v, step float64) float64 {
	digits := math.Pow(10, max(0, 2-math.Floor(math.Log10(step))))
	return math.Round(v*digits) / digits
}

// RoundStep returns 1, 2 or 5 times a power of ten, 5 to 12 of which make the span.
func RoundStep(span float64) float64 {
	if span == 0 {
		return 1
	}

	step := math.Pow(10, math.Floor(math.Log10(span))-1)
	for _, more := range []float64{2, 2.5, 2} {
		if span/step <= 12 {
			break
		}
		step *= more
	}

	return step
}
