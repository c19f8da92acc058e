package importer

import (
	"math"
	"slices"
)

// fitted is a network with numbers for everything: what the recipe says.
type fitted struct {
	layers []fittedLayer
	// gain is what the scores are multiplied with by the client, limit their largest size before.
	gain  float64
	limit float64
	// over is nil unless the client divides the scores.
	over *over
}

// fittedLayer computes out of vectors whose elements lie in [-1, 1], or nearly.
type fittedLayer struct {
	kind      stepKind
	out       string
	arguments []affineMap
	// series is that of a curve; without one it is a square.
	series []float64
}

// scoreSize is how large the scores are on the node: large ones lose less in noise.
const scoreSize = 8

// fitting is what a fit knows of the atoms before a layer. An atom is size times what the node has,
// and shift; nil for the client's.
type fitting struct {
	size, shift map[string][]float64
	// seen is what the node has on the rows.
	seen map[string]grid
}

// fit chooses intervals by the given rows, and fits the curves to them.
func (n *network) fit(rows []int, c choice) (*fitted, error) {
	out := &fitted{}
	known := &fitting{
		size: make(map[string][]float64), shift: make(map[string][]float64),
		seen: map[string]grid{clientVector: n.x.some(rows)},
	}
	curves := 0
	for i := range n.layers {
		l := &n.layers[i]
		f := fittedLayer{kind: l.kind, out: l.out}
		var err error
		switch {
		case l.kind == stepCurve && c.degrees[curves] == 2:
			err = f.square(l, known, rows, c.margin)
			curves++
		case l.kind == stepCurve:
			reach := l.reach(0, rows, c)
			f.arguments = []affineMap{known.node(l.arguments[0].less(l.middle(rows)), reach)}
			known.size[l.out], err = f.bend(l, reach, n.importance(i), rows, c.degrees[curves])
			curves++
		case l.kind == stepProduct:
			a, b := l.reach(0, rows, c), l.reach(1, rows, c)
			f.arguments = []affineMap{known.node(l.arguments[0], a), known.node(l.arguments[1], b)}
			size := slices.Clone(a)
			for j := range size {
				size[j] *= b[j]
			}
			known.size[l.out] = size
		default:
			out.measure(l.reach(0, rows, c)[0])
			f.arguments = []affineMap{known.node(l.arguments[0], []float64{out.gain})}
		}
		if err != nil {
			return nil, err
		}
		out.layers = append(out.layers, f)
		if slices.Contains(c.degrees[curves:], 2) {
			known.seen[l.out] = f.of(known.seen, make([]float64, len(rows)))
		}
	}
	return out, nil
}

// node returns a map of the model's atoms as one of the node's, divided.
func (k *fitting) node(a affineMap, by []float64) affineMap {
	a.offset = slices.Clone(a.offset)
	for _, p := range a.parts {
		if shift := k.shift[p.atom]; shift != nil {
			p.each(func(row, col int, w *float64) { a.offset[row] += float64(*w * shift[col]) })
		}
	}
	return a.scaled(k.size, by)
}

// square writes a curve as a square, with a parabola for each channel.
func (f *fittedLayer) square(l *layer, k *fitting, rows []int, margin float64) error {
	plain := k.node(l.arguments[0], []float64{1})
	p, err := l.parabolas(plain.of(k.seen, len(rows)), rows, margin)
	if err != nil {
		return err
	}
	for i := range plain.offset {
		plain.offset[i] -= p.vertex[i]
	}
	f.arguments = []affineMap{plain.scaled(nil, p.reach)}
	k.size[l.out], k.shift[l.out] = p.size, p.shift
	return nil
}

// fitScores gives the scores of a network that needs no interval their size. They can be larger
// than on the rows.
func (f *fitted) fitScores(x grid) {
	plain := *f
	plain.over = nil
	scores, _ := plain.answers(x)
	f.measure(scoreRoom * most(scores.v))
	last := &f.layers[len(f.layers)-1].arguments[0]
	*last = last.scaled(nil, []float64{f.gain})
	if f.over == nil {
		return
	}
	sums := newGrid(x.rows, 1)
	sums.addProduct(x, f.over.weights)
	f.over.gain = math.Exp2(math.Ceil(math.Log2(scoreRoom * max(most(sums.v), 0x1p-20) / scoreSize)))
	for i := range f.over.weights {
		f.over.weights[i] /= f.over.gain
	}
	// A text with a known word has a sum of at least the smallest square of a weight.
	f.over.least = math.Inf(1)
	for _, w := range f.over.weights {
		if w > 0 {
			f.over.least = min(f.over.least, w*f.over.gain/2)
		}
	}
}

