package network

import (
	"math"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// activation is a function of one number.
type activation struct {
	// power is p if f(s x) = s^p f(x) for all s > 0: 1 for ReLU and 2 for the square. It is 0 for
	// all other functions.
	power int
	// square is c if f(x) = c x², and 0 otherwise.
	square float64
	at     func(x []float64) ([]float64, error)
}

// activationOf finds the function that leads from one tensor to another.
func activationOf(m *split.Mapper, from, to string) (activation, error) {
	shape := m.Shape(from)
	n := num.Width(shape)
	return classify(func(x []float64) ([]float64, error) {
		rows := (len(x) + n - 1) / n
		t := &onnx.Tensor{Shape: append([]int{rows}, shape...), Values: make([]float64, rows*n)}
		copy(t.Values, x)
		out, err := m.Model.Run(map[string]*onnx.Tensor{from: t}, to)
		if err != nil {
			return nil, err
		}
		return out[to].Values[:len(x)], nil
	})
}

// classify returns the activation that a function computes.
func classify(f func(x []float64) ([]float64, error)) (activation, error) {
	at := func(x []float64) ([]float64, error) {
		y, err := f(x)
		for i, v := range y {
			y[i] = portable(v)
		}
		return y, err
	}

	// The large points tell ReLU from a clipped ReLU.
	x := []float64{-1, 1, -0x1p12, -4, -0x1p-3, 0x1p-3, 4, 0x1p12}
	y, err := at(x)
	if err != nil {
		return activation{}, err
	}

	for power := 1; power <= 2; power++ {
		b := homogeneous(power, y[0], y[1])
		holds := true
		want, _ := b.at(x)
		for i := range want {
			holds = holds && want[i] == y[i] && num.Finite(y[i])
		}
		if holds {
			return b, nil
		}
	}

	return activation{at: at}, nil
}

// homogeneous returns the function of that power with the given values at -1 and 1.
func homogeneous(power int, left, right float64) activation {
	b := activation{power: power, at: func(x []float64) ([]float64, error) {
		y := make([]float64, len(x))
		for i, v := range x {
			y[i] = right * v
			if v < 0 {
				y[i] = -left * v
			}
			if power == 2 {
				y[i] *= math.Abs(v)
			}
		}
		return y, nil
	}}
	if power == 2 && left == right {
		b.square = right
	}
	return b
}

// portable rounds v to 21 significant bits. The last bits of functions such as [math.Exp] differ
// between machines, and must not reach the Brain.
func portable(v float64) float64 {
	fraction, exponent := math.Frexp(v)
	return math.Ldexp(math.Round(math.Ldexp(fraction, 21)), exponent-21)
}

// bins is the number of points at which a function is sampled.
const bins = 400

// binEdge returns position i, from 0 to [bins], on [-1, 1]. Like Chebyshev nodes, the positions are
// closer together near the ends, which keeps high degrees from oscillating there.
func binEdge(i float64) float64 {
	u := 2*i/bins - 1
	return u * (3 - float64(u*u)) / 2
}

// sampled is a function on [-1, 1], given by points with weights.
type sampled struct{ x, y, weight []float64 }

// fit returns the Chebyshev series of that degree with the least weighted squared error, and the
// Cholesky factor of the normal equations.
func (s sampled) fit(degree int) ([]float64, triangle) {
	n := degree + 1
	gram := num.NewGrid(n, n)
	c := make([]float64, n)
	t := make([]float64, n)
	for at, x := range s.x {
		chebyshev(t, x)
		for i := range n {
			w := s.weight[at] * t[i]
			num.AddScaled(gram.Row(i)[i:], w, t[i:])
			c[i] += float64(w * s.y[at])
		}
	}

	r := cholesky(gram)
	r.solveTransposed(c)
	r.solve(c)
	return c, r
}

// chebyshev sets t[k] to the Chebyshev polynomial T_k at x. It needs at least two elements.
func chebyshev(t []float64, x float64) {
	t[0], t[1] = 1, x
	for k := 2; k < len(t); k++ {
		t[k] = float64(2*x*t[k-1]) - t[k-2]
	}
}

// series evaluates a Chebyshev series on [-1, 1].
func series(c []float64, x float64) float64 {
	b1 := 0.0
	b2 := 0.0
	for i := len(c) - 1; i >= 1; i-- {
		b1, b2 = float64(2*x*b1)+(c[i]-b2), b1
	}
	return float64(x*b1) - b2 + c[0]
}

// triangle is an upper triangular matrix R.
type triangle num.Grid

// cholesky returns the R for which R'R is the positive definite matrix whose upper half is in a.
// It overwrites a.
func cholesky(a num.Grid) triangle {
	for i := range a.Rows {
		row := a.Row(i)
		pivot := math.Sqrt(row[i])
		for j := i; j < a.Cols; j++ {
			row[j] /= pivot
		}
		for j := i + 1; j < a.Rows; j++ {
			num.AddScaled(a.Row(j)[j:], -row[j], row[j:])
		}
	}
	return triangle(a)
}

// solve replaces v with the solution x of Rx = v.
func (r triangle) solve(v []float64) {
	for i := len(v) - 1; i >= 0; i-- {
		row := num.Grid(r).Row(i)
		v[i] = (v[i] - num.Dot(row[i+1:], v[i+1:])) / row[i]
	}
}

// solveTransposed replaces v with the solution x of R'x = v.
func (r triangle) solveTransposed(v []float64) {
	for i := range v {
		row := num.Grid(r).Row(i)
		v[i] /= row[i]
		num.AddScaled(v[i+1:], -v[i], row[i+1:])
	}
}
