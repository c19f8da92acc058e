package importer

import (
	"fmt"
	"math"
	"math/bits"
	"strconv"
	"strings"
)

func finite(v float64) bool { return math.Abs(v) <= math.MaxFloat64 }

func identical(a, b float64) bool { return a == b || math.IsNaN(a) && math.IsNaN(b) }

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// errorMax stands for an error that is not finite, which JSON cannot represent.
const errorMax = math.MaxFloat32

// distance returns the absolute difference of two numbers, at most [errorMax].
func distance(have, want float64) float64 {
	if d := math.Abs(have - want); d < errorMax {
		return d
	}
	if have == want {
		return 0
	}
	return errorMax
}

// tolerance32 is the relative error up to which an ending reproduces the model's numbers.
const tolerance32 = 1e-5

// rounding bounds the relative error of a feature that a scaler computes with 32-bit constants.
const rounding = 0x1p-22

// shiftFor returns the exponent of the smallest power of two that is at least v.
func shiftFor(v float64) int {
	part, shift := math.Frexp(max(v, 0x1p-20))
	if part == 0.5 {
		shift--
	}
	return shift
}

// bound returns the smallest power of two that is at least v, from 1 to 2^30.
func bound(v float64) int {
	b := 1
	for float64(b) < v && b < 1<<30 {
		b *= 2
	}
	return b
}

// period returns the smallest power of two that is at least length.
func period(length int) int { return 1 << bits.Len(uint(max(length, 1)-1)) }

// roundUp rounds a positive number up to two significant digits.
func roundUp(v float64) float64 {
	switch {
	case v == 0:
		return 0
	case !(v < errorMax):
		return errorMax
	}
	digits, exponent, _ := strings.Cut(strconv.FormatFloat(v, 'e', 9, 64), "e")
	leading, _ := strconv.ParseFloat(digits, 64)
	up, _ := strconv.ParseFloat(fmt.Sprintf("%.1fe%s", math.Ceil(leading*10-1e-6)/10, exponent), 64)
	return up
}

// roundTo removes the floating-point error from a multiple of step.
func roundTo(v, step float64) float64 {
	digits := math.Pow(10, max(0, 2-math.Floor(math.Log10(step))))
	return math.Round(v*digits) / digits
}

// roundStep returns 1, 2 or 5 times a power of ten, 5 to 12 of which make the span.
func roundStep(span float64) float64 {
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
