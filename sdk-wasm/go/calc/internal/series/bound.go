package series

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

const (
	// firstCells is the number of equal cells into which [-1, 1] is cut at first.
	firstCells = 2048
	// halvingsMax limits how often a cell is halved, and cellsMax how many are halved in all.
	halvingsMax = 16
	cellsMax    = 1 << 17
	// A cell is not halved if its bound is within tightEnough times an error that really occurs, plus
	// negligible times the function's range. Where the slope is known, each halving gains two bits
	// instead of one, so negligibleBySlope can be reached with as few cells.
	tightEnough       = 1.03
	negligible        = 0x1p-16
	negligibleBySlope = 0x1p-24
	// evaluationError bounds the rounding in [Series.At], as a part of the series' size.
	evaluationError = 0x1p-38
)

// A Target is a function that a series stands for.
type Target struct {
	// Enclose encloses the function's values on a part of Domain.
	Enclose func(interval.Interval) interval.Interval
	// Slope encloses the difference quotients there of a function that is within rounding of that
	// one. It may be nil, and its results need not be finite.
	Slope func(interval.Interval) (slope interval.Interval, rounding float64)
	// Domain holds the exact argument, and lies within [-1, 1].
	Domain interval.Interval
	// Drift bounds the distance between the exact argument and the one that the series gets.
	Drift float64
}

// At returns the function's value at the point of its domain that is nearest to t.
func (target Target) At(t float64) float64 {
	return target.Enclose(interval.Point(t).Clamp(target.Domain)).Middle()
}

// OwnError estimates the error that a series of some degree would have without any drift. Drift
// leaves room around the domain, and no higher degree removes the corners at its ends.
func (target Target) OwnError(degree int) float64 {
	middle, radius := target.Domain.Middle(), target.Domain.Radius()
	_, own := Fit(func(t float64) float64 { return target.At(middle + radius*t) }, degree)
	return own
}

// A Bound describes how well a series stands for a [Target].
type Bound struct {
	// Range encloses the function's values.
	Range interval.Interval
	// Error bounds the distance between the function at the exact argument and the series at the
	// drifted one. It is not finite if the function is not.
	Error float64
}

// Bound bounds the error of the series by interval arithmetic. It covers [-1, 1] with cells, and
// halves those whose bound is much larger than any error that is known to occur.
func (s Series) Bound(target Target) Bound {
	b := &bounder{series: s, target: target, curvature: s.curvature()}
	b.evaluation = evaluationError * s.Size()
	b.Range = interval.Point(target.At(0))

	ends := make([]node, firstCells+1)
	for i := range ends {
		ends[i] = b.visit(-1 + 2*float64(i)/firstCells)
	}

	b.span = 2 * b.Range.Radius()
	for i := range firstCells {
		b.cover(ends[i], ends[i+1], halvingsMax)
	}

	b.Error += b.evaluation
	return b.Bound
}

// A node is an argument, the series' value there, and a bound on its error.
type node struct{ t, value, distance float64 }

type bounder struct {
	Bound

	series    Series
	target    Target
	curvature curvature
	// evaluation bounds the rounding of a value of the series.
	evaluation float64
	// occurs is the largest error at a node, and span the width of the function's range.
	occurs, span float64
	halved       int
}

// exact encloses the function at all exact arguments that can drift into a cell.
func (b *bounder) exact(low, high float64) interval.Interval {
	cell := interval.Interval{Low: low, High: high}
	return b.target.Enclose(cell.Widen(b.target.Drift).Clamp(b.target.Domain))
}

// visit evaluates the series at an argument, and notes its error there.
func (b *bounder) visit(t float64) node {
	value := b.series.At(t)
	exact := b.exact(t, t)
	distance := exact.Distance(interval.Point(value))

	b.Range = b.Range.Hull(exact)
	b.occurs = max(b.occurs, distance)
	return node{t, value, distance}
}

func (b *bounder) cover(left, right node, halvings int) {
	// Between two nodes, the series leaves their chord by no more than this.
	width := right.t - left.t
	sag := b.curvature.between(left.t, right.t) * width * width / 8

	chord := interval.Point(left.value).Hull(interval.Point(right.value))
	exact := b.exact(left.t, right.t)
	distance := exact.Distance(chord.Widen(sag))

	slack := negligible * b.span
	if bound, rounding := b.bySlope(left, right); bound <= math.MaxFloat64 {
		distance = min(distance, bound)

		// No halving removes the rounding.
		slack = min(slack, negligibleBySlope*b.span+4*rounding)
	}

	loose := distance > tightEnough*b.occurs+slack
	if loose && halvings > 0 && b.halved < cellsMax {
		b.halved++
		middle := b.visit(left.t + width/2)
		b.cover(left, middle, halvings-1)
		b.cover(middle, right, halvings-1)
		return
	}

	b.Range = b.Range.Hull(exact)
	b.Error = max(b.Error, distance)
}

// bySlope bounds the error in a cell by that at its ends, and by how far the slopes of function and
// series can differ. Unlike the distance of their ranges, that shrinks with the square of the
// width. It also returns the function's rounding. The bound is not finite if the slope is unknown.
func (b *bounder) bySlope(left, right node) (bound, rounding float64) {
	if b.target.Slope == nil {
		return math.Inf(1), 0
	}

	cell := interval.Interval{Low: left.t, High: right.t}.Widen(b.target.Drift)
	slope, rounding := b.target.Slope(cell.Clamp(b.target.Domain))
	if !b.target.Domain.Contains(cell) { // The function is constant beyond its domain.
		slope = slope.Hull(interval.Point(0))
	}

	width := right.t - left.t
	chord := interval.Point((right.value - left.value) / width)
	bend := b.curvature.between(left.t, right.t) * width / 2
	steepest := slope.Distance(chord.Widen(bend))

	// For each drift, the error stays below two lines that rise that steeply from the ends.
	bound = (left.distance + right.distance + steepest*width) / 2

	// The function rounds once at an end, and once within the cell. The chord has rounded ends too.
	return bound + 2*rounding + b.evaluation, rounding
}
