package network

import (
	"context"
	"iter"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/packing"
	"github.com/cerberus-host/cerberus/cmd/internal/author/unroll"
	"github.com/cerberus-host/cerberus/internal/learn"
)

// A deepNetwork has the layers of a network that bootstraps, from the input to the scores.
type deepNetwork struct{ layers []*deepLayer }

type deepLayer struct {
	*unroll.Layer

	layout    packing.Layout
	arguments []*deepArgument
	result    deepVector
	// series replaces the activation, in the node's units. worst is its largest error, as a share of
	// the activation's span.
	series []float64
	worst  float64
	// lastUser is the last layer that reads the result.
	lastUser *deepLayer
}

type deepArgument struct {
	deepVector

	forms   []unroll.Form
	sources []*deepLayer
}

// A deepVector is a ciphertext. Its element i stands for centre + scale[i] times its value.
type deepVector struct {
	scale  []float64
	centre float64
	// limit bounds the values. The recipe declares it if bounded is set, which allows a bootstrap.
	limit   int
	bounded bool
}

func newDeepNetwork(layers []*unroll.Layer, layouts []packing.Layout) *deepNetwork {
	n := new(deepNetwork)
	byID := make(map[int]*deepLayer)
	for _, layer := range layers {
		l := &deepLayer{Layer: layer, layout: layouts[layer.ID]}
		for _, forms := range l.Arguments {
			a := &deepArgument{forms: forms}
			for _, id := range unroll.Sources(forms) {
				a.sources = append(a.sources, byID[id])
				byID[id].lastUser = l
			}
			l.arguments = append(l.arguments, a)
		}

		n.layers = append(n.layers, l)
		byID[l.ID] = l
	}

	n.layers[0].result.scale = slices.Repeat([]float64{1}, layers[0].Len())
	return n
}

func (n *deepNetwork) units() (count int) {
	for _, l := range n.layers {
		count += l.Len()
	}
	return count
}

// entries returns the matrix from a source to the argument, in the node's units.
func (a *deepArgument) entries(source *deepLayer) iter.Seq[packing.Entry] {
	return func(yield func(packing.Entry) bool) {
		for row, f := range a.forms {
			for _, t := range f.Terms {
				if int(t.Layer) != source.ID {
					continue
				}
				w := float64(t.Weight) * source.result.scale[t.Index] / a.scale[row]
				if !yield(packing.Entry{Row: row, Column: int(t.Index), Weight: float32(w)}) {
					return
				}
			}
		}
	}
}

// copies reports whether an argument contains a source unchanged, which takes no level.
func (l *deepLayer) copies(a *deepArgument, source *deepLayer) bool {
	if !l.layout.Flat() || !source.layout.Flat() || l.Len() != source.Len() {
		return false
	}

	count := 0
	for e := range a.entries(source) {
		count++
		if e.Row != e.Column || e.Weight != 1 {
			return false
		}
	}

	return count == l.Len()
}

// run returns the scores for rows of the client's vector. compute returns a layer's result for its
// arguments. Unlike x, all these grids have a row for each element and a column for each request,
// in the model's units.
func (n *deepNetwork) run(
	ctx context.Context, x num.Grid,
	compute func(l *deepLayer, arguments []num.Grid) (num.Grid, error),
) (scores num.Grid, err error) {
	values := make([]num.Grid, n.layers[len(n.layers)-1].ID+1)
	values[0] = num.NewGrid(x.Cols, x.Rows)
	for i, v := range x.Values {
		values[0].Row(i % x.Cols)[i/x.Cols] = v
	}

	for _, l := range n.layers[1:] {
		var arguments []num.Grid
		for _, a := range l.arguments {
			g := num.NewGrid(l.Len(), x.Rows)
			for i, f := range a.forms {
				if err := ctx.Err(); err != nil {
					return num.Grid{}, err
				}
				evaluateForm(g.Row(i), f, values)
			}
			arguments = append(arguments, g)
		}

		values[l.ID], err = compute(l, arguments)
		if err != nil {
			return num.Grid{}, err
		}

		for _, earlier := range n.layers {
			if earlier.lastUser == l {
				values[earlier.ID] = num.Grid{}
			}
		}
	}

	return values[len(values)-1], nil
}

