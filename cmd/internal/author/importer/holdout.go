package importer

import "slices"

// parts divides the rows of a table. Only the known rows may influence the Brain, and the report is
// about the held-out rows in report.
type parts struct{ known, report []int }

// cut holds out every third row.
func cut(rows int) parts {
	var thirds [3][]int
	for i := range rows {
		thirds[i%3] = append(thirds[i%3], i)
	}
	return parts{known: slices.Concat(thirds[0], thirds[1]), report: thirds[2]}
}
