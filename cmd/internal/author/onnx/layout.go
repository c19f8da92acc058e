package onnx

import (
	"errors"
	"fmt"
	"slices"
)

// transpose changes the order of the axes. An order that changes nothing costs nothing.
func (r *runner) transpose(t *Tensor, order []int) (*Tensor, error) {
	own := steps(t.Shape)
	shape, apart := make([]int, len(order)), make([]int, len(order))
	same, before := true, -1
	for i, d := range order {
		shape[i], apart[i] = t.Shape[d], own[d]
		if t.Shape[d] != 1 { // an axis of one element may go anywhere
			same = same && d > before
			before = d
		}
	}
	if same {
		return t.as(shape...), nil
	}
	return r.view(t, shape, apart, 0)
}

// transposed is Transpose.
func transposed(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	rank := len(in[0].Shape)
	order := slices.Clone(n.Ints("perm"))
	if order == nil {
		for d := rank - 1; d >= 0; d-- {
			order = append(order, d)
		}
	}
	if sorted, err := axesOf(order, rank); err != nil || len(sorted) != rank {
		return nil, fmt.Errorf("permutation %v does not match shape %v", order, in[0].Shape)
	}
	for i := range order {
		order[i] = (order[i] + rank) % rank
	}
	return one(r.transpose(in[0], order))
}

// reshape is Reshape: 0 keeps a size, and -1 is inferred.
func reshape(_ *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	shape, size, open := in[1].whole(), 1, -1
	for i, v := range shape {
		switch {
		case v == 0 && n.Int("allowzero", 0) == 0:
			if i >= len(in[0].Shape) {
				return nil, fmt.Errorf("shape %v copies an axis that %v lacks", shape, in[0].Shape)
			}
			shape[i] = in[0].Shape[i]
		case v == -1 && open < 0:
			open = i
			continue
		case v < 0 || v > integerMax/2:
			return nil, fmt.Errorf("invalid shape %v", shape)
		}
		if shape[i] > 0 && size > integerMax/shape[i] {
			return nil, fmt.Errorf("invalid shape %v", shape)
		}
		size *= shape[i]
	}
	have := count(in[0].Shape)
	if open >= 0 && size > 0 && have%size == 0 {
		shape[open] = have / size
		size = have
	}
	if size != have || (open >= 0 && shape[open] < 0) {
		return nil, fmt.Errorf("cannot reshape %d elements of shape %v to %v", have,
			in[0].Shape, shape)
	}
	return []*Tensor{in[0].as(shape...)}, nil
}

// flatten is Flatten: a matrix, whose columns begin with the axis.
func flatten(_ *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	axis, rank := n.Int("axis", 1), len(in[0].Shape)
	if axis < -rank || axis > rank {
		return nil, fmt.Errorf("axis %d is out of range for rank %d", axis, rank)
	}
	if axis < 0 {
		axis += rank
	}
	shape := in[0].Shape
	return []*Tensor{in[0].as(count(shape[:axis]), count(shape[axis:]))}, nil
}

func squeeze(_ *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
	axes, err := axesOf(in[1].whole(), len(in[0].Shape))
	if err != nil {
		return nil, err
	}
	var shape []int
	for d, size := range in[0].Shape {
		gone := size == 1 && in[1] == nil
		if slices.Contains(axes, d) {
			if size != 1 {
				return nil, fmt.Errorf("axis %d of shape %v does not have size 1", d, in[0].Shape)
			}
			gone = true
		}
		if !gone {
			shape = append(shape, size)
		}
	}
	return []*Tensor{in[0].as(shape...)}, nil
}

func unsqueeze(_ *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
	if len(in[1].Values) > 16 {
		return nil, errors.New("too many axes")
	}
	rank := len(in[0].Shape) + len(in[1].Values)
	axes, err := axesOf(in[1].whole(), rank)
	if err != nil {
		return nil, err
	}
	shape := slices.Clone(in[0].Shape)
	for _, axis := range axes {
		shape = slices.Insert(shape, axis, 1)
	}
	return []*Tensor{in[0].as(shape...)}, nil
}

