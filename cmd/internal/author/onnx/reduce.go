package onnx

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
)

// reduce replaces each line along the axes by one number.
func (r *runner) reduce(
	t *Tensor, axes []int, keep bool, f func(line []float64) float64,
) (*Tensor, error) {
	rank := len(t.Shape)
	axes, err := axesOf(axes, rank)
	if err != nil {
		return nil, err
	}
	var order, outer, kept []int
	inner := 1
	for d, size := range t.Shape {
		switch {
		case slices.Contains(axes, d):
			inner *= size
			if keep {
				kept = append(kept, 1)
			}
		default:
			order, outer, kept = append(order, d), append(outer, size), append(kept, size)
		}
	}
	lines, err := r.transpose(t, append(order, axes...))
	if err != nil {
		return nil, err
	}
	to, err := r.tensor(kept...)
	if err != nil {
		return nil, err
	}
	if err := r.spend(count(outer), max(inner, 1)); err != nil {
		return nil, err
	}
	for i := range to.Values {
		to.Values[i] = f(lines.Values[i*inner : (i+1)*inner])
	}
	return to, nil
}

// reduction runs ReduceSum and the like. The axes are the second input; without any, all are
// reduced.
func reduction(f func(line []float64) float64) operation {
	return func(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
		axes := in[1].whole()
		if len(axes) == 0 {
			if n.Int("noop_with_empty_axes", 0) == 1 {
				return []*Tensor{in[0]}, nil
			}
			for d := range in[0].Shape {
				axes = append(axes, d)
			}
		}
		result := f
		if n.Int("whole", 0) == 1 {
			if len(in[0].Values) == 0 {
				return nil, errors.New("its input has no elements")
			}
			result = func(line []float64) float64 { return math.Trunc(f(line)) }
		}
		return one(r.reduce(in[0], axes, n.Int("keepdims", 1) == 1, result))
	}
}

func sum(line []float64) float64 {
	total := 0.0
	for _, x := range line {
		total += x
	}
	return total
}

func average(line []float64) float64 { return sum(line) / float64(len(line)) }

func product(line []float64) float64 {
	total := 1.0
	for _, x := range line {
		total *= x
	}
	return total
}

func largest(line []float64) float64 {
	best := math.Inf(-1)
	for _, x := range line {
		best = math.Max(best, x)
	}
	return best
}

func smallest(line []float64) float64 {
	best := math.Inf(1)
	for _, x := range line {
		best = math.Min(best, x)
	}
	return best
}

// logSumExp subtracts the largest first, so that nothing overflows.
func logSumExp(line []float64) float64 {
	top := largest(line)
	if math.IsInf(top, 0) {
		return top
	}
	total := 0.0
	for _, x := range line {
		total += math.Exp(x - top)
	}
	return top + math.Log(total)
}

// lines runs an operator that replaces each line along one axis by one as long.
func lines(of func(*Node) func(line []float64)) operation {
	return func(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
		return one(r.lines(in[0], n.Int("axis", -1), of(n)))
	}
}

func (r *runner) lines(t *Tensor, axis int, f func(line []float64)) (*Tensor, error) {
	axis, err := axisOf(axis, len(t.Shape))
	if err != nil {
		return nil, err
	}
	order := make([]int, 0, len(t.Shape))
	for d := range t.Shape {
		if d != axis {
			order = append(order, d)
		}
	}
	order = append(order, axis)
	laid, err := r.transpose(t, order)
	if err != nil {
		return nil, err
	}
	to, err := r.tensor(laid.Shape...)
	if err != nil {
		return nil, err
	}
	if err := r.spend(len(to.Values), 4); err != nil {
		return nil, err
	}
	copy(to.Values, laid.Values)
	if n := t.Shape[axis]; n > 0 {
		for i := 0; i < len(to.Values); i += n {
			f(to.Values[i : i+n])
		}
	}
	back := make([]int, len(order))
	for at, d := range order {
		back[d] = at
	}
	return r.transpose(to, back)
}

func softmax(*Node) func(line []float64) {
	return func(line []float64) {
		top := largest(line)
		total := 0.0
		for i, x := range line {
			line[i] = math.Exp(x - top)
			total += line[i]
		}
		for i := range line {
			line[i] /= total
		}
	}
}

func logSoftmax(*Node) func(line []float64) {
	return func(line []float64) {
		total := logSumExp(line)
		for i := range line {
			line[i] -= total
		}
	}
}

func hardmax(*Node) func(line []float64) {
	return func(line []float64) {
		best := first(line, func(a, b float64) bool { return a > b })
		clear(line)
		line[best] = 1
	}
}

// normalizer is Normalizer, along the last axis. Its norm MAX is the largest absolute value, as in
// scikit-learn and in ONNX's reference implementation; onnxruntime takes the largest value.
func normalizer(n *Node) func(line []float64) {
	norm := n.Text("norm", "MAX")
	return func(line []float64) {
		size := 0.0
		for _, x := range line {
			switch norm {
			case "L1":
				size += math.Abs(x)
			case "L2":
				size += x * x
			default:
				size = math.Max(size, math.Abs(x))
			}
		}
		if norm == "L2" {
			size = math.Sqrt(size)
		}
		if size == 0 {
			return
		}
		for i := range line {
			line[i] /= size
		}
	}
}

// lpNormalization is LpNormalization.
func lpNormalization(n *Node) func(line []float64) {
	norm := map[int]string{1: "L1", 2: "L2"}[n.Int("p", 2)]
	return normalizer(&Node{attributes: map[string]any{"norm": norm}})
}

