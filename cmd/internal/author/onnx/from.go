package onnx

import (
	"maps"
	"slices"
)

// From returns the model with tensors of its graph as inputs, after those that are still needed.
// Nodes that lead only to these tensors are left out.
func (m *Model) From(tensors ...Value) *Model {
	given := make(map[string]bool)
	for _, t := range tensors {
		given[t.Name] = true
	}
	want := make(map[string]bool)
	for _, o := range m.Outputs {
		want[o.Name] = true
	}
	out := *m
	out.Nodes, out.maker = nil, make(map[string]int)
	for _, n := range slices.Backward(m.Nodes) {
		makes := func(t string) bool { return want[t] && !given[t] }
		if !slices.ContainsFunc(n.Outputs, makes) {
			continue
		}
		out.Nodes = append(out.Nodes, n)
		for _, in := range n.Inputs {
			want[in] = true
		}
	}
	slices.Reverse(out.Nodes)
	for i, n := range out.Nodes {
		for _, t := range n.Outputs {
			if t != "" {
				out.maker[t] = i
			}
		}
	}
	out.Inputs = slices.DeleteFunc(slices.Clone(m.Inputs), func(v Value) bool { return !want[v.Name] })
	out.Inputs = append(out.Inputs, tensors...)
	out.Constants = maps.Clone(m.Constants)
	return &out
}
