package rules

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// trees compiles an element of the sum or product, which unlike a nested rule may name a file.
func (f *file) trees(raw json.RawMessage, open func(string) (*onnx.Model, error)) ([]*node, error) {
	var r struct {
		Note    string   `json:"note"`
		ONNX    string   `json:"onnx"`
		Columns []string `json:"columns"`
	}
	if err := decode(raw, &r); r.ONNX == "" {
		t, err := f.tree(raw)
		return []*node{t}, err
	} else if err != nil {
		return nil, err
	}
	var columns []*column
	for _, name := range r.Columns {
		c, err := f.column(name)
		if columns = append(columns, c); err != nil {
			return nil, err
		}
	}
	model, err := open(r.ONNX)
	if err != nil {
		return nil, err
	}
	return ensemble(model, columns)
}

// ensemble returns the trees of a model, and its base value as a leaf.
func ensemble(m *onnx.Model, columns []*column) (trees []*node, _ error) {
	found := slices.DeleteFunc(slices.Clone(m.Nodes),
		func(n *onnx.Node) bool { return n.Forest == nil })
	if len(found) != 1 || len(m.Inputs) != 1 || found[0].Inputs[0] != m.Inputs[0].Name ||
		found[0].Forest.Targets != 1 {
		return nil, errors.New("the ONNX file must have one tree ensemble with one score, and no steps " +
			"before it; export the estimator alone, or use `cerberus brain import --sealed`")
	}
	f := found[0].Forest
	want := max(f.Columns, len(columns))
	if shape := m.Inputs[0].Shape; len(shape) == 1 && shape[0] >= f.Columns {
		want = shape[0]
	}
	if len(columns) != want {
		return nil, fmt.Errorf(`"columns" must name the model's %d features in their order`, want)
	}
	for _, n := range m.Nodes {
		if n.Op == "Add" && n.Inputs[0] == found[0].Outputs[0] {
			if base := m.Constants[n.Inputs[1]]; base != nil && len(base.Values) == 1 {
				trees = []*node{leaf(base.Values[0])}
			}
		}
	}
	for _, t := range f.Trees {
		nodes := make([]*node, len(t))
		for i, b := range slices.Backward(t) {
			if nodes[i] = leaf(0); b.Test != "" {
				nodes[i] = translate(f, &b, columns[b.Column], nodes[b.No], nodes[b.Yes])
			} else if b.Adds != nil {
				nodes[i] = leaf(b.Adds[0])
			}
		}
		trees = append(trees, nodes[0])
	}
	return trees, nil
}

// translate returns the branch on keys that agrees with b for every value of a column.
//
// The outcome can change only at the first key whose value reaches or passes one of the branch's
// numbers, so it is evaluated there, with the model's own rounding.
func translate(f *onnx.Forest, b *onnx.Branch, c *column, no, yes *node) *node {
	value := func(key uint64) float64 {
		if f.Exact {
			return c.value(key)
		}
		return float64(float32(c.value(key)))
	}
	holds := func(key uint64) bool {
		v := value(max(key, 1))
		if key == 0 && c.Optional || slices.Contains(f.Absent, v) {
			v = math.NaN()
		}
		return b.Holds(v)
	}
	set := forest.Set{0}
	for _, edge := range slices.Concat(b.Members, f.Absent, []float64{b.Edge}) {
		for _, limit := range []float64{edge, math.Nextafter(edge, math.Inf(1))} {
			below := uint64(0)
			for step := uint64(1) << forest.ElementBits; step > 0; step /= 2 {
				if below+step < c.Last() && value(below+step) < limit {
					below += step
				}
			}
			set = append(set, below)
		}
	}
	slices.Sort(set)
	set = slices.DeleteFunc(slices.Compact(set), func(k uint64) bool { return holds(k) == holds(k+1) })
	if holds(0) {
		no, yes = yes, no
	}
	return branch(c, set, no, yes)
}
