package series

import (
	"math"
	"slices"
)

const (
	// pointsPerDegree sets the density of the points on which a series is fitted.
	pointsPerDegree = 32
	// exchangesMax limits the rounds of Remez's algorithm, which usually needs three or four.
	exchangesMax = 10
	// levelEnough is the ratio of the largest error to the levelled one at which the rounds end.
	levelEnough = 1.01
)

// samples are the values of a function at Chebyshev nodes.
type samples struct{ points, values []float64 }

// Fit returns a series whose largest distance from f is nearly the least possible. For a function
// with a corner, that is about half the error of the truncated Chebyshev expansion.
//
// Nothing relies on the quality of the fit, whose error is only sampled here: [Series.Bound]
// establishes it.
func Fit(f func(float64) float64, degree int) (best Series, bestError float64) {
	s := samples{points: chebyshevNodes(pointsPerDegree * (degree + 1))}
	for _, t := range s.points {
		s.values = append(s.values, f(t))
	}

	best = s.expansion(degree)
	residuals, bestError := s.residuals(best)
	for range exchangesMax {
		reference := alternation(residuals, degree+2)
		if reference == nil {
			break
		}

		candidate, levelled := s.level(reference)
		var worst float64
		residuals, worst = s.residuals(candidate)
		if worst < bestError {
			best, bestError = candidate, worst
		}
		if !(worst > levelEnough*levelled) {
			break
		}
	}
	return best, bestError
}

// chebyshevNodes returns the zeros of the polynomial of that degree, in order.
func chebyshevNodes(count int) []float64 {
	points := make([]float64, count)
	for j := range points {
		points[j] = -math.Cos(math.Pi * (float64(j) + 0.5) / float64(count))
	}
	return points
}

// expansion returns the truncated Chebyshev expansion.
func (s samples) expansion(degree int) Series {
	series := make(Series, degree+1)
	row := make([]float64, degree+1)
	for j, t := range s.points {
		basis(row, t)
		for k := range series {
			series[k] += 2 * s.values[j] * row[k] / float64(len(s.points))
		}
	}

	series[0] /= 2
	return series
}

func (s samples) residuals(series Series) (residuals []float64, worst float64) {
	residuals = make([]float64, len(s.points))
	for j, t := range s.points {
		residuals[j] = s.values[j] - series.At(t)
		worst = max(worst, math.Abs(residuals[j]))
	}
	return residuals, worst
}

// alternation returns the indices of count large residuals with alternating signs, or nil if there
// are too few.
func alternation(residuals []float64, count int) []int {
	size := func(j int) float64 { return math.Abs(residuals[j]) }

	peaks := []int{0}
	for j, residual := range residuals {
		last := len(peaks) - 1
		if (residual < 0) != (residuals[peaks[last]] < 0) {
			peaks = append(peaks, j)
		} else if size(j) > size(peaks[last]) {
			peaks[last] = j
		}
	}
	if len(peaks) < count {
		return nil
	}

	// The signs keep alternating if a peak goes from an end, or two neighbours go together.
	for len(peaks) > count {
		last, least := len(peaks)-1, 0
		for i := range peaks {
			if size(peaks[i]) < size(peaks[least]) {
				least = i
			}
		}

		switch {
		case least > 0 && least < last && len(peaks) > count+1:
			if size(peaks[least-1]) < size(peaks[least+1]) {
				least--
			}
			peaks = slices.Delete(peaks, least, least+2)
		case size(peaks[0]) < size(peaks[last]):
			peaks = peaks[1:]
		default:
			peaks = peaks[:last]
		}
	}
	return peaks
}

// level returns the series whose errors at the reference points alternate and have one size, and
// that size.
func (s samples) level(reference []int) (Series, float64) {
	n := len(reference)
	equations := make([][]float64, n)
	for i, j := range reference {
		equations[i] = make([]float64, n+1)
		basis(equations[i][:n-1], s.points[j])
		equations[i][n-1] = float64(1 - 2*(i%2))
		equations[i][n] = s.values[j]
	}

	solution := solve(equations)
	return solution[:n-1], math.Abs(solution[n-1])
}

// solve solves linear equations, whose right sides are the last column, by Gaussian elimination.
func solve(rows [][]float64) []float64 {
	n := len(rows)
	for column := range n {
		for i := column + 1; i < n; i++ {
			if math.Abs(rows[i][column]) > math.Abs(rows[column][column]) {
				rows[i], rows[column] = rows[column], rows[i]
			}
		}

		pivot := rows[column]
		for _, row := range rows[column+1:] {
			factor := row[column] / pivot[column]
			for k := column; k <= n; k++ {
				row[k] -= factor * pivot[k]
			}
		}
	}

	solution := make([]float64, n)
	for i, row := range slices.Backward(rows) {
		rest := row[n]
		for k := i + 1; k < n; k++ {
			rest -= row[k] * solution[k]
		}
		solution[i] = rest / row[i]
	}
	return solution
}
