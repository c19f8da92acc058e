package split

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// element is one number of each row of a tensor.
type element struct {
	tensor string
	at     int
}

// chain computes an element from an earlier one with functions of one number.
type chain struct {
	from  element
	steps []recipe.Apply
}

func (c chain) affine() bool {
	return !slices.ContainsFunc(c.steps, func(s recipe.Apply) bool {
		return s.Function != recipe.ApplyAffine
	})
}

// chainsMax bounds the number of scores that the client transforms one by one, and the width of the
// tensors through which they are traced.
const chainsMax = 256

// extend moves to the client the functions that the model applies to single scores after its last
// weights: calibrations, and the inverse of a transformed target.
func (t *tail) extend() error {
	e := t.Ending
	scores, _ := t.rowsOf(e.Scores)
	if e.Mix != nil || scores.Cols > chainsMax {
		return nil
	}

	r := &tracer{tail: t, made: graph.Producers(t.Model), sources: make(map[*onnx.Node][]*chain)}
	if ends := r.calibrators(e.Scores, make(map[string]bool)); len(ends) > 0 {
		group := scores.Cols
		if group == 2 {
			group = 1
		}
		if len(ends)%group == 0 && len(ends) <= chainsMax {
			if ok, err := r.adopt(ends, &recipe.Average{Classes: group}); ok || err != nil {
				return err
			}
		}
	}

	if ends := r.voters(e.Scores); len(ends) > 0 {
		times := &recipe.TimesNumbers{Numbers: slices.Repeat([]float64{float64(len(ends))}, len(ends))}
		if ok, err := r.adopt(ends, times, &recipe.Average{Classes: 1}); ok || err != nil {
			return err
		}
	}

	if ends := r.logits(e.Scores); len(ends) > 0 {
		average := &recipe.Average{Classes: scores.Cols}
		if ok, err := r.adopt(ends, &recipe.Form{Form: recipe.Exp}, average); ok || err != nil {
			return err
		}
	}

	if scores.Cols == 1 {
		if ok, err := r.adoptSum(element{e.Scores, 0}); ok || err != nil {
			return err
		}
	}

	ends := make([]element, scores.Cols)
	for i := range ends {
		ends[i] = element{e.Scores, i}
	}

	_, err := r.adopt(ends)
	return err
}

// tracer follows elements backwards through a model's graph.
type tracer struct {
	*tail
	made map[string]*onnx.Node
	// sources caches the results of [tracer.probe].
	sources map[*onnx.Node][]*chain
}

// adopt replaces the view's ending with one that starts at the chains that lead to ends, and
// continues with the given lines. It reports whether that ending computes more than the present one
// and reproduces the outputs.
func (r *tracer) adopt(ends []element, then ...recipe.Line) (bool, error) {
	var (
		steps    []recipe.Line
		tensors  []string
		elements []int
		total    int
		gained   = len(then) > 0 && isForm(then[0], recipe.Exp)
	)

	given := make(map[string]*onnx.Tensor)
	first := make(map[string]int)
	for i, end := range ends {
		c, _ := r.trace(end)
		gained = gained || !c.affine()
		for _, step := range c.steps {
			step.Score = i
			steps = append(steps, &step)
		}

		if name := c.from.tensor; given[name] == nil {
			given[name], first[name], tensors = r.Values[name], total, append(tensors, name)
			total += num.Width(r.Shape(name))
		}

		elements = append(elements, first[c.from.tensor]+c.from.at)
	}

	if !gained {
		return false, nil
	}

	e := r.Ending
	m, name := r.Model.Joined(tensors, elements)
	e.Scores, e.Steps, e.members = name, slices.Concat(steps, then, e.Steps), len(ends)
	var want []string
	for _, n := range m.Nodes[len(r.Model.Nodes):] {
		want = append(want, n.Outputs[0])
	}

	joined, err := m.Run(given, want...)
	if err != nil {
		return false, fmt.Errorf("%w: join the scores: %w", spec.ErrModel, err)
	}
	if !r.fits(m, &e, graph.GridOf(joined[name])) {
		return false, nil
	}

	r.Model = m
	r.Ending = e
	maps.Copy(r.Values, joined)
	return true, nil
}

