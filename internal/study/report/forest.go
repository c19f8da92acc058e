package report

import (
	"math"
	"strconv"

	"github.com/cerberus-host/cerberus/internal/study"
)

// A forest is a forest plot. Its positions run from 0 at the left end to 1 at the right end.
type forest struct {
	// Marks has nil for a row that is not plotted.
	Marks []*mark
	// Null is the tick of no effect, and Left and Right are those at the ends.
	Null, Left, Right tick
}

type tick struct {
	At    float64
	Label string
}

// A mark is an estimate with its interval. Without an interval, all three positions are equal.
type mark struct {
	Low, At, High float64
	// Below and Above report that the mark continues beyond an end of the axis, and Outside that the
	// estimate itself lies there.
	Below, Above, Outside bool
}

// ratioMax limits an axis of ratios, so that one huge interval does not flatten the others.
const ratioMax = 100

// newForest plots estimates on a linear axis, or ratios on a logarithmic one. It returns nil if all
// estimates are nil.
func newForest(estimates []*study.Estimate, ratios bool) *forest {
	null, scale := 0.0, func(v float64) float64 { return v }
	if ratios {
		null, scale = 1, math.Log
	}
	left, right, empty := null, null, true
	for _, e := range estimates {
		if e != nil {
			low, high := ends(e)
			left, right, empty = min(left, low), max(right, high), false
		}
	}
	if empty {
		return nil
	}
	if ratios {
		left, right = 1/roundUp(min(1/left, ratioMax)), roundUp(min(right, ratioMax))
	} else {
		left, right = 0-roundUp(-left), roundUp(right)
	}
	if left == right {
		right++
	}
	place := func(v float64) float64 {
		return (scale(min(max(v, left), right)) - scale(left)) / (scale(right) - scale(left))
	}
	tickAt := func(v float64) tick { return tick{place(v), strconv.FormatFloat(v, 'g', 6, 64)} }
	f := &forest{Null: tickAt(null), Left: tickAt(left), Right: tickAt(right)}
	for _, e := range estimates {
		var m *mark
		if e != nil {
			low, high := ends(e)
			m = &mark{
				Low: place(low), At: place(e.Value), High: place(high),
				Below: low < left, Above: high > right, Outside: e.Value < left || e.Value > right,
			}
		}
		f.Marks = append(f.Marks, m)
	}
	return f
}

// ends returns the ends of an estimate's interval, or its value twice.
func ends(e *study.Estimate) (low, high float64) {
	if e.Interval == nil {
		return e.Value, e.Value
	}
	return e.Interval.Low, e.Interval.High
}

// roundUp returns the smallest of 1, 2 and 5 times a power of ten that is at least v, or 0 for 0.
func roundUp(v float64) float64 {
	if v == 0 {
		return 0
	}
	power := math.Pow10(exponent(v))
	for _, factor := range []float64{1, 2, 5} {
		if v <= factor*power {
			return factor * power
		}
	}
	return 10 * power
}
