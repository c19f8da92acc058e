package yardstick

import (
	"fmt"

	"github.com/tuneinsight/lattigo/v5/ring"
	"github.com/tuneinsight/lattigo/v5/utils/sampling"
)

// Ring is Lattigo's arithmetic on polynomials, with its own operands. It is not safe for concurrent
// use.
type Ring struct {
	ring      *ring.Ring
	x, y, out ring.Poly
}

// NewRing makes uniform operands modulo these primes.
func NewRing(logN int, moduli []uint64) (*Ring, error) {
	r, err := ring.NewRing(1<<logN, moduli)
	if err != nil {
		return nil, fmt.Errorf("ring of Lattigo: %w", err)
	}
	source, err := sampling.NewKeyedPRNG([]byte("yardstick"))
	if err != nil {
		return nil, fmt.Errorf("operands for Lattigo: %w", err)
	}
	uniform := ring.NewUniformSampler(source, r)
	return &Ring{ring: r, x: uniform.ReadNew(), y: uniform.ReadNew(), out: r.NewPoly()}, nil
}

// NTT transforms a polynomial.
func (r *Ring) NTT() { r.ring.NTT(r.x, r.out) }

// INTT transforms it back.
func (r *Ring) INTT() { r.ring.INTT(r.x, r.out) }

// Mul multiplies two transformed polynomials, one of which is in Montgomery form: Lattigo's
// fastest way.
func (r *Ring) Mul() { r.ring.MulCoeffsMontgomery(r.x, r.y, r.out) }