func concat(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	return one(r.join(in[:len(n.Inputs)], n.Int("axis", 0)))
}

// split is Split: into the sizes of the second input, or into as many parts as it has outputs.
func split(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	axis, err := axisOf(n.Int("axis", 0), len(in[0].Shape))
	if err != nil {
		return nil, err
	}
	whole, sizes := in[0].Shape[axis], in[1].whole()
	if sizes == nil {
		parts := n.Int("num_outputs", len(n.Outputs))
		if parts != len(n.Outputs) || parts == 0 {
			return nil, fmt.Errorf("%d parts for %d outputs", parts, len(n.Outputs))
		}
		each := (whole + parts - 1) / parts
		for left := whole; len(sizes) < parts; left -= each {
			sizes = append(sizes, max(0, min(each, left)))
		}
	}
	own := steps(in[0].Shape)
	shape := slices.Clone(in[0].Shape)
	list, at := make([]*Tensor, len(sizes)), 0
	for i, size := range sizes {
		if size < 0 || size > whole-at {
			return nil, fmt.Errorf("split sizes %v exceed the axis size %d", sizes, whole)
		}
		shape[axis] = size
		if list[i], err = r.view(in[0], shape, own, at*own[axis]); err != nil {
			return nil, err
		}
		at += size
	}
	return list, nil
}

// slice is Slice, with starts, ends, axes and steps as inputs.
func slice(r *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
	x := in[0]
	starts, ends, axes, strides := in[1].whole(), in[2].whole(), in[3].whole(), in[4].whole()
	if axes == nil {
		for d := range starts {
			axes = append(axes, d)
		}
	}
	if strides == nil {
		strides = slices.Repeat([]int{1}, len(starts))
	}
	if len(ends) != len(starts) || len(axes) != len(starts) || len(strides) != len(starts) {
		return nil, errors.New("starts, ends, axes and steps differ in length")
	}
	if _, err := axesOf(axes, len(x.Shape)); err != nil {
		return nil, err
	}
	shape, apart, from := slices.Clone(x.Shape), steps(x.Shape), 0
	for i, axis := range axes {
		axis = (axis + len(x.Shape)) % len(x.Shape)
		size, step := x.Shape[axis], strides[i]
		if step == 0 {
			return nil, errors.New("a step is 0")
		}
		low, high := 0, size
		if step < 0 {
			low, high = -1, size-1
		}
		start, end := within(starts[i], size, low, high), within(ends[i], size, low, high)
		shape[axis] = 0
		if distance := end - start; distance != 0 && (distance > 0) == (step > 0) {
			shape[axis] = (abs(distance) + abs(step) - 1) / abs(step)
		}
		from += start * apart[axis]
		apart[axis] *= step
	}
	return one(r.view(x, shape, apart, from))
}

// within counts a negative index from the end, and brings it between two bounds.
func within(index, size, low, high int) int {
	if index < 0 {
		index += size
	}
	return max(low, min(high, index))
}

func abs(x int) int {
	if x < 0 {
		return -x
	}
	return x
}

// gathered is Gather: whole slices along an axis, by their indexes.
func gathered(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	return one(r.take(in[0], in[1], n.Int("axis", 0)))
}

func (r *runner) take(x, index *Tensor, axis int) (*Tensor, error) {
	axis, err := axisOf(axis, len(x.Shape))
	if err != nil {
		return nil, err
	}
	if index.Texts != nil {
		return nil, errors.New("an index is a string")
	}
	to, err := r.like(x, slices.Concat(x.Shape[:axis], index.Shape, x.Shape[axis+1:])...)
	if err != nil {
		return nil, err
	}
	size, inner := x.Shape[axis], count(x.Shape[axis+1:])
	at := 0
	for i := range count(x.Shape[:axis]) {
		for _, v := range index.Values {
			k := toInt(v)
			if k < 0 {
				k += size
			}
			if k < 0 || k >= size {
				return nil, fmt.Errorf("index %d is out of range for size %d", toInt(v), size)
			}
			paste(to, at, x, (i*size+k)*inner, inner)
			at += inner
		}
	}
	return to, nil
}

