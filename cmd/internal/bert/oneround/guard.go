package oneround

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/internal/bert"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

const (
	// stageDegree is the highest power of two that the degree of one series can be.
	stageDegree = 32
	// sharpDegree is that of a guard with ten levels.
	sharpDegree = stageDegree * stageDegree
)

// A guard is a Chebyshev polynomial of even degree at a value that must stay in [-1, 1]. It is
// within [-1, 1] there, and rises steeply at both ends. The range flag adds up the means of all
// guards. No guard passes a bootstrap, which could fold a large value to zero.
type guard struct {
	vector

	name string
}

// guardWeight returns the least weight of a guard's mean in the flag. The largest is twice that.
func guardWeight(guards int) float64 { return face.FlagQuiet / float64(2*guards) }

// guard records a guard for the interval from low to low+2, and returns x shifted to [-1, 1]. The
// shift is a tensor, so the interval is as secret as the weights.
func (r *recorder) guard(name string, x vector, low float64, degree int) vector {
	x = r.add(x, r.constant(slices.Repeat([]float64{-float64(low) - 1}, x.length)))
	y := x
	for ; degree > 1; degree /= stageDegree {
		n := min(degree, stageDegree)
		y = r.unitSeries(y, r.constant(indicator(n+1, func(i int) bool { return i == n })))
	}
	r.guards = append(r.guards, guard{y, name})
	return x
}

// guardNorm guards the lower end of an inverse series; see [fitter.fitInverse]. norm is factor
// times that of the normalised vector.
func (r *recorder) guardNorm(norm vector, s Series, factor float64) {
	r.guard(s.Name+" norm", norm, s.normMin*factor, sharpDegree)
}

// unitSeries evaluates a Chebyshev series on [-1, 1].
func (r *recorder) unitSeries(x, coefficients vector) vector {
	return r.record(x.length,
		bert.Step{Op: bert.OpSeries, A: x.step, B: coefficients.step, Args: []int{-1, 1, 0}})
}

// flag returns the range flag. Each of its numbers averages every fourth slot of the guards.
func (r *recorder) flag(weight float64) (flag vector) {
	// Irregular factors make the numbers wrap independently if a guard overflows in all its slots.
	factors := []float64{1, 1.2599210498948732, 1.5874010519681994, 1.9318516525781366}
	sums := make(map[int]vector)
	for _, g := range r.guards {
		sums[g.length] = r.add(sums[g.length], g.vector)
	}
	for _, length := range slices.Sorted(maps.Keys(sums)) {
		mean := []float64{weight / float64(max(1, length/face.FlagLength))}
		flag = r.add(flag, r.diagonals(sums[length], face.FlagLength, diagonal{0, mean, factors}))
	}
	return flag
}