// evaluateForm sets out to the form's value for each request. It takes four terms at a time.
func evaluateForm(out []float64, f unroll.Form, values []num.Grid) {
	for i := range out {
		out[i] = f.Constant
	}

	row := func(t unroll.Term) []float64 { return values[t.Layer].Row(int(t.Index))[:len(out)] }
	t := f.Terms
	for ; len(t) >= 4; t = t[4:] {
		a := row(t[0])
		b := row(t[1])
		c := row(t[2])
		d := row(t[3])
		p := float64(t[0].Weight)
		q := float64(t[1].Weight)
		r := float64(t[2].Weight)
		s := float64(t[3].Weight)
		for i := range out {
			out[i] += (float64(p*a[i]) + float64(q*b[i])) + (float64(r*c[i]) + float64(s*d[i]))
		}
	}

	for _, term := range t {
		num.AddScaled(out, float64(term.Weight), row(term))
	}
}

// The errors of encryption, in the node's units.
const (
	// bootstrapNoise is the standard deviation that a bootstrap adds, relative to the bound, and
	// bootstrapCubic the coefficient of x³ in its sine.
	bootstrapNoise, bootstrapCubic = 0x1p-16, -math.Pi * math.Pi / (6 << 16)
	// layerNoise is the standard deviation that a matrix or a series adds.
	layerNoise = 0x1p-20
)

// disturb adds the errors of encryption to the vector's values, unless random is nil.
func (v *deepVector) disturb(g num.Grid, random *learn.Random) {
	for i := 0; i < len(g.Values) && random != nil; i++ {
		scale := v.scale[i/g.Cols]
		noise := (random.Float64() - 0.5) * math.Sqrt(12)
		off := noise * layerNoise
		if limit := float64(v.limit); v.bounded {
			x := (g.Values[i] - v.centre) / scale / limit
			off = limit * (float64(noise*bootstrapNoise) + float64(bootstrapCubic*x*x*x))
		}
		g.Values[i] += float64(off * scale)
	}
}

// simulate is like run with the series in place of the activations, and with noise if random is not
// nil. It also reports which requests leave the interval of a series.
func (n *deepNetwork) simulate(
	ctx context.Context, x num.Grid, random *learn.Random,
) (scores num.Grid, outside []bool, err error) {
	outside = make([]bool, x.Rows)
	scores, err = n.run(ctx, x, func(l *deepLayer, arguments []num.Grid) (num.Grid, error) {
		for i, a := range l.arguments {
			a.disturb(arguments[i], random)
		}

		g := arguments[0]
		a := l.arguments[0]
		if len(arguments) == 2 {
			g = g.Times(arguments[1])
		}

		for i := 0; i < len(g.Values) && l.series != nil; i++ {
			at := (g.Values[i] - a.centre) / a.scale[i/g.Cols]
			if !(math.Abs(at) <= 1) {
				outside[i%g.Cols] = true
			}
			g.Values[i] = series(l.series, at) * l.result.scale[i/g.Cols]
		}

		l.result.disturb(g, random)
		return g, nil
	})
	return scores, outside, err
}

// precision returns the bits of the scores' bound that survive simulated noise. It refuses a
// network that comes near the tolerance of clients.
func (n *deepNetwork) precision(ctx context.Context, x num.Grid) (int, error) {
	want, refused, err := n.simulate(ctx, x, nil)
	if err != nil {
		return 0, err
	}

	have, _, err := n.simulate(ctx, x, learn.NewRandom(1))
	if err != nil {
		return 0, err
	}

	worst := 0.0
	for i, v := range want.Values {
		if !refused[i%want.Cols] {
			worst = max(worst, num.Distance(have.Values[i], v))
		}
	}

	bits := -num.ShiftFor(worst / draft.ScoreSize / n.layers[len(n.layers)-1].result.scale[0])
	if bits < draft.HonestBitsMin {
		return 0, spec.Problem{
			What: draft.ErrNoise.Error() + ", because the network amplifies small errors",
			Try:  "train it with weight decay, or use fewer layers or time steps",
		}
	}
	return bits, nil
}
