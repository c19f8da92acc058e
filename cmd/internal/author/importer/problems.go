package importer

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// ErrModel is wrapped by the errors about a model, its rows or what was asked of them.
var ErrModel = errors.New("the model cannot be imported")

// Problem is one reason why a model cannot be imported.
//
//nolint:errname // people read it as what is wrong with their model
type Problem struct {
	// What names the part and says why; Try is the nearest thing that works.
	What string `json:"what"`
	Try  string `json:"try,omitempty"`
}

// Error implements error.
func (p Problem) Error() string {
	if p.Try == "" {
		return p.What
	}
	return p.What + "; " + p.Try
}

// Unwrap returns [ErrModel].
func (Problem) Unwrap() error { return ErrModel }

// Problems are all reasons that were found at once.
//
//nolint:errname // see [Problem]
type Problems []Problem

// Error implements error: a line for each.
func (p Problems) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%v:", ErrModel)
	for _, one := range p {
		b.WriteString("\n  - " + one.Error())
	}
	return b.String()
}

// Unwrap returns [ErrModel].
func (Problems) Unwrap() error { return ErrModel }

// reasons say why an operator cannot be computed on encrypted numbers, and what to take in its
// place.
func reasons() map[string]Problem {
	steps := Problem{
		"a recurrent layer takes about 9 levels for each step, and there are 17",
		"a 1-D convolution over the steps can be imported",
	}
	divides := Problem{
		"it divides by encrypted numbers", "a BatchNormalization in its place can be imported",
	}
	tops := Problem{
		"a maximum of encrypted numbers takes too many levels",
		"put an AveragePool in its place and train a few epochs more",
	}
	shapes := Problem{
		"it changes numbers in a way that would have to be done on encrypted ones",
		"a StandardScaler in place of a PowerTransformer, QuantileTransformer or Binarizer can be imported",
	}
	return map[string]Problem{
		"Less": shapes, "Greater": shapes, "Where": shapes, "Pow": shapes, "Binarizer": shapes,
		"ReduceProd": {
			"it multiplies columns with each other, as PolynomialFeatures does",
			"put the products into the rows as columns of their own, or take a network with one hidden layer",
		},
		"ArgMax": {
			"it takes the label of a model within the model, as AdaBoost and hard voting do",
			"gradient boosting, a random forest, or voting=\"soft\" can be imported",
		},
		"MaxPool": tops, "GlobalMaxPool": tops, "Max": tops, "ReduceMax": tops, "TopK": tops,
		"GRU": steps, "LSTM": steps, "RNN": steps, "Loop": steps,
		"Scan": {
			"it repeats a part of the model, as nearest neighbours and recurrent layers do",
			"a network with one hidden layer can be imported",
		},
		"LayerNormalization": divides, "InstanceNormalization": divides, "GroupNormalization": divides,
		"LpNormalization": divides,
		"Normalizer": {
			"it divides each row by its norm, which is encrypted",
			"a StandardScaler in its place can be imported",
		},
		"Div": {
			"it divides by encrypted numbers", "a fixed number, or a BatchNormalization, can be imported",
		},
		"Softmax": {
			"within the model it divides by encrypted numbers",
			"a mean over the steps in place of attention can be imported",
		},
		"MatMul": {
			"it multiplies two encrypted matrices, as attention does",
			"a mean over the steps in place of attention can be imported",
		},
		"SVMClassifier": {
			"its kernel is not supported", "a linear SVM, or a network with one hidden layer, can be imported",
		},
		"SVMRegressor": {
			"its kernel is not supported", "a linear SVR, or a network with one hidden layer, can be imported",
		},
	}
}

// problemOf says why a node cannot be imported.
func problemOf(n *onnx.Node) Problem {
	op := n.From
	if op == "" {
		op = n.Op
	}
	p, ok := reasons()[op]
	if !ok {
		p = reasons()[n.Op]
	}
	if p.What == "" {
		p = Problem{
			"it cannot be computed on encrypted numbers",
			"a linear model, a small network or trees can be",
		}
	}
	p.What = fmt.Sprintf("%s (%s): %s", op, n.Name, p.What)
	return p
}

// grouped says once what is the same for several nodes of one kind, with the name of the first.
func grouped(problems []Problem) Problems {
	var out Problems
	more := make(map[string]int)
	first := make(map[string]int)
	for _, p := range problems {
		op, rest, _ := strings.Cut(p.What, " (")
		_, why, _ := strings.Cut(rest, "): ")
		if _, known := first[op+why]; !known {
			first[op+why] = len(out)
			out = append(out, p)
			continue
		}
		more[op+why]++
	}
	for key, n := range more {
		p := &out[first[key]]
		p.What = strings.Replace(p.What, "): ", fmt.Sprintf(" and %d more): ", n), 1)
	}
	return out
}

// number writes a number as people do.
func number(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
