package onnx

import (
	"errors"
	"fmt"
	"math"
	"slices"
)

// count returns how many elements a shape has. The shape is one of a tensor that exists.
func count(shape []int) int {
	size := 1
	for _, n := range shape {
		size *= n
	}
	return size
}

// check says whether a tensor from outside holds as many elements as its shape says.
func (t *Tensor) check() error {
	if t == nil {
		return errors.New("it is nil")
	}
	if t.Values != nil && t.Texts != nil {
		return errors.New("it contains both numbers and strings")
	}
	size, have := 1, max(len(t.Values), len(t.Texts))
	for _, n := range t.Shape {
		if n < 0 || (n > 0 && size > math.MaxInt32*64/n) {
			return fmt.Errorf("invalid shape %v", t.Shape)
		}
		size *= n
	}
	if size != have {
		return fmt.Errorf("shape %v needs %d elements, got %d", t.Shape, size, have)
	}
	return nil
}

// as returns the same elements under another shape, which has as many.
func (t *Tensor) as(shape ...int) *Tensor {
	return &Tensor{Shape: slices.Clone(shape), Values: t.Values, Texts: t.Texts}
}

// whole returns the elements as integers. Exporters write the largest integer for "to the end",
// which has no float64, so what is too large becomes the largest size that can occur.
func (t *Tensor) whole() []int {
	if t == nil {
		return nil
	}
	list := make([]int, len(t.Values))
	for i, v := range t.Values {
		list[i] = toInt(v)
	}
	return list
}

// integerMax is more than any size, and small enough to be added up.
const integerMax = 1 << 52

func toInt(v float64) int {
	if math.IsNaN(v) {
		return 0
	}
	return int(min(max(v, -integerMax), integerMax))
}

// scalar returns the only element, or the default for a tensor that was left out.
func (t *Tensor) scalar(otherwise float64) (float64, error) {
	switch {
	case t == nil:
		return otherwise, nil
	case len(t.Values) != 1:
		return 0, fmt.Errorf("expected a scalar, got shape %v", t.Shape)
	default:
		return t.Values[0], nil
	}
}

// axisOf returns an axis counted from the front; negative ones count from the back.
func axisOf(axis, rank int) (int, error) {
	if axis < -rank || axis >= rank {
		return 0, fmt.Errorf("axis %d is out of range for rank %d", axis, rank)
	}
	if axis < 0 {
		axis += rank
	}
	return axis, nil
}

// axesOf returns several axes, sorted, each once.
func axesOf(axes []int, rank int) ([]int, error) {
	if len(axes) > rank {
		return nil, fmt.Errorf("%d axes given for rank %d", len(axes), rank)
	}
	list := make([]int, 0, len(axes))
	for _, axis := range axes {
		at, err := axisOf(axis, rank)
		if err != nil {
			return nil, err
		}
		if slices.Contains(list, at) {
			return nil, fmt.Errorf("duplicate axis %d", axis)
		}
		list = append(list, at)
	}
	slices.Sort(list)
	return list, nil
}

// steps returns how far apart neighbours are along each axis.
func steps(shape []int) []int {
	list := make([]int, len(shape))
	step := 1
	for i := len(shape) - 1; i >= 0; i-- {
		list[i] = step
		step *= shape[i]
	}
	return list
}

// view returns a new tensor of the shape whose neighbours along each axis lie so far apart in t.
// Every index that this reaches must exist.
func (r *runner) view(t *Tensor, shape, apart []int, first int) (*Tensor, error) {
	if t.Texts != nil {
		to, err := r.texts(shape...)
		if err != nil {
			return nil, err
		}
		gather(to.Texts, t.Texts, shape, apart, first)
		return to, nil
	}
	to, err := r.tensor(shape...)
	if err != nil {
		return nil, err
	}
	gather(to.Values, t.Values, shape, apart, first)
	return to, nil
}

func gather[T any](to, from []T, shape, apart []int, first int) {
	if len(to) == 0 {
		return
	}
	inner, step := 1, 1
	if last := len(shape) - 1; last >= 0 {
		inner, step = shape[last], apart[last]
		shape, apart = shape[:last], apart[:last]
	}
	index := make([]int, len(shape))
	for at := 0; at < len(to); at += inner {
		if step == 1 {
			copy(to[at:at+inner], from[first:first+inner])
		} else {
			for i, k := at, first; i < at+inner; i, k = i+1, k+step {
				to[i] = from[k]
			}
		}
		for d := len(shape) - 1; d >= 0; d-- {
			index[d]++
			first += apart[d]
			if index[d] < shape[d] {
				break
			}
			first -= apart[d] * shape[d]
			index[d] = 0
		}
	}
}

// like returns a new tensor of texts or numbers, as t is.
func (r *runner) like(t *Tensor, shape ...int) (*Tensor, error) {
	if t.Texts != nil {
		return r.texts(shape...)
	}
	return r.tensor(shape...)
}

// paste copies n elements between tensors of one type.
func paste(to *Tensor, at int, from *Tensor, first, n int) {
	if to.Texts != nil {
		copy(to.Texts[at:at+n], from.Texts[first:first+n])
	} else {
		copy(to.Values[at:at+n], from.Values[first:first+n])
	}
}

// join puts tensors one behind the other along an axis.
func (r *runner) join(list []*Tensor, axis int) (*Tensor, error) {
	if len(list) == 0 {
		return nil, errors.New("no tensors to concatenate")
	}
	shape := slices.Clone(list[0].Shape)
	axis, err := axisOf(axis, len(shape))
	if err != nil {
		return nil, err
	}
	shape[axis] = 0
	for _, t := range list {
		same := len(t.Shape) == len(shape) && (t.Texts != nil) == (list[0].Texts != nil)
		for d := range shape {
			same = same && (d == axis || t.Shape[d] == shape[d])
		}
		if !same {
			return nil, fmt.Errorf("incompatible shapes %v and %v", list[0].Shape, t.Shape)
		}
		shape[axis] += t.Shape[axis]
	}
	to, err := r.like(list[0], shape...)
	if err != nil {
		return nil, err
	}
	outer, row, at := count(shape[:axis]), count(shape[axis:]), 0
	for _, t := range list {
		n := count(t.Shape[axis:])
		for i := range outer {
			paste(to, i*row+at, t, i*n, n)
		}
		at += n
	}
	return to, nil
}
