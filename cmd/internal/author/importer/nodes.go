package importer

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// needed returns the nodes that the tensors depend on, in topological order.
func needed(m *onnx.Model, tensors ...string) []*onnx.Node {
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

// producers maps each tensor to the node that computes it.
func producers(m *onnx.Model) map[string]*onnx.Node {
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

// forests returns the nodes with trees that a tensor depends on.
func forests(m *onnx.Model, tensor string) []*onnx.Node {
	return slices.DeleteFunc(needed(m, tensor), func(n *onnx.Node) bool { return n.Forest == nil })
}

// prepares reports whether a node is an encoder or an imputer, which the client computes.
func prepares(n *onnx.Node) bool {
	return slices.Contains([]string{"OneHotEncoder", "LabelEncoder", "Imputer"}, n.Op)
}

// categories returns the texts that an encoder knows.
func categories(n *onnx.Node) []string {
	if keys := n.Tensor("keys"); keys != nil && prepares(n) {
		return keys.Texts
	}
	return nil
}

// divides reports whether a tensor is the divisor of a node.
func divides(n *onnx.Node, tensor string) bool {
	return n.Op == "Div" && n.Inputs[1] == tensor
}

func isRecurrent(n *onnx.Node) bool { return n.Op == "RNN" || n.Op == "GRU" || n.Op == "LSTM" }

func gridOf(t *onnx.Tensor) num.Grid {
	return num.Grid{Rows: t.Shape[0], Cols: num.Width(t.Shape[1:]), Values: t.Values}
}
