// Package interval encloses the results of operations on 64-bit floats.
//
// Rounding is monotone, so the ends of a result enclose what the same operation gives for any
// numbers of the operands, and a [Point] gives exactly that result. A result that may be undefined
// is not [Interval.Finite].
package interval

import (
	"math"
	"strconv"
)

// An Interval holds all numbers from Low to High.
type Interval struct{ Low, High float64 }

// Point returns the interval of one number.
func Point(v float64) Interval { return Interval{v, v} }

// Points returns the interval of each number.
func Points(values []float64) []Interval {
	points := make([]Interval, len(values))
	for i, v := range values {
		points[i] = Point(v)
	}
	return points
}

// Undefined returns the result of an operation outside its domain.
func Undefined() Interval { return Point(math.NaN()) }

// Finite reports whether both ends and their distance are finite.
func (a Interval) Finite() bool { return a.High-a.Low <= math.MaxFloat64 }

// IsPoint reports whether the interval holds only one number.
func (a Interval) IsPoint() bool { return a.Low == a.High }

// Contains reports whether b lies within a.
func (a Interval) Contains(b Interval) bool { return a.Low <= b.Low && b.High <= a.High }

// Magnitude returns the largest absolute value.
func (a Interval) Magnitude() float64 { return higher(-a.Low, a.High) }

// Radius returns half of the width.
func (a Interval) Radius() float64 { return (a.High - a.Low) / 2 }

// Middle returns the centre.
func (a Interval) Middle() float64 { return a.Low + a.Radius() }

// Distance returns the largest difference between a number of a and one of b.
func (a Interval) Distance(b Interval) float64 { return higher(a.High-b.Low, b.High-a.Low) }

// Widen moves both ends outwards.
func (a Interval) Widen(by float64) Interval { return Interval{a.Low - by, a.High + by} }

// Hull returns the smallest interval that contains a and b.
func (a Interval) Hull(b Interval) Interval {
	return Interval{lower(a.Low, b.Low), higher(a.High, b.High)}
}

// Clamp moves every number to the nearest one within limits.
func (a Interval) Clamp(limits Interval) Interval {
	return a.Max(Point(limits.Low)).Min(Point(limits.High))
}

// WholePart moves both ends inwards to whole numbers. The interval must contain one.
func (a Interval) WholePart() Interval { return Interval{math.Ceil(a.Low), math.Floor(a.High)} }

// Add returns a + b.
func (a Interval) Add(b Interval) Interval { return Interval{a.Low + b.Low, a.High + b.High} }

// Sub returns a - b.
func (a Interval) Sub(b Interval) Interval { return Interval{a.Low - b.High, a.High - b.Low} }

// Mul returns a * b.
func (a Interval) Mul(b Interval) Interval {
	return span(a.Low*b.Low, a.Low*b.High, a.High*b.Low, a.High*b.High)
}

// Div returns a / b.
func (a Interval) Div(b Interval) Interval {
	if b.Contains(Point(0)) {
		return Undefined()
	}
	return span(a.Low/b.Low, a.Low/b.High, a.High/b.Low, a.High/b.High)
}

// Max returns the larger of a and b.
func (a Interval) Max(b Interval) Interval {
	return Interval{higher(a.Low, b.Low), higher(a.High, b.High)}
}

// Min returns the smaller of a and b.
func (a Interval) Min(b Interval) Interval {
	return Interval{lower(a.Low, b.Low), lower(a.High, b.High)}
}

// Abs returns the absolute value.
func (a Interval) Abs() Interval { return Interval{max(a.Low, -a.High, 0), a.Magnitude()} }

// Square returns a * a, which unlike the result of Mul is never negative.
func (a Interval) Square() Interval {
	size := a.Abs()
	return size.Mul(size)
}

// Pow returns a to the power b. A negative base needs a single, whole exponent.
func (a Interval) Pow(b Interval) Interval {
	whole := b.IsPoint() && b.Low == math.Trunc(b.Low)
	if a.Low < 0 && !whole {
		return Undefined()
	}

	result := span(math.Pow(a.Low, b.Low), math.Pow(a.Low, b.High), math.Pow(a.High, b.Low),
		math.Pow(a.High, b.High))
	if a.Low < 0 && a.High >= 0 {
		return result.Hull(Point(math.Pow(0, b.Low)))
	}
	return result
}

// Rising returns f(a) for a function that never falls, or never rises.
func (a Interval) Rising(f func(float64) float64) Interval {
	low := f(a.Low)
	if a.IsPoint() {
		return Point(low)
	}
	return Point(low).Hull(Point(f(a.High)))
}

// Sampled estimates f(a) from the ends of that many equal steps. It misses whatever is narrower
// than a step.
func (a Interval) Sampled(f func(float64) float64, steps int) Interval {
	current := f(a.Low)
	result := Point(current)
	if a.IsPoint() {
		return result
	}

	// Kinks and poles are usually at zero.
	if a.Contains(Point(0)) {
		result = result.Hull(Point(f(0)))
	}

	previous := current
	for i := 1; i <= steps; i++ {
		next := f(min(a.Low+(a.High-a.Low)*float64(i)/float64(steps), a.High))
		result = result.Hull(Point(next))
		if i > 1 {
			result = result.Hull(Point(peak(previous, current, next)))
		}
		previous, current = current, next
	}
	return result
}

// peak allows for a function that turns between three successive samples. It returns a value beyond
// the turn, or the middle sample if there is none.
func peak(previous, current, next float64) float64 {
	rise, fall := current-previous, current-next
	bend := rise + fall

	// The parabola through the samples turns at this many steps from the middle one. A turn right at
	// an end needs no allowance, which keeps the square of a number from 0 on from becoming negative.
	turn := (rise - fall) / (2 * bend)
	switch {
	case !(math.Abs(turn) < 1-0x1p-20):
		return current
	case bend > 0:
		return max(previous, current, next) + bend/2
	default:
		return min(previous, current, next) + bend/2
	}
}

// String returns "1 to 10", or the number of a point.
func (a Interval) String() string {
	if a.IsPoint() {
		return Text(a.Low)
	}
	return Text(a.Low) + " to " + Text(a.High)
}

// Text formats a number for a message.
func Text(v float64) string { return strconv.FormatFloat(v+0, 'g', 9, 64) }

func span(a, b, c, d float64) Interval {
	return Interval{lower(lower(a, b), lower(c, d)), higher(higher(a, b), higher(c, d))}
}

// lower is min, which in WebAssembly is a slow call. Only zeros and NaN need that.
func lower(a, b float64) float64 {
	if a < b || a == b && a != 0 {
		return a
	}
	if b < a {
		return b
	}
	return min(a, b)
}

// higher is the same for max.
func higher(a, b float64) float64 {
	if a > b || a == b && a != 0 {
		return a
	}
	if b > a {
		return b
	}
	return max(a, b)
}
