package series

import (
	"cmp"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// termsMax limits the terms of a [Surface], each of which costs the node two series and a product.
const termsMax = 16

// A Box is a range for each of two arguments.
type Box [2]interval.Interval

// Square returns the box on which series are defined.
func Square() Box { return Box{{Low: -1, High: 1}, {Low: -1, High: 1}} }

// A Tensor is a series in two arguments. Element j of row i is the coefficient of T_i(x) T_j(y).
type Tensor []Series

// A Surface is a sum of terms, each the product of a series in x and one in y.
type Surface [][2]Series

// Interpolate returns the tensor that agrees with f at count by count Chebyshev nodes of a box, in
// arguments that go from -1 to 1 across that box.
func Interpolate(f func(x, y float64) float64, box Box, count int) Tensor {
	points := chebyshevNodes(count)
	line := samples{points, make([]float64, count)}

	rows := make(Tensor, count)
	for i, x := range points {
		for j, y := range points {
			line.values[j] = f(pointOf(box[0], x), pointOf(box[1], y))
		}
		rows[i] = line.expansion(count - 1)
	}

	for j := range count {
		line.values = rows.column(j)
		for i, coefficient := range line.expansion(count - 1) {
			rows[i][j] = coefficient
		}
	}
	return rows
}

func pointOf(r interval.Interval, t float64) float64 { return r.Middle() + r.Radius()*t }

func (t Tensor) column(j int) Series {
	column := make(Series, len(t))
	for i, row := range t {
		column[i] = row[j]
	}
	return column
}

// Size bounds the tensor on the [Square].
func (t Tensor) Size() float64 {
	var size float64
	for _, row := range t {
		size += row.Size()
	}
	return size
}

// Beyond returns the size of the coefficients beyond some degrees, for each argument.
func (t Tensor) Beyond(degrees [2]int) (sizes [2]float64) {
	sizes[0] = t[min(degrees[0]+1, len(t)):].Size()
	for _, row := range t {
		sizes[1] += row[min(degrees[1]+1, len(row)):].Size()
	}
	return sizes
}

// Separate returns a surface for the coefficients up to some degrees, and the size of what it
// leaves of them. It has the fewest terms that leave no more than enough.
//
// This is Gaussian elimination with complete pivoting. The pivots of a smooth function fall so fast
// that a few terms do.
func (t Tensor) Separate(degrees [2]int, enough float64) (s Surface, rest float64) {
	left := zeros(degrees[0]+1, degrees[1]+1)
	for i := range min(len(left), len(t)) {
		copy(left[i], t[i])
	}
	left[0][0] = cmp.Or(left[0][0], 0x1p-500) // There is a pivot even if all coefficients are 0.

	for {
		i, j := left.largest()
		term := [2]Series{left.column(j), left[i].Times(1 / left[i][j])}
		left.subtract(term)
		s = append(s, term)

		rest = left.Size()
		if rest <= enough || len(s) == termsMax {
			return s, rest
		}
	}
}

func zeros(rows, columns int) Tensor {
	return slices.Collect(slices.Chunk(make(Series, rows*columns), columns))
}

func (t Tensor) largest() (row, column int) {
	for i := range t {
		for j, coefficient := range t[i] {
			if math.Abs(coefficient) > math.Abs(t[row][column]) {
				row, column = i, j
			}
		}
	}
	return row, column
}

func (t Tensor) subtract(term [2]Series) {
	for i, u := range term[0] {
		for j, v := range term[1] {
			t[i][j] -= u * v
		}
	}
}

// Within returns the same surface in arguments that go from -1 to 1 across a box, whose ends
// may be in either order.
func (s Surface) Within(box Box) Surface {
	moved := make(Surface, len(s))
	for k, term := range s {
		moved[k] = [2]Series{term[0].within(box[0]), term[1].within(box[1])}
	}
	return moved
}

// within interpolates a series at as many nodes as it has coefficients, which loses nothing.
func (s Series) within(r interval.Interval) Series {
	moved := samples{points: chebyshevNodes(len(s))}
	for _, t := range moved.points {
		moved.values = append(moved.values, s.At(pointOf(r, t)))
	}
	return moved.expansion(len(s) - 1)
}

// Rounding bounds what the rounding in [Surface.Within] changes, on the [Square].
func (s Surface) Rounding() float64 {
	var size float64
	for _, term := range s {
		size += term[0].Size() * term[1].Size()
	}
	return surfaceRounding * size
}

// Steepness bounds the slope along one argument, on the [Square].
func (s Surface) Steepness(axis int) float64 {
	var steepness float64
	for _, term := range s {
		steepness += term[axis].curvature().square * term[1-axis].Size()
	}
	return steepness
}
