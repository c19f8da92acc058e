package split

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/learn"
)

const (
	// linesMin is the fewest lines along which an ending is compared with the graph.
	linesMin = 8
	// halvings of an interval reach two adjacent floats.
	halvings = 60
	// pointValuesMax bounds the numbers of one evaluation.
	pointValuesMax = 1 << 22
)

// A sweep compares an ending with the operators that it is to replace.
type sweep struct {
	*tail
	model  *onnx.Model
	ending Ending
	// nodes are those operators, and starts the tensors that they read.
	nodes  []*onnx.Node
	starts []string
}

// accounts reports whether an ending computes the same function as the operators between its scores
// and the outputs of a model. The rows have only suggested the ending, and take no part here: a
// floor, a cap or a rule that none of them reaches must not be lost.
//
// The operators are evaluated along lines through the scores that the weights can produce. For
// trees, a line joins the lowest and the highest sum of leaves. For other weights it extends over
// many orders of magnitude. A line stays within the span of the weights, so an ending may rely on
// a relation such as that the two scores of a logistic regression are opposite.
//
// Smooth operators that agree with the ending at so many points are the same function. Each other
// operator has a condition, such as x < 300 for a Clip, and so has the label. Wherever two
// neighbouring points differ in a condition, the interval between them is halved down to adjacent
// floats. So every piece of a piecewise function is visited however narrow it is, at both its ends.
// With several scores this covers each condition, but not each combination of conditions.
func (t *tail) accounts(m *onnx.Model, e Ending) bool {
	s := &sweep{tail: t, model: m, ending: e}
	s.findNodes()
	if slices.ContainsFunc(s.nodes, func(n *onnx.Node) bool { return n.Forest != nil }) {
		return false
	}

	atoms, trees := s.atoms()
	lines := linesMin
	for _, f := range trees {
		lines = max(lines, f.Targets+1)
	}

	random := learn.NewRandom(1)
	for line := range lines {
		ends := make(map[string]*onnx.Tensor)
		for _, atom := range atoms {
			shape := append([]int{2}, s.Shape(atom)...)
			values := make([]float64, num.Width(shape))
			if f := trees[atom]; f != nil {
				sign := math.Copysign(1, random.Float64()-0.5)
				values = append(extremeSum(f, line, -sign), extremeSum(f, line, sign)...)
			} else {
				for i := len(values) / 2; i < len(values); i++ {
					values[i] = 2*random.Float64() - 1
				}
			}

			ends[atom] = &onnx.Tensor{Shape: shape, Values: values}
		}

		ends, err := runFrom(m, ends, s.starts)
		if err != nil || !s.agreesAlong(ends, positions(len(trees) > 0)) {
			return false
		}
	}

	return true
}

// findNodes sets the nodes that the outputs need and the scores do not. If a label branches off
// before the scores, it adds those that lead from there to the scores.
func (s *sweep) findNodes() {
	all := graph.Needed(s.model, append(s.answer.Outputs(), s.ending.Scores)...)
	before := make(map[*onnx.Node]bool)
	for _, n := range graph.Needed(s.model, s.ending.Scores) {
		before[n] = true
	}

	read := make(map[string]bool)
	made := make(map[string]bool)
	for _, n := range all {
		for _, in := range n.Inputs {
			read[in] = read[in] || !before[n] && n.Op != "Shape" && s.varies(in)
		}
	}

	for _, n := range all {
		follows := slices.ContainsFunc(n.Inputs, func(in string) bool { return read[in] || made[in] })
		if before[n] && (!follows || n.Forest != nil) {
			continue
		}
		s.nodes = append(s.nodes, n)
		s.starts = append(s.starts, n.Inputs...)
		for _, out := range n.Outputs {
			made[out] = out != ""
		}
	}

	s.starts = slices.DeleteFunc(num.Distinct(append(s.starts, s.ending.Scores)),
		func(name string) bool {
			return made[name] || !s.varies(name)
		})
}

func (s *sweep) varies(tensor string) bool {
	return tensor != "" && s.model.Constants[tensor] == nil
}

