package follow

import (
	"errors"
	"math"

	"github.com/cerberus-host/cerberus/internal/recipe"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// Project applies the line to x in place, and returns the factor.
func Project(l *recipe.Sphere, x []float64) (factor float64) {
	x = x[:len(l.Axes)/2]
	squares, largest := 1.0, 0.0
	for i, v := range x {
		u := (v - l.Axes[2*i]) * l.Axes[2*i+1]
		squares += float64(u * u) // The conversion prevents a fused multiply-add.
		x[i] = u * l.Radius
		largest = max(largest, math.Abs(x[i]))
	}
	size := max(math.Sqrt(squares), largest)
	for i := range x {
		x[i] /= size
	}
	return 1 / size
}

// errTooFar refuses a request whose factor would leave the scores too little precision.
var errTooFar = errors.New("the values are too far from those that the model was made for: check " +
	"their units")

func (s *resolver) sphereStep(l *recipe.Sphere) step {
	x := s.place(recipe.Place{Vector: l.Vector}, len(l.Axes)/2)
	to := s.place(recipe.Place{Vector: l.Factor}, 1).from
	return func(r *row) error {
		r.elements[to] = Project(l, r.at(x))
		if !(r.elements[to] >= recipe.SphereFactorMin) { // also refuses NaN
			return errTooFar
		}
		return nil
	}
}

func curves(g *brain.Graph, l *recipe.Curves, a brain.Vector) brain.Vector {
	return brain.Curves(g, a, g.Model(l.Weights.Tensor, l.Weights.Offset, l.Count), l.Degree)
}
