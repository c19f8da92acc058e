package unroll

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// image returns the first input of a node that slides a window over it. The first such tensor that
// consists of elements of the input gives the input its grid.
func (u *unroller) image(n *onnx.Node) Tensor {
	x, input := u.tensor(n.Inputs[0]), u.layers[0]
	g := gridOf(x.Shape)
	x.Forms = u.store(g, x.Forms)
	u.values[n.Inputs[0]].Forms = x.Forms
	if input.Grid.Area() > 1 || g.Area() == 1 || !slices.Equal(Sources(x.Forms), []int{0}) {
		return x
	}
	input.Grid, input.Cells = g, slices.Repeat([]int{-1}, input.Len())
	for cell, f := range x.Forms {
		for _, t := range f.Terms {
			input.Cells[t.Index] = cell
		}
	}
	next := len(x.Forms)
	for i, cell := range input.Cells {
		if cell < 0 {
			input.Cells[i] = next
			next++
		}
	}
	return x
}

// conv unrolls a convolution. bias is its output for zeros.
func (u *unroller) conv(n *onnx.Node, bias *onnx.Tensor) []Form {
	x, w := u.image(n), u.fixed(n, 1)
	axes, err := n.Windows(x.Shape, w.Shape[2:])
	u.fail(err)
	area, places, kernel := count(x.Shape[2:]), count(bias.Shape[2:]), count(w.Shape[2:])
	channels, depth := w.Shape[0], w.Shape[1]
	perGroup := channels / n.Int("group", 1)
	return u.forms(len(bias.Values), func(i int) float64 {
		channel := i / places
		group, weights := x.Forms[channel/perGroup*depth*area:], w.Values[channel%channels*depth*kernel:]
		for k := range kernel {
			pixel := pixelAt(axes, x.Shape[2:], i%places, k)
			for c := 0; c < depth && pixel >= 0; c++ {
				u.add(weights[c*kernel+k], group[c*area+pixel])
			}
		}
		return bias.Values[i]
	})
}

// pixelAt returns the index of the pixel under element k of the kernel, or -1 in the padding.
func pixelAt(axes [][][]int, sizes []int, place, k int) (pixel int) {
	stride := 1
	for d, windows := range slices.Backward(axes) {
		taps := windows[place%len(windows)]
		if taps[k%len(taps)] < 0 {
			return -1
		}
		pixel += taps[k%len(taps)] * stride
		place, k, stride = place/len(windows), k/len(taps), stride*sizes[d]
	}
	return pixel
}

// windows returns the windows of a pooling or a reduction on each axis, or nil for an axis that it
// keeps.
func (u *unroller) windows(n *onnx.Node, shape []int) [][][]int {
	out, axes := make([][][]int, len(shape)), indices(len(shape))
	switch named := u.fixed(n, 1); {
	case strings.HasPrefix(n.Op, "Global"):
		axes = axes[2:]
	case strings.HasSuffix(n.Op, "Pool"):
		spatial, err := n.Windows(shape, n.Ints("kernel_shape"))
		u.fail(err)
		return append(out[:2], spatial...)
	case named != nil && len(named.Values) > 0:
		axes = nil
		for _, axis := range named.Values {
			axes = append(axes, (int(axis)+len(shape))%len(shape))
		}
	case n.Int("noop_with_empty_axes", 0) == 1:
		axes = nil
	}
	for _, axis := range axes {
		out[axis] = [][]int{indices(shape[axis])}
	}
	return out
}

// pool unrolls a pooling or a reduction, one axis at a time.
func (u *unroller) pool(n *onnx.Node) []Form {
	x := u.tensor(n.Inputs[0])
	sign := map[string]float64{"MaxPool": 1, "GlobalMaxPool": 1, "ReduceMax": 1, "ReduceMin": -1}[n.Op]
	if sign != 0 || n.Op == "AveragePool" {
		x = u.image(n)
	}
	for axis, windows := range slices.Backward(u.windows(n, x.Shape)) {
		if windows == nil || u.err != nil {
			continue
		}
		shape, groups := u.groups(x.Shape, axis, windows)
		if sign != 0 {
			x = Tensor{shape, u.tournament(x, groups, sign)}
			continue
		}
		x = Tensor{shape, u.forms(len(groups), func(i int) float64 {
			for _, at := range groups[i] {
				u.add(1/float64(len(groups[i])), x.Forms[at])
			}
			return 0
		})}
	}
	// The result for ones turns a mean into a sum, or into a mean that counts the padding.
	one := u.probe(n, 1)
	return u.forms(len(x.Forms), func(i int) float64 {
		u.add(one[0].Values[i], x.Forms[i])
		return 0
	})
}

// groups returns the shape after pooling one axis, and the inputs of each element.
func (b *builder) groups(shape []int, axis int, windows [][]int) (pooled []int, groups [][]int) {
	pooled, inner := slices.Clone(shape), count(shape[axis+1:])
	pooled[axis] = len(windows)
	for i := 0; i < count(pooled) && b.spend(formWork+len(windows[0])); i++ {
		var group []int
		for _, tap := range windows[i/inner%len(windows)] {
			if tap >= 0 {
				group = append(group, (i/inner/len(windows)*shape[axis]+tap)*inner+i%inner)
			}
		}
		groups = append(groups, group)
	}
	return pooled, groups
}

// tournament returns the extreme of each group of elements, as [builder.extreme] defines it. Each
// round is one layer, in which a comparison takes the cell of its first operand if that is free.
func (b *builder) tournament(x Tensor, groups [][]int, sign float64) []Form {
	forms, cells := slices.Clone(x.Forms), indices(len(x.Forms))
	for b.err == nil && slices.ContainsFunc(groups, func(g []int) bool { return len(g) > 1 }) {
		var left, right []Form
		winners, taken := make(map[[2]int]int), make([]int, len(x.Forms))
		for i, group := range groups {
			groups[i] = nil
			for ; len(group) > 1; group = group[2:] {
				pair := [2]int(group)
				if winners[pair] == 0 && b.spend(formWork) {
					cell := cells[pair[0]] % len(taken)
					winners[pair], cells = len(cells), append(cells, cell+taken[cell]*len(taken))
					left, right = append(left, forms[pair[0]]), append(right, forms[pair[1]])
					taken[cell]++
				}
				groups[i] = append(groups[i], winners[pair])
			}
			groups[i] = append(groups[i], group...)
		}
		forms = append(forms, b.extreme(gridOf(x.Shape), cells[len(forms):], sign, left, right)...)
	}
	out := make([]Form, len(groups))
	for i, group := range groups {
		if len(group) > 0 {
			out[i] = forms[group[0]]
		}
	}
	return out
}
