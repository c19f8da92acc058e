// Package unroll rewrites a neural network as a list of layers that can be computed on ciphertexts.
// Each layer is an activation or a product of sparse affine functions of earlier layers.
//
// It evaluates an ONNX graph symbolically, for one row. A recurrent node becomes several layers for
// each time step, and a maximum becomes a tournament of max(a, b) = b + ReLU(a - b). The layers
// compute the same function as the graph, up to the rounding of weights to float32.
package unroll

import "slices"

// A Term is a multiple of one element of a layer.
type Term struct {
	Layer, Index uint16
	Weight       float32
}

// A Form is the sum of its terms and a constant. No two terms have the same element.
type Form struct {
	Terms    []Term
	Constant float64
}

// A Function applies an activation to each of its arguments.
type Function func(x []float64) ([]float64, error)

// A Grid is the shape of an image.
type Grid struct{ Channels, Height, Width int }

// Area returns the number of pixels.
func (g Grid) Area() int { return g.Height * g.Width }

// gridOf takes a tensor of the shape (1, C, ...) as an image, and any other as a single pixel.
func gridOf(shape []int) Grid {
	last := len(shape) - 1
	if last < 2 || shape[0] != 1 {
		return Grid{count(shape), 1, 1}
	}
	return Grid{shape[1], count(shape[2:last]), shape[last]}
}

// A Layer is a vector. The input has no arguments. A layer with two is their elementwise product,
// and a layer with one is that argument, after the Activation if there is one.
type Layer struct {
	// ID is the number by which terms refer to the layer, and Name that of its node in the file.
	ID         int
	Name       string
	Arguments  [][]Form
	Activation Function
	// Cells has the distinct index of each element in the Grid, in the order channel, row, column.
	// Indices can exceed the Grid, as if it had more channels.
	Grid  Grid
	Cells []int
}

// Len returns the number of elements.
func (l *Layer) Len() int { return len(l.Cells) }

// Terms returns the number of terms in the arguments.
func (l *Layer) Terms() (n int) {
	for _, forms := range l.Arguments {
		for _, f := range forms {
			n += len(f.Terms)
		}
	}
	return n
}

// Sources returns the IDs of the layers that the forms depend on, in ascending order.
func Sources(forms []Form) []int {
	var seen [layersMax]bool
	for _, f := range forms {
		for _, t := range f.Terms {
			seen[t.Layer] = true
		}
	}
	return slices.DeleteFunc(indices(layersMax), func(id int) bool { return !seen[id] })
}

// live returns the layers that the last one depends on.
func live(layers []*Layer) []*Layer {
	used := map[int]bool{len(layers) - 1: true}
	for _, l := range slices.Backward(layers) {
		if used[l.ID] {
			for _, id := range Sources(slices.Concat(l.Arguments...)) {
				used[id] = true
			}
		}
	}
	return slices.DeleteFunc(layers, func(l *Layer) bool { return !used[l.ID] })
}

func count(shape []int) int {
	n := 1
	for _, size := range shape {
		n *= size
	}
	return n
}

func indices(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i
	}
	return out
}
