package network

import (
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/internal/learn"
)

// randomGrid returns numbers from -1 to 1.
func randomGrid(random *learn.Random, rows, cols int) num.Grid {
	g := num.NewGrid(rows, cols)
	for i := range g.Values {
		g.Values[i] = 2*random.Float64() - 1
	}
	return g
}

// branched returns a network of 6 inputs and its examples. Its second layer has the given kind, and
// its scores also read the first.
func branched(t *testing.T, second graph.StepKind) (*network, *examples, num.Grid) {
	random := learn.NewRandom(2)
	from := func(rows int, atoms ...string) num.Affine {
		a := num.Affine{Offset: randomGrid(random, 1, rows).Values}
		for _, atom := range atoms {
			a.Parts = append(a.Parts, num.Matrix{
				Atom: atom, Rows: rows, Cols: 6, Weights: randomGrid(random, rows, 6).Values,
			})
		}
		return a
	}
	relu := homogeneous(1, 0, 1)
	n := &network{layers: []layer{
		{graph.Step{Kind: graph.StepCurve, Out: "a"}, []num.Affine{from(6, split.ClientVector)}, relu},
		{graph.Step{Kind: second, Out: "b"}, []num.Affine{from(6, "a")}, relu},
		{graph.Step{Kind: graph.StepScores, Out: "s"}, []num.Affine{from(3, "a", "b")}, activation{}},
	}}
	x := randomGrid(random, 16, 6)
	if l := &n.layers[1]; second == graph.StepProduct {
		l.arguments, l.activation = append(l.arguments, from(6, split.ClientVector)), activation{}
	} else {
		n.project(x)
	}
	e, err := newExamples(t.Context(), n, newMixer(x, nil), objective{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return n, e, x
}

// TestGradients compares the gradients of training with finite differences.
func TestGradients(t *testing.T) {
	t.Parallel()
	for _, kind := range []graph.StepKind{graph.StepCurve, graph.StepProduct} {
		_, e, _ := branched(t, kind)
		a, atoms, err := e.approximate(t.Context(), []int{4, 8})
		if err != nil {
			t.Fatal(err)
		}
		b := e.batches[0]
		trainer, _ := newTrainer(a, atoms)
		trainer.backward(b)
		loss := func() float64 {
			_, z := a.forward(b)
			z[2][0].DivideRows(b.atoms[factorAtom])
			sum, _ := e.goal.gradient(z[2][0], b.scores)
			return sum / 2
		}
		check := func(name string, values []float64, state *adam) {
			const step = 1e-6
			for i, got := range state.gradient {
				values[i] += step
				above := loss()
				values[i] -= 2 * step
				want := (above - loss()) / (2 * step)
				if values[i] += step; math.Abs(got-want) > 1e-4*(1+math.Abs(want)) {
					t.Fatalf("%s %d: gradient %v, want %v", name, i, got, want)
				}
			}
		}
		check("coefficient", a.layers[0].curve.series.Values, trainer.layers[0].series)
		check("offset", a.layers[0].arguments[0].Offset, trainer.layers[0].offsets[0])
		check("weight", a.layers[1].arguments[0].Parts[0].Weights, trainer.layers[1].weights[0][0])
	}
}

// TestTraining checks that training lowers the loss, that the node's form computes the same scores,
// and that the weights of the client's vector change only by a factor for each unit.
func TestTraining(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		kind    graph.StepKind
		degrees []int
	}{{graph.StepCurve, []int{2, 4}}, {graph.StepCurve, []int{7, 8}}, {graph.StepProduct, []int{2}}} {
		n, e, x := branched(t, c.kind)
		original := slices.Clone(n.layers[0].arguments[0].Parts[0].Weights)
		a, atoms, err := e.approximate(t.Context(), c.degrees)
		if err != nil {
			t.Fatal(err)
		}
		before := a.loss
		if a, err = a.trained(t.Context(), atoms); err != nil || a.loss > 0.9*before {
			t.Fatalf("%v: loss %v, before training %v; error %v", c.degrees, a.loss, before, err)
		}
		f := a.finish(n)
		got, _ := f.answers(newMixer(x, nil).next(batchRows))
		_, z := a.forward(e.batches[0])
		z[2][0].DivideRows(e.batches[0].atoms[factorAtom])
		if num.AddScaled(got.Values, -1, z[2][0].Values); !(num.MaxAbs(got.Values) < 1e-9) {
			t.Errorf("%v: the node's form is off by %v", c.degrees, num.MaxAbs(got.Values))
		}
		p := f.layers[0].arguments[0].Parts[0]
		p.Each(func(row, col int, w *float64) {
			first := row * p.Cols
			if want := original[first+col] * p.Weights[first] / original[first]; math.Abs(*w-want) > 1e-9 {
				t.Fatalf("%v: the direction of unit %d has changed", c.degrees, row)
			}
		})
	}
}

// TestSingleRowsDoNotShow checks the numbers that follow from the extremes and means of rows.
func TestSingleRowsDoNotShow(t *testing.T) {
	t.Parallel()
	if a, b := around(-3.01, 7.02), around(-3.05, 7.11); a != b || a.middle+a.half < 7.11 {
		t.Errorf("similar ranges have the intervals %v and %v", a, b)
	}
	x := num.NewGrid(40, 1)
	x.Values[7] = 12345
	if centre := (&network{}).axes(x)[0]; centre != 0 {
		t.Errorf("one row moves the centre to %v", centre)
	}
}
