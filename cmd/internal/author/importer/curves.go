package importer

import (
	"math"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// bend is the function of one number that a curve is.
type bend struct {
	// power is that of a function with f(s x) = s^power f(x) for s > 0, such as Relu and the
	// square: the size of its argument can be taken out. 0 stands for all others.
	power int
	at    func(x []float64) ([]float64, error)
}

// bendOf finds the function that leads from one tensor to another.
func (m *mapper) bendOf(from, to string) (bend, error) {
	shape := m.shape(from)
	n := width(shape)
	b := bend{at: func(x []float64) ([]float64, error) {
		rows := (len(x) + n - 1) / n
		t := &onnx.Tensor{Shape: append([]int{rows}, shape...), Values: make([]float64, rows*n)}
		copy(t.Values, x)
		out, err := m.model.Run(map[string]*onnx.Tensor{from: t}, to)
		if err != nil {
			return nil, err
		}
		return out[to].Values[:len(x)], nil
	}}
	points := []float64{-3, -0.7, 0.2, 1.6}
	const s = 1.75
	var tried []float64
	for _, x := range points {
		tried = append(tried, x, s*x)
	}
	y, err := b.at(tried)
	if err != nil {
		return b, err
	}
	for power := 1; power <= 2; power++ {
		holds := true
		for i := 0; i < len(y); i += 2 {
			holds = holds && math.Abs(y[i+1]-math.Pow(s, float64(power))*y[i]) < 1e-9
		}
		if holds {
			b.power = power
			break
		}
	}
	return b, nil
}

// bins is how many points of the interval a fit looks at.
const bins = 400

// gridShare is what the whole interval weighs in a fit, beside where the values lie: with too
// little a polynomial runs away where there are few.
const gridShare = 0.02

// sampled is a function on [-1, 1] with weights: where the values of the rows lie, and a little
// everywhere.
type sampled struct{ x, y, weight []float64 }

// sample returns the function times 1/gain on an interval around the middle that goes as far as
// reach says, for arguments that were brought to [-1, 1]. weight says how much each column of them
// matters.
func (b bend) sample(arguments grid, weight []float64, middle, reach float64) (
	s sampled, gain float64, err error,
) {
	all := 0.0
	for _, w := range weight {
		all += w * float64(arguments.rows)
	}
	s.weight = make([]float64, bins)
	points := make([]float64, bins)
	for i := range bins {
		x := -math.Cos(math.Pi * (float64(i) + 0.5) / bins)
		s.x, points[i] = append(s.x, x), middle+x*reach
		s.weight[i] = gridShare / bins
	}
	for at, x := range arguments.v {
		i := int(math.Acos(-min(max(x, -1), 1)) / math.Pi * bins)
		s.weight[min(i, bins-1)] += (1 - gridShare) * weight[at%arguments.cols] / max(all, 0x1p-100)
	}
	if s.y, err = b.at(points); err != nil {
		return s, 0, err
	}
	gain = max(most(s.y), 0x1p-20)
	for i := range s.y {
		s.y[i] /= gain
	}
	return s, gain, nil
}

// fit returns the Chebyshev series of that degree that is nearest to the function, by least
// squares.
func (s sampled) fit(degree int) []float64 {
	n := degree + 1
	a := make([][]float64, n)
	for i := range a {
		a[i] = make([]float64, n+1)
	}
	t := make([]float64, n)
	for at, x := range s.x {
		t[0] = 1
		for k := 1; k < n; k++ {
			t[k] = x
			if k > 1 {
				t[k] = 2*x*t[k-1] - t[k-2]
			}
		}
		for i := range n {
			w := s.weight[at] * t[i]
			for j := range n {
				a[i][j] += float64(w * t[j])
			}
			a[i][n] += float64(w * s.y[at])
		}
	}
	return solve(a)
}

// solve returns the solution of linear equations that have a positive definite matrix: a row each,
// with the right side behind it.
func solve(a [][]float64) []float64 {
	n := len(a)
	for i, first := range a {
		for _, row := range a[i+1:] {
			f := row[i] / first[i]
			for c := i; c <= n; c++ {
				row[c] -= float64(f * first[c])
			}
		}
	}
	out := make([]float64, n)
	for i := n - 1; i >= 0; i-- {
		out[i] = a[i][n]
		for c := i + 1; c < n; c++ {
			out[i] -= float64(a[i][c] * out[c])
		}
		out[i] /= a[i][i]
	}
	return out
}

// series evaluates a Chebyshev series on [-1, 1].
func series(c []float64, x float64) float64 {
	b1, b2 := 0.0, 0.0
	for i := len(c) - 1; i >= 1; i-- {
		b1, b2 = float64(2*x*b1)-b2+c[i], b1
	}
	return float64(x*b1) - b2 + c[0]
}
