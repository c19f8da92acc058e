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
		weights := make(profile, values)
		weights[value] = magRatio(uint64(out.Period), uint64(m.plan.Params.Slots()))

		e, ok := m.pass(out.Reg, weights)
		if !ok {
			return meanError{}, false
		}
		worst = meanError{fixed: worst.fixed.larger(e.fixed), room: worst.room.larger(e.room)}
	}

	return worst, true
}

// pass bounds the error of a weighted sum of a register's elements.
func (m *meanWalk) pass(output Reg, weights profile) (meanError, bool) {
	pending := pendingWeights{of: make(map[Reg]profile)}
	pending.add(output, weights, copyLink().a)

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
			e.room = e.room.add(l.room.mul(m.dot(g, g).shift(-1).sqrt()))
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

// dot returns the sum of the products of two profiles over all elements of the ring.
func (m *meanWalk) dot(a, b profile) mag {
	if len(b) == 1 && b[0] == (mag{}) {
		return mag{}
	}

	period, sum := max(len(a), len(b)), mag{}
	for i := range period {
		sum = sum.add(a.at(i).mul(b.at(i)))
	}

	return sum.mul(magRatio(uint64(m.plan.Params.Slots()), uint64(period*m.places)))
}

// pendingWeights has the weights of the registers whose steps a pass has not reached yet.
type pendingWeights struct {
	of      map[Reg]profile
	entries int
}

// take removes the weights of a register. They are nil if the sum does not depend on it.
func (p *pendingWeights) take(r Reg) profile {
	weights := p.of[r]
	p.entries -= len(weights)
	delete(p.of, r)

	return weights
}

// add adds the weights that reach a register through a gain.
func (p *pendingWeights) add(r Reg, weights, gain profile) {
	sum := p.take(r)
	switch {
	case sum != nil:
		sum = sum.plusProduct(weights, gain)
	case len(gain) == 1 && gain[0] == magOf(1, 0):
		sum = weights
	default:
		sum = combine(weights, gain, mag.mul)
	}

	p.of[r] = sum
	p.entries += len(sum)
}
