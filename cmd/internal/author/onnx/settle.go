package onnx

import (
	"cmp"
	"math"
	"slices"
)

// settle replaces a node that depends on sizes alone, and reports whether it did. Exporters ask
// for the shape of a tensor and compute with it, and the results follow from the number of rows.
// So each such node is run for two and for three rows, and the line through these results is
// checked for a third number of rows. A result that does not change becomes a constant, and a list
// of sizes that grow becomes a Shape without inputs. Then any part of the graph can be run without
// the tensors whose shapes it asks for.
func (r *reader) settle(n *Node) bool {
	asks := n.Op == "Shape" || n.Op == "Size"
	for _, name := range n.Inputs {
		if !asks && name != "" && !r.still[name] && r.model.Constants[name] == nil {
			return false
		}
	}
	if len(n.Inputs) == 0 || len(n.Outputs) != 1 {
		return false
	}
	two, three := r.attempt(n, 2), r.attempt(n, 3)
	if two == nil || three == nil || two.Texts != nil || !slices.Equal(two.Shape, three.Shape) {
		return false
	}
	rows := cmp.Or(r.model.batch, 7)
	line := &Tensor{Shape: two.Shape, Values: slices.Clone(two.Values)}
	for i, v := range two.Values {
		if three.Values[i] != v {
			line.Values[i] += float64(rows-2) * (three.Values[i] - v)
		}
	}
	if third := r.attempt(n, rows); third == nil || !alike(line, third) {
		return false
	}
	name := n.Outputs[0]
	if slices.Equal(two.Values, three.Values) {
		r.model.Constants[name] = two
		r.types[name] = r.gives(n, 0)
		return true
	}
	if len(two.Shape) > 1 || r.gives(n, 0).Type != Whole {
		return false
	}
	each, fixed := make([]int, len(two.Values)), make([]int, len(two.Values))
	for i, v := range two.Values {
		each[i] = toInt(three.Values[i] - v)
		fixed[i] = toInt(v) - 2*each[i]
	}
	n.Op, n.does, n.Inputs = "Shape", r.table["Shape"], nil
	n.attributes = map[string]any{"fixed": fixed, "each": each, "scalar": 1 - len(two.Shape)}
	r.add(n)
	return true
}

// attempt runs one node for so many rows of zeros; nil where that does not work.
func (r *reader) attempt(n *Node, rows int) *Tensor {
	inputs := make([]*Tensor, max(len(n.Inputs), n.does.most))
	for i, name := range n.Inputs {
		if name == "" {
			continue
		}
		if inputs[i] = r.trial(name, rows); inputs[i] == nil {
			return nil
		}
	}
	run := r.budget.next(rows)
	outputs, err := run.step(n, inputs)
	r.budget.work = run.work
	if err != nil || len(outputs) == 0 {
		return nil
	}
	return outputs[0]
}

// trial returns a tensor as it is for so many rows of zeros, or nil.
func (r *reader) trial(name string, rows int) *Tensor {
	if t := r.model.Constants[name]; t != nil {
		return t
	}
	known := r.trials[rows]
	if known == nil {
		known = map[string]*Tensor{}
		for _, v := range r.model.Inputs {
			if t := r.blank(v, rows); t != nil {
				known[v.Name] = t
			}
		}
		r.trials[rows] = known
	}
	run := r.budget.next(rows)
	answer, err := r.model.run(run, known, []string{name})
	r.budget.work = run.work
	if err != nil {
		return nil
	}
	t := answer[name]
	if size, err := r.budget.allow(t.Shape); err == nil { // it is kept, so it counts
		r.budget.alive += size
		known[name] = t
	}
	return t
}

// blank returns rows of an input without content, or nil where the file leaves a size open.
func (r *reader) blank(v Value, rows int) *Tensor {
	shape := append([]int{rows}, v.Shape...)
	if slices.Contains(v.Shape, -1) {
		return nil
	}
	if v.Type == Text {
		t, _ := r.budget.texts(shape...)
		return t
	}
	t, _ := r.budget.tensor(shape...)
	return t
}

// widen finds the number of columns of inputs whose size the file leaves open, by the first
// weights that they meet.
func (r *reader) widen() {
	for i, v := range r.model.Inputs {
		if !slices.Equal(v.Shape, []int{-1}) {
			continue
		}
		same := map[string]bool{v.Name: true} // tensors as wide as the input
		for _, n := range r.model.Nodes {
			if !slices.ContainsFunc(n.Inputs, func(name string) bool { return same[name] }) {
				continue
			}
			if width := r.widthOf(n); width > 0 {
				r.model.Inputs[i].Shape = []int{width}
				break
			}
			if n.does.kind == Curve || n.Op == "Identity" || n.Op == "Normalizer" {
				same[n.Outputs[0]] = true
			}
		}
	}
}

// widthOf returns how many columns a node needs, or 0 where it takes any number.
func (r *reader) widthOf(n *Node) int {
	if n.Op == "Imputer" && len(n.Floats("values")) > 1 {
		return len(n.Floats("values"))
	}
	if len(n.Inputs) < 2 {
		return 0
	}
	weights := r.model.Constants[n.Inputs[1]]
	if weights == nil || len(weights.Shape) == 0 {
		return 0
	}
	switch n.Op {
	case "MatMul":
		return weights.Shape[0]
	case "Add", "Sub", "Mul", "Div", "BatchNormalization":
		if width := weights.Shape[len(weights.Shape)-1]; width > 1 {
			return width
		}
	}
	return 0
}

// openBatch finds out whether a model with a fixed batch size works for any number of rows. Most
// do, once the batch axis of each Reshape is open.
func (r *reader) openBatch() {
	const rows = 3
	given := map[string]*Tensor{}
	state := uint32(1)
	for _, v := range r.model.Inputs {
		t := r.blank(v, rows)
		if t == nil || t.Texts != nil {
			return
		}
		for i := range t.Values {
			state = state*1664525 + 1013904223
			t.Values[i] = float64(state>>8) / (1 << 24)
		}
		given[v.Name] = t
	}
	var want []string
	for _, v := range r.model.Outputs {
		want = append(want, v.Name)
	}
	run := r.budget.next(rows)
	together, err := r.model.run(run, given, want)
	if err != nil {
		return
	}
	for i := range rows {
		alone := map[string]*Tensor{}
		for name, t := range given {
			alone[name] = t.rows(i, 1)
		}
		run.rows = 1
		apart, err := r.model.run(run, alone, want)
		if err != nil {
			return
		}
		for name, t := range apart {
			if len(together[name].Shape) == 0 || together[name].Shape[0] != rows ||
				!alike(t, together[name].rows(i, 1)) {
				return
			}
		}
	}
	r.model.batch = 0
}

func alike(a, b *Tensor) bool {
	if !slices.Equal(a.Shape, b.Shape) || !slices.Equal(a.Texts, b.Texts) {
		return false
	}
	for i, x := range a.Values {
		if y := b.Values[i]; math.Abs(x-y) > 1e-9*(1+math.Abs(x)) {
			return false
		}
	}
	return true
}
