package inputs

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

const (
	// symbolsMax bounds the elements of a traced tensor, and traceWorkMax the work of a whole trace.
	// A node that exceeds either is left to the model.
	symbolsMax   = 1 << 17
	traceWorkMax = 1 << 20
)

// symbols is a tensor for one row, with a formula for each element.
type symbols struct {
	shape    []int
	elements []*Formula
}

// varies reports whether an element depends on the row.
func (s *symbols) varies() bool {
	return s != nil && slices.ContainsFunc(s.elements, func(f *Formula) bool {
		return f.column >= 0 || f.operands != nil
	})
}

func (s *symbols) texts() bool {
	return s != nil && len(s.elements) > 0 && s.elements[0].kind == formulaText
}

// frontTracer follows a model from its inputs to its first weights, element by element.
type frontTracer struct {
	Algebra
	model   *onnx.Model
	columns []Column
	// tensors has those that could be traced.
	tensors map[string]*symbols
	tables  map[*onnx.Tensor]*[]float32
	// weights are the nodes at which the trace stops because they apply the model's weights.
	weights []*onnx.Node
	// sentinels has the number that an imputer replaces in a column, and codes the numbers that an
	// encoder knows as categories.
	sentinels map[int]float64
	codes     map[int][]float64
}

// traceFront finds the formulas of all tensors before a model's first weights.
func traceFront(m *onnx.Model, columns []Column, inputs map[string]*symbols) *frontTracer {
	t := &frontTracer{
		Algebra: NewAlgebra(), model: m, columns: columns, tensors: inputs,
		tables: make(map[*onnx.Tensor]*[]float32), sentinels: make(map[int]float64),
		codes: make(map[int][]float64),
	}
	for _, n := range m.Nodes {
		if t.weighs(n) {
			t.weights = append(t.weights, n)
			continue
		}
		for i, s := range t.node(n) {
			if s != nil && i < len(n.Outputs) && n.Outputs[i] != "" && !t.exhausted() {
				t.tensors[n.Outputs[i]] = s
			}
		}
	}
	return t
}

func (t *frontTracer) exhausted() bool { return t.work > traceWorkMax }

// weighs reports whether a node applies weights. Naive Bayes has no matrix: it subtracts a mean for
// each class, which makes the row larger.
func (t *frontTracer) weighs(n *onnx.Node) bool {
	switch n.Op {
	case "MatMul":
		return !t.projects(n)
	case "Add", "Sub", "Mul", "Div":
		for i, in := range n.Inputs {
			s, c := t.tensors[in], t.model.Constants[n.Inputs[len(n.Inputs)-1-i]]
			if s.varies() && c != nil && len(c.Values) > len(s.elements) {
				return true
			}
		}
	}
	return n.Op == "Conv" || n.Forest != nil
}

// projects reports whether a MatMul is a projection, such as a PCA, that the client has to apply
// because trees or another of its steps come next. Unlike a layer, a projection has no bias.
func (t *frontTracer) projects(product *onnx.Node) bool {
	if product.From != "MatMul" || t.tensors[product.Inputs[0]] == nil {
		return false
	}

	follows := map[string]bool{product.Outputs[0]: true}
	for _, n := range t.model.Nodes {
		if !slices.ContainsFunc(n.Inputs, func(in string) bool { return follows[in] }) {
			continue
		}
		switch {
		case n.Forest != nil:
			return true
		case slices.Contains([]string{"ReduceProd", "Normalizer", "Less", "Greater", "Imputer"}, n.Op):
			return t.leadsToWeights(n)
		case n.Op == "Sub" || n.Op == "Mul" || n.Op == "Div" || moves(n):
			for _, out := range n.Outputs {
				follows[out] = true
			}
		}
	}

	return false
}

func (t *frontTracer) leadsToWeights(step *onnx.Node) bool {
	var later []string
	for _, n := range t.model.Nodes {
		if n.Op == "MatMul" || n.Forest != nil {
			later = append(later, n.Inputs...)
		}
	}
	return slices.Contains(graph.Needed(t.model, later...), step)
}

// moves reports whether a node only selects or rearranges elements.
func moves(n *onnx.Node) bool {
	return reshapes(n) || slices.Contains([]string{
		"Transpose", "Concat", "Split", "Slice", "Gather", "GatherElements", "ArrayFeatureExtractor",
		"Expand", "Tile",
	}, n.Op)
}

