package interval

import "math"

const (
	// wobble bounds how far a function in floats can run against its trend, as a part of its value.
	// It is twice the largest error of such a function.
	wobble = 0x1p-48
	// halfTurnBelow is less than the distance between two extrema of a wave.
	halfTurnBelow = 3
	// coarseAbove is a size from which floats are too far apart to cut a wave into such parts.
	coarseAbove = 1 << 50
)

// Monotone returns f(a) for a function that only rises or only falls, except in its last bits, and
// whose values lie within limits. The ends keep their signs.
func (a Interval) Monotone(f func(float64) float64, limits Interval) Interval {
	ends := a.Rising(f)
	if a.IsPoint() {
		return ends
	}

	low := ends.Low - wobble*math.Abs(ends.Low)
	high := ends.High + wobble*math.Abs(ends.High)
	return Interval{low, high}.Clamp(limits)
}

// Sin returns the sine.
func (a Interval) Sin() Interval { return a.wave(math.Sin, math.Cos) }

// Cos returns the cosine.
func (a Interval) Cos() Interval {
	return a.wave(math.Cos, func(v float64) float64 { return -math.Sin(v) })
}

// wave finds the extrema of a sine or a cosine by the signs of its slope. Multiples of a rounded π
// would miss them for large arguments.
func (a Interval) wave(f, slope func(float64) float64) Interval {
	full := Interval{-1, 1}
	switch width := a.High - a.Low; {
	case !a.Finite():
		return Undefined()
	case a.IsPoint():
		return Point(f(a.Low))
	case width > 2*math.Pi, a.Magnitude() > coarseAbove:
		return full
	case width > halfTurnBelow:
		left, right := Interval{a.Low, a.Middle()}, Interval{a.Middle(), a.High}
		return left.wave(f, slope).Hull(right.wave(f, slope))
	}

	result := a.Monotone(f, full)
	first, last := slope(a.Low), slope(a.High)
	if first > 0 && last < 0 {
		result.High = 1
	}
	if first < 0 && last > 0 {
		result.Low = -1
	}
	return result
}
