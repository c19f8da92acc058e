package network

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// The client of a public Brain evaluates the model, and refuses a request that takes a value out of
// its polynomial's interval or a score beyond its bound. The client of a sealed Brain cannot, so
// intervals and bounds must hold for every request that it accepts. They come from interval
// arithmetic on the columns' ranges.

// span is a closed interval.
type span struct{ low, high float64 }

func (s span) plus(t span) span { return span{s.low + t.low, s.high + t.high} }

func (s span) scaled(by float64) span {
	a := float64(s.low * by)
	b := float64(s.high * by)
	return span{min(a, b), max(a, b)}
}

func (s span) times(t span) span { return s.scaled(t.low).with(s.scaled(t.high)) }

// with returns the smallest span that contains both.
func (s span) with(t span) span { return span{min(s.low, t.low), max(s.high, t.high)} }

// reach returns the largest absolute value.
func (s span) reach() float64 { return max(-s.low, s.high) }

func point(v float64) span { return span{v, v} }

// domain is the set of all vectors that a client can send.
type domain struct {
	client *inputs.Client
	// spans has the values of each slot for a number, a square or a term.
	spans []span
	// With sphere, the vector and its factor have the norm 1 together, and spans is nil.
	sphere bool
}

// domainOf returns the vectors of all requests that are not refused.
func domainOf(c *inputs.Client) *domain {
	d := &domain{client: c, spans: make([]span, len(c.Slots))}
	for i, s := range c.Slots {
		switch col := &c.Columns[s.Column]; {
		case s.Kind == inputs.SlotSquare:
			d.spans[i] = span{0, d.spans[s.Of].reach() * d.spans[s.Of].reach()}
		case s.Kind == inputs.SlotTerm:
			d.spans[i] = span{0, 1}
		case c.Clamped(col):
			d.spans[i] = span{col.Low, col.High}.plus(point(-s.Middle)).scaled(math.Ldexp(1, -s.Shift))
		default:
			d.spans[i] = span{-1, 1} // The recipe refuses the others.
		}
	}
	return d
}

// contribution collects the part of one column in a product of weights with the client's vector.
type contribution struct {
	// sum is the part of the numbers. steps spans the partial sums of the steps, of which passed is
	// the last.
	sum, steps span
	passed     float64
	// instead spans the values for a missing number or a category, for which all other slots are 0.
	instead *span
	// terms spans the weights of the terms, and squares has the sums of the squares of the negative
	// and of the positive ones.
	terms   span
	squares [2]float64
}

func (p *contribution) add(kind inputs.SlotKind, values span, w float64) {
	switch kind {
	case inputs.SlotStep:
		p.passed += w
		p.steps = p.steps.with(point(p.passed))
	case inputs.SlotEmpty, inputs.SlotValue:
		if p.instead == nil {
			p.instead = new(point(w))
		}
		*p.instead = p.instead.with(point(w))

	case inputs.SlotTerm:
		p.terms = p.terms.with(point(w))
		p.squares[num.Bit(w > 0)] += float64(w * w)
		fallthrough

	case inputs.SlotNumber, inputs.SlotSquare:
		p.sum = p.sum.plus(values.scaled(w))
	}
}

// total returns the values of a column's contribution. norm is that of its terms, if it has any.
func (p *contribution) total(norm string) span {
	switch {
	case norm == recipe.NormL1:
		return p.terms
	case norm == recipe.NormL2: // by the Cauchy-Schwarz inequality
		return span{-math.Sqrt(p.squares[0]), math.Sqrt(p.squares[1])}
	case p.instead != nil:
		return p.sum.plus(p.steps).with(*p.instead)
	}
	return p.sum.plus(p.steps)
}

// product returns the values of each element of a matrix's product with the client's vector.
func (d *domain) product(m num.Matrix) []span {
	c := d.client
	norms := make([]string, len(c.Columns))
	for _, w := range c.Words {
		norms[w.Column] = w.Norm
	}

	out := make([]span, m.Rows)
	parts := make([]contribution, len(c.Columns))
	weights := make([]float64, len(c.Slots))
	for r := range out {
		columns, row := m.Row(r)
		clear(parts)
		clear(weights)
		for i, w := range row {
			if columns != nil {
				i = int(columns[i])
			}
			weights[i] = w
		}

		for i, s := range c.Slots {
			parts[s.Column].add(s.Kind, d.spans[i], weights[i])
		}

		for i := range parts {
			out[r] = out[r].plus(parts[i].total(norms[i]))
		}
	}

	return out
}

// of returns the values of each element of a map, given those of the atoms other than the client's.
func (d *domain) of(a num.Affine, atoms map[string][]span) []span {
	out := make([]span, len(a.Offset))
	for r, v := range a.Offset {
		out[r] = point(v)
	}

	squares := make([]float64, len(out))
	for _, p := range a.Parts {
		if d.sphere && (p.Atom == split.ClientVector || p.Atom == factorAtom) {
			p.Each(func(row, _ int, w *float64) { squares[row] += float64(*w * *w) })
			continue
		}

		if p.Atom == split.ClientVector {
			for r, s := range d.product(p) {
				out[r] = out[r].plus(s)
			}
			continue
		}

		values := atoms[p.Atom]
		p.Each(func(row, col int, w *float64) { out[row] = out[row].plus(values[col].scaled(*w)) })
	}

	for r, sum := range squares {
		out[r] = out[r].plus(span{-1, 1}.scaled(math.Sqrt(sum)))
	}

	return out
}

