package graph

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// Needed returns the nodes that the tensors depend on, in topological order.
func Needed(m *onnx.Model, tensors ...string) []*onnx.Node {
	want := make(map[string]bool)
	for _, t := range tensors {
		want[t] = true
	}

	var out []*onnx.Node
	for _, n := range slices.Backward(m.Nodes) {
		if !slices.ContainsFunc(n.Outputs, func(t string) bool { return want[t] }) {
			continue
		}
		out = append(out, n)
		for _, in := range n.Inputs {
			want[in] = true
		}
	}

	slices.Reverse(out)
	return out
}

// Producers maps each tensor to the node that computes it.
func Producers(m *onnx.Model) map[string]*onnx.Node {
	made := make(map[string]*onnx.Node)
	for _, n := range m.Nodes {
		for _, out := range n.Outputs {
			if out != "" {
				made[out] = n
			}
		}
	}
	return made
}

// Forests returns the nodes with trees that a tensor depends on.
func Forests(m *onnx.Model, tensor string) []*onnx.Node {
	return slices.DeleteFunc(Needed(m, tensor), func(n *onnx.Node) bool { return n.Forest == nil })
}

// Prepares reports whether a node is an encoder or an imputer, which the client computes.
func Prepares(n *onnx.Node) bool {
	return slices.Contains([]string{"OneHotEncoder", "LabelEncoder", "Imputer"}, n.Op)
}

// Categories returns the texts that an encoder knows.
func Categories(n *onnx.Node) []string {
	if keys := n.Tensor("keys"); keys != nil && Prepares(n) {
		return keys.Texts
	}
	return nil
}

// Divides reports whether a tensor is the divisor of a node.
func Divides(n *onnx.Node, tensor string) bool {
	return n.Op == "Div" && n.Inputs[1] == tensor
}

// IsRecurrent reports whether a node is a recurrent layer.
func IsRecurrent(n *onnx.Node) bool { return n.Op == "RNN" || n.Op == "GRU" || n.Op == "LSTM" }

// GridOf returns the values of a tensor whose first axis has the rows. It does not copy them.
func GridOf(t *onnx.Tensor) num.Grid {
	return num.Grid{Rows: t.Shape[0], Cols: num.Width(t.Shape[1:]), Values: t.Values}
}
