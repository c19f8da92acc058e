package exact

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
)

// A pullback expresses questions about a feature as questions about the column that the feature is
// a function of, so that the function's trained parameters stay secret.
type pullback struct {
	*inputs.Function
	key *keyColumn
	// samples are ascending numbers of the column, and images the feature at each, or at each
	// category.
	samples, images []float64
	known           map[string]stepFunction
}

// of returns a question about the feature as one about the column. For a number, it finds each
// change of the answer between two samples by bisection, to the last bit.
func (p *pullback) of(s stepFunction) (out stepFunction) {
	if values := p.key.col.Values; values != nil {
		out.first = s.at(p.images[0])
		for i, image := range p.images {
			if s.at(image) != out.at(float64(i)) {
				out.cuts = append(out.cuts, num.Widen(num.Before(float32(i))))
			}
		}
		return out
	}

	if p.IsIdentity() {
		return s
	}

	text := fmt.Sprint(s)
	if out, ok := p.known[text]; ok {
		return out
	}

	answer := func(v float64) bool { return s.at(p.At(inputs.Cell{Number: v})) }
	out.first, out.missing = s.at(p.images[0]), answer(math.NaN())
	for i, below := 1, out.first; i < len(p.samples); i++ {
		if s.at(p.images[i]) != below {
			out.cuts = append(out.cuts, lastWith(p.samples[i-1], p.samples[i], answer))
			below = !below
		}
	}

	p.known[text] = out
	return out
}

// newPullback samples the function so that no answer changes twice between two samples. cuts are
// those of all questions about the feature.
//
// Unless the function [inputs.Formula.Rounds], it only passes on the number, its magnitude or an
// integer beside it, or chooses by comparing those with constants. An answer can then change only
// at such a constant or a cut, at its negative, or at a multiple of 1/2 beside these. The samples
// include all those places and a number between any two. For other functions, which make a Brain
// approximate, they also include the numbers of the rows, and others within and far beyond the
// column's range.
func newPullback(g *inputs.Function, k *keyColumn, cuts []float64) *pullback {
	p := &pullback{Function: g, key: k, known: make(map[string]stepFunction)}
	for _, category := range k.col.Values {
		p.images = append(p.images, g.At(inputs.Cell{Text: category}))
	}

	if g.IsIdentity() || !k.col.Numeric() {
		return p
	}

	const points, octaves = 512, 40
	x := slices.Concat(k.values, k.col.Codes, []float64{0})
	for i := range points + 1 {
		x = append(x, k.col.Low+float64((k.col.High-k.col.Low)*float64(i)/points))
	}

	for i := range octaves {
		far := math.Ldexp(max(1, -k.col.Low, k.col.High), i)
		x = append(x, far, -far)
	}

	for _, v := range g.Constants() {
		cuts = append(cuts, v, num.Shortest(float32(v)))
	}

	for _, v := range slices.Compact(slices.Sorted(slices.Values(cuts))) {
		below := math.Floor(v)
		above := math.Ceil(v)
		for _, near := range []float64{v, below - 1, below, above, above + 1} {
			if math.Abs(v) < math.MaxFloat32 {
				x = append(x, near, -near)
			}
		}
	}

	x = slices.Compact(slices.Sorted(slices.Values(x)))
	for i := range x[1:] {
		x = append(x, (x[i]+x[i+1])/2)
	}

	p.samples = slices.Compact(slices.Sorted(slices.Values(x)))
	for _, v := range p.samples {
		p.images = append(p.images, g.At(inputs.Cell{Number: v}))
	}

	return p
}

// lastWith returns a number from low on that has the answer of low, and whose successor has that of
// high. The two must not have opposite signs.
func lastWith(low, high float64, answer func(float64) bool) float64 {
	want := answer(low)
	sign := math.Copysign(1, low+high)
	a := int64(math.Float64bits(math.Abs(low)))
	b := int64(math.Float64bits(math.Abs(high)))
	for a-b > 1 || b-a > 1 {
		if middle := a + (b-a)/2; answer(sign*math.Float64frombits(uint64(middle))) == want {
			a = middle
		} else {
			b = middle
		}
	}

	return sign * math.Float64frombits(uint64(a))
}
