package fhe

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// A client decodes the mean of the slots that repeat a value. A projection limits the Euclidean
// norm of a wire, so a node can spend its room on one of these slots or spread it over them, but
// not both. "The bound on the mean" in DESIGN.md has the argument.

// link says how a step makes the error of its result. Before the rotation, that of each slot is at
// most
//
//	a |e_A| + b |e_B| + fixed + r
//
// The node chooses r, but its squares sum to at most room^2/2 over all slots.
type link struct {
	// b is nil if the result does not depend on the error of operand B.
	a, b  profile
	fixed profile
	room  mag
	turn  int
}

// copyLink returns the link of a step that keeps the error of its operand.
func copyLink() link { return link{a: uniform(magOf(1, 0)), fixed: uniform(mag{})} }

// factorGain returns the weight with which a factor passes on the error of the other one. The
// product of both errors is split evenly between the two.
func factorGain(factor noiseState) profile {
	return combine(factor.value.sizes(), factor.proven, func(size, off mag) mag {
		return size.add(off.shift(-1))
	})
}

// ofElements returns a link with one entry for all the places of an element, which holds for each.
func (l link) ofElements(places int) link {
	l.a, l.fixed, l.turn = l.a.worstPlace(places), l.fixed.worstPlace(places), l.turn/places
	if l.b != nil {
		l.b = l.b.worstPlace(places)
	}

	return l
}

// worstPlace returns the largest entry of each run of so many.
func (p profile) worstPlace(places int) profile {
	if places == 1 {
		return onePeriod(p)
	}

	out := make(profile, max(len(p)/places, 1))
	for i := range out {
		out[i] = p[i*places:].most(places)
	}

	return onePeriod(out)
}

// meanError bounds the error of a decoded value. If the client also averages c places, the bound is
// fixed + room/sqrt(c).
type meanError struct{ fixed, room mag }

func (m meanError) of(copies int) mag {
	return m.fixed.add(m.room.square().div(uint64(copies)).sqrt())
}

// splitError bounds the two parts of a register's error, for each element: what no node can change,
// and what a node can add to one slot.
type splitError struct{ fixed, room profile }

// meanWalk follows the links of a Plan with slot packing from its inputs to its outputs.
type meanWalk struct {
	plan   *Plan
	places int
	regs   []splitError
	// period is a number of elements after which all links so far repeat.
	period int

	// inputs and links are kept for the backward walk. entries and work count against its limits.
	inputs  []inputError
	links   []link
	entries int
	work    int64
}

// inputError bounds the error with which the client encrypts one ciphertext.
type inputError struct {
	reg   Reg
	fixed profile
}

// newMeanWalk starts from the errors of the inputs. It returns nil unless the Plan has only slots.
func newMeanWalk(w *noiseWalk) *meanWalk {
	plan := w.compiled.Plan
	if !plan.hasOnlySlots() {
		return nil
	}

	m := &meanWalk{plan: plan, places: w.places(), regs: make([]splitError, plan.Registers), period: 1}
	for _, in := range plan.Inputs {
		for r := in.Reg; r < in.Reg+Reg(in.Count); r++ {
			m.regs[r] = splitError{fixed: w.regs[r].proven, room: uniform(mag{})}
			m.inputs = append(m.inputs, inputError{reg: r, fixed: w.regs[r].proven})
		}
	}

	return m
}

func (p *Plan) hasOnlySlots() bool {
	otherInput := func(in PlanInput) bool { return in.Packing != abi.PackSlots }
	otherConstant := func(k PlanConstant) bool { return k.Arrangement != ArrangeSlots }

	return !slices.ContainsFunc(p.Inputs, otherInput) &&
		!slices.ContainsFunc(p.Constants, otherConstant)
}

// places returns [Compiled.Places], or 1 if the Plan does not keep that many places apart.
func (w *noiseWalk) places() int {
	places, plan := w.compiled.Places, w.compiled.Plan
	if places < 1 || places&(places-1) != 0 {
		return 1
	}

	for _, g := range plan.Galois {
		if w.turn[g]%places != 0 {
			return 1
		}
	}
	for _, out := range plan.Outputs {
		if out.Period < places {
			return 1
		}
	}

	return places
}

// step sets the register that a step makes.
func (m *meanWalk) step(s Step, l link) {
	l = l.ofElements(m.places)
	m.period = max(m.period, len(l.a), len(l.b), len(l.fixed))
	m.record(l)

	out := splitError{fixed: l.fixed, room: uniform(l.room)}.plus(m.regs[s.A], l.a)
	if l.b != nil {
		out = out.plus(m.regs[s.B], l.b)
	}
	if l.turn != 0 {
		out = splitError{fixed: out.fixed.turned(l.turn), room: out.room.turned(l.turn)}
	}

	m.regs[s.Out] = splitError{fixed: onePeriod(out.fixed), room: onePeriod(out.room)}
}

func (e splitError) plus(operand splitError, gain profile) splitError {
	return splitError{
		fixed: e.fixed.plusProduct(operand.fixed, gain), room: e.room.plusProduct(operand.room, gain),
	}
}

// output returns bounds that each hold for all values of an output's period.
func (m *meanWalk) output(out PlanOutput) []meanError {
	e, period := m.regs[out.Reg], max(m.period*m.places, out.Period)

	// A node can add this share of its room to the root mean square of the slots with that period.
	share := magRatio(uint64(period), uint64(m.plan.Params.N())).sqrt()
	forward := meanError{fixed: e.fixed.most(len(e.fixed)), room: e.room.most(len(e.room)).mul(share)}

	backward, ok := m.backward(out)
	if !ok {
		return []meanError{forward}
	}

	return []meanError{forward, backward}
}
