package onnx

import (
	"fmt"
	"math"
)

// pairwise fills to from a and b, which advance by sa and sb, each 0 or 1.
type pairwise func(to, a, b []float64, sa, sb int)

// pairs runs an operator of two inputs, whose shapes are brought to one.
func pairs(f pairwise) operation {
	return func(r *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
		return one(r.pairs(in[0], in[1], f))
	}
}

// one wraps the only output of an operator.
func one(t *Tensor, err error) ([]*Tensor, error) {
	if err != nil {
		return nil, err
	}
	return []*Tensor{t}, nil
}

// broadcast returns the shape that two shapes are stretched to.
func broadcast(a, b []int) ([]int, error) {
	if len(a) < len(b) {
		a, b = b, a
	}
	shape := make([]int, len(a))
	copy(shape, a)
	for i, n := range b {
		at := len(a) - len(b) + i
		switch {
		case n == shape[at] || n == 1:
		case shape[at] == 1:
			shape[at] = n
		default:
			return nil, fmt.Errorf("incompatible shapes %v and %v", a, b)
		}
	}
	return shape, nil
}

// stretched returns how far apart neighbours of a shape lie once it is stretched to another: 0
// where one element serves all.
func stretched(from, to []int) []int {
	apart := make([]int, len(to))
	own := steps(from)
	for i, n := range from {
		if n != 1 {
			apart[len(to)-len(from)+i] = own[i]
		}
	}
	return apart
}

// loop is one level of a walk over two tensors: how often, and how far each of them moves.
type loop struct{ size, a, b int }

// loops returns the levels, the innermost first. Levels that one walk can cover are merged.
func loops(shape, a, b []int) []loop {
	apartA, apartB := stretched(a, shape), stretched(b, shape)
	var list []loop
	for i := len(shape) - 1; i >= 0; i-- {
		if shape[i] == 1 {
			continue
		}
		next := loop{shape[i], apartA[i], apartB[i]}
		if k := len(list) - 1; k >= 0 && next.a == list[k].a*list[k].size &&
			next.b == list[k].b*list[k].size {
			list[k].size *= next.size
			continue
		}
		list = append(list, next)
	}
	if len(list) == 0 {
		list = []loop{{size: 1}}
	}
	return list
}

func (r *runner) pairs(a, b *Tensor, f pairwise) (*Tensor, error) {
	shape, err := broadcast(a.Shape, b.Shape)
	if err != nil {
		return nil, err
	}
	to, err := r.tensor(shape...)
	if err != nil || len(to.Values) == 0 {
		return to, err
	}
	if err := r.spend(len(to.Values)); err != nil {
		return nil, err
	}
	levels := loops(shape, a.Shape, b.Shape)
	inner, levels := levels[0], levels[1:]
	index := make([]int, len(levels))
	ia, ib := 0, 0
	for at := 0; at < len(to.Values); at += inner.size {
		f(to.Values[at:at+inner.size], a.Values[ia:], b.Values[ib:], inner.a, inner.b)
		for d, level := range levels {
			ia += level.a
			ib += level.b
			index[d]++
			if index[d] < level.size {
				break
			}
			ia -= level.a * level.size
			ib -= level.b * level.size
			index[d] = 0
		}
	}
	return to, nil
}

// each2 makes a pairwise function of one for two numbers.
func each2(f func(a, b float64) float64) pairwise {
	return func(to, a, b []float64, sa, sb int) {
		ia, ib := 0, 0
		for i := range to {
			to[i] = f(a[ia], b[ib])
			ia += sa
			ib += sb
		}
	}
}

// plus returns the pairwise a + scale*b, for a scale of 1 or -1.
func plus(scale float64) pairwise {
	return func(to, a, b []float64, sa, sb int) {
		switch {
		case sa == 1 && sb == 1:
			a, b = a[:len(to)], b[:len(to)]
			for i := range to {
				to[i] = a[i] + scale*b[i]
			}
		case sa == 1:
			a, y := a[:len(to)], scale*b[0]
			for i := range to {
				to[i] = a[i] + y
			}
		default:
			x := a[0]
			for i, k := 0, 0; i < len(to); i, k = i+1, k+sb {
				to[i] = x + scale*b[k]
			}
		}
	}
}

