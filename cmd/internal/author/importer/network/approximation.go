package network

import (
	"context"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/fhe"
)

// approximation is a network with polynomials in place of its activations, in the model's units.
type approximation struct {
	examples *examples
	// degrees has the degree of each curve, in order.
	degrees []int
	layers  []approximateLayer
	quality
}

type approximateLayer struct {
	layer
	// curve is nil unless the layer has an activation.
	curve *polynomials
	// reaches has the largest size of each element of a product's two arguments.
	reaches [][]float64
	// spreads has the standard deviation of each element of each argument.
	spreads [][]float64
}

// quality describes an approximation on all examples.
type quality struct {
	loss float64
	// relative is the error of the scores as a share of their standard deviation.
	relative float64
	// largest is the largest value of the last layer.
	largest float64
}

// approximate fits the polynomials one layer after another, each to the arguments that the earlier
// polynomials produce. It also returns the atoms of each batch.
func (e *examples) approximate(
	ctx context.Context, degrees []int,
) (*approximation, []map[string]num.Grid, error) {
	a := &approximation{examples: e, degrees: degrees}
	atoms := make([]map[string]num.Grid, len(e.batches))
	spans := maps.Clone(e.spans)
	for b := range atoms {
		atoms[b] = maps.Clone(e.batches[b].atoms)
	}

	for _, l := range e.layers {
		l.arguments = num.CloneAffines(l.arguments)
		own := approximateLayer{layer: l}
		z := make([][]num.Grid, len(l.arguments))
		for k, argument := range l.arguments {
			for b := range atoms {
				if err := ctx.Err(); err != nil {
					return nil, nil, err
				}
				z[k] = append(z[k], argument.Of(atoms[b], e.batches[b].scores.Rows))
			}
			_, spread := num.Moments(z[k])
			own.spreads = append(own.spreads, spread)
		}

		switch l.Kind {
		case graph.StepCurve:
			if err := own.fitCurve(ctx, e, z[0], degrees[0], spans); err != nil {
				return nil, nil, err
			}
			degrees = degrees[1:]
			for b, g := range z[0] {
				atoms[b][l.Out] = own.curve.of(g)
			}
		case graph.StepProduct:
			own.reaches = [][]float64{reaches(z[0]), reaches(z[1])}
			if e.domain != nil {
				own.boundProduct(e.domain, spans)
			}
			for b, g := range z[0] {
				atoms[b][l.Out] = g.Times(z[1][b])
			}
		case graph.StepScores:
			a.quality = e.assess(z[0])
		}

		a.layers = append(a.layers, own)
	}

	return a, atoms, nil
}

// fitCurve fits the layer's polynomials to the arguments z. For a sealed network, their intervals
// follow from the spans of the atoms, to which it adds the layer's own.
func (l *approximateLayer) fitCurve(
	ctx context.Context, e *examples, z []num.Grid, degree int, spans map[string][]span,
) (err error) {
	var arguments []span
	if e.domain != nil {
		arguments = e.domain.of(l.arguments[0], spans)
	}

	l.curve, err = fitPolynomials(ctx, &l.layer, e, z, degree, arguments)
	if err != nil || e.domain == nil {
		return err
	}
	if l.activation.square == 0 {
		l.curve.raiseLeading()
	}

	spans[l.Out] = l.curve.images(arguments)
	return nil
}

// boundProduct sets the reaches of a sealed product from the spans of the atoms, and adds its own.
func (l *approximateLayer) boundProduct(d *domain, spans map[string][]span) {
	left := d.of(l.arguments[0], spans)
	right := d.of(l.arguments[1], spans)
	for i := range left {
		l.reaches[0][i], l.reaches[1][i] = max(left[i].reach(), 0x1p-20), max(right[i].reach(), 0x1p-20)
		left[i] = left[i].times(right[i])
	}
	spans[l.Out] = left
}

// reaches returns a bound on the size of each element.
func reaches(values []num.Grid) []float64 {
	low, high := ranges(values, values[0].Cols)
	for i := range high {
		reach := max(high[i], -low[i])
		high[i] = around(-reach, reach).half
	}
	return high
}

// assess compares the last layer's values for each batch with the model's scores. It overwrites
// the values.
func (e *examples) assess(values []num.Grid) (q quality) {
	off := 0.0
	rows := 0
	for i, b := range e.batches {
		q.largest = max(q.largest, num.MaxAbs(values[i].Values))
		values[i].DivideRows(b.atoms[factorAtom])
		loss, _ := e.goal.gradient(values[i], b.scores)
		q.loss += loss
		rows += b.scores.Rows
		for at, want := range b.scores.Values {
			off += float64((values[i].Values[at] - want) * (values[i].Values[at] - want))
		}
		values[i] = b.scores
	}

	_, spread := num.Moments(values)
	q.loss /= float64(rows)
	q.relative = math.Sqrt(off / float64(rows) / (num.Dot(spread, spread) + 0x1p-100))
	return q
}

