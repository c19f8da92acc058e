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
		"a recurrent layer needs about 9 levels per time step, and only 17 are available",
		"use a 1-D convolution over the time steps",
	}
	divides := Problem{
		"it divides by encrypted values", "use a BatchNormalization instead",
	}
	tops := Problem{
		"a maximum of encrypted values needs too many levels",
		"replace it with an AveragePool and train for a few more epochs",
	}
	shapes := Problem{
		"this transformation cannot be computed on encrypted values",
		"use a StandardScaler instead of a PowerTransformer, QuantileTransformer or Binarizer",
	}
	return map[string]Problem{
		"Less": shapes, "Greater": shapes, "Where": shapes, "Pow": shapes, "Binarizer": shapes,
		"ReduceProd": {
			"it multiplies features with each other, as PolynomialFeatures does",
			"add the products to the data as separate columns, or use a network with one hidden layer",
		},
		"ArgMax": {
			"it uses the predicted class of an inner model, as AdaBoost and hard voting do",
			"use gradient boosting, a random forest, or voting=\"soft\"",
		},
		"MaxPool": tops, "GlobalMaxPool": tops, "Max": tops, "ReduceMax": tops, "TopK": tops,
		"GRU": steps, "LSTM": steps, "RNN": steps, "Loop": steps,
		"Scan": {
			"it loops over a subgraph, as nearest neighbours and recurrent layers do",
			"use a network with one hidden layer",
		},
		"LayerNormalization": divides, "InstanceNormalization": divides, "GroupNormalization": divides,
		"LpNormalization": divides,
		"Normalizer": {
			"it divides each row by its norm, which is encrypted",
			"use a StandardScaler instead",
		},
		"Div": {
			"it divides by encrypted values", "divide by a constant, or use a BatchNormalization",
		},
		"Softmax": {
			"in a hidden layer it divides by encrypted values",
			"use a mean over the time steps instead of attention",
		},
		"MatMul": {
			"it multiplies two encrypted matrices, as attention does",
			"use a mean over the time steps instead of attention",
		},
		"SVMClassifier": {
			"its kernel is not supported", "use a linear SVM or a network with one hidden layer",
		},
		"SVMRegressor": {
			"its kernel is not supported", "use a linear SVR or a network with one hidden layer",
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
			"it cannot be computed on encrypted values",
			"use a linear model, a small network or decision trees",
		}
	}
	p.What = fmt.Sprintf("%s (%s): %s", op, n.Name, p.What)
	return p
}

// unknownOperators returns the refusal of a model that [onnx.ReadFile] returned with an error.
func unknownOperators(m *onnx.Model, err error) error {
	if len(m.Unknown) == 0 {
		return err
	}
	var problems []Problem
	for _, n := range m.Unknown {
		problems = append(problems, problemOf(n))
	}
	return grouped(problems)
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
