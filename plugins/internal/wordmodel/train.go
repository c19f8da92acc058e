package wordmodel

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/learn"
)

// Settings are the hyperparameters of [Corpus.Train].
type Settings struct {
	// C is the weight of the data against the penalty of the regression.
	C float64
	// CountMin is the number of examples in which a term must occur.
	CountMin int
	// CountPower sets how much frequent terms are preferred when the dictionary is cut.
	CountPower float64
	// Focus sets how much the second round relaxes the penalty on terms that had large weights in the
	// first. Larger values approach the L1 penalty, and suit labels that depend on few words.
	Focus float64
	// Length is the length of the encrypted vector: the constant and the terms.
	Length int
}

// Train fits a model to the examples with the given indices, in two rounds. The first has every
// term that occurs often enough, and shows which terms matter. The second has only those that fit
// into the dictionary.
func (c *Corpus) Train(rows []int, s Settings) (*Model, error) {
	counts := make([]int, len(c.terms))
	for _, i := range rows {
		for _, n := range c.bags[i].terms {
			counts[n]++
		}
	}

	// A column's scale applies during training only, so the client need not know it. The inverse
	// document frequency makes the penalty lighter on rare terms.
	var kept []int32
	scales := make([]float64, len(c.terms))
	for n, count := range counts {
		scales[n] = 1 + math.Log(float64(1+len(rows))/float64(1+count))
		if count >= s.CountMin {
			kept = append(kept, int32(n))
		}
	}

	weights, err := c.fit(rows, kept, scales, s.C)
	if err != nil {
		return nil, err
	}
	if len(kept) < s.Length && s.Focus == 0 {
		return c.newModel(kept, weights), nil
	}

	value := make([]float64, len(c.terms))
	for k, n := range kept {
		size := spread(weights, k)
		value[n] = size * math.Pow(float64(counts[n]), s.CountPower)
		scales[n] *= math.Pow(size, s.Focus)
	}
	slices.SortFunc(kept, func(a, b int32) int {
		return cmp.Or(cmp.Compare(value[b], value[a]), strings.Compare(c.terms[a], c.terms[b]))
	})
	kept = kept[:min(len(kept), s.Length-1)]

	weights, err = c.fit(rows, kept, scales, s.C)
	if err != nil {
		return nil, err
	}
	return c.newModel(kept, weights), nil
}

// spread returns the largest difference between the weights of two classes for a column. The
// weights of class 0 are zero.
func spread(weights [][]float64, column int) float64 {
	var low, high float64
	for _, w := range weights {
		low = min(low, w[column])
		high = max(high, w[column])
	}
	return high - low
}

// fit returns, for each class but the first, the weight of each kept term and then the bias.
func (c *Corpus) fit(rows []int, kept []int32, termScales []float64, weight float64) (
	[][]float64, error,
) {
	column := slices.Repeat([]int32{-1}, len(c.terms))
	scales := make([]float64, len(kept))
	for k, n := range kept {
		column[n] = int32(k)
		scales[k] = termScales[n]
	}

	vectors := make([]learn.Sparse, len(rows))
	for k, i := range rows {
		vectors[k] = c.bags[i].row(column, scales)
	}

	regress := c.multinomial
	if c.classes == 2 {
		regress = c.binary
	}
	weights, err := regress(rows, vectors, len(kept), weight)
	if err != nil {
		return nil, err
	}

	for _, w := range weights {
		for k, scale := range scales {
			w[k] *= scale
		}
	}
	return weights, nil
}

// optimiser returns the stopping rule of both regressions.
func optimiser() learn.Options { return learn.Options{Steps: 60, Decrease: 1e-5} }

func (c *Corpus) binary(rows []int, vectors []learn.Sparse, dim int, weight float64) (
	[][]float64, error,
) {
	task := learn.Logistic{Rows: vectors, Dim: dim, C: weight, Options: optimiser()}
	for _, i := range rows {
		task.Labels = append(task.Labels, c.examples[i].Classes[0] == 1)
		task.Weights = append(task.Weights, c.examples[i].Weight)
	}

	weights, err := task.Fit()
	return [][]float64{weights}, err
}

func (c *Corpus) multinomial(rows []int, vectors []learn.Sparse, dim int, weight float64) (
	[][]float64, error,
) {
	task := learn.Multinomial{
		Rows: vectors, Dim: dim, Classes: c.classes, C: weight, Options: optimiser(),
	}
	for _, i := range rows {
		task.Labels = append(task.Labels, c.examples[i].Classes)
	}

	weights, err := task.Fit()
	if err != nil {
		return nil, err
	}

	// Only differences between scores matter, so the first class needs none.
	for _, w := range weights[1:] {
		for k, first := range weights[0] {
			w[k] -= first
		}
	}
	return weights[1:], nil
}

// newModel sorts the results of fit by term.
func (c *Corpus) newModel(kept []int32, weights [][]float64) *Model {
	order := make([]int, len(kept))
	for k := range order {
		order[k] = k
	}
	slices.SortFunc(order, func(a, b int) int {
		return strings.Compare(c.terms[kept[a]], c.terms[kept[b]])
	})

	m := new(Model)
	for _, k := range order {
		m.Terms = append(m.Terms, c.terms[kept[k]])
	}
	for _, w := range weights {
		sorted := []float64{w[len(kept)]}
		for _, k := range order {
			sorted = append(sorted, w[k])
		}
		m.Weights = append(m.Weights, sorted)
	}
	return m
}
