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
	// negligible times the function's range.
	tightEnough = 1.03
	negligible  = 0x1p-16
	// evaluationError bounds the rounding in [Series.At], as a part of the series' size.
	evaluationError = 0x1p-38
)

// A Target is a function that a series stands for.
type Target struct {
	// Enclose encloses the function's values on a part of Domain.
	Enclose func(interval.Interval) interval.Interval
	// Domain holds the exact argument, and lies within [-1, 1].
	Domain interval.Interval
	// Drift bounds the distance between the exact argument and the one that the series gets.
	Drift float64
}

// At returns the function's value at the point of its domain that is nearest to t.
func (target Target) At(t float64) float64 {
	return target.Enclose(interval.Point(t).Clamp(target.Domain)).Middle()
}

// A Bound describes how well a series stands for a [Target].
type Bound struct {
	// Range encloses the function's values.
	Range interval.Interval
	// Error bounds the distance between the function at the exact argument and the series at the
	// drifted one. It is not finite if the function is not.
	Error float64
	// FitError estimates the part of Error that would remain without any drift.
	FitError float64
}

// Bound bounds the error of the series by interval arithmetic. It covers [-1, 1] with cells, and
// halves those whose bound is much larger than any error that is known to occur.
func (s Series) Bound(target Target) Bound {
	b := &bounder{series: s, target: target, curvature: s.curvature()}
	b.Range = interval.Point(target.At(0))

	ends := make([]node, firstCells+1)
	for i := range ends {
		ends[i] = b.visit(-1 + 2*float64(i)/firstCells)
	}

	b.slack = negligible * 2 * b.Range.Radius()
	for i := range firstCells {
		b.cover(ends[i], ends[i+1], halvingsMax)
	}

	b.Error += evaluationError * s.size()
	return b.Bound
}

// A node is an argument and the series' value there.
type node struct{ t, value float64 }

type bounder struct {
	Bound

	series    Series
	target    Target
	curvature float64
	// occurs is the largest error at a node, and slack what a cell's bound may exceed it by.
	occurs, slack float64
	halved        int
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
	b.FitError = max(b.FitError, math.Abs(exact.Middle()-value))
	return node{t, value}
}

func (b *bounder) cover(left, right node, halvings int) {
	// Between two nodes, the series leaves their chord by no more than this.
	width := right.t - left.t
	sag := b.curvature * width * width / 8

	chord := interval.Point(left.value).Hull(interval.Point(right.value))
	exact := b.exact(left.t, right.t)
	distance := exact.Distance(chord.Widen(sag))

	loose := distance > tightEnough*b.occurs+b.slack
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