// scoreRoom is how much larger than on the rows scores may be.
const scoreRoom = 1.5

// measure chooses the gain for scores of that size.
func (f *fitted) measure(reach float64) {
	f.gain = math.Exp2(math.Ceil(math.Log2(reach / scoreSize)))
	f.limit = reach / f.gain
}

// importance says of each unit of a layer how much an error in it matters: the sum of the squares
// of the weights behind it.
func (n *network) importance(layer int) []float64 {
	out := make([]float64, n.width(n.layers[layer].out))
	for _, l := range n.layers[layer+1:] {
		for _, a := range l.arguments {
			for _, p := range a.parts {
				if p.atom != n.layers[layer].out {
					continue
				}
				p.each(func(_, col int, w *float64) { out[col] += float64(*w * *w) })
			}
		}
	}
	return out
}

// bend fits a curve, and returns the sizes of what it makes.
func (f *fittedLayer) bend(
	l *layer, reach, importance []float64, rows []int, degree int,
) ([]float64, error) {
	width := reach[0]
	weight := slices.Clone(importance)
	if l.bend.power != 0 {
		width = 1
		for j := range weight {
			weight[j] *= math.Pow(reach[j], float64(2*l.bend.power))
		}
	}
	some, middle := l.values[0].some(rows), l.middle(rows)
	for i := range some.rows {
		for j := range some.row(i) {
			some.row(i)[j] = (some.row(i)[j] - middle) / reach[j]
		}
	}
	s, gain, err := l.bend.sample(some, weight, middle, width)
	if err != nil {
		return nil, err
	}
	f.series = s.fit(degree)
	size := make([]float64, len(reach))
	for j := range size {
		size[j] = gain
		if l.bend.power != 0 {
			size[j] *= math.Pow(reach[j], float64(l.bend.power))
		}
	}
	return size, nil
}

// scaled returns the map for atoms that have other sizes, and divides what it makes. A divisor of
// one number is that of all elements.
func (a affineMap) scaled(sizes map[string][]float64, by []float64) affineMap {
	divisor := func(row int) float64 { return by[min(row, len(by)-1)] }
	out := affineMap{offset: slices.Clone(a.offset), shape: a.shape}
	for r := range out.offset {
		out.offset[r] /= divisor(r)
	}
	for _, p := range a.parts {
		p.weights = slices.Clone(p.weights)
		size := sizes[p.atom]
		p.each(func(row, col int, w *float64) {
			if size != nil {
				*w *= size[col]
			}
			*w /= divisor(row)
		})
		out.parts = append(out.parts, p)
	}
	return out
}

// answers runs the fitted network on rows of the client's vector, up to the scores in the model's
// own size. outside has, for each row, the largest size of an argument of a curve: above 1 a client
// refuses the request.
func (f *fitted) answers(x grid) (scores grid, outside []float64) {
	atoms := map[string]grid{clientVector: x}
	outside = make([]float64, x.rows)
	for _, l := range f.layers {
		scores = l.of(atoms, outside)
		atoms[l.out] = scores
	}
	for i := range scores.rows {
		outside[i] = max(outside[i], most(scores.row(i))/f.limit)
		for j := range scores.row(i) {
			scores.row(i)[j] *= f.gain
		}
	}
	if f.over != nil {
		f.over.divide(x, scores)
	}
	return scores, outside
}

// of returns what the layer makes of rows of the atoms, and notes the largest argument of a curve.
func (f *fittedLayer) of(atoms map[string]grid, outside []float64) grid {
	out := f.arguments[0].of(atoms, len(outside))
	switch f.kind {
	case stepCurve:
		for i := range out.rows {
			for j, v := range out.row(i) {
				if len(f.series) == 0 {
					outside[i] = max(outside[i], math.Ldexp(math.Abs(v), -squareBits))
					out.row(i)[j] = v * v
					continue
				}
				outside[i] = max(outside[i], math.Abs(v))
				out.row(i)[j] = series(f.series, v)
			}
		}
	case stepProduct:
		for i, v := range f.arguments[1].of(atoms, len(outside)).v {
			out.v[i] *= v
		}
	case stepScores:
	}
	return out
}

// divide does what the client does with the scores.
func (o *over) divide(x, scores grid) {
	sums := newGrid(x.rows, 1)
	sums.addProduct(x, o.weights)
	for i := range scores.rows {
		for j := range scores.row(i) {
			if sum := sums.v[i] * o.gain; sum < o.least {
				scores.row(i)[j] = o.offset[j]
			} else {
				scores.row(i)[j] = scores.row(i)[j]/math.Sqrt(sum) + o.offset[j]
			}
		}
	}
}
