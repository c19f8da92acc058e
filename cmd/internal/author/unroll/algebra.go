package unroll

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// move unrolls a node that rearranges elements, by evaluating it on their indices.
func (u *unroller) move(n *onnx.Node) [][]Form {
	all := []Form{{}} // Pad fills with index 0 by default.
	in := make([]*onnx.Tensor, len(n.Inputs))
	for i, name := range n.Inputs {
		if in[i] = u.fixed(n, i); i == 0 || n.Op == "Concat" || n.Op == "Pad" && i == 2 && name != "" {
			t := u.tensor(name)
			if !u.spend(len(t.Forms) * copyWork) {
				return [][]Form{nil}
			}
			in[i] = &onnx.Tensor{Shape: t.Shape}
			for _, f := range t.Forms {
				in[i].Values, all = append(in[i].Values, float64(len(all))), append(all, f)
			}
		}
	}
	moved, err := n.Apply(in)
	u.fail(err)
	out := make([][]Form, max(len(moved), 1))
	for i, t := range moved {
		for _, index := range t.Values {
			out[i] = append(out[i], all[int(index)])
		}
	}
	return out
}

// source returns the index in the shape from that is broadcast to index i in the shape to.
func source(i int, from, to []int) (index int) {
	stride := 1
	for d := 1; d <= len(from); d++ {
		size := from[len(from)-d]
		index += i % size * stride
		i, stride = i/to[len(to)-d], stride*size
	}
	return index
}

func broadcast(t Tensor, shape []int) []Form {
	out := make([]Form, count(shape))
	for i := range out {
		out[i] = t.Forms[source(i, t.Shape, shape)]
	}
	return out
}

func relu(x float64) float64 { return max(x, 0) }

// extreme returns the elementwise maximum if sign is 1, and the minimum if it is -1.
func (b *builder) extreme(g Grid, cells []int, sign float64, x, y []Form) []Form {
	excess := b.activate(g, cells, each(relu), b.plus(x, -1, y))
	if sign < 0 {
		return b.plus(x, -1, excess)
	}
	return b.plus(y, 1, excess)
}

// arithmetic unrolls a node that combines its inputs elementwise.
func (u *unroller) arithmetic(n *onnx.Node, shape []int) []Form {
	g, x := gridOf(shape), broadcast(u.tensor(n.Inputs[0]), shape)
	for _, name := range n.Inputs[1:] {
		if u.err != nil {
			break
		}
		switch y := broadcast(u.tensor(name), shape); n.Op {
		case "Sub":
			x = u.plus(x, -1, y)
		case "Mul":
			x = u.times(g, x, y)
		case "Max":
			x = u.extreme(g, nil, 1, x, y)
		case "Min":
			x = u.extreme(g, nil, -1, x, y)
		case "PRelu":
			x = u.store(g, x)
			positive := u.activate(g, nil, each(relu), x)
			x = u.store(g, u.plus(positive, 1, u.times(g, u.plus(x, -1, positive), y)))
		default:
			x = u.plus(x, 1, y)
		}
	}
	if n.Op == "Mean" {
		return u.plus(make([]Form, len(x)), 1/float64(len(n.Inputs)), x)
	}
	return x
}

// composeMax bounds the work of merging a matrix with the one before it, which saves a level.
const composeMax = 1 << 22

// matMul unrolls a product with a fixed matrix, on either side.
func (u *unroller) matMul(n *onnx.Node, shape []int) []Form {
	varying := u.varying(n)
	if len(varying) != 1 {
		return nil
	}
	side := varying[0]
	x, weights := u.tensor(n.Inputs[side]), u.fixed(n, 1-side).Values
	left, right := u.values[n.Inputs[0]].Shape, u.values[n.Inputs[1]].Shape
	outer := shape[:max(len(left), len(right), 2)-2]
	if len(left) == 1 {
		left = []int{1, left[0]}
	}
	if len(right) == 1 {
		right = append(slices.Clone(right), 1)
	}
	rows, inner, columns := left[len(left)-2], left[len(left)-1], right[len(right)-1]
	if count(shape)*inner > composeMax/max(1, mostTerms(x.Forms)) {
		x.Forms = u.store(gridOf(x.Shape), x.Forms)
	}
	return u.forms(count(shape), func(i int) float64 {
		stack := i / (rows * columns)
		a := (source(stack, left[:len(left)-2], outer)*rows + i/columns%rows) * inner
		b := source(stack, right[:len(right)-2], outer)*inner*columns + i%columns
		for k := range inner {
			at := [2]int{a + k, b + k*columns}
			u.add(weights[at[1-side]], x.Forms[at[side]])
		}
		return 0
	})
}
