package follow

import (
	"errors"
	"math"

	"github.com/cerberus-host/cerberus/internal/recipe"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// Project applies the axes of a [recipe.Sphere] to x in place, and returns the factor.
func Project(x, axes []float64) (factor float64) {
	x = x[:len(axes)/2]
	squares := 1.0
	for i, v := range x {
		x[i] = (v - axes[2*i]) * axes[2*i+1]
		squares += float64(x[i] * x[i]) // The conversion prevents a fused multiply-add.
	}
	factor = 1 / math.Sqrt(squares)
	for i := range x {
		x[i] *= factor
	}
	return factor
}

func (e *encoder) sphere(l *recipe.Sphere) error {
	factor := Project(e.vectors[l.Vector], l.Axes)
	if !(factor >= recipe.SphereFactorMin) { // also refuses NaN
		return errors.New("the values are too far from those that the model was made for: check " +
			"their units")
	}
	e.vectors[l.Factor][0] = factor
	return nil
}

func curves(g *brain.Graph, l *recipe.Curves, a brain.Vector) brain.Vector {
	return brain.Curves(g, a, g.Model(l.Weights.Tensor, l.Weights.Offset, l.Count), l.Degree)
}
