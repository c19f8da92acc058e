package fhe

// honestNoise has the variances of what an honest run adds to a slot, in units of 1 over the
// scale: a slot is the value of a polynomial at a root of unity, a complex number.
type honestNoise struct {
	params *Params
	// n is the ring degree; secretVar and errorVar are variances of a coefficient.
	n, secretVar, errorVar mag
}

func newHonestNoise(p *Params) honestNoise {
	return honestNoise{
		params: p, n: magOf(uint64(p.N()), 0), secretVar: magRatio(2, 3),
		errorVar: magRatio(errorVarNum, errorVarDen),
	}
}

// fresh is the variance of a coefficient, not a slot, of what encryption adds: its error and the
// rounding of the encoder.
func (h honestNoise) fresh() mag { return h.errorVar.add(magRatio(1, 12)) }

// spread is by how much the variance grows of a polynomial for each component of a ciphertext, of
// which one is multiplied by the secret and one by its square.
func (h honestNoise) spread(degree int) mag {
	power := h.n.mul(h.secretVar) // of an embedding of the secret
	spread := magOf(1, 0).add(power)
	if degree == 2 {
		spread = spread.add(power.square().shift(1))
	}
	return spread
}

// rounded is the variance of the rounding of all components of a ciphertext.
func (h honestNoise) rounded(degree int) mag {
	return magRatio(1, 12).mul(h.n).mul(h.spread(degree))
}

// switched is the variance of the key errors times the digits over P.
func (h honestNoise) switched(level int) mag {
	inverse, variance := h.overSpecial(), mag{}
	for d := range h.params.Digits(level) {
		// A digit is uniform in at most twice its bound.
		share := magBig(h.params.WireBound(WireDigit, level, d)).mul(inverse)
		each := share.square().shift(2).mul(magRatio(1, 12))
		variance = variance.add(each.mul(h.n).mul(h.errorVar.mul(h.n)))
	}
	return variance
}

// overSpecial returns 1/P.
func (h honestNoise) overSpecial() mag {
	special := ScaleOfInt(1)
	for i := range h.params.PCount() {
		special = special.MulInt(h.params.P(i))
	}
	return special.inverse()
}

// SlotErrors are standard deviations of the error that an honest run adds to the real part of every
// slot, in some unit. Errors of different slots and steps are nearly independent.
type SlotErrors struct {
	// Inputs has one for each of the Plan's inputs.
	Inputs []int64
	// Steps has one for each step. That of a step with a constant is the error of the constant.
	Steps []int64
}

// SlotErrors returns how much noise every step of the Plan makes, in units of 2^-frac of its
// values. The Plan must be valid and have slot packing.
func (p *Plan) SlotErrors(frac int) SlotErrors {
	h, extended, degree2 := newHonestNoise(p.Params), p.Extended(), make([]bool, p.Registers)
	// The real part has half of a slot's variance.
	deviation := func(variance mag, scale Scale) int64 {
		return variance.shift(-1).sqrt().mul(scale.inverse()).units(frac)
	}
	var out SlotErrors
	for _, in := range p.Inputs {
		out.Inputs = append(out.Inputs, deviation(h.fresh().mul(h.n), in.Scale))
	}
	for _, s := range p.Steps {
		degree2[s.Out] = s.Op == StepTensor || degree2[s.A] && s.Op != StepRelin
		variance, scale := mag{}, s.Scale
		switch s.Op {
		case StepAddConst, StepMulConst:
			c := p.Constants[s.Const]
			variance, scale = magRatio(1, 12).mul(magOf(uint64(2*c.Period), 0)), c.Scale
		case StepRescale:
			degree := 1
			if degree2[s.A] {
				degree = 2
			}
			variance = h.rounded(degree)
		case StepRelin, StepRotate:
			variance = h.switched(s.Level).add(h.rounded(1))
		case StepRotateExtended:
			variance = h.switched(s.Level)
			if extended[s.A] {
				variance = variance.add(h.rounded(1))
			}
		case StepModDown:
			variance = h.rounded(1)
		default: // the others are exact
		}
		out.Steps = append(out.Steps, deviation(variance, scale))
	}
	return out
}
