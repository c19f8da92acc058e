package credential

import (
	"fmt"
	"io"
	"math/big"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	"github.com/consensys/gnark-crypto/ecc/bn254/kzg"
	"github.com/consensys/gnark-crypto/ecc/bn254/mpcsetup"
	"github.com/consensys/gnark-crypto/utils"
)

const (
	// PLONK's blinded polynomials have three more coefficients than the circuit has rows.
	powerCount  = rows + 3
	g1Bytes     = bn254.SizeOfG1AffineCompressed
	g1RawBytes  = bn254.SizeOfG1AffineUncompressed
	g2Bytes     = bn254.SizeOfG2AffineCompressed
	powersBytes = g2Bytes + (powerCount+rows)*g1RawBytes
)

// powers is an issuer's setup.
type powers struct {
	tau       bn254.G2Affine
	monomials []bn254.G1Affine // tau^i
	// lagrange has the domain's Lagrange polynomials at tau. They follow from the monomials, but
	// computing them without tau takes seconds, and checking them a twentieth of that.
	lagrange []bn254.G1Affine
}

// drawPowers reads 64 bytes and takes them, big-endian and modulo the field, for tau.
func drawPowers(random io.Reader) (*powers, error) {
	var seed [2 * fr.Bytes]byte
	defer clear(seed[:])
	if _, err := io.ReadFull(random, seed[:]); err != nil {
		return nil, fmt.Errorf("draw the list's setup: %w", err)
	}
	return newPowers(*new(fr.Element).SetBytes(seed[:])), nil
}

func newPowers(tau fr.Element) *powers {
	scalars := make([]fr.Element, powerCount+rows)
	defer clear(scalars)
	scalars[0].SetOne()
	for i := 1; i < powerCount; i++ {
		scalars[i].Mul(&scalars[i-1], &tau)
	}
	lagrange := scalars[powerCount:]
	copy(lagrange, scalars)
	fft.NewDomain(rows).FFTInverse(lagrange, fft.DIF)
	utils.BitReverse(lagrange)

	_, _, g1, _ := bn254.Generators() //nolint:dogsled // the others are not needed
	points := bn254.BatchScalarMultiplicationG1(&g1, scalars)
	p := &powers{monomials: points[:powerCount], lagrange: points[powerCount:]}
	p.tau.ScalarMultiplicationBase(tau.BigInt(new(big.Int)))
	return p
}

func (p *powers) appendTo(b []byte) []byte {
	tau := p.tau.Bytes()
	b = append(b, tau[:]...)
	for _, points := range [][]bn254.G1Affine{p.monomials, p.lagrange} {
		for i := range points {
			b = append(b, points[i].Marshal()...)
		}
	}
	return b
}

// parsePowers parses powersBytes bytes, and checks only that the points are in their groups.
func parsePowers(b []byte) (*powers, error) {
	points := make([]bn254.G1Affine, powerCount+rows)
	p := &powers{monomials: points[:powerCount], lagrange: points[powerCount:]}
	if _, err := p.tau.SetBytes(b[:g2Bytes]); err != nil {
		return nil, fmt.Errorf("%w: tau is not in its group", ErrPowers)
	}
	for i := range points {
		n, err := points[i].SetBytes(b[g2Bytes+i*g1RawBytes:][:g1RawBytes])
		if err != nil || n != g1RawBytes {
			return nil, fmt.Errorf("%w: point %d is not on the curve", ErrPowers, i)
		}
	}
	return p, nil
}

// check establishes that proofs made with the powers hide their witness from the issuer. PLONK
// blinds a wire with a multiple of tau^rows - 1, so with a root of unity for tau a valid proof
// shows one wire of the issuer's choice, such as the member's key.
func (p *powers) check() error {
	_, _, g1, g2 := bn254.Generators()
	switch {
	case !p.monomials[0].Equal(&g1):
		return fmt.Errorf("%w: the first power is not the generator", ErrPowers)
	case p.monomials[1].IsInfinity():
		return fmt.Errorf("%w: tau is zero", ErrPowers)
	case p.monomials[rows].Equal(&p.monomials[0]):
		return fmt.Errorf("%w: tau is a root of unity, so a proof would identify you", ErrPowers)
	case mpcsetup.SameRatioMany(p.monomials, []bn254.G2Affine{g2, p.tau}) != nil:
		return fmt.Errorf("%w: its points are not the powers of one number", ErrPowers)
	}
	return p.checkLagrange()
}

// checkLagrange commits to a random polynomial by its coefficients and by its values. If a point
// is wrong, the two commitments differ except with probability 2^-253.
func (p *powers) checkLagrange() error {
	polynomial := make(fr.Vector, rows)
	if err := polynomial.SetRandom(); err != nil {
		return fmt.Errorf("check the list's setup: %w", err)
	}
	var want, got bn254.G1Affine
	if _, err := want.MultiExp(p.monomials[:rows], polynomial, ecc.MultiExpConfig{}); err != nil {
		return fmt.Errorf("check the list's setup: %w", err)
	}
	fft.NewDomain(rows).FFT(polynomial, fft.DIF)
	utils.BitReverse(polynomial)
	if _, err := got.MultiExp(p.lagrange, polynomial, ecc.MultiExpConfig{}); err != nil {
		return fmt.Errorf("check the list's setup: %w", err)
	}
	if !got.Equal(&want) {
		return fmt.Errorf("%w: its Lagrange basis does not match its powers", ErrPowers)
	}
	return nil
}

func openingKey(tau *bn254.G2Affine) kzg.VerifyingKey {
	_, _, g1, g2 := bn254.Generators()
	key := kzg.VerifyingKey{G1: g1, G2: [2]bn254.G2Affine{g2, *tau}}
	key.Lines[0], key.Lines[1] = bn254.PrecomputeLines(g2), bn254.PrecomputeLines(*tau)
	return key
}