func times(to, a, b []float64, sa, sb int) {
	if sa == 0 {
		a, b, sa, sb = b, a, sb, sa
	}
	switch {
	case sa == 0:
		for i := range to {
			to[i] = a[0] * b[0]
		}
	case sb == 1:
		a, b = a[:len(to)], b[:len(to)]
		for i := range to {
			to[i] = a[i] * b[i]
		}
	default:
		a, y := a[:len(to)], b[0]
		for i := range to {
			to[i] = a[i] * y
		}
	}
}

// divide is Div. Between integers the fraction is cut off.
func divide(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	f := func(a, b float64) float64 { return a / b }
	if n.Int("whole", 0) == 1 {
		f = func(a, b float64) float64 {
			if b == 0 {
				return 0
			}
			return math.Trunc(a / b)
		}
	}
	return one(r.pairs(in[0], in[1], each2(f)))
}

// remainder is Mod: with the sign of the divisor, or with fmod=1 that of the dividend.
func remainder(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	f := math.Mod
	if n.Int("fmod", 0) == 0 {
		f = func(a, b float64) float64 {
			rest := math.Mod(a, b)
			if rest != 0 && (rest < 0) != (b < 0) {
				rest += b
			}
			return rest
		}
	}
	return one(r.pairs(in[0], in[1], each2(f)))
}

// compare answers 1 or 0.
func compare(f func(a, b float64) bool) operation {
	return func(r *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
		if in[0].Texts != nil || in[1].Texts != nil {
			return one(r.sameTexts(in[0], in[1]))
		}
		return one(r.pairs(in[0], in[1], each2(func(a, b float64) float64 { return truth(f(a, b)) })))
	}
}

func truth(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// sameTexts is Equal for texts.
func (r *runner) sameTexts(a, b *Tensor) (*Tensor, error) {
	if a.Texts == nil || b.Texts == nil {
		return nil, fmt.Errorf("cannot compare strings with numbers")
	}
	shape, err := broadcast(a.Shape, b.Shape)
	if err != nil {
		return nil, err
	}
	if a, err = r.expand(a, shape); err != nil {
		return nil, err
	}
	if b, err = r.expand(b, shape); err != nil {
		return nil, err
	}
	to, err := r.tensor(shape...)
	if err != nil {
		return nil, err
	}
	for i := range to.Values {
		to.Values[i] = truth(a.Texts[i] == b.Texts[i])
	}
	return to, nil
}

// expand stretches a tensor to a shape that it was brought to by broadcast.
func (r *runner) expand(t *Tensor, shape []int) (*Tensor, error) {
	if count(t.Shape) == count(shape) {
		return t.as(shape...), nil
	}
	return r.view(t, shape, stretched(t.Shape, shape), 0)
}

// many runs an operator of any number of inputs, such as Sum and Max.
func many(f pairwise) operation {
	return func(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
		total := in[0]
		for _, t := range in[1:len(n.Inputs)] {
			next, err := r.pairs(total, t, f)
			if err != nil {
				return nil, err
			}
			total = next
		}
		return []*Tensor{total}, nil
	}
}

// mean is Mean, the average of several tensors.
func mean(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	sum, err := many(plus(1))(r, n, in)
	if err != nil {
		return nil, err
	}
	part := &Tensor{Values: []float64{1 / float64(len(n.Inputs))}}
	return one(r.pairs(sum[0], part, times))
}

// where is Where: the second input where the first is true, else the third.
func where(r *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
	shape, err := broadcast(in[1].Shape, in[2].Shape)
	if err != nil {
		return nil, err
	}
	if shape, err = broadcast(shape, in[0].Shape); err != nil {
		return nil, err
	}
	var all [3]*Tensor
	for i := range all {
		if all[i], err = r.expand(in[i], shape); err != nil {
			return nil, err
		}
	}
	yes, no := all[1], all[2]
	if (yes.Texts != nil) != (no.Texts != nil) || all[0].Texts != nil {
		return nil, fmt.Errorf("cannot mix strings and numbers")
	}
	to, err := r.like(yes, shape...)
	if err != nil {
		return nil, err
	}
	for i, is := range all[0].Values {
		from := no
		if is != 0 {
			from = yes
		}
		paste(to, i, from, i, 1)
	}
	return []*Tensor{to}, nil
}
