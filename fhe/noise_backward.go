package fhe

import "slices"

// The forward walks add up what a rounding can do through each of its slots, as if a node could
// fill them all. The backward walk finds the weight with which each slot reaches one decoded value,
// and counts a rounding by the Euclidean norm of these weights. "The backward walk" in DESIGN.md
// has the argument.

// The limits of the backward walk. A Plan beyond them keeps the forward bounds. They decide whether
// a Plan with [Compiled.Backward] is admitted, so they never change.
const (
	// backwardEntriesMax bounds the magnitudes in all links, of 16 bytes each.
	backwardEntriesMax = 1 << 24
	// backwardWeightsMax bounds those in the weights that a pass keeps at one time.
	backwardWeightsMax = 1 << 22
	// backwardWorkMax bounds the product of passes, steps and period.
	backwardWorkMax = 1 << 29
)

// record keeps a step's link for the backward walk, or drops all links if there are too many.
func (m *meanWalk) record(l link) {
	m.entries += len(l.a) + len(l.b) + len(l.fixed)
	if m.entries > backwardEntriesMax {
		m.links = nil
		return
	}

	// A profile may be the start of a longer array, which must not stay alive.
	l.a, l.b, l.fixed = slices.Clone(l.a), slices.Clone(l.b), slices.Clone(l.fixed)
	m.links = append(m.links, l)
}

// backward returns the bound for all values of an output's period, or false if that would exceed a
// limit. Each value takes a pass, also in the padding, which can wrap around the modulus.
func (m *meanWalk) backward(out PlanOutput) (meanError, bool) {
	values := out.Period / m.places
	work := int64(values) * int64(len(m.plan.Steps)+len(m.inputs)) * int64(max(m.period, values))
	if m.entries > backwardEntriesMax || work > backwardWorkMax-m.work {
		return meanError{}, false
	}
	m.work += work

	var worst meanError
	for value := range values {
		share := magRatio(uint64(out.Period), uint64(m.plan.Params.Slots()))

		e, ok := m.pass(out.Reg, &weights{period: values, nonzero: []weight{{value, share}}})
		if !ok {
			return meanError{}, false
		}
		worst = meanError{fixed: worst.fixed.larger(e.fixed), room: worst.room.larger(e.room)}
	}

	return worst, true
}

// pass bounds the error of a weighted sum of a register's elements.
func (m *meanWalk) pass(output Reg, start *weights) (meanError, bool) {
	pending := pendingWeights{of: make(map[Reg]*weights)}
	pending.add(output, start, copyLink().a)

	var e meanError
	for i, s := range slices.Backward(m.plan.Steps) {
		g, l := pending.take(s.Out), m.links[i]
		if g == nil {
			continue
		}
		if l.turn != 0 {
			g = g.turned(-l.turn)
		}

		e.fixed = e.fixed.add(m.dot(g, l.fixed))
		if l.room != (mag{}) {
			e.room = e.room.add(l.room.mul(m.squares(g).shift(-1).sqrt()))
		}

		pending.add(s.A, g, l.a)
		if l.b != nil {
			pending.add(s.B, g, l.b)
		}
		if pending.entries > backwardWeightsMax {
			return meanError{}, false
		}
	}

	for _, in := range m.inputs {
		g := pending.take(in.reg)
		if g != nil {
			e.fixed = e.fixed.add(m.dot(g, in.fixed))
		}
	}

	return e, true
}

// dot returns the sum of the products of weights and a profile over all elements of the ring.
func (m *meanWalk) dot(g *weights, p profile) mag {
	if len(p) == 1 && p[0] == (mag{}) {
		return mag{}
	}

	g, sum := g.repeated(len(p)), mag{}
	for _, w := range g.nonzero {
		sum = sum.add(w.size.mul(p.at(w.at)))
	}

	return sum.mul(m.repetitions(g.period))
}

// squares returns the sum of the squares of weights over all elements of the ring.
func (m *meanWalk) squares(g *weights) mag {
	var sum mag
	for _, w := range g.nonzero {
		sum = sum.add(w.size.square())
	}

	return sum.mul(m.repetitions(g.period))
}

// repetitions returns how often a period of elements fits into the ring.
func (m *meanWalk) repetitions(period int) mag {
	return magRatio(uint64(m.plan.Params.Slots()), uint64(period*m.places))
}

// pendingWeights has the weights of the registers whose steps a pass has not reached yet. entries
// is the sum of their periods.
type pendingWeights struct {
	of      map[Reg]*weights
	entries int
}

// take removes the weights of a register. They are nil if the sum does not depend on it.
func (p *pendingWeights) take(r Reg) *weights {
	g := p.of[r]
	if g != nil {
		p.entries -= g.period
		delete(p.of, r)
	}

	return g
}

// add adds the weights that reach a register through a gain.
func (p *pendingWeights) add(r Reg, g *weights, gain profile) {
	g = g.times(gain)

	before := p.take(r)
	if before != nil {
		g = before.plus(g)
	}

	p.of[r] = g
	p.entries += g.period
}
