package graph

import (
	"cmp"
	"fmt"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// reasons maps an operator to why a node cannot compute it, and to a replacement.
func reasons() map[string]spec.Problem {
	const network = "use a linear model, decision trees or a network with one hidden layer"
	recurrent := spec.Problem{
		What: "a recurrent layer needs about 9 levels per time step, and only 17 are available",
		Try:  "use a 1-D convolution over the time steps",
	}

	normalises := spec.Problem{
		What: "it divides by encrypted values", Try: "use a BatchNormalization instead",
	}
	pools := spec.Problem{
		What: "a maximum of encrypted values needs too many levels",
		Try: "replace it with average pooling and train for a few more epochs, or pass --pool average, " +
			"which makes another model and may need looser limits",
	}

	maximum := spec.Problem{
		What: pools.What,
		Try:  "use a mean instead, or Relu or Clip for a constant bound",
	}

	compares := spec.Problem{
		What: "it compares encrypted values",
		Try:  "use a smooth activation instead, or apply the step to the table and train without it",
	}

	inner := spec.Problem{
		What: "it selects among encrypted values, as nearest neighbours, AdaBoost and hard voting do",
		Try:  network,
	}

	return map[string]spec.Problem{
		"Less": compares, "LessOrEqual": compares, "Greater": compares, "GreaterOrEqual": compares,
		"Equal": compares, "Where": compares, "Binarizer": compares,
		"ArgMax": inner, "ArgMin": inner, "TopK": inner, "Scan": {
			What: "it loops over a subgraph, as nearest neighbours and Gaussian processes do", Try: network,
		},
		"MaxPool": pools, "GlobalMaxPool": pools,
		"Max": maximum, "Min": maximum, "ReduceMax": maximum, "ReduceMin": maximum,
		"GRU": recurrent, "LSTM": recurrent, "RNN": recurrent, "Loop": recurrent,
		"LayerNormalization": normalises, "InstanceNormalization": normalises,
		"GroupNormalization": normalises, "LpNormalization": normalises,
		"ReduceProd": {
			What: "it multiplies encrypted features with each other",
			Try:  "add the products to the table as columns and train without this step",
		},
		"Normalizer": {
			What: "it divides each row by its norm, which is encrypted", Try: "use a StandardScaler instead",
		},
		"Div": {
			What: "it divides by encrypted values", Try: "divide by a constant, or use a BatchNormalization",
		},
		"Softmax": {
			What: "it divides by encrypted values unless it is the model's last step",
			Try:  "use a mean instead of attention, or one classifier instead of an ensemble",
		},
		"MatMul": {
			What: "it multiplies two encrypted matrices, as attention does",
			Try:  "use a mean over the time steps instead of attention",
		},
		"SVMClassifier": {
			What: "a node cannot compute its kernel",
			Try:  "use LinearSVC or a network with one hidden layer",
		},
		"SVMRegressor": {
			What: "a node cannot compute its kernel",
			Try:  "use LinearSVR or a network with one hidden layer",
		},
	}
}

// An unsupported is a node that cannot be imported.
type unsupported struct {
	node *onnx.Node
	// otherwise is the cause if the node's operator has none of its own.
	otherwise spec.Problem
}

// operator returns the name that the file gives the node's operator.
func (u unsupported) operator() string { return cmp.Or(u.node.From, u.node.Op) }

// cause returns the reason for the refusal, without the name of the node.
func (u unsupported) cause() spec.Problem {
	return cmp.Or(reasons()[u.operator()], reasons()[u.node.Op], u.otherwise)
}

// problem returns the refusal of the node, and of so many others with the same operator and cause.
func (u unsupported) problem(others int) spec.Problem {
	nodes := u.node.Name
	if others > 0 {
		nodes += fmt.Sprintf(" and %d more", others)
	}

	p := u.cause()
	p.What = fmt.Sprintf("%s (%s): %s", u.operator(), nodes, p.What)
	return p
}

// uncomputable returns a node that cannot be computed on encrypted values.
func uncomputable(n *onnx.Node) unsupported {
	return unsupported{n, spec.Problem{
		What: "it cannot be computed on encrypted values",
		Try:  "build this step from sums, products and element-wise activations",
	}}
}

// ProblemOf returns why a node cannot be imported.
func ProblemOf(n *onnx.Node) spec.Problem { return uncomputable(n).problem(0) }

// ProblemOr is [ProblemOf] with the reason for an operator that has none of its own.
func ProblemOr(n *onnx.Node, otherwise spec.Problem) spec.Problem {
	return unsupported{n, otherwise}.problem(0)
}

// UnknownOperators returns the refusal of a model that [onnx.ReadFile] returned with an error.
func UnknownOperators(m *onnx.Model, err error) error {
	if len(m.Unknown) == 0 {
		return err
	}

	var nodes []unsupported
	for _, n := range m.Unknown {
		nodes = append(nodes, unsupported{n, spec.Problem{
			What: "the importer does not know this operator",
			Try:  "export the model with standard operators, or without this step",
		}})
	}

	return grouped(nodes)
}

// grouped returns one problem for all nodes with the same operator and cause, which names the
// first.
func grouped(nodes []unsupported) spec.Problems {
	type group struct{ operator, cause string }
	groupOf := func(u unsupported) group { return group{u.operator(), u.cause().What} }

	var firsts []unsupported
	counts := make(map[group]int)
	for _, u := range nodes {
		g := groupOf(u)
		if counts[g] == 0 {
			firsts = append(firsts, u)
		}
		counts[g]++
	}

	var problems spec.Problems
	for _, u := range firsts {
		problems = append(problems, u.problem(counts[groupOf(u)]-1))
	}
	return problems
}
