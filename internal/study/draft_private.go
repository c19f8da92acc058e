package study

import (
	"slices"
	"strconv"
)

// privateValuesMax bounds the values of a choice in the draft of a private study. A number with
// more is cut.
const privateValuesMax = 16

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
			rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'e', digits-1, 64), 64)
			cuts = append(cuts, rounded)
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
		d.noticef("The pairs of all columns have more than %d cells, so %d columns are omitted.",
			NumbersMax, len(removed))
	}
	return removed
}
