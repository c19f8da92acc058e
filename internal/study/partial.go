package study

import (
	"fmt"
	"maps"
	"math"
	"slices"
)

// In version 2 an analysis also uses the incomplete rows that have its columns. The difference of
// two analyses can then isolate the rows that only one of them uses. So the incomplete rows are
// grouped by the analyses that they can serve, and a group is used only if it passes the disclosure
// checks of those analyses alone.

// subset returns a table with the given rows of t.
func (t *Table) subset(rows []int) *Table {
	part := &Table{study: t.study, Rows: len(rows), data: make([][]float64, len(t.data))}
	for _, row := range rows {
		part.lines = append(part.lines, t.lines[row])
		for column, cells := range t.data {
			part.data[column] = append(part.data[column], cells[row])
		}
	}
	return part
}

// extend appends the rows of other to t.
func (t *Table) extend(other *Table) {
	t.Rows, t.lines = t.Rows+other.Rows, append(t.lines, other.lines...)
	for column := range t.data {
		t.data[column] = append(t.data[column], other.data[column]...)
	}
}

// has reports whether a row has a value in all the given columns.
func (t *Table) has(row int, columns []int) bool {
	return !slices.ContainsFunc(columns, func(c int) bool { return math.IsNaN(t.data[c][row]) })
}

func (s *Study) indexes(names []string) (columns []int) {
	for _, name := range names {
		columns = append(columns, s.index(name))
	}
	return columns
}

// using returns the rows that an analysis of the named columns uses.
func (t *Table) using(names []string) *Table {
	var rows []int
	for row, columns := 0, t.study.indexes(names); row < t.Partial; row++ {
		if t.partial.has(row, columns) {
			rows = append(rows, row)
		}
	}
	if rows == nil {
		return t
	}
	all := t.partial.subset(rows)
	all.extend(t)
	return all
}

// admit keeps the groups of incomplete rows that pass the disclosure checks.
func (t *Table) admit(incomplete *Table) {
	s, groups := t.study, make(map[string][]int)
	var needs [][]int
	for _, a := range s.Analyses {
		needs = append(needs, s.indexes(a.columns()))
	}
	serves := make([]byte, len(needs))
	for row := range incomplete.Rows {
		for i, columns := range needs {
			serves[i] = byte(btoi(incomplete.has(row, columns)))
		}
		groups[string(serves)] = append(groups[string(serves)], row)
	}
	t.partial = incomplete.subset(nil)
	largest, cause := 0, ""
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		if len(groups[key]) < groupMin {
			continue
		}
		group, served := incomplete.subset(groups[key]), *s
		served.Analyses = nil
		for i, a := range s.Analyses {
			if key[i] == 1 {
				served.Analyses = append(served.Analyses, a)
			}
		}
		group.study, group.part = &served, true
		if served.Analyses == nil {
			continue
		}
		if found := group.Disclosures(); found == nil {
			t.partial.extend(group)
			rows := fmt.Sprintf("of %d rows with the same gaps", group.Rows)
			t.Notes = append(t.Notes, group.smallPairs(rows)...)
		} else if group.Rows > largest {
			largest, cause = group.Rows, found[0]
		}
	}
	if largest > 0 {
		t.Notes = append(t.Notes, fmt.Sprintf("%d rows with the same gaps are left out, because alone "+
			"they fail a disclosure check: %s", largest, cause))
	}
	t.Partial = t.partial.Rows
}
