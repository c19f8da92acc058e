package num

import (
	"math"
	"strconv"
)

// Before returns the largest float32 below v.
func Before(v float32) float32 { return math.Nextafter32(v, float32(math.Inf(-1))) }

// After returns the smallest float32 above v.
func After(v float32) float32 { return math.Nextafter32(v, float32(math.Inf(1))) }

// Writable moves a threshold to where a recipe can hold both it and the number after it.
func Writable(v float32) float32 { return min(max(v, -math.MaxFloat32), Before(math.MaxFloat32)) }

// Narrow returns the float32 that stands for a 64-bit threshold in trees without ranks. Numbers of
// up to six digits are above the result, once they are rounded, exactly if they are above t.
func Narrow(t float64) float32 {
	v := Writable(float32(t))
	if Shortest(v) > t {
		return Writable(Before(v))
	}
	return v
}

// Widen returns the threshold t' for which x > t' if float32(x) > t.
func Widen(t float32) float64 {
	middle := (float64(t) + float64(After(t))) / 2
	if float32(middle) > t {
		return math.Nextafter(middle, math.Inf(-1))
	}
	return middle
}

// Shortest returns the number with the fewest digits that rounds to v.
func Shortest(v float32) float64 {
	x, _ := strconv.ParseFloat(strconv.FormatFloat(float64(v), 'g', -1, 32), 64)
	return x
}
