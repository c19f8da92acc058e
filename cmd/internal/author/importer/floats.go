package importer

import (
	"math"
	"strconv"
)

func before(v float32) float32 { return math.Nextafter32(v, float32(math.Inf(-1))) }

func after(v float32) float32 { return math.Nextafter32(v, float32(math.Inf(1))) }

// writable moves a threshold to where a recipe can hold both it and the number after it.
func writable(v float32) float32 { return min(max(v, -math.MaxFloat32), before(math.MaxFloat32)) }

// narrow returns the float32 that stands for a 64-bit threshold in trees without ranks. Numbers of
// up to six digits are above the result, once they are rounded, exactly if they are above t.
func narrow(t float64) float32 {
	v := writable(float32(t))
	if shortest(v) > t {
		return writable(before(v))
	}
	return v
}

// widen returns the threshold t' for which x > t' if float32(x) > t.
func widen(t float32) float64 {
	middle := (float64(t) + float64(after(t))) / 2
	if float32(middle) > t {
		return math.Nextafter(middle, math.Inf(-1))
	}
	return middle
}

// shortest returns the number with the fewest digits that rounds to v.
func shortest(v float32) float64 {
	x, _ := strconv.ParseFloat(strconv.FormatFloat(float64(v), 'g', -1, 32), 64)
	return x
}
