package fhe

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// In a set with [Params.Bootstraps], a Program computes between two levels. The others belong to
// the bootstrap.
const (
	// BootstrapFloor is the level at which a bootstrap takes its operand.
	BootstrapFloor = 3
	// BootstrapCeiling is the level of its result.
	BootstrapCeiling = 18
)

// The names of the keys of [StepLift]. They are even, so they are not Galois elements, and are
// listed with those in a [Plan], a [KeyNeed] and a [KeySet]. With the secret s and the sparse
// secret z, each key is one pair (B, A).
const (
	// LiftDownElement names B = -A*z + e + q_1*q_2*s modulo q_0*q_1*q_2. A sparse secret is secure
	// only with such a small modulus.
	LiftDownElement uint64 = 2
	// LiftUpElement names B = -A*s + e + P*z modulo all primes of Q and P.
	LiftUpElement uint64 = 4
)

// IsLiftElement reports whether element names a key of [StepLift].
func IsLiftElement(element uint64) bool {
	return element == LiftDownElement || element == LiftUpElement
}

// Bootstraps reports whether Plans of the set can bootstrap. They have no attestations.
func (p *Params) Bootstraps() bool { return p.set.Bootstrap }

// KeyShape returns the number of polynomials in [EvalKey.B] and the primes of their limbs, for the
// key of that name in a set that is made for the levels up to level.
func (p *Params) KeyShape(element uint64, level int) (digits int, moduli []uint64) {
	switch {
	case p.Bootstraps() && element == LiftDownElement:
		return 1, p.Moduli(rns.SparsePrimes - 1)
	case p.Bootstraps() && element == LiftUpElement:
		return 1, p.ModuliQP()
	default:
		return p.Digits(level), p.ModuliExtended(level)
	}
}

func (c *planChecker) lift(s Step, a regState) error {
	p := c.plan.Params
	switch {
	case !p.Bootstraps():
		return fmt.Errorf("%s does not support bootstrapping", p)
	case a.kind != regDegree1 || a.level != 0 || a.packing != abi.PackSlots:
		return fmt.Errorf("register %d is not of degree 1 and level 0 with slot packing", s.A)
	case !IsLiftElement(s.Galois):
		return errors.New("key is neither down nor up")
	}
	c.galois[s.Galois] = true
	if s.Galois == LiftDownElement {
		return same(s, rns.SparsePrimes-1, a.scale.MulInt(p.Q(1)).MulInt(p.Q(2)))
	}
	return same(s, p.MaxLevel(), s.Scale)
}

// unboundedNoise returns the bound that holds for any ciphertext. No better one is known after a
// bootstrap.
func (c *Compiled) unboundedNoise() *foundNoise {
	found := &foundNoise{summary: Noise{Intervals: true}}
	for _, out := range c.Plan.Outputs {
		bound := c.Plan.largestSlot(out)
		found.outputs = append(found.outputs, outputBounds{name: out.Name, honest: bound, slot: bound})
	}
	return found
}