// atoms returns the tensors of which the starts are affine functions, and the trees of those that
// are sums of leaves.
func (s *sweep) atoms() (atoms []string, trees map[string]*onnx.Forest) {
	made := graph.Producers(s.model)
	seen := make(map[string]bool)
	trees = make(map[string]*onnx.Forest)
	for open := slices.Clone(s.starts); len(open) > 0; {
		name := open[len(open)-1]
		open = open[:len(open)-1]
		if seen[name] {
			continue
		}

		seen[name] = true
		n := made[name]
		var varying []string
		if n != nil {
			varying = slices.DeleteFunc(slices.Clone(n.Inputs),
				func(in string) bool { return !s.varies(in) })
		}

		switch {
		case n != nil && n.Forest != nil:
			atoms = append(atoms, name)
			trees[name] = n.Forest
		case n != nil && (n.Op == "Shape" || n.Op == "Size" || n.Op == "ConstantOfShape" ||
			n.Kind() == onnx.Linear ||
			n.Kind() == onnx.Product && len(varying) == 1 && !graph.Divides(n, varying[0])):
			open = append(open, varying...)
		default:
			atoms = append(atoms, name)
		}
	}

	return atoms, trees
}

// extremeSum returns the sum of those leaves, one from each tree, in which a target times sign is
// largest. The lines take the targets in turn, and then the sum of all.
func extremeSum(f *onnx.Forest, line int, sign float64) []float64 {
	target := line % (f.Targets + 1)
	sum := make([]float64, f.Targets)
	for _, tree := range f.Trees {
		best := []float64(nil)
		top := math.Inf(-1)
		for i := range tree {
			leaf := &tree[i]
			size := 0.0
			for k, v := range leaf.Adds {
				if k == target || target == f.Targets {
					size += sign * v
				}
			}

			if leaf.Test == "" && size > top {
				best = leaf.Adds
				top = size
			}
		}

		for k, v := range best {
			sum[k] += v
		}
	}

	return sum
}

// positions returns the first points on a line from 0 to 1. They avoid round numbers.
func positions(bounded bool) (at []float64) {
	const points, octave = 32, 0.5 * math.Phi
	for i := range points {
		if bounded {
			at = append(at, (float64(i)+octave)/points)
		} else {
			at = append(at, math.Ldexp(octave, i-8), -math.Ldexp(octave, i-8))
		}
	}
	return slices.Sorted(slices.Values(append(at, 0, 1)))
}

// runFrom returns the given tensors of a model together with those that it computes from them.
func runFrom(
	m *onnx.Model, given map[string]*onnx.Tensor, want []string,
) (map[string]*onnx.Tensor, error) {
	values, err := m.Run(given, slices.DeleteFunc(num.Distinct(want), func(name string) bool {
		return name == "" || given[name] != nil || m.Constants[name] != nil
	})...)
	if err == nil {
		maps.Copy(values, given)
	}
	return values, err
}

// A stop is a position on a line, with the outcome of each condition there.
type stop struct {
	at         float64
	conditions []int
}

// agreesAlong compares the ending with the graph at some positions on a line, and wherever a
// condition changes between them. ends has the starts at the positions 0 and 1.
func (s *sweep) agreesAlong(ends map[string]*onnx.Tensor, at []float64) bool {
	points, ok := s.compare(ends, at)
	var gaps [][2]stop
	for i := 1; i < len(points); i++ {
		gaps = append(gaps, [2]stop{points[i-1], points[i]})
	}

	for round := 0; ok && round < halvings; round++ {
		gaps = slices.DeleteFunc(gaps, func(g [2]stop) bool {
			return slices.Equal(g[0].conditions, g[1].conditions) ||
				math.Nextafter(g[0].at, g[1].at) == g[1].at
		})

		if len(gaps) == 0 {
			break
		}

		at = at[:0]
		for _, g := range gaps {
			at = append(at, (g[0].at+g[1].at)/2)
		}

		points, ok = s.compare(ends, at)
		for i, middle := range points {
			gaps = append(gaps, [2]stop{middle, gaps[i][1]})
			gaps[i][1] = middle
		}
	}

	return ok
}

