package csvask

import (
	"fmt"
	"slices"
)

// distinct returns the first row of a result: "line", the table's columns, the answer's column if
// there is one, the answer's values, and the columns that describe the answer.
//
// No two columns have the same name. The table's columns keep theirs, then the fixed columns, then
// the values. A column that loses its name gets the first free suffix, as in "price (2)".
func distinct(table, label, values, trailing []string) []string {
	names := slices.Concat([]string{"line"}, table, label, values, trailing)
	answer, rest := 1+len(table), len(names)-len(trailing)
	first := answer + len(label)
	taken := make(map[string]bool)
	var renamed []int
	for _, span := range [][2]int{
		{1, answer}, {0, 1}, {answer, first}, {rest, len(names)}, {first, rest},
	} {
		for i := span[0]; i < span[1]; i++ {
			if taken[names[i]] {
				renamed = append(renamed, i)
			}
			taken[names[i]] = true
		}
	}
	last := make(map[string]int) // the last suffix that was tried for a name
	for _, i := range renamed {
		for name := names[i]; taken[names[i]]; {
			last[name] = max(last[name], 1) + 1
			names[i] = fmt.Sprintf("%s (%d)", name, last[name])
		}
		taken[names[i]] = true
	}
	return names
}
