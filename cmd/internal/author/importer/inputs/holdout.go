package inputs

import "slices"

// Parts divides the rows of a table. Only the known rows may influence the Brain, and the report is
// about the held-out rows in report.
type Parts struct{ Known, HeldOut []int }

// HoldOut holds out every third row.
func HoldOut(rows int) Parts {
	var thirds [3][]int
	for i := range rows {
		thirds[i%3] = append(thirds[i%3], i)
	}
	return Parts{Known: slices.Concat(thirds[0], thirds[1]), HeldOut: thirds[2]}
}
