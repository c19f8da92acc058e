package onnx

import (
	"maps"
	"slices"
	"sort"
	"strings"
)

// Interpolated returns the model with each isotonic calibrator as one node with the operator
// "Interpolate", and reports whether it has any. The node's attributes "x" and "y" are the points
// of a polyline.
//
// scikit-learn interpolates linearly between a calibrator's points, whereas skl2onnx writes a
// lookup of the nearest point. The result therefore answers as the trained model does, and unlike
// the file.
func (m *Model) Interpolated() (*Model, bool) {
	nodes, found := slices.Clone(m.Nodes), false
	for i, n := range nodes {
		argument, x, y := m.nearestLookup(n)
		if x == nil {
			continue
		}
		nodes[i], found = &Node{
			Op: "Interpolate", From: n.From, Name: n.Name, Inputs: []string{argument}, Outputs: n.Outputs,
			attributes: map[string]any{"x": x, "y": y},
			does:       operator{kind: Curve, least: 1, most: 1, run: shaped(polyline)},
		}, true
	}
	out := *m
	out.Nodes = nodes
	return &out, found
}

// nearestLookup recognises y[ArgMin(Abs(argument - x))] with the x of one of skl2onnx's
// calibrators.
func (m *Model) nearestLookup(n *Node) (argument string, x, y []float64) {
	if n.Op != "ArrayFeatureExtractor" {
		return "", nil, nil
	}
	values, tensor := m.Constants[n.Inputs[0]], n.Inputs[1]
	for _, op := range []string{"ArgMin", "Abs", "Sub"} {
		at, ok := m.maker[tensor]
		if !ok || m.Nodes[at].Op != op {
			return "", nil, nil
		}
		n = m.Nodes[at]
		tensor = n.Inputs[0]
	}
	points := m.Constants[n.Inputs[1]]
	if values == nil || points == nil || !strings.Contains(n.Inputs[1], "calibrator_x") ||
		len(points.Values) == 0 || len(points.Values) != len(values.Values) ||
		!slices.IsSorted(points.Values) {
		return "", nil, nil
	}
	return tensor, points.Values, values.Values
}

// polyline returns the function of an Interpolate node. It is constant beyond its ends.
func polyline(n *Node) func(float64) float64 {
	x, y := n.Floats("x"), n.Floats("y")
	return func(v float64) float64 {
		i := sort.SearchFloat64s(x, v)
		if i == 0 || i == len(x) {
			return y[min(i, len(x)-1)]
		}
		part := (v - x[i-1]) / (x[i] - x[i-1])
		return float64((1-part)*y[i-1]) + float64(part*y[i])
	}
}

// Joined returns the model with one more tensor, and that tensor's name. Each of its rows has the
// given elements of the concatenation of the tensors' rows.
func (m *Model) Joined(tensors []string, elements []int) (*Model, string) {
	out := *m
	out.Nodes, out.maker = slices.Clone(m.Nodes), maps.Clone(m.maker)
	out.Constants = maps.Clone(m.Constants)
	fresh := func(name string) string {
		for {
			_, made := out.maker[name]
			input := slices.ContainsFunc(m.Inputs, func(v Value) bool { return v.Name == name })
			if !made && !input && out.Constants[name] == nil {
				return name
			}
			name += "'"
		}
	}
	table := operators()
	add := func(op, name string, inputs ...string) string {
		name = fresh(name)
		out.maker[name] = len(out.Nodes)
		out.Nodes = append(out.Nodes, &Node{
			Op: op, Name: name, Inputs: inputs, Outputs: []string{name},
			attributes: map[string]any{"axis": 1}, does: table[op],
		})
		return name
	}
	var rows []string
	for _, t := range tensors {
		rows = append(rows, add("Flatten", t+"/row", t))
	}
	all, indices := add("Concat", "joined", rows...), fresh("elements")
	out.Constants[indices] = &Tensor{Shape: []int{len(elements)}, Values: converted[float64](elements)}
	name := add("Gather", "scores", all, indices)
	return &out, name
}