// forward evaluates a batch. It returns all atoms, and the arguments of each layer.
func (a *approximation) forward(b batch) (atoms map[string]num.Grid, z [][]num.Grid) {
	atoms, z = maps.Clone(b.atoms), make([][]num.Grid, len(a.layers))
	for i, l := range a.layers {
		for _, argument := range l.arguments {
			z[i] = append(z[i], argument.Of(atoms, b.scores.Rows))
		}
		switch l.Kind {
		case graph.StepCurve:
			atoms[l.Out] = l.curve.of(z[i][0])
		case graph.StepProduct:
			atoms[l.Out] = z[i][0].Times(z[i][1])
		case graph.StepScores:
		}
	}
	return atoms, z
}

// settle makes the polynomials fit the node's form, and measures the quality again.
func (a *approximation) settle(ctx context.Context) error {
	for _, l := range a.layers {
		if l.curve != nil && l.activation.square == 0 {
			l.curve.raiseLeading()
		}
	}

	var values []num.Grid
	for _, b := range a.examples.batches {
		if err := ctx.Err(); err != nil {
			return err
		}
		_, z := a.forward(b)
		values = append(values, z[len(z)-1][0])
	}

	a.quality = a.examples.assess(values)
	return nil
}

// units says how the node's atoms relate to the model's: the model's element is size times the
// node's, plus shift. Atoms without an entry are the same in both.
type units struct{ size, shift map[string][]float64 }

// finish returns the approximation of n in the node's units.
func (a *approximation) finish(n *network) *fitted {
	f := &fitted{degrees: a.degrees, sphere: n.sphere}
	f.measure(a.largest * scoreRoom)
	u := units{size: make(map[string][]float64), shift: make(map[string][]float64)}
	for i, l := range a.layers {
		arguments := num.CloneAffines(l.arguments)
		for k, original := range n.layers[i].arguments {
			for at, p := range original.Parts {
				if p.Atom == split.ClientVector {
					arguments[k].Parts[at] = p
				}
			}
		}

		out := fittedLayer{kind: l.Kind, out: l.Out}
		switch l.Kind {
		case graph.StepCurve:
			u.curve(&out, arguments[0], l.curve)
		case graph.StepProduct:
			u.size[l.Out] = slices.Clone(l.reaches[0])
			for j, reach := range l.reaches[1] {
				u.size[l.Out][j] *= reach
			}
			for k, argument := range arguments {
				out.arguments = append(out.arguments, u.node(argument, l.reaches[k]))
			}
		case graph.StepScores:
			out.arguments = []num.Affine{u.node(arguments[0], []float64{f.gain})}
		}

		f.layers = append(f.layers, out)
	}

	return f
}

// node returns a map of the model's atoms as a map of the node's, divided by a number for each
// element or by one for all. It overwrites the offset of a.
func (u units) node(a num.Affine, by []float64) num.Affine {
	for _, p := range a.Parts {
		if shift := u.shift[p.Atom]; shift != nil {
			p.Each(func(row, col int, w *float64) { a.Offset[row] += float64(*w * shift[col]) })
		}
	}
	return a.Scaled(u.size, by)
}

// curve fills in a layer that applies the polynomials to the argument. The intervals move into the
// argument's matrices, and the leading and constant coefficients into those of later layers.
func (u units) curve(out *fittedLayer, argument num.Affine, p *polynomials) {
	n := len(argument.Offset)
	degree := p.series.Cols - 1
	by := make([]float64, n)
	size := make([]float64, n)
	shift := make([]float64, n)
	out.series = p.shared
	if p.shared == nil {
		out.table = num.NewGrid(degree-1, n)
	}

	for j := range n {
		v, c := p.intervals[j/p.each], p.series.Row(j/p.each)
		argument.Offset[j] -= v.middle
		if p.shared != nil {
			by[j], size[j] = v.half, p.sizes[j/p.each]
			continue
		}

		by[j], size[j], shift[j] = v.half/fhe.CurveBound, c[degree]/2, c[0]
		for k := 1; k < degree && c[degree] != 0; k++ {
			out.table.Row(k - 1)[j] = c[k] / c[degree]
		}
	}

	out.arguments = []num.Affine{u.node(argument, by)}
	u.size[out.out], u.shift[out.out] = size, shift
}