// image returns a span that contains the values of a Chebyshev series on x.
func image(coefficients []float64, x span) span {
	// With the span as the cosine of an angle, every angle is within 2/steps of a sample. By the
	// inequality of Ehlich and Zeller, a polynomial of degree n then exceeds the samples by a factor
	// of at most 1/cos(2n/steps), which is less than 1 + excess.
	const stepsPerDegree, excess = 16, 0.01
	steps := stepsPerDegree * len(coefficients)
	out := point(series(coefficients, x.low))
	for i := 1; i <= steps; i++ {
		position := (1 + binEdge(float64(i*bins)/float64(steps))) / 2
		out = out.with(point(series(coefficients, x.low+float64(position*(x.high-x.low)))))
	}
	more := float64(excess * (out.high - out.low))
	return out.plus(span{-more, more})
}

// sealedMargin is the ratio of a sealed interval to the values that it must hold. It leaves room
// for the quantisation of weights and for noise.
const sealedMargin = 1 + 1.0/32

// covering returns an interval that contains low and high with that margin.
func covering(low, high float64) interval {
	return interval{(low + high) / 2, max((high-low)/2*sealedMargin, 0x1p-20)}
}

// unitRanges returns the smallest and the largest value of each of so many units.
func unitRanges(values []span, units int) (low, high []float64) {
	ends := num.NewGrid(2, len(values))
	for i, s := range values {
		ends.Row(0)[i], ends.Row(1)[i] = s.low, s.high
	}
	return ranges([]num.Grid{ends}, units)
}

// images returns the values of the polynomials for arguments within z.
func (p *polynomials) images(z []span) []span {
	out := make([]span, len(z))
	for i, s := range z {
		v := p.intervals[i/p.each]
		out[i] = image(p.series.Row(i/p.each), span{v.position(s.low), v.position(s.high)})
	}
	return out
}

// bounds returns the largest score that the node computes for any vector of the domain, and whether
// all arguments of polynomials and products stay within their intervals.
func (f *fitted) bounds(d *domain) (reach float64, inside bool) {
	atoms := make(map[string][]span)
	inside = true
	within := func(values []span, limit float64) []span {
		inside = inside &&
			!slices.ContainsFunc(values, func(s span) bool { return !(s.reach() <= limit) })
		return values
	}

	for _, l := range f.layers {
		values := d.of(l.arguments[0], atoms)
		switch {
		case l.kind == graph.StepScores:
			for _, s := range values {
				reach = max(reach, s.reach())
			}

		case l.kind == graph.StepProduct:
			within(values, draft.FactorMax)
			for i, s := range within(d.of(l.arguments[1], atoms), draft.FactorMax) {
				values[i] = values[i].times(s)
			}

		case d.sphere: // The arguments of all units fill the interval.
			values = slices.Repeat([]span{image(l.series, span{-1, 1})}, len(within(values, 1)))
		case len(l.series) > 0:
			for i, s := range within(values, 1) {
				values[i] = image(l.series, s)
			}

		default:
			for i, s := range within(values, fhe.CurveBound) {
				values[i] = image(l.unitSeries(i), s.scaled(1.0/fhe.CurveBound))
			}
		}
		atoms[l.out] = values
	}

	return reach, inside
}

// unitSeries returns the polynomial of one element of a table as a Chebyshev series in half its
// argument.
func (f *fittedLayer) unitSeries(element int) []float64 {
	out := []float64{0}
	for k := range f.table.Rows {
		out = append(out, 2*f.table.Row(k)[element])
	}
	return append(out, 2)
}

// boundScores scales the scores so that no vector of the domain takes them beyond their limit.
func (f *fitted) boundScores(d *domain) {
	reach, _ := f.bounds(d)
	before := f.gain
	f.measure(reach * before * sealedMargin)
	last := &f.layers[len(f.layers)-1].arguments[0]
	*last = last.Scaled(nil, []float64{f.gain / before})
}

// checkBounds refuses a finished network that some vector of the domain takes out of its bounds.
func (f *fitted) checkBounds(d *domain) error {
	if reach, inside := f.bounds(d); !inside || !(reach <= float64(num.Bound(f.limit))) {
		return spec.Problem{
			What: "the network's values cannot be bounded for all requests within the columns' ranges",
			Try:  "use fewer hidden layers" + spec.OrPublic,
		}
	}
	return nil
}

// corners returns some vectors whose numbers are at random ends of their ranges, and the model's
// scores for them. Their other slots are those of the rows.
func (e *examples) corners(rows num.Grid) (x, scores num.Grid, err error) {
	random := learn.NewRandom(1)
	x = num.NewGrid(batchRows, rows.Cols)
	for r := range x.Rows {
		row := x.Row(r)
		copy(row, rows.Row(r%rows.Rows))
		for i, s := range e.domain.client.Slots {
			switch s.Kind {
			case inputs.SlotSquare:
				row[i] = row[s.Of] * row[s.Of]
			case inputs.SlotEmpty:
				row[i] = 0
			case inputs.SlotNumber:
				ends := e.domain.spans[i]
				row[i] = [2]float64{ends.low, ends.high}[random.Uint64()%2]
			default: // Other slots keep the row's value.
			}
		}
	}

	atoms := (*sphere)(nil).atoms(x)
	for atom, p := range e.products {
		atoms[atom] = num.NewGrid(x.Rows, p.Rows)
		atoms[atom].AddMatrix(x, p)
	}

	scores, err = e.exact(atoms)
	return x, scores, err
}