func reshapes(n *onnx.Node) bool {
	return slices.Contains([]string{"Identity", "Reshape", "Flatten", "Squeeze", "Unsqueeze"}, n.Op)
}

// node returns the formulas of a node's outputs, or nil if it cannot be traced.
func (t *frontTracer) node(n *onnx.Node) []*symbols {
	unknown := func(in string) bool {
		return in != "" && t.tensors[in] == nil && t.model.Constants[in] == nil
	}
	if t.exhausted() || slices.ContainsFunc(n.Inputs, unknown) {
		return nil
	}
	if n.Op == "Gather" && t.tensors[n.Inputs[1]].varies() {
		return []*symbols{t.gather(t.model.Constants[n.Inputs[0]], t.tensors[n.Inputs[1]])}
	}

	in := make([]*symbols, len(n.Inputs))
	for i, name := range n.Inputs {
		in[i] = t.tensors[name]
		if in[i] == nil && name != "" {
			in[i] = t.symbolsOf(t.model.Constants[name], nil)
			if in[i] == nil {
				return nil
			}
		}
	}

	first := slices.IndexFunc(in, (*symbols).varies)
	switch {
	case first < 0, n.Op == "Shape", n.Op == "Size", n.Op == "Concat",
		moves(n) && !slices.ContainsFunc(in[1:], (*symbols).varies):
		return t.rearrange(n, in)
	case in[0] == nil:
		return nil
	case slices.ContainsFunc(in, (*symbols).texts):
		return []*symbols{t.onTexts(n, in)}
	}

	return []*symbols{t.onNumbers(n, in)}
}

// markUnit and markPrefix turn the index of a formula into a number or a text that no model has.
const (
	markUnit   = 0x1p900
	markPrefix = "\x00#"
)

// rearrange evaluates a node that does no arithmetic on the row. Each element that varies passes
// through the evaluator as a mark, so that such operators need no rules of their own.
func (t *frontTracer) rearrange(n *onnx.Node, in []*symbols) []*symbols {
	var marked []*Formula
	tensors := make([]*onnx.Tensor, len(in))
	for i, s := range in {
		if s == nil {
			continue
		}

		to := &onnx.Tensor{Shape: s.shape}
		for _, f := range s.elements {
			marked = append(marked, f)
			switch {
			case f.kind == formulaText && f.column < 0:
				to.Texts = append(to.Texts, f.text(""))
			case f.kind == formulaText:
				to.Texts = append(to.Texts, markPrefix+strconv.Itoa(len(marked)))
			case f.kind == formulaConstant:
				to.Values = append(to.Values, f.number)
			default:
				to.Values = append(to.Values, markUnit*float64(len(marked)))
			}
		}

		tensors[i] = to
	}

	t.work += len(marked) / 16 // Copying is cheap, and PolynomialFeatures does it for each product.
	results, err := n.Apply(tensors)
	if err != nil {
		return nil
	}

	out := make([]*symbols, len(results))
	for i, result := range results {
		out[i] = t.symbolsOf(result, marked)
	}

	return out
}

// symbolsOf returns the formulas of a tensor's elements, which are constants or marks. It returns
// nil if there are too many.
func (t *frontTracer) symbolsOf(tensor *onnx.Tensor, marked []*Formula) *symbols {
	if tensor == nil || len(tensor.Values)+len(tensor.Texts) > symbolsMax {
		return nil
	}

	s := &symbols{shape: tensor.Shape}
	for _, v := range tensor.Values {
		if at := v / markUnit; at >= 1 && at <= float64(len(marked)) {
			s.elements = append(s.elements, marked[int(at)-1])
			continue
		}
		s.elements = append(s.elements, t.Constant(v))
	}

	for _, text := range tensor.Texts {
		f := &Formula{kind: formulaText, column: -1, text: func(string) string { return text }}
		if digits, ok := strings.CutPrefix(text, markPrefix); ok {
			if at, _ := strconv.Atoi(digits); at >= 1 && at <= len(marked) {
				f = marked[at-1]
			}
		}
		s.elements = append(s.elements, f)
	}

	t.work += len(s.elements)
	return s
}