// cumSum is CumSum.
func cumSum(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	axis, err := in[1].scalar(0)
	if err != nil {
		return nil, err
	}
	exclusive, reverse := n.Int("exclusive", 0) == 1, n.Int("reverse", 0) == 1
	return one(r.lines(in[0], toInt(axis), func(line []float64) {
		if reverse {
			slices.Reverse(line)
		}
		total := 0.0
		for i, x := range line {
			line[i] = total + x
			if exclusive {
				line[i] = total
			}
			total += x
		}
		if reverse {
			slices.Reverse(line)
		}
	}))
}

// standardize takes the mean from a line and divides by its deviation.
func standardize(epsilon float64) func(line []float64) {
	return func(line []float64) {
		middle := average(line)
		spread := 0.0
		for _, v := range line {
			spread += (v - middle) * (v - middle)
		}
		factor := inverseRoot(spread/float64(len(line)) + epsilon)
		for i, v := range line {
			line[i] = (v - middle) * factor
		}
	}
}

// instanceNormalization is InstanceNormalization: each channel of each picture by itself.
func instanceNormalization(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	x := in[0]
	if len(x.Shape) < 3 {
		return nil, fmt.Errorf("expected an image tensor, got shape %v", x.Shape)
	}
	channels := x.Shape[1]
	if len(in[1].Values) != channels || len(in[2].Values) != channels {
		return nil, fmt.Errorf("%d scales and %d biases for %d channels", len(in[1].Values),
			len(in[2].Values), channels)
	}
	flat, err := r.lines(x.as(x.Shape[0], channels, count(x.Shape[2:])), 2,
		standardize(n.Float("epsilon", 1e-5)))
	if err != nil {
		return nil, err
	}
	scaled, err := r.pairs(flat, in[1].as(channels, 1), times)
	if err != nil {
		return nil, err
	}
	shifted, err := r.pairs(scaled, in[2].as(channels, 1), plus(1))
	if err != nil {
		return nil, err
	}
	return []*Tensor{shifted.as(x.Shape...)}, nil
}

// layerNormalization is LayerNormalization: each row less its mean, divided by its deviation.
func layerNormalization(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	x := in[0]
	axis, err := axisOf(n.Int("axis", -1), len(x.Shape))
	if err != nil {
		return nil, err
	}
	epsilon := n.Float("epsilon", 1e-5)
	outer, inner := count(x.Shape[:axis]), count(x.Shape[axis:])
	flat, err := r.lines(x.as(outer, inner), 1, standardize(epsilon))
	if err != nil {
		return nil, err
	}
	scaled, err := r.pairs(flat.as(x.Shape...), in[1], times)
	if err != nil || in[2] == nil {
		return one(scaled, err)
	}
	return one(r.pairs(scaled, in[2], plus(1)))
}

func inverseRoot(x float64) float64 { return 1 / math.Sqrt(x) }

// first returns the index of the first element that none is better than.
func first(line []float64, better func(a, b float64) bool) int {
	best := 0
	for i, x := range line {
		if better(x, line[best]) {
			best = i
		}
	}
	return best
}

// argument is ArgMax and ArgMin.
func argument(better func(a, b float64) bool) operation {
	return func(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
		axis, err := axisOf(n.Int("axis", 0), len(in[0].Shape))
		if err != nil {
			return nil, err
		}
		if in[0].Shape[axis] == 0 {
			return nil, fmt.Errorf("axis %d is empty", axis)
		}
		last := n.Int("select_last_index", 0) == 1
		f := func(line []float64) float64 {
			if !last {
				return float64(first(line, better))
			}
			return float64(first(line, func(a, b float64) bool { return !better(b, a) }))
		}
		return one(r.reduce(in[0], []int{axis}, n.Int("keepdims", 1) == 1, f))
	}
}

// topK is TopK: the k largest or smallest elements along an axis, and where they were.
func topK(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	k, err := in[1].scalar(1)
	if err != nil {
		return nil, err
	}
	x, keep := in[0], toInt(k)
	axis, err := axisOf(n.Int("axis", -1), len(x.Shape))
	if err != nil {
		return nil, err
	}
	if keep < 0 || keep > x.Shape[axis] {
		return nil, fmt.Errorf("k = %d is out of range for %d elements", keep, x.Shape[axis])
	}
	down := n.Int("largest", 1) == 1
	order := func(line []float64) []int {
		index := make([]int, len(line))
		for i := range index {
			index[i] = i
		}
		slices.SortStableFunc(index, func(a, b int) int {
			if down {
				a, b = b, a
			}
			return cmp.Compare(line[a], line[b])
		})
		return index
	}
	values, err := r.lines(x, axis, func(line []float64) {
		from := slices.Clone(line)
		for i, k := range order(from) {
			line[i] = from[k]
		}
	})
	if err != nil {
		return nil, err
	}
	places, err := r.lines(x, axis, func(line []float64) {
		for i, k := range order(slices.Clone(line)) {
			line[i] = float64(k)
		}
	})
	if err != nil {
		return nil, err
	}
	shape := slices.Clone(x.Shape)
	shape[axis] = keep
	if values, err = r.view(values, shape, steps(x.Shape), 0); err != nil {
		return nil, err
	}
	if places, err = r.view(places, shape, steps(x.Shape), 0); err != nil {
		return nil, err
	}
	return []*Tensor{values, places}, nil
}