// calibrators returns the outputs of the calibrators that a tensor depends on, in the order of the
// operators' inputs. That is by classifier, and then by class.
func (r *tracer) calibrators(tensor string, seen map[string]bool) (ends []element) {
	n := r.made[tensor]
	if n == nil || seen[tensor] || hasWeights(n) {
		return nil
	}

	seen[tensor] = true
	if g, ok := r.rowsOf(tensor); ok && g.Cols == 1 &&
		(n.Op == "Interpolate" || n.Op == "Div" && r.Model.Constants[n.Inputs[0]] != nil) {
		return []element{{tensor, 0}}
	}

	for _, in := range n.Inputs {
		ends = append(ends, r.calibrators(in, seen)...)
	}

	return ends
}

// voters returns the weighted probability that each member of a soft vote gives the second of two
// classes, if the tensor is their sum.
func (r *tracer) voters(tensor string) (ends []element) {
	n := r.made[tensor]
	if n == nil || n.Op != "Sum" || len(n.Inputs) > chainsMax {
		return nil
	}

	for _, in := range n.Inputs {
		if g, ok := r.rowsOf(in); !ok || g.Cols != 2 {
			return nil
		}
		ends = append(ends, element{in, 1})
	}

	return ends
}

// logits returns the inputs of the softmax of each boosted member, if the tensor is their mean.
func (r *tracer) logits(tensor string) (ends []element) {
	n := r.made[tensor]
	if n == nil || n.Op != "Sum" || len(graph.Forests(r.Model, tensor)) == 0 {
		return nil
	}

	for _, in := range n.Inputs {
		if _, ok := r.rowsOf(in); !ok {
			return nil
		}

		_, c := r.trace(element{in, 0})
		softmax := r.made[c.from.tensor]
		if softmax == nil || softmax.Op != "Softmax" || len(ends) > chainsMax {
			return nil
		}

		for class := range num.Width(r.Shape(softmax.Inputs[0])) {
			ends = append(ends, element{softmax.Inputs[0], class})
		}
	}

	return ends
}

// adoptSum is [tracer.adopt] for a function of a sum of functions, such as the points for a mean of
// probabilities, or a mean of rates.
func (r *tracer) adoptSum(end element) (bool, error) {
	_, c := r.trace(end)
	n := r.made[c.from.tensor]
	if n == nil || n.Op != "Sum" || len(n.Inputs) > chainsMax {
		return false, nil
	}

	var ends []element
	for _, in := range n.Inputs {
		if g, ok := r.rowsOf(in); !ok || g.Cols != num.Width(r.Shape(c.from.tensor)) {
			return false, nil
		}
		ends = append(ends, element{in, c.from.at})
	}

	then := Forms(recipe.Sum)
	for _, step := range c.steps {
		then = append(then, &step)
	}

	return r.adopt(ends, then...)
}

// hasWeights reports whether a node must not move to the client even if it acts on single elements.
func hasWeights(n *onnx.Node) bool {
	return n.Op == "MatMul" || n.Op == "Conv" || n.Forest != nil
}

// trace returns the longest chain that ends at an element. It leaves the affine steps before the
// first other function to the node, which computes them at no cost. The second result has them too.
func (r *tracer) trace(end element) (kept, c chain) {
	kept = chain{from: end}
	c = chain{from: end}
	for {
		n := r.made[c.from.tensor]
		if n == nil || hasWeights(n) || n.Outputs[0] != c.from.tensor {
			return kept, c
		}

		if argument, steps := r.function(n); steps != nil {
			c = chain{element{argument, c.from.at}, append(steps, c.steps...)}
			kept = c
			continue
		}
		if _, ok := r.sources[n]; !ok {
			r.sources[n] = r.probe(n)
		}

		if r.sources[n] == nil || r.sources[n][c.from.at] == nil {
			return kept, c
		}

		source := r.sources[n][c.from.at]
		c = (chain{source.from, slices.Concat(source.steps, c.steps)})
		if c.steps == nil {
			kept = c // The tensor that this element was copied to may hold functions of others.
		}
	}
}

// call returns the step that applies a function, or nil if a recipe cannot hold its parameters.
func call(function string, numbers ...float64) []recipe.Apply {
	if !num.Finite(num.MaxAbs(numbers)) {
		return nil
	}
	return []recipe.Apply{{Function: function, Numbers: numbers}}
}

