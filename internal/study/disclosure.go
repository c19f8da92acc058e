package study

import (
	"fmt"
	"math"
	"slices"
)

const (
	// groupMin is the fewest rows in a group that is not empty.
	groupMin = 3
	// rowsPerCoefficient is the fewest rows for each coefficient of a regression.
	rowsPerCoefficient = 3
	// leverageMax is the largest share of any combination of variables that one row may have.
	leverageMax = 0.9
	// weightedLeverageMax is that share under the weights of a logistic regression. It is higher
	// because ordinary tables that are easy to classify, such as wdbc in thirds, reach 0.97.
	weightedLeverageMax = 0.98
	// In a cell of fewer than cellLeverageRows, ordinary values often exceed leverageMax. There the
	// limit is soleLeverage, which a row reaches if all others are equal.
	cellLeverageRows, soleLeverage = 10, 1 - 1e-9
	// combinedWorkMax bounds the rows times the squared variables of the checks across analyses.
	combinedWorkMax = 1 << 33
)

// Disclosures returns a sentence for each way in which the site's sums could reveal a row or the
// site. They name no value of a row other than its groups. A private study has no such checks,
// because other parties would see a site stop at a small cell.
func (t *Table) Disclosures() []string {
	if t.study.Private() {
		return nil
	}

	var found []string
	for _, a := range t.study.Analyses {
		for _, text := range t.disclosures(a) {
			if !slices.Contains(found, text) {
				found = append(found, text)
			}
		}
	}
	if found == nil {
		return t.combinedDisclosure()
	}
	return found
}

// combinedDisclosure looks for a row that several analyses isolate together. If two variables
// differ in one row, and each is released in a product with a third, the difference of the products
// is that row's value of the third.
func (t *Table) combinedDisclosure() []string {
	s, checked := t.study, make(map[string]bool)
	var work int64
	for _, c := range s.Columns {
		partners := s.partners(c.Name)
		key := fmt.Sprintf("%q", partners)
		if partners == nil || checked[key] {
			continue
		}
		checked[key] = true
		var n int64
		for _, names := range partners {
			n += int64(max(1, s.cells(names)-1))
		}
		if work += n * n * int64(t.Rows); work > combinedWorkMax || n*int64(t.Rows) > tableValuesMax {
			return []string{"The analyses of " + c.Name + " are too large to be checked together."}
		}
		where := "analyses of " + c.Name + " together"
		if found := t.standsOut(where, t.span(partners), leverageMax); found != nil {
			return found
		}
	}
	return nil
}

// partners returns the variables that the analyses multiply with a column: single columns, and sets
// of crossed choices. It returns nil if one analysis has them all.
func (s *Study) partners(name string) (list [][]string) {
	most := 0
	for _, a := range s.Analyses {
		others := slices.Sorted(slices.Values(a.On))
		others = slices.DeleteFunc(others, func(other string) bool { return other == name })
		if a.Outcome != name && len(others) == len(a.On) {
			continue
		}
		var own [][]string
		if a.regression() && (!s.exact(a) || a.Outcome == name) {
			own = singly(others)
		} else if len(others) > 0 {
			own = [][]string{others}
		}
		if a.Kind != Count && a.Outcome != name {
			own = append(own, []string{a.Outcome})
		}
		list, most = append(list, own...), max(most, len(own))
	}
	slices.SortFunc(list, slices.Compare)
	if list = slices.CompactFunc(list, slices.Equal); len(list) == most {
		return nil
	}
	return list
}

func singly(names []string) [][]string { return slices.Collect(slices.Chunk(names, 1)) }

func (t *Table) disclosures(a Analysis) (found []string) {
	s := t.study
	for _, name := range s.choices(a.columns()) {
		if cell := slices.Index(t.counts([]string{name}), int64(t.Rows)); cell >= 0 && !t.part {
			found = append(found, fmt.Sprintf("All rows have %s, which may identify this site.",
				s.cellName([]string{name}, cell)))
		}
		found = append(found, t.smallGroups(name)...)
	}
	found = append(found, t.rareCombinations(a)...)
	if a.regression() {
		if n := len(s.terms(a.On)) + 1; n*rowsPerCoefficient > t.Rows {
			return append(found, fmt.Sprintf("The %s has %d coefficients, which need %d rows; the "+
				"table has %d.", a, n, n*rowsPerCoefficient, t.Rows))
		}
	} else {
		found = append(found, t.smallGroups(a.On...)...)
	}
	switch a.Kind {
	case Count:
		return found
	case Mean:
		row := t.standsOutInCell(a)
		if row == nil && t.Partial > 0 {
			// A small group of rows has a lenient limit, but its outlier can dominate the whole cell.
			row = t.using(a).standsOutInCell(a)
		}
		return append(found, row...)
	case Linear, Logistic:
	}
	// The outcome counts like a predictor: its products with them are released too.
	row := t.standsOut(a.String(), t.span(singly(a.columns())), leverageMax)
	if row == nil && a.Kind == Logistic && !s.exact(a) {
		// The weights come from one fit of all the rows that the analysis uses.
		used := t.using(a)
		row = used.standsOut(a.String(), used.weightedSpan(a), weightedLeverageMax)
	}
	return append(found, row...)
}

