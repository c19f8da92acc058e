package fhe

import "fmt"

// Guarantee bounds the distance between a decoded result and that of the recorded Program, for
// inputs that [EvalWithin] and [Compiled.CheckLoss] accept. A decoded value is the mean of all the
// slots that repeat it with the output's period, so the bound is mostly far below that of
// [Compiled.Noise], and does not hold for a single slot. It can also be above it, because it covers
// the worst case of every encoding, the loss of lossy passes, and an output that wraps around the
// modulus. An output that is not declared has the bound 1. The errors are those of Noise.
func (c *Compiled) Guarantee() (Noise, error) { return c.GuaranteeOfCopies(1) }

// GuaranteeOfCopies is [Compiled.Guarantee] for the mean of a question's results at several of the
// Plan's [Compiled.Places]. The bound never grows with copies, and only the first call walks
// through a compiler's Plan.
//
// The client must put the same question into that many different places, whichever they are, decode
// each output with its own period, and give these places equal weights before it rounds. The other
// places may hold any questions that the Plan accepts. Copies beyond the number of places, as in a
// Plan with coefficient packing, do not lower the bound.
//
// It returns [ErrRange] for fewer than one copy, and the errors of [Compiled.Noise].
func (c *Compiled) GuaranteeOfCopies(copies int) (Noise, error) {
	if copies < 1 {
		return Noise{}, fmt.Errorf("%w: %d copies of a question", ErrRange, copies)
	}

	found, err := c.cachedWalk(nil, true)
	if err != nil {
		return Noise{}, err
	}

	return c.decodedNoise(found, copies, true), nil
}

// decodedNoise returns the bounds of a walk on decoded values.
func (c *Compiled) decodedNoise(found *foundNoise, copies int, withLoss bool) Noise {
	n := found.noise()
	n.Backward = c.Backward

	for i, out := range c.Plan.Outputs {
		o, bound, loss := &n.Outputs[i], c.declaredBound(out.Name), mag{}
		if c.Relaxed != nil {
			loss = bound.shift(-c.LossBits)
		}

		proven := found.outputs[i].decoded(copies)
		if withLoss {
			proven, o.HonestBits = proven.add(loss), min(o.HonestBits, loss.precision())
		}

		// A value that wraps at any place spoils all places, so copies do not help against that.
		if c.Plan.mayWrap(out, bound.add(found.outputs[i].decoded(1).add(loss))) {
			proven = proven.add(c.Plan.largestSlot(out))
		}

		o.Proven, o.ProvenBits = proven.float(), proven.precision()
	}

	return n
}

// Tolerance returns the larger of [Compiled.Noise] and [Compiled.Guarantee] for each output. A
// manifest's tolerance must satisfy both: nodes admit a Plan by one, and clients state the other.
func (c *Compiled) Tolerance() (Noise, error) {
	worst, err := c.Guarantee()
	if err != nil {
		return Noise{}, err
	}

	admitted, err := c.Noise()
	if err != nil {
		return Noise{}, err
	}

	for i, o := range admitted.Outputs {
		if o.Proven > worst.Outputs[i].Proven {
			worst.Outputs[i] = o
		}
	}

	return worst, nil
}

func (c *Compiled) declaredBound(output string) mag {
	for _, declared := range c.Declared {
		if declared.Name == output {
			return magOf(uint64(declared.Bound), 0)
		}
	}

	return magOf(1, 0)
}

// mayWrap reports whether an output with decoded values of that size can wrap around its modulus.
// The decoder reads the coefficients of the polynomial that has these values in its slots, and no
// coefficient exceeds the largest slot.
func (p *Plan) mayWrap(out PlanOutput, size mag) bool {
	modulus := magBig(productOf(p.Params.Moduli(out.Level)))

	return !size.mul(out.Scale.mag()).less(modulus.shift(-1))
}

// largestSlot bounds the decryption of any ciphertext with the shape of an output. Only the modulus
// bounds a coefficient, and a slot is a sum of 2 * Period of them.
func (p *Plan) largestSlot(out PlanOutput) mag {
	modulus := magBig(productOf(p.Params.Moduli(out.Level)))

	return modulus.mul(out.Scale.inverse()).mul(magOf(uint64(out.Period+1), 0))
}
