package study

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// privateValuesMax bounds the values of a choice in the draft of a private study. A number with
// more is cut.
const privateValuesMax = 16

// spreadCuts returns the cuts for some sorted numbers, of which many differ.
func spreadCuts(sorted []float64) []float64 {
	// Quartiles that are all equal would not separate that number from the greater ones.
	usual := sorted[len(sorted)/4]
	if usual == sorted[len(sorted)*3/4] && usual > sorted[0] && usual < sorted[len(sorted)-1] {
		return cutsAround(usual, sorted)
	}
	return quartiles(sorted)
}

// commonCuts returns the cuts for some sorted numbers, of which few differ and some are rare.
func commonCuts(sorted []float64) []float64 {
	switch list := common(sorted); len(list) {
	case 0:
		return quartiles(sorted)
	case 1:
		return cutsAround(list[0], sorted)
	default:
		return list[1:]
	}
}

// cutsAround returns the cuts that separate one of some sorted numbers from all others, such as the
// zero of an amount. The upper cut is a unit or a cent away if it can be, so that it also fits the
// amounts that the example lacks.
func cutsAround(usual float64, sorted []float64) (cuts []float64) {
	if usual > sorted[0] {
		cuts = append(cuts, usual)
	}
	above := slices.IndexFunc(sorted, func(v float64) bool { return v > usual })
	if above < 0 {
		return cuts
	}

	exponent := 0
	if slices.ContainsFunc(sorted, func(v float64) bool { return v != math.Trunc(v) }) {
		exponent = -2
	}
	for ; ; exponent-- {
		cut := roundDigits(usual+math.Pow10(exponent), 15)
		if cut-usual < widthMin {
			return append(cuts, max(sorted[above], usual+2*widthMin))
		}
		if cut <= sorted[above] {
			return append(cuts, cut)
		}
	}
}

// roundDigits rounds v to some significant digits.
func roundDigits(v float64, digits int) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'e', digits-1, 64), 64)
	return rounded
}

// quartiles returns the cuts near the quartiles of some sorted numbers, or nil if they are all
// equal. The cuts have as few digits as keep them apart, and at least two.
func quartiles(sorted []float64) []float64 {
	// If a quarter of the rows have the least number, such as 0, they form a group of their own.
	above, _ := slices.BinarySearchFunc(sorted, sorted[0], func(v, least float64) int {
		return btoi(v > least)*2 - 1
	})
	if above == len(sorted) {
		return nil
	}

	var exact []float64
	for quarter := 1; quarter < 4; quarter++ {
		exact = append(exact, sorted[max(above, len(sorted)*quarter/4)])
	}
	exact = slices.Compact(exact)

	for digits := 2; ; digits++ {
		var cuts []float64
		for _, v := range exact {
			cut := roundDigits(v, digits)

			// A cut above the next number would put that into the group of the least.
			if cut > v && v == sorted[above] && above >= len(sorted)/4 {
				unit := math.Pow10(int(math.Floor(math.Log10(math.Abs(v)))) - digits + 1)
				cut = roundDigits(cut-unit, digits)
			}
			cuts = append(cuts, cut)
		}
		cuts = slices.Compact(cuts)
		if len(cuts) == len(exact) && cuts[0] > sorted[0] {
			return cuts
		}
	}
}

// common returns the different numbers that occur at least groupMin times in a sorted list.
func common(sorted []float64) (list []float64) {
	for i := groupMin - 1; i < len(sorted); i++ {
		if sorted[i] == sorted[i-groupMin+1] {
			list = append(list, sorted[i])
		}
	}
	return slices.Compact(list)
}

// fitPairs removes columns until the counts of all pairs fit the vector, and returns their names.
// It keeps the last column, which is usually the outcome, and drops those with the most values.
func (s *Study) fitPairs(d Draft) (removed []string) {
	size := func(c Column) int { return max(len(c.Values), len(c.Cuts)+1) + 1 }
	for {
		cells, sum := 0, 0
		for _, c := range s.Columns {
			cells += sum * size(c)
			sum += size(c)
		}
		if cells <= NumbersMax {
			break
		}

		largest := 0
		for i, c := range s.Columns[:len(s.Columns)-1] {
			if size(c) >= size(s.Columns[largest]) {
				largest = i
			}
		}
		removed = append(removed, s.Columns[largest].Name)
		s.Columns = slices.Delete(s.Columns, largest, largest+1)
	}

	if removed != nil {
		d.noticef("The pairs of all columns have more than %d cells, so these are omitted: %s.",
			NumbersMax, strings.Join(removed, ", "))
	}
	return removed
}
