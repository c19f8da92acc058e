package weights

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/safetensors"
)

// stackedShape returns the shape of the sources of t after transposing and stacking them.
func stackedShape(t abi.Tensor, set *safetensors.Set) ([]int, error) {
	var stacked []int
	for _, name := range t.From {
		shape, ok := set.Shape(name)
		switch {
		case !ok:
			return nil, fmt.Errorf("the safetensors have no tensor %.80q", name)
		case len(shape) == 0 || !countable(shape):
			return nil, fmt.Errorf("%.80q has the shape %v, but needs a dimension and 1 to %d numbers",
				name, shape, math.MaxInt32)
		case len(shape) != 2 && (t.Type == abi.Rows8 || t.Transpose || t.Centre):
			return nil, fmt.Errorf("%.80q has the shape %v, but rows8, transpose and centre need a matrix",
				name, shape)
		case t.Transpose:
			slices.Reverse(shape)
		}
		switch {
		case stacked == nil:
			stacked = shape
		case slices.Equal(shape[1:], stacked[1:]):
			stacked[0] += shape[0]
		default:
			return nil, fmt.Errorf("%.80q has the shape %v and cannot be stacked below %v", name, shape,
				stacked)
		}
	}
	if !countable(stacked) {
		return nil, fmt.Errorf("its shape %v has more than %d numbers", stacked, math.MaxInt32)
	}
	return stacked, nil
}

// countable reports whether a shape has 1 to MaxInt32 numbers.
func countable(shape []int) bool {
	count := 1
	for _, d := range shape {
		if d < 1 || count > math.MaxInt32/d {
			return false
		}
		count *= d
	}
	return true
}

// readStacked returns the numbers of a tensor whose shape is that of [stackedShape].
func readStacked(t abi.Tensor, set *safetensors.Set) ([]float32, error) {
	var stacked []float32
	for _, name := range t.From {
		numbers, err := set.Read(name)
		if err != nil {
			return nil, err
		}
		if t.Transpose {
			numbers = transpose(numbers, t.Shape[1])
		}
		if stacked == nil {
			stacked = slices.Grow(numbers, t.Count()-len(numbers))
		} else {
			stacked = append(stacked, numbers...)
		}
	}
	if t.Centre {
		centre(stacked, t.Shape[1])
	}
	if p := peak(stacked); p >= weightMax {
		return nil, fmt.Errorf("it has a weight of magnitude %g, but weights must be below 2^30", p)
	}
	return stacked, nil
}

// transpose returns the transpose of a matrix with the given number of rows.
func transpose(matrix []float32, rows int) []float32 {
	cols := len(matrix) / rows
	out := make([]float32, len(matrix))
	for i := range rows {
		for j, w := range matrix[i*cols:][:cols] {
			out[j*rows+i] = w
		}
	}
	return out
}

// centre subtracts the mean row from every row of a matrix.
func centre(matrix []float32, cols int) {
	mean := make([]float64, cols)
	for row := range slices.Chunk(matrix, cols) {
		for j, w := range row {
			mean[j] += float64(w)
		}
	}
	for j := range mean {
		mean[j] /= float64(len(matrix) / cols)
	}
	for row := range slices.Chunk(matrix, cols) {
		for j, w := range row {
			row[j] = float32(float64(w) - mean[j])
		}
	}
}
