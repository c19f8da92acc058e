package follow_test

import (
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
)

func TestTransform(t *testing.T) {
	const polyline = " interpolate -1 0 0 0.25 0 0.5 2 1\n"
	for _, c := range []struct {
		lines        string
		scores, want []float64
	}{
		{"form logsoftmax", []float64{1000, 0, 1000}, []float64{-math.Ln2, -1000 - math.Ln2, -math.Ln2}},
		{"apply 1 affine 2 -1\napply 0 abs", []float64{-3, 3}, []float64{3, 5}},
		{"apply 0 clip 0 1\napply 1 clip 0 1", []float64{-3, 3}, []float64{0, 1}},
		{"apply 0 exp\napply 1 log", []float64{1, 2}, []float64{math.E, math.Ln2}},
		{"apply 0 power -1\napply 1 sigmoid", []float64{4, 0}, []float64{0.25, 0.5}},
		{"apply 0 softplus\napply 1 tanh", []float64{1000, math.Ln2}, []float64{1000, 0.6}},
		{"apply 0" + polyline + "apply 1" + polyline, []float64{-5, 5}, []float64{0, 1}},
		{"apply 0" + polyline + "apply 1" + polyline, []float64{-0.5, 1}, []float64{0.125, 0.75}},
		{"average 1", []float64{0, 0.5, 1, 1}, []float64{0.375, 0.625}},
		{"average 2", []float64{1, 3, 0, 0}, []float64{0.375, 0.625}},
		{"votes 3", []float64{-1, 0, 2}, []float64{0, 2, 1}},
		{"ties 0.25", []float64{0.5, 0.875, 1}, []float64{0.5, 1, 1}},
	} {
		lines, err := recipe.ParseSection("cerberus recipe 1\nencode\ninfer\ndecode\n"+c.lines,
			recipe.Decode)
		if err != nil {
			t.Fatal(err)
		}
		got := slices.Clone(c.scores)
		for _, line := range lines {
			got = follow.Transform(line, got)
		}
		if !slices.EqualFunc(got, c.want, near) {
			t.Errorf("%q of %v: got %v, want %v", c.lines, c.scores, got, c.want)
		}
	}
}