// gatherElements is GatherElements: for each place of the indexes, the element that lies at the
// index along the axis, and at the place itself along all others.
func gatherElements(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	x, index := in[0], in[1]
	axis, err := axisOf(n.Int("axis", 0), len(x.Shape))
	if err != nil {
		return nil, err
	}
	fit := len(index.Shape) == len(x.Shape) && index.Texts == nil
	for d := range x.Shape {
		fit = fit && (d == axis || index.Shape[d] <= x.Shape[d])
	}
	if !fit {
		return nil, fmt.Errorf("incompatible shapes %v and %v", x.Shape, index.Shape)
	}
	to, err := r.like(x, index.Shape...)
	if err != nil {
		return nil, err
	}
	own, places := steps(x.Shape), steps(index.Shape)
	for i, v := range index.Values {
		k := toInt(v)
		if k < 0 {
			k += x.Shape[axis]
		}
		if k < 0 || k >= x.Shape[axis] {
			return nil, fmt.Errorf("index %d is out of range for size %d", toInt(v), x.Shape[axis])
		}
		from := k * own[axis]
		for d := range own {
			if d != axis {
				from += i / places[d] % index.Shape[d] * own[d]
			}
		}
		paste(to, i, x, from, 1)
	}
	return []*Tensor{to}, nil
}

// features is ArrayFeatureExtractor: columns of the last axis, by their indexes.
func features(r *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
	x := in[0]
	if len(x.Shape) == 0 {
		return nil, errors.New("expected at least one axis, got a scalar")
	}
	if len(x.Shape) == 1 {
		x = x.as(1, x.Shape[0])
	}
	return one(r.take(x, in[1].as(count(in[1].Shape)), -1))
}

// expanded is Expand.
func expanded(r *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
	shape := in[1].whole()
	if _, err := r.allow(shape); err != nil {
		return nil, err
	}
	shape, err := broadcast(in[0].Shape, shape)
	if err != nil {
		return nil, err
	}
	return one(r.expand(in[0], shape))
}

// tile is Tile: the tensor repeated along each axis.
func tile(r *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
	repeats := in[1].whole()
	if len(repeats) != len(in[0].Shape) {
		return nil, fmt.Errorf("%d repeats for shape %v", len(repeats), in[0].Shape)
	}
	shape, apart := make([]int, 0, 2*len(repeats)), make([]int, 0, 2*len(repeats))
	final := make([]int, len(repeats))
	for d, step := range steps(in[0].Shape) {
		shape, apart = append(shape, repeats[d], in[0].Shape[d]), append(apart, 0, step)
		final[d] = repeats[d] * in[0].Shape[d]
	}
	t, err := r.view(in[0], shape, apart, 0)
	if err != nil {
		return nil, err
	}
	return []*Tensor{t.as(final...)}, nil
}

// shapeOf is Shape. A node without inputs stands for one whose sizes depend only on the number of
// rows: "fixed" has its sizes for no row, and "each" their growth per row.
func shapeOf(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	var shape []int
	if len(n.Inputs) == 0 {
		each := n.Ints("each")
		for i, size := range n.Ints("fixed") {
			shape = append(shape, size+each[i]*r.rows)
		}
	} else {
		if in[0] == nil {
			return nil, errors.New("input 1 is missing")
		}
		rank := len(in[0].Shape)
		start, end := within(n.Int("start", 0), rank, 0, rank), within(n.Int("end", rank), rank, 0, rank)
		shape = in[0].Shape[start:max(start, end)]
	}
	to, err := r.tensor(len(shape))
	if err != nil {
		return nil, err
	}
	for i, size := range shape {
		to.Values[i] = float64(size)
	}
	if n.Int("scalar", 0) == 1 && len(shape) == 1 {
		to.Shape = nil
	}
	return []*Tensor{to}, nil
}