// rareCombinations describes the small groups that a logistic regression of version 2 isolates by
// crossing its predictors.
func (t *Table) rareCombinations(a Analysis) (found []string) {
	s := t.study
	if s.checked(a) && len(a.On) > 2 && !t.part {
		// The product of two indicators sums the weights of their rows, and a row's weight is a function
		// of its other predictors.
		used := t.using(a)
		for _, pair := range pairs(s.choices(a.On)) {
			found = append(found, used.smallGroups(pair...)...)
		}
	}
	if !s.exact(a) || len(a.On) < 2 {
		return found
	}
	if len(a.On) > 2 {
		found = t.smallGroups(a.On...)
	}
	// If the combinations determine the outcome in all rows but one, the events of each value differ
	// from the rows of those combinations by that row's values.
	var exceptions int64
	for cell := range slices.Chunk(t.counts(a.columns()), 2) {
		exceptions += slices.Min(cell)
	}
	if small(exceptions) {
		found = append(found, fmt.Sprintf("The predictors of the %s determine the outcome in all rows "+
			"but %d, which its counts could reveal.", a, exceptions))
	}
	return found
}

// choices returns the choices among the named columns.
func (s *Study) choices(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return s.Column(name).Values == nil
	})
}

func pairs(names []string) (list [][]string) {
	for i, name := range names {
		for _, other := range names[i+1:] {
			list = append(list, []string{name, other})
		}
	}
	return list
}

// smallPairs returns a note if a regression counts a small group: the products of two choices'
// indicators are the cells of the table that crosses them. Such cells are common in tables of a
// hundred rows, so a count alone does not stop a contribution. rows describes the table's rows.
func (t *Table) smallPairs(rows string) []string {
	for _, a := range t.study.Analyses {
		if !a.regression() {
			continue
		}
		for _, pair := range pairs(t.study.choices(a.columns())) {
			if cell := slices.IndexFunc(t.counts(pair), small); cell >= 0 {
				return []string{fmt.Sprintf("A regression's sums also count pairs of values, and fewer "+
					"than %d %s have %s.", groupMin, rows, t.study.cellName(pair, cell))}
			}
		}
	}
	return nil
}

func small(rows int64) bool { return rows > 0 && rows < groupMin }

// smallGroups describes the cells with too few rows in the table that crosses the choices.
func (t *Table) smallGroups(names ...string) (found []string) {
	for cell, rows := range t.counts(names) {
		if !small(rows) {
			continue
		}
		subject := "Only 1 row has"
		if rows > 1 {
			subject = fmt.Sprintf("Only %d rows have", rows)
		}
		group := t.study.cellName(names, cell)
		if len(names) == 0 {
			group = "all of the study's values"
		}
		found = append(found, fmt.Sprintf("%s %s; a group needs %d.", subject, group, groupMin))
	}
	return found
}

// span returns a basis of the intercept, the numbers, and the cells of each set of choices.
func (t *Table) span(sets [][]string) *basis {
	b := new(basis)
	b.extend(ones(t.Rows))
	for _, names := range sets {
		if t.study.Column(names[0]).Range != nil {
			x := t.variable(term{column: t.study.index(names[0])})
			centre(x)
			b.extend(x)
			continue
		}
		cells := t.cellOf(names)
		for cell := 1; cell < t.study.cells(names); cell++ {
			x := make([]float64, t.Rows)
			for row := range x {
				if cells[row] == cell {
					x[row] = 1
				}
			}
			b.extend(x)
		}
	}
	return b
}

// weightedSpan returns a basis of the predictors of a logistic regression, with each row weighted
// as in the information. At a nearly separated site, the few rows near the boundary dominate it.
func (t *Table) weightedSpan(a Analysis) *basis {
	b := new(basis)
	columns, weights, err := t.weights(a)
	if err != nil {
		return b // Sums fails too, so that nothing is released.
	}
	for _, x := range columns {
		for row, w := range weights {
			x[row] *= math.Sqrt(w)
		}
		b.extend(x)
	}
	return b
}

// standsOutInCell describes a row that has nearly all the variance of its cell of a mean: the
// cell's sum and sum of squares then give its value.
func (t *Table) standsOutInCell(a Analysis) []string {
	cells, outcome := make([][]int, t.study.cells(a.On)), t.data[t.study.index(a.Outcome)]
	for row, cell := range t.cellOf(a.On) {
		cells[cell] = append(cells[cell], row)
	}
	for _, rows := range cells {
		if len(rows) < groupMin {
			continue
		}
		part, x, b := &Table{Rows: len(rows)}, make([]float64, len(rows)), new(basis)
		for i, row := range rows {
			x[i], part.lines = outcome[row], append(part.lines, t.lines[row])
		}
		centre(x)
		b.extend(ones(len(rows)))
		b.extend(x)
		limit := leverageMax
		if len(rows) < cellLeverageRows {
			limit = soleLeverage
		}
		if found := part.standsOut(a.String(), b, limit); found != nil {
			return found
		}
	}
	return nil
}

// standsOut describes the row with the largest leverage in a span, if that exceeds the limit.
func (t *Table) standsOut(where string, b *basis, limit float64) []string {
	leverages := make([]float64, t.Rows)
	for _, q := range b.q {
		for i, v := range q {
			leverages[i] += v * v
		}
	}
	h := slices.Max(leverages)
	if h <= limit {
		return nil
	}
	return []string{fmt.Sprintf("The row in line %d stands out in the %s, whose sums could reveal "+
		"it: its leverage is %.2f of at most 1.",
		t.lines[slices.Index(leverages, h)], where, h)}
}
