package study

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// In version 2 an analysis also uses the incomplete rows that have its columns. The difference of
// two analyses can then isolate the rows that only one of them uses. So the incomplete rows are
// grouped by the analyses that they can serve, and each group is used whole or not at all by an
// analysis. It is used by those whose disclosure checks it passes as a table of its own, singly and
// together. A difference of analyses then has only sums that such a table could have released.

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

// using returns the rows that an analysis uses.
func (t *Table) using(a Analysis) *Table { return t.with(t.admitted[a.String()]) }

// with returns the complete rows and some incomplete ones.
func (t *Table) with(incomplete []int) *Table {
	if incomplete == nil {
		return t
	}
	all := t.incomplete.subset(incomplete)
	all.extend(t)
	return all
}

// having returns the indexes of the incomplete rows that have the named columns.
func (t *Table) having(names []string) (rows []int) {
	columns := t.study.indexes(names)
	for row := range t.LeftOut {
		if t.incomplete.has(row, columns) {
			rows = append(rows, row)
		}
	}
	return rows
}

// usedWith returns the rows that have a column, and that some analysis uses.
func (t *Table) usedWith(name string) *Table {
	used := make([]bool, t.LeftOut)
	for _, rows := range t.admitted {
		for _, row := range rows {
			used[row] = true
		}
	}

	unused := func(row int) bool { return !used[row] }
	return t.with(slices.DeleteFunc(t.having([]string{name}), unused))
}

// A gapGroup has the incomplete rows that can serve the same analyses.
type gapGroup struct {
	rows     []int
	analyses []Analysis
}

// gapGroups returns the groups of incomplete rows, in an order that depends only on their gaps.
func (t *Table) gapGroups() []gapGroup {
	s := t.study
	var needs [][]int
	for _, a := range s.Analyses {
		needs = append(needs, s.indexes(a.columns()))
	}

	byKey := make(map[string][]int)
	serves := make([]byte, len(needs))
	for row := range t.incomplete.Rows {
		for i, columns := range needs {
			serves[i] = byte(btoi(t.incomplete.has(row, columns)))
		}
		byKey[string(serves)] = append(byKey[string(serves)], row)
	}

	var groups []gapGroup
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		g := gapGroup{rows: byKey[key]}
		for i, a := range s.Analyses {
			repeated := slices.ContainsFunc(g.analyses, func(b Analysis) bool {
				return b.String() == a.String()
			})
			if key[i] == 1 && !repeated {
				g.analyses = append(g.analyses, a)
			}
		}
		groups = append(groups, g)
	}
	return groups
}

// A withholding counts the rows that have an analysis's columns but are kept out of it. cause is
// that of the largest group.
type withholding struct {
	rows, largest int
	cause         string
}

// admit adds each group of incomplete rows to the analyses whose checks it passes.
func (t *Table) admit() {
	t.admitted = make(map[string][]int)
	withheld := make(map[string]withholding)
	for _, g := range t.gapGroups() {
		group := t.incomplete.subset(g.rows)
		causes := group.keepPassed(g.analyses)
		for analysis, cause := range causes {
			w := withheld[analysis]
			w.rows += group.Rows
			if group.Rows > w.largest {
				w.largest, w.cause = group.Rows, cause
			}
			withheld[analysis] = w
		}

		for _, a := range group.study.Analyses {
			t.admitted[a.String()] = append(t.admitted[a.String()], g.rows...)
		}
		if len(group.study.Analyses) > 0 {
			t.Partial += group.Rows
			rows := fmt.Sprintf("of %d rows with the same gaps", group.Rows)
			t.Notes = append(t.Notes, group.smallPairs(rows)...)
		}
	}
	t.noteWithheld(withheld)
}

// keepPassed gives a group of rows a study with those candidates whose checks it passes. It returns
// the first finding for each of the others, by its description.
func (t *Table) keepPassed(candidates []Analysis) (causes map[string]string) {
	served := *t.study
	served.Analyses = candidates
	t.study, t.part = &served, true
	if t.Rows >= groupMin && t.Disclosures() == nil {
		return nil
	}

	causes = make(map[string]string)
	var passed []Analysis
	for _, a := range candidates {
		found := t.strictDisclosures(a)
		if found == nil {
			passed = append(passed, a)
		} else {
			causes[a.String()] = found[0]
		}
	}

	served.Analyses = passed
	if t.combinedDisclosure() == nil {
		return causes
	}

	// Together they isolate a row, so earlier analyses take precedence over later ones.
	served.Analyses = nil
	for _, a := range passed {
		served.Analyses = append(served.Analyses, a)
		if found := t.combinedDisclosure(); found != nil {
			causes[a.String()] = found[0]
			served.Analyses = served.Analyses[:len(served.Analyses)-1]
		}
	}
	return causes
}

// strictDisclosures is for a group that some of its analyses will omit. A regression's sums count
// each pair of values, and subtracting a count that omits the group would leave the group's own
// pairs. So a rare pair, which otherwise gives only a warning, is a finding.
func (t *Table) strictDisclosures(a Analysis) []string {
	if t.Rows < groupMin {
		return []string{fmt.Sprintf("A group needs %d rows.", groupMin)}
	}

	found := t.disclosures(a)
	if a.regression() {
		for _, pair := range pairs(t.study.choices(a.columns())) {
			found = append(found, t.smallGroups(pair...)...)
		}
	}
	return found
}

// noteWithheld adds one note for all analyses that lack as many rows for the same cause.
func (t *Table) noteWithheld(withheld map[string]withholding) {
	var order []withholding
	numbers := make(map[withholding][]string)
	for i, a := range t.study.Analyses {
		w, found := withheld[a.String()]
		if !found {
			continue
		}
		if numbers[w] == nil {
			order = append(order, w)
		}
		numbers[w] = append(numbers[w], strconv.Itoa(i+1))
	}

	for _, w := range order {
		t.Notes = append(t.Notes, fmt.Sprintf("Incomplete rows that are withheld from analysis %s: %d. "+
			"On their own, rows with the same gaps fail a disclosure check: %s",
			strings.Join(numbers[w], ", "), w.rows, w.cause))
	}
}
