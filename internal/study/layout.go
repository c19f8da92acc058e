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
	c := s.Columns[t.column]
	if t.level == 0 {
		return c.Name
	}
	return c.Name + ": " + c.Values[t.level]
}

// values returns the values of a choice in the vector.
func (s *Study) values(name string) []string {
	if s.People() {
		return append(slices.Clone(s.Column(name).Values), NoAnswer)
	}
	return s.Column(name).Values
}

// cells returns the number of cells in the table that crosses the choices.
func (s *Study) cells(names []string) int {
	n := 1
	for _, name := range names {
		n *= len(s.values(name))
	}
	return n
}

// cellValues returns the value of each choice in a cell.
func (s *Study) cellValues(names []string, cell int) []string {
	list := make([]string, len(names))
	for i, name := range slices.Backward(names) {
		values := s.values(name)
		list[i], cell = values[cell%len(values)], cell/len(values)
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

// entries returns the row and the column of each number that a regression contributes. Index 0 is
// the intercept, and the terms of [Analysis.columns] follow.
func (s *Study) entries(a Analysis) (list [][2]int) {
	last := len(s.terms(a.columns()))
	for i := range last + 1 {
		if i == 0 && a.BySite || i == last && a.Kind == Logistic {
			continue
		}
		for j := i; j <= last; j++ {
			list = append(list, [2]int{i, j})
		}
	}
	return list
}

// size returns the numbers that an analysis has in the vector.
func (s *Study) size(a Analysis) int {
	if a.regression() {
		return len(s.entries(a))
	}
	if a.Kind == Mean {
		return meanNumbers * s.cells(a.On)
	}
	return s.cells(a.On)
}

// Len returns the length of the study's vectors.
func (s *Study) Len() int {
	n := 1
	if s.People() {
		n = 0
	}
	for _, a := range s.Analyses {
		n += s.size(a)
	}
	return n
}