// function returns the steps of a node that applies one function to each element of its argument.
func (r *tracer) function(n *onnx.Node) (argument string, steps []recipe.Apply) {
	if len(n.Inputs) == 0 {
		return "", nil
	}

	// scalar returns NaN for an input that is not one constant number.
	scalar := func(input int, otherwise float64) float64 {
		if input >= len(n.Inputs) || n.Inputs[input] == "" {
			return otherwise
		}
		if c := r.Model.Constants[n.Inputs[input]]; c != nil && len(c.Values) == 1 {
			return max(-math.MaxFloat64, min(c.Values[0], math.MaxFloat64))
		}
		return math.NaN()
	}

	argument, positive := n.Inputs[0], call(recipe.ApplyClip, 0, math.MaxFloat64)
	switch n.Op {
	case "Abs", "Exp", "Log", "Sigmoid", "Softplus", "Tanh":
		steps = call(strings.ToLower(n.Op))
	case "Relu":
		steps = positive
	case "Sqrt": // Noise can make a small argument negative.
		steps = slices.Concat(positive, call(recipe.ApplyPower, 0.5))
	case "Reciprocal":
		steps = call(recipe.ApplyPower, -1)
	case "Pow":
		steps = call(recipe.ApplyPower, scalar(1, 1))
	case "Clip":
		steps = call(recipe.ApplyClip, scalar(1, -math.MaxFloat64), scalar(2, math.MaxFloat64))
	case "Max", "Min":
		if len(n.Inputs) == 2 {
			bound := num.Bit(r.Model.Constants[argument] == nil)
			limits := []float64{-math.MaxFloat64, math.MaxFloat64}
			limits[num.Bit(n.Op == "Min")] = scalar(bound, 0)
			argument, steps = n.Inputs[1-bound], call(recipe.ApplyClip, limits...)
		}

	case "Mul":
		if n.Inputs[1] == argument {
			steps = call(recipe.ApplyPower, 2)
		}

	case "Div":
		if scale := call(recipe.ApplyAffine, scalar(0, 1), 0); scale != nil {
			argument, steps = n.Inputs[1], append(call(recipe.ApplyPower, -1), scale...)
		}

	case "Interpolate":
		var points []float64
		for i, x := range n.Floats("x") {
			points = append(points, x, n.Floats("y")[i])
		}
		steps = call(recipe.ApplyInterpolate, points...)
	}

	if _, ok := r.rowsOf(argument); !ok ||
		num.Width(r.Shape(argument)) != num.Width(r.Shape(n.Outputs[0])) {
		return "", nil
	}
	return argument, steps
}

// probe evaluates an affine node on unit vectors. For each element of its output that depends on
// exactly one element of its inputs, it returns the chain from that element.
func (r *tracer) probe(n *onnx.Node) []*chain {
	var from []element
	var open []string
	for _, in := range n.Inputs {
		if g, ok := r.rowsOf(in); ok && !slices.Contains(open, in) {
			open = append(open, in)
			for at := range min(g.Cols, chainsMax+1) {
				from = append(from, element{in, at})
			}
		}
	}

	scales := n.Kind() == onnx.Product && len(open) == 1 && n.Inputs[0] != n.Inputs[1] &&
		!graph.Divides(n, open[0])
	cols := num.Width(r.Shape(n.Outputs[0]))
	if n.Kind() != onnx.Linear && !scales || from == nil || max(len(from), cols) > chainsMax {
		return nil
	}

	rows := 1 + len(from) // The first row has only zeros.
	given := make(map[string]*onnx.Tensor)
	for _, in := range open {
		shape := append([]int{rows}, r.Shape(in)...)
		given[in] = &onnx.Tensor{Shape: shape, Values: make([]float64, num.Width(shape))}
	}

	for i, e := range from {
		graph.GridOf(given[e.tensor]).Row(1 + i)[e.at] = 1
	}

	values, err := r.Model.Run(given, n.Outputs[0])
	if err != nil || len(values[n.Outputs[0]].Values) != rows*cols {
		return nil
	}

	g := num.Grid{Rows: rows, Cols: cols, Values: values[n.Outputs[0]].Values}
	out := make([]*chain, cols)
	for c, offset := range g.Row(0) {
		count := 0
		for i, e := range from {
			if factor := g.Row(1 + i)[c] - offset; factor != 0 {
				out[c] = &chain{from: e}
				count++
				if factor != 1 || offset != 0 {
					out[c].steps = call(recipe.ApplyAffine, factor, offset)
				}
			}
		}
		if count > 1 {
			out[c] = nil
		}
	}

	return out
}
