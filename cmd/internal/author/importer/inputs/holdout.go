package inputs

import "slices"

// Parts has the indices of a table's rows. Only the known rows may influence the Brain, and the
// report is about those that are held out.
type Parts struct{ Known, HeldOut []int }

// HoldOut divides so many rows by holding out every third.
func HoldOut(rows int) Parts {
	var thirds [3][]int
	for i := range rows {
		thirds[i%3] = append(thirds[i%3], i)
	}
	return Parts{Known: slices.Concat(thirds[0], thirds[1]), HeldOut: thirds[2]}
}
