package study

import (
	"slices"
	"strings"
)

// meanNumbers is the length of a cell of a mean: its rows, the sum and the sum of squares.
const meanNumbers = 3

// term is a variable of a regression: a number, or the indicator of a value of a choice.
type term struct {
	column int
	// level is the index of the indicated value. It is 0 for a number.
	level int
}

// terms expands columns into variables.
func (s *Study) terms(names []string) (list []term) {
	for _, name := range names {
		i := s.index(name)
		if s.Columns[i].Range != nil {
			list = append(list, term{column: i})
		}
		for level := 1; level < len(s.Columns[i].Values); level++ {
			list = append(list, term{i, level})
		}
	}
	return list
}

func (s *Study) termName(t term) string {
	if t.level == 0 {
		return s.Columns[t.column].Name
	}
	return s.valueName(t)
}

// valueName describes a value of a choice, as in "sex: male". Level 0 is the first value.
func (s *Study) valueName(t term) string {
	return s.Columns[t.column].Name + ": " + s.Columns[t.column].Values[t.level]
}

// values returns the values of a choice in the vector.
func (s *Study) values(name string) []string {
	switch values := s.Column(name).Values; {
	case s.People():
		return append(slices.Clone(values), NoAnswer)
	case s.Private():
		return append(slices.Clone(values), Missing)
	default:
		return values
	}
}

// cells returns the number of cells in the table that crosses the choices.
func (s *Study) cells(names []string) int {
	n := 1
	for _, name := range names {
		n *= len(s.values(name))
	}
	return n
}

// cellTerms returns the index of the value of each choice in a cell.
func (s *Study) cellTerms(names []string, cell int) []term {
	list := make([]term, len(names))
	for i, name := range slices.Backward(names) {
		values := len(s.values(name))
		list[i], cell = term{s.index(name), cell % values}, cell/values
	}
	return list
}

// cellValues returns the value of each choice in a cell.
func (s *Study) cellValues(names []string, cell int) []string {
	list := make([]string, len(names))
	for i, t := range s.cellTerms(names, cell) {
		list[i] = s.values(names[i])[t.level]
	}
	return list
}

// cellName describes a cell, as in "sex = male, ill = no".
func (s *Study) cellName(names []string, cell int) string {
	if len(names) == 0 {
		return "all"
	}
	list := s.cellValues(names, cell)
	for i, name := range names {
		list[i] = name + " = " + list[i]
	}
	return strings.Join(list, ", ")
}

// countsMissing reports whether the vector counts the missing values, and the rows of each
// analysis.
func (s *Study) countsMissing() bool { return s.Version > 1 && s.countsRows() }

// countsRows reports whether the vector begins with the exact number of rows.
func (s *Study) countsRows() bool { return !s.People() && !s.Private() }

// checked reports whether a regression is approximate, and has the sums that check it.
func (s *Study) checked(a Analysis) bool {
	return s.Version > 1 && a.Kind == Logistic && !s.exact(a)
}

// entries returns the row and the column of each number that a regression contributes. Index 0 is
// the intercept, and the terms of [Analysis.columns] follow. A checked regression has the sites'
// own log odds as a further variable.
func (s *Study) entries(a Analysis) (list [][2]int) {
	outcome := len(s.terms(a.columns()))
	end := outcome + 1 + btoi(s.checked(a))
	for i := btoi(a.BySite); i < end && !s.exact(a); i++ {
		for j := i + btoi(i == outcome && a.Kind == Logistic); j < end; j++ {
			list = append(list, [2]int{i, j})
		}
	}
	return list
}

// size returns the numbers that an analysis has in the vector.
func (s *Study) size(a Analysis) int {
	n := btoi(s.countsMissing())
	switch {
	case s.exact(a):
		return n + 1 + 2*len(s.indicators(a)) + s.cells(a.On)
	case s.checked(a):
		return n + 1 + 2*len(s.indicators(a)) + len(diagnosticNames()) + len(s.entries(a))
	case a.regression():
		return n + len(s.entries(a))
	case a.Kind == Mean:
		return n + meanNumbers*s.cells(a.On)
	}
	return n + s.cells(a.On)
}

// Len returns the length of the study's vectors.
func (s *Study) Len() int {
	n := btoi(s.countsRows())
	if s.countsMissing() {
		n += 1 + len(s.Columns)
	}
	for _, a := range s.Analyses {
		n += s.size(a)
	}
	return n
}
