package additive

import (
	"math"
	"slices"
)

const (
	// The curves of a term in one field share stepsMax steps and about pointsMax samples, but each
	// gets at least stepsMin steps.
	stepsMin, stepsMax, pointsMax = 64, 2048, 1 << 19
)

// addSteps adds the tree that tabulates a term's parts in one field, of which it has count.
func (l *lowering) addSteps(t Term, field, count int) {
	f := &l.source.Fields[field]
	worst := 0.0

	l.addTree(t, func(leaf *Node, box []Interval) *Node {
		parts := slices.DeleteFunc(slices.Clone(leaf.Parts), func(p Part) bool {
			return p.Field != field || l.hasDigits(p)
		})
		if len(parts) == 0 {
			return l.leaf(0, leaf)
		}

		centre := 0.0
		for _, p := range parts {
			centre += l.centreOf(p, box[field])
		}
		curve := func(x float64) float64 {
			sum := -centre
			for _, p := range parts {
				sum += p.At(x)
			}
			return sum
		}

		band := box[field].intersect(l.usages[field].reach)
		var s steps
		if values := f.values(band, ExactValuesMax); values != nil {
			s = tabulate(curve, values)
		} else {
			s = approximate(curve, gridOf(band, pointsMax/count), max(stepsMin, stepsMax/count))
		}
		worst = max(worst, s.err)

		children := make([]*Node, len(s.values))
		for i, v := range s.values {
			children[i] = l.leaf(v, leaf)
		}
		return Branch(field, s.cuts, children)
	})

	l.Error += worst
	if worst > 0 && !slices.Contains(l.Curves, f.Name) {
		l.Curves = append(l.Curves, f.Name)
	}
}

// steps is a step function, with its largest difference from a curve.
type steps struct {
	cuts, values []float64
	err          float64
}

// tabulate returns the steps that equal a curve at some ascending numbers.
func tabulate(curve func(float64) float64, numbers []float64) steps {
	var s steps
	for i, x := range numbers {
		if i > 0 {
			s.cuts = append(s.cuts, Below(x))
		}
		s.values = append(s.values, curve(x))
	}
	return s
}

// gridOf returns the ends of a band, and between them the multiples of a power of ten. There are at
// most about count. Cuts at such numbers need the shortest keys.
func gridOf(band Interval, count int) []float64 {
	const countMin = 10 * stepsMin
	power := powerBelow(max((band.High-band.Low)/float64(max(count, countMin)), 1e-200)) + 1
	first := math.Floor(band.Low / math.Pow10(power))

	grid := []float64{band.Low}
	for i := range max(count, countMin) + 2 {
		if x := multipleOf(first+float64(i), power); x > grid[len(grid)-1] && x < band.High {
			grid = append(grid, x)
		}
	}
	return append(grid, band.High)
}

// approximate returns at most limit steps that begin at points of a grid, and that minimise the
// largest difference from a curve.
//
// For a given height, the fewest steps result from extending each until the curve's samples within
// it span more than that height. A bisection finds the smallest height for which they suffice. Each
// step takes the middle of its samples, including the first of the next step, so the error is half
// the height if the curve is monotone between two samples.
func approximate(curve func(float64) float64, grid []float64, limit int) steps {
	samples := make([]float64, len(grid))
	for i, x := range grid {
		samples[i] = curve(x)
	}

	divide := func(height float64) (s steps) {
		span := Interval{samples[0], samples[0]}
		finish := func() {
			s.values = append(s.values, span.Low/2+span.High/2)
			s.err = max(s.err, (span.High-span.Low)/2)
		}

		for i := 1; i < len(samples) && len(s.values) <= limit; i++ {
			next := Interval{min(samples[i-1], samples[i]), max(samples[i-1], samples[i])}
			if wider := span.hull(next); i == 1 || wider.High-wider.Low <= height {
				span = wider
				continue
			}
			finish()
			s.cuts = append(s.cuts, Below(grid[i-1]))
			span = next
		}
		finish()
		return s
	}

	const bisections = 24
	low, high := 0.0, slices.Max(samples)-slices.Min(samples)
	if !(high <= valueMax) {
		return steps{values: []float64{high}}
	}
	for range bisections {
		if middle := (low + high) / 2; len(divide(middle).values) <= limit {
			high = middle
		} else {
			low = middle
		}
	}

	// The margin covers an extreme value between two samples.
	const margin = 1.02
	s := divide(high)
	s.err *= margin
	return s
}
