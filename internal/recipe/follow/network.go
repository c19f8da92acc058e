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

func (e *encoder) sphere(l *recipe.Sphere) error {
	factor := Project(l, e.vectors[l.Vector])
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
