package fhe

import (
	"fmt"
	"math/big"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// noiseState is what is known of the errors of a register, in units of its values.
type noiseState struct {
	scale    Scale
	degree   int
	extended bool
	// value is where a slot or coefficient lies, proven bounds the absolute value of its
	// error, and variance estimates that of its error on an honest node.
	value            intervals
	proven, variance profile
	// With coefficient packing, errors of the client's encryption are apart from proven:
	// fresh bounds their variance. Those of different sources are independent, those of
	// different coefficients too if white.
	fresh   mag
	sources *big.Int
	white   bool
}

// noiseWalk bounds errors step by step.
type noiseWalk struct {
	honestNoise

	compiled *Compiled
	regs     []noiseState
	// turn is the rotation that a Galois element stands for; a conjugation changes no
	// absolute value.
	turn map[uint64]int
	// most has what [Compiled] knows of a register's values: they are at most so large.
	most map[Reg]interval
	// curves has the polynomials in a register. Their ranges are computed when the register is set,
	// because those of all registers together may not fit in memory.
	curves     map[Reg]Curve
	curveRoots *roots
	roots      map[int]*roots
	// constants has the slots of constants, if several walks share them.
	constants map[int]constantSlots
	freshOnly bool
	// strict includes the errors that the released bounds of Plans without Values omit.
	strict bool
	// secret and keyError bound the embeddings of a secret and of a key error.
	secret, keyError mag
	// short is N * 3.6: times a wire's bound it bounds every slot of the wire.
	short mag
	// link is that of the current step. mean, if not nil, follows the links.
	link link
	mean *meanWalk
}

// constantSlots describes a constant slot by slot.
type constantSlots struct {
	// slots holds its values. sizes bounds the encoded values, and errors their distance from slots.
	slots         intervals
	sizes, errors profile
	// coeffs is the number of coefficients that the encoder rounded.
	coeffs int
}

func newNoiseWalk(c *Compiled, constants map[int]constantSlots, strict bool) (*noiseWalk, error) {
	plan := c.Plan
	if len(c.Encoded) != len(plan.Constants) {
		return nil, fmt.Errorf("%w: %d constants instead of %d", ErrPlan, len(c.Encoded),
			len(plan.Constants))
	}
	if c.precise() && !slices.EqualFunc(c.Values, plan.Constants, fillsPeriod) {
		return nil, fmt.Errorf("%w: the values are not those of the constants", ErrPlan)
	}
	for i, k := range plan.Constants {
		if err := c.Encoded[i].Check(plan.Params.N(), k.Moduli(plan.Params)); err != nil {
			return nil, fmt.Errorf("%w: constant %d: %w", ErrPlan, i, err)
		}
	}
	most, err := c.known()
	if err != nil {
		return nil, err
	}
	w := &noiseWalk{
		honestNoise: newHonestNoise(plan.Params), compiled: c, regs: make([]noiseState, plan.Registers),
		turn: make(map[uint64]int, len(plan.Galois)), most: most, freshOnly: true,
		roots: make(map[int]*roots), constants: constants, strict: strict || c.precise(),
	}
	if w.curves, err = c.curvesByRegister(); err != nil {
		return nil, err
	}
	if w.curveRoots, err = newRoots(2 * curveSteps); err != nil {
		return nil, err
	}
	w.short = w.n.mul(magRatio(shortNum, shortDen))
	w.short = w.short.add(w.short.shift(-partsShift))
	w.secret = w.n.mul(w.secretVar).sqrt().mul(magOf(tailSlots, 0))
	w.keyError = w.n.mul(w.errorVar).sqrt().mul(magOf(tailSlots, 0))
	w.turns()
	w.inputs()
	return w, nil
}

// precise reports whether the bound follows "The bound for curves" in DESIGN.md. Other Plans keep
// their released bounds.
func (c *Compiled) precise() bool { return c.Values != nil }

// fillsPeriod reports whether a slot constant has one value for each slot of its period.
func fillsPeriod(values []int64, k PlanConstant) bool {
	return k.Arrangement != ArrangeSlots || len(values) == k.Period
}

// known returns the registers whose values [EvalWithin] bounds, with these bounds.
func (c *Compiled) known() (map[Reg]interval, error) {
	slack, out := magOf(1<<unitSlackBits+1, -unitSlackBits), make(map[Reg]interval)
	for _, r := range c.Unit {
		out[r] = within(slack)
	}
	for _, f := range c.Factors {
		most := within(slack.mul(magOf(uint64(c.FactorMax), 0)).shift(f.Shift))
		have, ok := out[f.Reg]
		if c.FactorMax > 0 && (!ok || most.size().less(have.size())) {
			out[f.Reg] = most
		}
	}
	for r := range out {
		if r < 0 || int(r) >= c.Plan.Registers {
			return nil, fmt.Errorf("%w: register %d of %d is declared small", ErrPlan, r,
				c.Plan.Registers)
		}
	}
	return out, nil
}

// turns finds the rotation of every Galois element: 5^k or -5^k modulo 2N.
func (w *noiseWalk) turns() {
	order := uint64(2 * w.params.N())
	for _, g := range w.compiled.Plan.Galois {
		w.turn[g] = 0
	}
	power := uint64(1)
	for k := range w.params.Slots() {
		for _, g := range []uint64{power, order - power} {
			if _, ok := w.turn[g]; ok {
				w.turn[g] = k
			}
		}
		power = power * 5 % order
	}
}

func (w *noiseWalk) inputs() {
	source := 0
	for _, in := range w.compiled.Plan.Inputs {
		bound, unit := magOf(uint64(in.Bound), 0), in.Scale.inverse()
		// What encryption adds to a coefficient: its error and the rounding of the encoder.
		variance := w.fresh().mul(unit.square())
		sub := w.errorVar.add(magRatio(1, 4)).mul(unit.square())
		for k := range in.Count {
			s := noiseState{
				scale: in.Scale, degree: 1, value: intervals{within(bound)},
				proven:   profile{bound.shift(-encoderBits)},
				variance: profile{variance},
			}
			if in.Packing == abi.PackSlots {
				s.variance = profile{variance.mul(w.n)}
				tail := sub.mul(w.n).sqrt().mul(magOf(tailSlots, 0))
				s.proven[0] = s.proven[0].add(tail)
				if w.strict {
					// The encoder rounds 2 * Period coefficients, which can all err towards one slot.
					s.proven[0] = s.proven[0].add(magOf(uint64(in.Period), 0).mul(unit))
				}
			} else {
				s.fresh, s.white = sub, true
				s.sources = new(big.Int).SetBit(new(big.Int), source, 1)
			}
			source++
			w.set(in.Reg+Reg(k), s)
		}
	}
}

// set sets a register.
func (w *noiseWalk) set(r Reg, s noiseState) {
	if most, ok := w.most[r]; ok {
		s.value = s.value.with(intervals{most}, interval.smaller)
	}
	if curve, ok := w.curves[r]; ok {
		s.value = s.value.with(curve.ranges(w.curveRoots), interval.smaller)
	}
	s.value, s.proven, s.variance = onePeriod(s.value), onePeriod(s.proven), onePeriod(s.variance)
	w.regs[r] = s
}

// onePeriod returns the shortest prefix that the slots repeat, which saves work in later steps.
func onePeriod[S ~[]E, E comparable](slots S) S {
	for half := len(slots) / 2; half > 0 && slices.Equal(slots[:half], slots[half:]); half /= 2 {
		slots = slots[:half]
	}
	return slots
}

// step sets the register that a step makes.
func (w *noiseWalk) step(s Step) error {
	a := w.regs[s.A]
	w.link = copyLink()
	var err error
	switch s.Op {
	case StepAdd, StepSub:
		w.link.b = w.link.a
		a = sumNoise(s, a, w.regs[s.B])
	case StepAddConst, StepMulConst:
		a, err = w.constant(s, a)
	case StepMulInt:
		a = w.mulInt(s, a)
	case StepNeg:
		a.value = a.value.each(interval.negated)
	case StepTensor:
		w.link.a, w.link.b = factorGain(w.regs[s.B]), factorGain(a)
		a = tensor(a, w.regs[s.B], s.A == s.B)
	case StepRescale:
		a = w.rescale(s, a)
	case StepRelin:
		a = w.modDown(s, w.keyErrors(s, a))
	case StepRotate:
		a = w.rotated(s, w.modDown(s, w.keyErrors(s, a)))
	case StepRotateExtended:
		if a.extended {
			a = w.modDown(s, a) // of component 1
		}
		a = w.rotated(s, w.keyErrors(s, a))
	case StepModDown:
		a = w.modDown(s, a)
	default: // no other kind changes values or errors
	}
	a.scale = s.Scale
	switch s.Op { //nolint:exhaustive // the others keep the degree
	case StepTensor:
		a.degree = 2
	case StepRelin:
		a.degree = 1
	case StepExtend, StepRotateExtended:
		a.extended = true
	case StepModDown:
		a.extended = false
	}
	w.set(s.Out, a)
	if w.mean != nil {
		w.mean.step(s, w.link)
	}
	return err
}

func sumNoise(s Step, a, b noiseState) noiseState {
	value := b.value
	if s.Op == StepSub {
		value = value.each(interval.negated)
	}
	out := noiseState{
		value: a.value.with(value, interval.plus), proven: combine(a.proven, b.proven, mag.add),
		variance: combine(a.variance, b.variance, mag.add), fresh: a.fresh.add(b.fresh),
		white: a.white && b.white, degree: a.degree, extended: a.extended,
	}
	if s.A == s.B {
		out.variance = a.variance.each(func(v mag) mag { return v.shift(2) })
	}
	if a.sources != nil && b.sources != nil {
		if new(big.Int).And(a.sources, b.sources).Sign() != 0 {
			out.fresh = out.fresh.shift(1) // (x + y)^2 <= 2 x^2 + 2 y^2
		}
		out.sources = new(big.Int).Or(a.sources, b.sources)
	}
	return out
}

func (w *noiseWalk) mulInt(s Step, a noiseState) noiseState {
	by := magOf(uint64(abs(s.Int)), 0)
	if !a.scale.Near(s.Scale, planScaleBits) {
		// The scale grows by a factor of which Int is the nearest integer.
		off := a.scale.mag().mul(s.Scale.inverse()).shift(-1)
		value := a.value.sizes()
		w.link.a, w.link.fixed = uniform(magOf(1, 0).add(off)), value.each(off.mul)
		a.proven = combine(value, a.proven, func(v, p mag) mag {
			if w.strict {
				v = v.add(p)
			}
			return p.add(v.mul(off))
		})
		return a
	}
	w.link.a = uniform(by)
	a.value = a.value.each(func(v interval) interval { return v.scaled(by) })
	if s.Int < 0 {
		a.value = a.value.each(interval.negated)
	}
	a.proven = a.proven.each(func(m mag) mag { return m.mul(by) })
	a.variance = a.variance.each(func(m mag) mag { return m.mul(by.square()) })
	a.fresh = a.fresh.mul(by.square())
	return a
}

// tensor multiplies values: x e_y + y e_x + e_x e_y.
func tensor(a, b noiseState, same bool) noiseState {
	out := noiseState{value: a.value.with(b.value, interval.times)}
	if same {
		out.value = a.value.each(interval.squared)
	}
	x, y := a.value.sizes(), b.value.sizes()
	cross := combine(combine(x, b.proven, mag.mul), combine(y, a.proven, mag.mul), mag.add)
	out.proven = combine(cross, combine(a.proven, b.proven, mag.mul), mag.add)
	weigh := func(value, variance mag) mag { return value.square().mul(variance) }
	out.variance = combine(combine(x, b.variance, weigh), combine(y, a.variance, weigh), mag.add)
	if same {
		out.variance = out.variance.each(func(v mag) mag { return v.shift(1) })
	}
	out.variance = combine(out.variance, combine(a.variance, b.variance, mag.mul), mag.add)
	return out
}

// rounding adds what rounding adds to the components of a ciphertext: a cheating node's error
// is at most bound (of a coefficient, before the norm) and an honest one's is uniform in an
// interval of length 1, in units of 1 over the scale.
func (w *noiseWalk) rounding(a noiseState, bound mag, unit mag, degree int) noiseState {
	w.freshOnly = false
	if a.sources != nil {
		// A coefficient of the wire, and its sum with the secret's coefficients.
		norm := w.short.mul(bound).mul(w.n.sqrt()).div(uint64(w.params.N()))
		secret := w.secretVar.sqrt().mul(magOf(tailCoeffs, 0))
		push := norm.add(norm.mul(secret)).mul(unit)
		variance := magRatio(1, 12).mul(w.spread(1)).mul(unit.square())
		return a.plus(push, variance)
	}
	push, secrets := w.short.mul(bound), magOf(1, 0).add(w.secret)
	if degree == 2 {
		secrets = secrets.add(w.secret.square())
	}
	return w.withRoom(a, push.mul(secrets).mul(unit), w.rounded(degree).mul(unit.square()))
}

// withRoom adds the error of a wire, which a node may push into any one slot.
func (w *noiseWalk) withRoom(a noiseState, room, variance mag) noiseState {
	w.link.room = w.link.room.add(room)
	return a.plus(room, variance)
}

// plus adds an error to all slots or coefficients.
func (a noiseState) plus(proven, variance mag) noiseState {
	a.proven = a.proven.each(func(m mag) mag { return m.add(proven) })
	a.variance = a.variance.each(func(m mag) mag { return m.add(variance) })
	return a
}

func (w *noiseWalk) rescale(s Step, a noiseState) noiseState {
	level := s.Level + 1
	share := magBig(w.params.WireBound(WireRescale, level, 0)).
		mul(ScaleOfInt(w.params.Q(level)).inverse())
	return w.rounding(a, share, s.Scale.inverse(), a.degree)
}

// rotated returns the state after a step's rotation to the left.
func (w *noiseWalk) rotated(s Step, a noiseState) noiseState {
	by := w.turn[s.Galois]
	w.link.turn = by
	a.value, a.proven, a.variance = a.value.turned(by), a.proven.turned(by), a.variance.turned(by)
	return a
}

// keyErrors adds the key errors times the digits over P, which a key switch brings.
func (w *noiseWalk) keyErrors(s Step, a noiseState) noiseState {
	w.freshOnly = false
	unit, inverse, push := s.Scale.inverse(), w.overSpecial(), mag{}
	for d := range w.params.Digits(s.Level) {
		share := magBig(w.params.WireBound(WireDigit, s.Level, d)).mul(inverse)
		push = push.add(w.short.mul(share).mul(w.keyError))
	}
	return w.withRoom(a, push.mul(unit), w.switched(s.Level).mul(unit.square()))
}

// modDown adds the rounding of a division by P.
func (w *noiseWalk) modDown(s Step, a noiseState) noiseState {
	share := magBig(w.params.WireBound(WireModDown, s.Level, 0)).mul(w.overSpecial())
	return w.rounding(a, share, s.Scale.inverse(), 1)
}

func (w *noiseWalk) constant(s Step, a noiseState) (noiseState, error) {
	k := w.compiled.Plan.Constants[s.Const]
	unit := k.Scale.inverse()
	if k.Arrangement == ArrangeSlots {
		c, err := w.slotsOf(s.Const, unit)
		if err != nil {
			return a, err
		}
		if w.strict && !w.compiled.precise() {
			// The encoder has also rounded the coefficients that came out as zero.
			off := magOf(uint64(k.Period), 0).mul(unit).add(magOf(1, -abi.FracBitsMax))
			c.coeffs, c.errors = 2*k.Period, profile{off}
			c.slots = c.slots.with(intervals{within(off)}, interval.plus)
		}
		variance := magRatio(1, 12).mul(magOf(uint64(c.coeffs), 0)).mul(unit.square())
		if s.Op == StepAddConst {
			w.link.fixed = c.errors
			a.value = a.value.with(c.slots, interval.plus)
			a.proven = combine(a.proven, c.errors, mag.add)
			return a.plus(mag{}, variance), nil
		}
		return w.timesSlots(a, c, variance), nil
	}
	l, err := w.compiled.lift(s.Const)
	if err != nil {
		return a, err
	}
	rounds, variance := magOf(1, -1).mul(unit), magRatio(1, 12).mul(unit.square())
	if k.exact() {
		rounds, variance = mag{}, mag{}
	}
	one, two := l.sums()
	one, two = one.mul(unit), two.mul(unit.square())
	if s.Op == StepAddConst {
		a.value = a.value.each(func(v interval) interval { return v.plus(within(one)) })
		return a.plus(rounds, variance), nil
	}
	if !a.white {
		two = one.square()
	}
	many, value := w.n, a.value.sizes()
	a.proven = combine(value, a.proven, func(v, p mag) mag {
		return p.mul(one).add(v.mul(rounds).mul(many))
	})
	a.variance = combine(value, a.variance, func(v, p mag) mag {
		return p.mul(two).add(v.square().mul(variance).mul(many))
	})
	a.value = a.value.each(func(v interval) interval { return within(v.size().mul(one)) })
	a.fresh, a.white = a.fresh.mul(two), false
	return a, nil
}

// slotsOf returns the slots of a constant, in units of its values.
func (w *noiseWalk) slotsOf(constant int, unit mag) (constantSlots, error) {
	if c, ok := w.constants[constant]; ok {
		return c, nil
	}
	l, err := w.compiled.lift(constant)
	if err != nil {
		return constantSlots{}, err
	}
	slots, err := l.slots(w.rootsOf)
	if err != nil {
		return constantSlots{}, err
	}
	encoded := slots.each(func(v interval) interval { return v.scaled(unit) })
	c := constantSlots{slots: encoded, sizes: encoded.sizes(), coeffs: len(l.coeffs)}
	if !w.compiled.precise() {
		// The encoder rounds each coefficient by at most a half.
		c.errors = profile{magOf(uint64(c.coeffs), -1).mul(unit)}
	} else {
		// The compiler may have rounded the values: the scale of a Chebyshev interval is a quotient.
		values, rounding := w.compiled.Values[constant], magOf(1, -abi.FracBitsMax)
		c.slots = make(intervals, len(values))
		for i, v := range values {
			c.slots[i] = aroundInt(v, -w.compiled.Plan.Constants[constant].Frac, rounding)
		}
		c.errors = encoded.with(c.slots.each(interval.negated), interval.plus).sizes()
	}
	if w.constants != nil {
		w.constants[constant] = c
	}
	return c, nil
}

// rootsOf keeps the roots of each order.
func (w *noiseWalk) rootsOf(order int) (*roots, error) {
	if r, ok := w.roots[order]; ok {
		return r, nil
	}
	r, err := newRoots(order)
	w.roots[order] = r
	return r, err
}

// timesSlots multiplies by a constant, slot by slot: (x + e)(c + d) = x c + e (c + d) + x d.
func (w *noiseWalk) timesSlots(a noiseState, c constantSlots, variance mag) noiseState {
	out, value := a, a.value.sizes()
	w.link.a, w.link.fixed = c.sizes, combine(value, c.errors, mag.mul)
	out.value = a.value.with(c.slots, interval.times)
	out.proven = combine(combine(a.proven, c.sizes, mag.mul), w.link.fixed, mag.add)
	out.variance = combine(a.variance, c.sizes, func(v, k mag) mag { return v.mul(k.square()) })
	out.variance = combine(out.variance, value, func(p, v mag) mag {
		return p.add(v.square().mul(variance))
	})
	return out
}

// exact reports whether the encoder of coefficients had nothing to round: the scale is a
// power of two that takes up all fractional bits.
func (c PlanConstant) exact() bool {
	return c.Scale == ScaleOfBits(c.Scale.Log2Floor()) && c.Scale.Log2Floor() >= c.Frac
}
