package study

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// groupMin is the fewest rows in a group that is not empty.
	groupMin = 3
	// rowsPerCoefficient is the fewest rows for each coefficient of a regression.
	rowsPerCoefficient = 3
	// leverageMax is the largest share of any combination of variables that one row may have.
	leverageMax = 0.9
	// combinedWorkMax bounds the rows times the squared variables of the checks across analyses.
	combinedWorkMax = 1 << 33
)

// Disclosures returns a sentence for each way in which the site's sums could reveal a row or the
// site. They name no value of a row other than its groups.
func (t *Table) Disclosures() []string {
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

// combinedDisclosure looks for a row that several analyses isolate together. If two columns differ
// in one row, and each is released in a product with a third, the difference of the products is
// that row's value of the third.
func (t *Table) combinedDisclosure() []string {
	s, checked := t.study, make(map[string]bool)
	var work int64
	for _, c := range s.Columns {
		partners := s.partners(c.Name)
		key := strings.Join(partners, "\n")
		if partners == nil || checked[key] {
			continue
		}
		checked[key] = true
		n := int64(len(s.terms(partners)))
		if work += n * n * int64(t.Rows); work > combinedWorkMax || n*int64(t.Rows) > tableValuesMax {
			return []string{"The analyses of " + c.Name + " have too many variables to be checked together."}
		}
		if row, h := t.leverage(partners); h > leverageMax {
			return []string{fmt.Sprintf("The row in line %d stands out in the analyses of %s together, "+
				"whose sums could spell it out: its leverage is %.2f, and the limit is %g.",
				t.lines[row], c.Name, h, leverageMax)}
		}
	}
	return nil
}

// partners returns the other columns of the analyses that use a column, or nil if one analysis has
// them all.
func (s *Study) partners(name string) (list []string) {
	most := 0
	for _, a := range s.Analyses {
		if columns := a.columns(); slices.Contains(columns, name) {
			list, most = append(list, columns...), max(most, len(columns))
		}
	}
	slices.Sort(list)
	if list = slices.Compact(list); len(list) == most {
		return nil
	}
	return slices.DeleteFunc(list, func(other string) bool { return other == name })
}

func (t *Table) disclosures(a Analysis) (found []string) {
	s := t.study
	for _, name := range s.choices(a) {
		if cell := slices.Index(t.counts([]string{name}), int64(t.Rows)); cell >= 0 {
			found = append(found, fmt.Sprintf("All rows have %s, which may identify this site.",
				s.cellName([]string{name}, cell)))
		}
		found = append(found, t.smallGroups(name)...)
	}
	if a.regression() {
		if n := len(s.terms(a.On)) + 1; n*rowsPerCoefficient > t.Rows {
			return append(found, fmt.Sprintf("The %s has %d coefficients, which need %d rows; the "+
				"table has %d.", a, n, n*rowsPerCoefficient, t.Rows))
		}
	} else {
		found = append(found, t.smallGroups(a.On...)...)
	}
	// The outcome counts like a predictor: its products with them are released too.
	variables := a.columns()
	if a.Kind == Mean {
		variables = []string{a.Outcome}
	}
	if a.Kind != Count {
		if row, h := t.leverage(variables); h > leverageMax {
			found = append(found, fmt.Sprintf("The row in line %d stands out in the %s, whose sums could "+
				"spell it out: its leverage is %.2f, and the limit is %g.", t.lines[row], a, h, leverageMax))
		}
	}
	return found
}

// choices returns the choices among the columns of an analysis.
func (s *Study) choices(a Analysis) []string {
	return slices.DeleteFunc(slices.Clone(a.columns()), func(name string) bool {
		return s.Column(name).Values == nil
	})
}

// smallPairs returns a note if a regression counts a small group: the products of two choices'
// indicators are the cells of the table that crosses them. Such cells are common in tables of a
// hundred rows, and no other value is summed within them, so they do not stop a contribution.
func (t *Table) smallPairs() []string {
	for _, a := range t.study.Analyses {
		choices := t.study.choices(a)
		for i := 0; a.regression() && i < len(choices); i++ {
			for _, other := range choices[i+1:] {
				pair := []string{choices[i], other}
				if cell := slices.IndexFunc(t.counts(pair), small); cell >= 0 {
					return []string{fmt.Sprintf("A regression's sums also count pairs of values, and fewer "+
						"than %d rows have %s.", groupMin, t.study.cellName(pair, cell))}
				}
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

// leverage returns the row with the largest leverage among the columns and an intercept.
func (t *Table) leverage(names []string) (row int, h float64) {
	var b basis
	b.extend(ones(t.Rows))
	for _, v := range t.study.terms(names) {
		x := t.variable(v)
		centre(x)
		b.extend(x)
	}
	leverages := make([]float64, t.Rows)
	for _, q := range b.q {
		for i, v := range q {
			leverages[i] += v * v
		}
	}
	h = slices.Max(leverages)
	return slices.Index(leverages, h), h
}
