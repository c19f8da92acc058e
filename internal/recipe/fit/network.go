package fit

import (
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

func (e *encoding) sphere(l *recipe.Sphere) {
	e.inside(l, recipe.Place{Vector: l.Vector}, len(l.Axes)/2)
	e.fill(l, recipe.Place{Vector: l.Factor}, 1)
	if l.Factor == l.Vector {
		e.wrongf(l, "FACTOR must be another vector than VECTOR")
	}
}

func (r *recording) curves(l *recipe.Curves) (fhe.NodeID, error) {
	table, err := r.weights(l.Weights, l.Count)
	if err != nil {
		return 0, err
	}
	a, err := r.node(l.A)
	if err != nil {
		return 0, err
	}
	return r.builder.Curves(a, table, l.Degree)
}

func (r *recording) diagonals(l *recipe.Diagonals) (fhe.NodeID, error) {
	table, err := r.weights(l.Weights, l.Count())
	if err != nil {
		return 0, err
	}
	a, err := r.node(l.A)
	if err != nil {
		return 0, err
	}
	return r.builder.Diagonals(a, table, fhe.Diagonals{
		Offsets: l.Offsets, Blocks: l.Blocks, Repeat: l.Repeat, Length: l.Length,
	})
}