// compare evaluates the graph at positions on a line, and reports whether the ending agrees with it
// wherever the model has an answer.
func (s *sweep) compare(ends map[string]*onnx.Tensor, at []float64) (points []stop, ok bool) {
	want := append(s.answer.Outputs(), s.ending.Scores)
	size := 1
	for _, n := range s.nodes {
		if conditional(n) {
			want = append(want, n.Inputs...)
		}
		size += num.Width(s.Shape(n.Outputs[0]))
	}

	for batch := range slices.Chunk(at, max(1, pointValuesMax/size)) {
		rows := len(batch) + 1 // With two rows or more, a Squeeze cannot remove the batch.
		given := make(map[string]*onnx.Tensor)
		for _, name := range s.starts {
			given[name] = along(ends[name], append(slices.Clone(batch), 0))
		}

		values, err := runFrom(s.model, given, want)
		if err != nil {
			return nil, false
		}

		out, err := outputsOf(s.answer, values, rows)
		if err != nil {
			return nil, false
		}

		scores := graph.GridOf(values[s.ending.Scores])
		for i, position := range batch {
			numbers := s.ending.Numbers(scores.Row(i))
			if !s.agrees(numbers, num.MaxAbs(scores.Row(i)), out, i) {
				return nil, false
			}

			p := stop{position, s.conditions(values, i, rows)}
			if out.Labels != nil {
				p.conditions = append(p.conditions, s.ending.Best(numbers),
					slices.Index(s.ending.Classes, out.Labels[i]))
			}

			points = append(points, p)
		}
	}

	return points, true
}

// along returns a row for each position on the line through the two rows of a tensor.
func along(ends *onnx.Tensor, at []float64) *onnx.Tensor {
	g := graph.GridOf(ends)
	out := &onnx.Tensor{Shape: append([]int{len(at)}, ends.Shape[1:]...)}
	for _, position := range at {
		for i, from := range g.Row(0) {
			out.Values = append(out.Values, from+float64(position*(g.Row(1)[i]-from)))
		}
	}
	return out
}

// conditional reports whether an operator's behaviour can change where its first input passes zero
// or one of its other inputs.
func conditional(n *onnx.Node) bool {
	return n.Kind() == onnx.Curve || slices.Contains([]string{
		"Max", "Min", "Less", "LessOrEqual", "Greater", "GreaterOrEqual", "Equal",
	}, n.Op)
}

// conditions returns the outcomes of all comparisons for one of the rows of the values.
func (s *sweep) conditions(values map[string]*onnx.Tensor, row, rows int) (out []int) {
	elements := func(name string) []float64 {
		if c := s.model.Constants[name]; c != nil {
			return c.Values
		} else if t := values[name]; t != nil && len(t.Values)%rows == 0 {
			return num.Grid{Rows: rows, Cols: len(t.Values) / rows, Values: t.Values}.Row(row)
		}
		return nil
	}
	for _, n := range s.nodes {
		for k := 0; k < len(n.Inputs) && conditional(n); k++ {
			x := elements(n.Inputs[0])
			limits := []float64{0}
			if k > 0 {
				limits = elements(n.Inputs[k])
			}
			for i := range max(len(x), len(limits)) * min(1, len(x), len(limits)) {
				out = append(out, cmp.Compare(x[i%len(x)], limits[i%len(limits)]))
			}
		}
	}
	return out
}

// agrees reports whether an ending's numbers are those of a row of the outputs, or the model has no
// answer there. Ties decide no label, and a file compares scores of the given size as float32s.
func (s *sweep) agrees(numbers []float64, size float64, out Outputs, row int) bool {
	if !num.Finite(num.MaxAbs(out.Numbers.Row(row))) || out.Numbers.Cols == 0 &&
		!num.Finite(num.MaxAbs(numbers)) {
		return true
	}

	// The unit of small numbers, such as rates of claims, is that of the rows.
	unit := min(1, num.MaxAbs(s.want.Numbers.Values))
	if s.ending.coupled { // A sweep finds libsvm's largest error, which adds to that of the fit.
		unit = 2
	}

	return s.ending.reproduces(numbers, out.Numbers.Row(row), unit) && (out.Labels == nil ||
		s.ending.allows(numbers, s.ending.Classes, out.Labels[row], size*0x1p-22))
}
