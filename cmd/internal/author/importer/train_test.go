package importer

import (
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/learn"
)

// randomGrid returns numbers from -1 to 1.
func randomGrid(random *learn.Random, rows, cols int) grid {
	g := newGrid(rows, cols)
	for i := range g.v {
		g.v[i] = 2*random.Float64() - 1
	}
	return g
}

// branched returns a network of 6 inputs and its examples. Its second layer has the given kind, and
// its scores also read the first.
func branched(t *testing.T, second stepKind) (*network, *examples, grid) {
	random := learn.NewRandom(2)
	from := func(rows int, atoms ...string) affineMap {
		a := affineMap{offset: randomGrid(random, 1, rows).v}
		for _, atom := range atoms {
			a.parts = append(a.parts, matrix{
				atom: atom, rows: rows, cols: 6, weights: randomGrid(random, rows, 6).v,
			})
		}
		return a
	}
	relu := homogeneous(1, 0, 1)
	n := &network{layers: []layer{
		{step{kind: stepCurve, out: "a"}, []affineMap{from(6, clientVector)}, relu},
		{step{kind: second, out: "b"}, []affineMap{from(6, "a")}, relu},
		{step{kind: stepScores, out: "s"}, []affineMap{from(3, "a", "b")}, activation{}},
	}}
	x := randomGrid(random, 16, 6)
	if l := &n.layers[1]; second == stepProduct {
		l.arguments, l.activation = append(l.arguments, from(6, clientVector)), activation{}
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
	for _, kind := range []stepKind{stepCurve, stepProduct} {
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
			z[2][0].divideRows(b.atoms[factorAtom])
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
		check("coefficient", a.layers[0].curve.series.v, trainer.layers[0].series)
		check("offset", a.layers[0].arguments[0].offset, trainer.layers[0].offsets[0])
		check("weight", a.layers[1].arguments[0].parts[0].weights, trainer.layers[1].weights[0][0])
	}
}

// TestTraining checks that training lowers the loss, that the node's form computes the same scores,
// and that the weights of the client's vector change only by a factor for each unit.
func TestTraining(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		kind    stepKind
		degrees []int
	}{{stepCurve, []int{2, 4}}, {stepCurve, []int{7, 8}}, {stepProduct, []int{2}}} {
		n, e, x := branched(t, c.kind)
		original := slices.Clone(n.layers[0].arguments[0].parts[0].weights)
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
		z[2][0].divideRows(e.batches[0].atoms[factorAtom])
		if addScaled(got.v, -1, z[2][0].v); !(most(got.v) < 1e-9) {
			t.Errorf("%v: the node's form is off by %v", c.degrees, most(got.v))
		}
		p := f.layers[0].arguments[0].parts[0]
		p.each(func(row, col int, w *float64) {
			first := row * p.cols
			if want := original[first+col] * p.weights[first] / original[first]; math.Abs(*w-want) > 1e-9 {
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
	x := newGrid(40, 1)
	x.v[7] = 12345
	if centre := (&network{}).axes(x)[0]; centre != 0 {
		t.Errorf("one row moves the centre to %v", centre)
	}
}