func sizeOf(_ *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
	return []*Tensor{{Values: []float64{float64(count(in[0].Shape))}}}, nil
}

// filled is ConstantOfShape.
func filled(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	to, err := r.tensor(in[0].whole()...)
	if err != nil {
		return nil, err
	}
	if value, ok := n.attributes["value"].(*Tensor); ok && len(value.Values) == 1 {
		fill(to.Values, value.Values[0])
	}
	return []*Tensor{to}, nil
}

// counted is Range: the numbers from a start to before a limit.
func counted(r *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
	var bounds [3]float64
	for i := range bounds {
		value, err := in[i].scalar(0)
		if err != nil {
			return nil, err
		}
		bounds[i] = value
	}
	start, limit, step := bounds[0], bounds[1], bounds[2]
	if step == 0 {
		return nil, errors.New("the step is 0")
	}
	n := toInt((limit - start) / step)
	if float64(n)*step < limit-start == (step > 0) && float64(n)*step != limit-start {
		n++
	}
	to, err := r.tensor(max(0, n))
	if err != nil {
		return nil, err
	}
	for i := range to.Values {
		to.Values[i] = start + float64(i)*step
	}
	return []*Tensor{to}, nil
}

// pad is Pad: the padding at the start of each axis, then at the end of each.
func pad(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	x, pads, axes := in[0], in[1].whole(), in[3].whole()
	rank := len(x.Shape)
	if axes == nil {
		for d := range rank {
			axes = append(axes, d)
		}
	}
	if _, err := axesOf(axes, rank); err != nil {
		return nil, err
	}
	if len(pads) != 2*len(axes) {
		return nil, fmt.Errorf("%d paddings for %d axes", len(pads), len(axes))
	}
	value, err := in[2].scalar(0)
	if err != nil {
		return nil, err
	}
	mode := n.Text("mode", "constant")
	for i, axis := range axes {
		axis = (axis + rank) % rank
		if x, err = r.padAxis(x, axis, pads[i], pads[len(axes)+i], mode, value); err != nil {
			return nil, err
		}
	}
	return []*Tensor{x}, nil
}

// padAxis pads one axis. Negative paddings remove elements before any are repeated.
func (r *runner) padAxis(
	x *Tensor, axis, before, after int, mode string, value float64,
) (*Tensor, error) {
	size := x.Shape[axis]
	first := max(0, -before)
	kept := size - first - max(0, -after)
	if kept <= 0 && mode != "constant" && size+before+after > 0 {
		return nil, fmt.Errorf("mode %s has no elements to repeat", mode)
	}
	shape := slices.Clone(x.Shape)
	shape[axis] = size + before + after
	to, err := r.tensor(shape...)
	if err != nil || len(to.Values) == 0 {
		return to, err
	}
	inner, at := count(shape[axis+1:]), 0
	for i := range count(shape[:axis]) {
		for k := range shape[axis] {
			from, ok := origin(k-max(0, before), kept, mode)
			if ok {
				copy(to.Values[at:at+inner], x.Values[(i*size+first+from)*inner:])
			} else {
				fill(to.Values[at:at+inner], value)
			}
			at += inner
		}
	}
	return to, nil
}

// origin returns which element of an axis stands at a place that may lie outside of it.
func origin(k, size int, mode string) (int, bool) {
	if k >= 0 && k < size {
		return k, true
	}
	switch {
	case mode == "constant":
		return 0, false
	case mode == "edge" || size == 1:
		return max(0, min(size-1, k)), true
	case mode == "wrap":
		return (k%size + size) % size, true
	default: // reflect
		period := 2 * (size - 1)
		k = (k%period + period) % period
		return min(k, period-k), true
	}
}
