package fhe

import "slices"

// weights are a [profile] without its zeros. They are never changed. A value of a filter or a
// matrix depends on few elements of most registers, so a pass of the backward walk takes much less
// time than the period would.
type weights struct {
	period int
	// nonzero is ascending, which fixes the order in which sums are rounded.
	nonzero []weight
}

// A weight is that of the element at an index of the period.
type weight struct {
	at   int
	size mag
}

// repeated returns the same weights with at least that period.
func (g *weights) repeated(period int) *weights {
	if period <= g.period {
		return g
	}

	out := make([]weight, 0, len(g.nonzero)*(period/g.period))
	for start := 0; start < period; start += g.period {
		for _, w := range g.nonzero {
			out = append(out, weight{start + w.at, w.size})
		}
	}

	return &weights{period, out}
}

// turned returns the weights after a rotation to the left.
func (g *weights) turned(by int) *weights {
	by &= g.period - 1
	first, _ := slices.BinarySearchFunc(g.nonzero, by, func(w weight, at int) int {
		return w.at - at
	})

	out := slices.Concat(g.nonzero[first:], g.nonzero[:first])
	for i, w := range out {
		out[i].at = (w.at - by) & (g.period - 1)
	}

	return &weights{g.period, out}
}

// times multiplies by a gain, element by element.
func (g *weights) times(gain profile) *weights {
	if len(gain) == 1 && gain[0] == magOf(1, 0) {
		return g
	}

	g = g.repeated(len(gain))

	out := make([]weight, len(g.nonzero))
	for i, w := range g.nonzero {
		out[i] = weight{w.at, w.size.mul(gain.at(w.at))}
	}

	return &weights{g.period, out}
}

// plus adds element by element.
func (g *weights) plus(other *weights) *weights {
	period := max(g.period, other.period)
	a, b := g.repeated(period).nonzero, other.repeated(period).nonzero

	out := make([]weight, 0, min(len(a)+len(b), period))
	for len(a) > 0 && len(b) > 0 {
		switch {
		case a[0].at < b[0].at:
			out, a = append(out, a[0]), a[1:]
		case b[0].at < a[0].at:
			out, b = append(out, b[0]), b[1:]
		default:
			out = append(out, weight{a[0].at, a[0].size.add(b[0].size)})
			a, b = a[1:], b[1:]
		}
	}

	return &weights{period, append(append(out, a...), b...)}
}
