package wordmodel

import (
	"math"
	"slices"
	"testing"
)

func TestRowIsTheClientsVector(t *testing.T) {
	texts := []string{"not a good film but a fine one", "a fine film", "one good film"}
	for _, classes := range []int{2, 3} {
		var examples []Example
		for i, text := range texts {
			examples = append(examples, Example{Text: text, Classes: []int{i % classes}, Weight: 1})
		}

		c := NewCorpus(examples, classes)
		m, err := c.Train([]int{0, 1, 2}, Settings{C: 1, CountMin: 1, Focus: 0.5, Length: 16})
		if err != nil {
			t.Fatal(err)
		}
		if len(m.Terms) != 15 || !slices.IsSorted(m.Terms) || len(m.Weights) != classes-1 {
			t.Fatalf("%d classes: terms %q, %d scores", classes, m.Terms, len(m.Weights))
		}

		column := make([]int32, len(c.terms))
		for i, term := range c.terms {
			column[i] = int32(slices.Index(m.Terms, term))
		}
		ones := slices.Repeat([]float64{1}, len(m.Terms))

		scores, err := m.Scores(texts)
		if err != nil {
			t.Fatal(err)
		}
		for i, text := range texts {
			for k, w := range m.Weights {
				want := w[0] + c.bags[i].row(column, ones).Dot(w[1:])
				if math.Abs(scores[i][k]-want) > 1e-12 {
					t.Errorf("%q has the score %v, but %v in training", text, scores[i][k], want)
				}
			}
		}
	}
}
