package importer

import (
	"cmp"
	"fmt"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// reasons maps an operator to why a node cannot compute it, and to a replacement.
func reasons() map[string]Problem {
	const network = "use a linear model, decision trees or a network with one hidden layer"
	recurrent := Problem{
		"a recurrent layer needs about 9 levels per time step, and only 17 are available",
		"use a 1-D convolution over the time steps",
	}
	normalises := Problem{
		"it divides by encrypted values", "use a BatchNormalization instead",
	}
	pools := Problem{
		"a maximum of encrypted values needs too many levels",
		"replace it with average pooling and train for a few more epochs, or pass --pool average, " +
			"which makes another model and may need looser limits",
	}
	maximum := Problem{pools.What, "use a mean instead, or Relu or Clip for a constant bound"}
	compares := Problem{
		"it compares encrypted values",
		"use a smooth activation instead, or apply the step to the table and train without it",
	}
	inner := Problem{
		"it selects among encrypted values, as nearest neighbours, AdaBoost and hard voting do",
		network,
	}
	return map[string]Problem{
		"Less": compares, "LessOrEqual": compares, "Greater": compares, "GreaterOrEqual": compares,
		"Equal": compares, "Where": compares, "Binarizer": compares,
		"ArgMax": inner, "ArgMin": inner, "TopK": inner, "Scan": {
			"it loops over a subgraph, as nearest neighbours and Gaussian processes do", network,
		},
		"MaxPool": pools, "GlobalMaxPool": pools,
		"Max": maximum, "Min": maximum, "ReduceMax": maximum, "ReduceMin": maximum,
		"GRU": recurrent, "LSTM": recurrent, "RNN": recurrent, "Loop": recurrent,
		"LayerNormalization": normalises, "InstanceNormalization": normalises,
		"GroupNormalization": normalises, "LpNormalization": normalises,
		"ReduceProd": {
			"it multiplies encrypted features with each other",
			"add the products to the table as columns and train without this step",
		},
		"Normalizer": {
			"it divides each row by its norm, which is encrypted", "use a StandardScaler instead",
		},
		"Div": {
			"it divides by encrypted values", "divide by a constant, or use a BatchNormalization",
		},
		"Softmax": {
			"it divides by encrypted values unless it is the model's last step",
			"use a mean instead of attention, or one classifier instead of an ensemble",
		},
		"MatMul": {
			"it multiplies two encrypted matrices, as attention does",
			"use a mean over the time steps instead of attention",
		},
		"SVMClassifier": {
			"a node cannot compute its kernel",
			"use LinearSVC or a network with one hidden layer",
		},
		"SVMRegressor": {
			"a node cannot compute its kernel", "use LinearSVR or a network with one hidden layer",
		},
	}
}

// An unsupported is a node that cannot be imported.
type unsupported struct {
	node *onnx.Node
	// otherwise is the cause if the node's operator has none of its own.
	otherwise Problem
}

// operator returns the name that the file gives the node's operator.
func (u unsupported) operator() string { return cmp.Or(u.node.From, u.node.Op) }

// cause returns the reason for the refusal, without the name of the node.
func (u unsupported) cause() Problem {
	return cmp.Or(reasons()[u.operator()], reasons()[u.node.Op], u.otherwise)
}

// problem returns the refusal of the node, and of so many others with the same operator and cause.
func (u unsupported) problem(others int) Problem {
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
	return unsupported{n, Problem{
		"it cannot be computed on encrypted values",
		"build this step from sums, products and element-wise activations",
	}}
}

// problemOf returns why a node cannot be imported.
func problemOf(n *onnx.Node) Problem { return uncomputable(n).problem(0) }

// problemOr is [problemOf] with the reason for an operator that has none of its own.
func problemOr(n *onnx.Node, otherwise Problem) Problem {
	return unsupported{n, otherwise}.problem(0)
}

// unknownOperators returns the refusal of a model that [onnx.ReadFile] returned with an error.
func unknownOperators(m *onnx.Model, err error) error {
	if len(m.Unknown) == 0 {
		return err
	}
	var nodes []unsupported
	for _, n := range m.Unknown {
		nodes = append(nodes, unsupported{n, Problem{
			"the importer does not know this operator",
			"export the model with standard operators, or without this step",
		}})
	}
	return grouped(nodes)
}

// grouped returns one problem for all nodes with the same operator and cause, which names the
// first.
func grouped(nodes []unsupported) Problems {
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

	var problems Problems
	for _, u := range firsts {
		problems = append(problems, u.problem(counts[groupOf(u)]-1))
	}
	return problems
}
