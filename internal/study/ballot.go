package study

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// Tables returns the number of cells in each table of a study of people.
func (s *Study) Tables() []int {
	sizes := make([]int, len(s.Analyses))
	for i, a := range s.Analyses {
		sizes[i] = s.size(a)
	}
	return sizes
}

// Choices returns the index of the cell that a person's answers select in each table. answers maps
// the name of a column to one of its values, or to a number if it has cuts. An absent or empty
// answer is [NoAnswer].
func (s *Study) Choices(answers map[string]string) ([]int, error) {
	if !s.People() {
		return nil, errors.New("a study of sites takes a table, not answers")
	}
	for _, name := range slices.Sorted(maps.Keys(answers)) {
		if s.Column(name) == nil {
			return nil, fmt.Errorf("the study has no question %.40q: it has %s",
				name, ingest.List(s.names()))
		}
	}
	chosen := make(map[string]int)
	for _, c := range s.Columns {
		var err error
		if chosen[c.Name], err = c.answer(answers[c.Name]); err != nil {
			return nil, err
		}
	}
	choices := make([]int, len(s.Analyses))
	for i, a := range s.Analyses {
		for _, name := range a.On {
			choices[i] = choices[i]*len(s.values(name)) + chosen[name]
		}
	}
	return choices, nil
}

func (c *Column) answer(text string) (int, error) {
	if folded := foldValue(text); folded == "" || folded == foldValue(NoAnswer) {
		return len(c.Values), nil
	}
	if i := c.find(text); i >= 0 {
		return i, nil
	}
	if v, err := ingest.Number(text, 0); err == nil && c.Cuts != nil {
		return c.group(v), nil
	}
	return 0, fmt.Errorf("%s: the answer must be one of: %s, %s",
		c.Name, strings.Join(c.Values, ", "), NoAnswer)
}

// Ballot returns the vector for a result of [Study.Choices]: 1 in each chosen cell, 0 elsewhere.
func (s *Study) Ballot(choices []int) fr.Vector {
	v := make(fr.Vector, 0, s.Len())
	for i, size := range s.Tables() {
		table := make(fr.Vector, size)
		table[choices[i]].SetOne()
		v = append(v, table...)
	}
	return v
}