// gather traces the look-up of computed indexes in a constant list.
func (t *frontTracer) gather(list *onnx.Tensor, indexes *symbols) *symbols {
	invalid := func(v float64) bool { return !(math.Abs(v) <= math.MaxFloat32) }
	if list == nil || len(list.Shape) != 1 || len(list.Values) == 0 || indexes.texts() ||
		slices.ContainsFunc(list.Values, invalid) {
		return nil
	}

	if t.tables[list] == nil {
		table := make([]float32, len(list.Values))
		for i, v := range list.Values {
			table[i] = float32(v)
		}
		t.tables[list] = &table
	}
	return t.each(func(x []*Formula) *Formula { return t.pick(t.tables[list], x[0]) }, indexes)
}

// each applies a function to the elements of tensors that are broadcast to one shape. It returns
// nil if the shapes do not match or the function returns nil.
func (t *frontTracer) each(f func(x []*Formula) *Formula, in ...*symbols) *symbols {
	shape := broadcastShape(in)
	if shape == nil {
		return nil
	}

	out := &symbols{shape: shape, elements: make([]*Formula, num.Width(shape))}
	x := make([]*Formula, len(in))
	for i := range out.elements {
		for k, s := range in {
			x[k] = s.elements[broadcastIndex(i, shape, s.shape)]
		}
		t.work += len(in)
		out.elements[i] = f(x)
		if out.elements[i] == nil || t.exhausted() {
			return nil
		}
	}

	return out
}

// broadcastShape returns the shape that tensors are stretched to, or nil if there is none of at
// most symbolsMax elements.
func broadcastShape(in []*symbols) []int {
	shape := []int{}
	for _, s := range in {
		if s == nil || len(s.elements) == 0 {
			return nil
		}
		for len(shape) < len(s.shape) {
			shape = slices.Insert(shape, 0, 1)
		}
		for i, n := range s.shape {
			size := &shape[len(shape)-len(s.shape)+i]
			if n != 1 && *size != 1 && n != *size {
				return nil
			}
			*size = max(*size, n)
			if num.Width(shape) > symbolsMax {
				return nil
			}
		}
	}
	return shape
}

// broadcastIndex returns which element of a smaller shape serves an element of the whole one.
func broadcastIndex(at int, whole, small []int) int {
	index := 0
	stride := 1
	for i := 1; i <= len(small); i++ {
		size := small[len(small)-i]
		index += at % whole[len(whole)-i] % size * stride
		at /= whole[len(whole)-i]
		stride *= size
	}
	return index
}

// reduce applies a function to each line of elements along some axes, and keeps these axes with a
// size of 1.
func (t *frontTracer) reduce(s *symbols, axes []int, f func(line []*Formula) *Formula) *symbols {
	out := &symbols{shape: slices.Clone(s.shape)}
	for _, axis := range axes {
		if axis < -len(s.shape) || axis >= len(s.shape) {
			return nil
		}
		out.shape[(axis+len(s.shape))%len(s.shape)] = 1
	}

	lines := make([][]*Formula, num.Width(out.shape))
	for i, element := range s.elements {
		at := broadcastIndex(i, s.shape, out.shape)
		lines[at] = append(lines[at], element)
	}

	for _, line := range lines {
		if len(line) == 0 || t.exhausted() {
			return nil
		}
		out.elements = append(out.elements, f(line))
	}

	return out
}

// chain returns the function that joins all its operands with one operator.
func (t *frontTracer) chain(op recipe.Operator) func(x []*Formula) *Formula {
	return func(x []*Formula) *Formula {
		total := x[0]
		for i := 1; i < len(x) && !t.exhausted(); i++ {
			total = t.apply(op, total, x[i])
		}
		return total
	}
}

// apply is [Algebra.Apply], but reads x*0 + 1 as 1 even if x is missing, because skl2onnx makes a
// column of ones that way from any input.
//
//nolint:gosec // The operator determines the number of operands.
func (t *frontTracer) apply(op recipe.Operator, x ...*Formula) *Formula {
	if op == recipe.OpAdd && x[1].is(1) && x[0].op == recipe.OpMul && x[0].operands[1].is(0) {
		return x[1]
	}
	return t.Apply(op, x...)
}
