// Package wordmodel trains the linear models of the Brains that classify text. A model is a
// logistic regression over the terms of package features, with a dictionary of limited size.
package wordmodel

import (
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/plugins/sentiment/features"
)

// An Example is a labelled text.
type Example struct {
	Text string
	// Classes has the example's labels, counted from 0. With two classes, there must be only one.
	Classes []int
	// Weight is the example's importance. It applies only with two classes.
	Weight float64
}

// A Corpus holds examples as bags over one list of terms.
type Corpus struct {
	examples []Example
	classes  int
	terms    []string
	bags     []bag
}

// A bag has the sorted indices of an example's terms, and the largest weight of each.
type bag struct {
	terms   []int32
	weights []float64
}

// NewCorpus finds the terms of examples whose labels are below classes.
func NewCorpus(examples []Example, classes int) *Corpus {
	c := &Corpus{examples: examples, classes: classes}
	indices := make(map[string]int32)
	for _, e := range examples {
		found := make(map[int32]float64)
		features.Walk(features.Tokens(e.Text), func(term []byte, weight float64) {
			n, ok := indices[string(term)]
			if !ok {
				n = int32(len(c.terms))
				c.terms = append(c.terms, string(term))
				indices[c.terms[n]] = n
			}
			found[n] = max(found[n], weight)
		})

		b := bag{terms: slices.Sorted(maps.Keys(found))}
		for _, n := range b.terms {
			b.weights = append(b.weights, found[n])
		}
		c.bags = append(c.bags, b)
	}
	return c
}

// row returns the vector of [features.Dictionary.Vector] for a bag, with scaled columns. column has
// the column of each term of the corpus, or -1.
func (b bag) row(column []int32, scales []float64) learn.Sparse {
	var s learn.Sparse
	var square float64
	for k, n := range b.terms {
		if j := column[n]; j >= 0 {
			s.Index = append(s.Index, j)
			s.Value = append(s.Value, b.weights[k])
			square += b.weights[k] * b.weights[k]
		}
	}

	for k, j := range s.Index {
		s.Value[k] *= scales[j] / math.Sqrt(square)
	}
	return s
}
