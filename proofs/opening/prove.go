package opening

import (
	"fmt"
	"math/big"
	"slices"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
	"github.com/consensys/gnark/backend/witness"
	"github.com/consensys/gnark/constraint"
	cs "github.com/consensys/gnark/constraint/bn254"
	"github.com/consensys/gnark/constraint/solver"
	frontendcs "github.com/consensys/gnark/frontend/cs"
)

// A groth16Prover makes the proofs that gnark's prover would make from the same randomness, but
// with this package's multi-exponentiation in G1. It is immutable.
type groth16Prover struct {
	system *cs.R1CS
	key    *groth16.ProvingKey
	// hints are the solver's options.
	hints []solver.Option

	// left and right group the wires that have a point of A or of B. committed and free list the
	// private wires inside and outside the commitment.
	left, right     groups
	committed, free []int

	// a and b2 have the point of each group. c joins the three lists that Krs needs: B in G1, K and
	// Z. knowledge is the basis of the proof of knowledge.
	a, c, knowledge pointTable
	b2              []bn254.G2Affine
}

func newGroth16Prover(system *cs.R1CS, key *groth16.ProvingKey) (*groth16Prover, error) {
	mask, err := maskHint()
	if err != nil {
		return nil, err
	}

	// No constraint reads the commitment's challenge, so the solver need not commit to derive it.
	challenge := solver.GetHintID(frontendcs.Bsb22CommitmentComputePlaceholder)
	p := &groth16Prover{system: system, key: key, hints: []solver.Option{
		solver.OverrideHint(mask, zeroHint), solver.OverrideHint(challenge, zeroHint),
	}}

	commitments, _ := system.CommitmentInfo.(constraint.Groth16Commitments) // Compile checked it.
	commitment := commitments[0]
	p.committed = commitment.PrivateCommitted
	for wire := system.GetNbPublicVariables(); wire < len(key.InfinityA); wire++ {
		if _, ok := slices.BinarySearch(p.committed, wire); !ok && wire != commitment.CommitmentIndex {
			p.free = append(p.free, wire)
		}
	}

	p.left, p.right = groupWires(key.InfinityA, key.G1.A), groupWires(key.InfinityB, key.G1.B)
	p.a = newPointTable(pick(key.G1.A, p.left.first))
	p.b2 = pick(key.G2.B, p.right.first)
	p.c = newPointTable(slices.Concat(pick(key.G1.B, p.right.first), key.G1.K, key.G1.Z))
	p.knowledge = newPointTable(key.CommitmentKeys[0].BasisExpSigma)
	return p, nil
}

// prove returns a proof without its commitment, or an error if the witness is no solution.
func (p *groth16Prover) prove(full witness.Witness) (*groth16.Proof, error) {
	solved, err := p.system.Solve(full, p.hints...)
	if err != nil {
		return nil, err
	}
	solution, ok := solved.(*cs.R1CSSolution)
	if !ok {
		return nil, fmt.Errorf("the solver returned a %T", solved)
	}

	// r and s blind the proof.
	var r, s fr.Element
	for _, blinding := range []*fr.Element{&r, &s} {
		if _, err := blinding.SetRandom(); err != nil {
			return nil, fmt.Errorf("draw the blinding: %w", err)
		}
	}

	key, wires := p.key, solution.W
	right := p.right.sums(wires)

	// Ar = α + Σ w A + r δ
	ar := p.a.multiExp(p.left.sums(wires), everyCore())
	ar.AddMixed(&key.G1.Alpha)
	ar.AddAssign(times(&key.G1.Delta, &r))

	// Bs = β + Σ w B + s δ
	var bs bn254.G2Jac
	if _, err := bs.MultiExp(p.b2, right, ecc.MultiExpConfig{}); err != nil {
		return nil, fmt.Errorf("sum the points of G2: %w", err)
	}
	bs.AddMixed(&key.G2.Beta)
	bs.AddMixed(new(bn254.G2Affine).ScalarMultiplication(&key.G2.Delta, s.BigInt(new(big.Int))))

	proof := new(groth16.Proof)
	proof.Ar.FromJacobian(&ar)
	proof.Bs.FromJacobian(&bs)

	// Krs = r (β + Σ w B) + Σ w K + Σ h Z + s Ar, since the terms r s δ cancel.
	right.ScalarMul(right, &r)
	scalars := slices.Concat(right, pick(wires, p.free), quotient(solution, &key.Domain))
	krs := p.c.multiExp(scalars, everyCore())
	krs.AddAssign(times(&key.G1.Beta, &r))
	krs.AddAssign(times(&proof.Ar, &s))
	proof.Krs.FromJacobian(&krs)

	knowledge := p.knowledge.multiExp(pick(wires, p.committed), everyCore())
	proof.CommitmentPok.FromJacobian(&knowledge)
	return proof, nil
}

// quotient returns the coefficients of h = (a b - c) / (X^n - 1) in the order of the key's points
// Z, which is bit-reversed. a, b and c interpolate the three sides of the constraints.
func quotient(solution *cs.R1CSSolution, domain *fft.Domain) fr.Vector {
	n := int(domain.Cardinality)
	interpolate := func(side fr.Vector) fr.Vector {
		values := make(fr.Vector, n)
		copy(values, side)
		domain.FFTInverse(values, fft.DIF)
		return values
	}
	a, b, c := interpolate(solution.A), interpolate(solution.B), interpolate(solution.C)

	// On the coset, X^n is the constant g^n. So a b, which is c + (X^n - 1) h, has the same values
	// there as c + (g^n - 1) h, whose degree is below n.
	domain.FFT(a, fft.DIT, fft.OnCoset())
	domain.FFT(b, fft.DIT, fft.OnCoset())
	a.Mul(a, b)
	domain.FFTInverse(a, fft.DIF, fft.OnCoset())

	var divisor fr.Element
	divisor.Exp(domain.FrMultiplicativeGen, big.NewInt(int64(n)))
	divisor.Sub(&divisor, new(fr.One()))
	a.Sub(a, c)
	a.ScalarMul(a, divisor.Inverse(&divisor))
	return a[:n-1]
}

// groups joins the wires that have the same point in a list of the proving key. The circuit's
// products all enter one sum, so about half of a list's points are equal.
type groups struct {
	// wires has the wires of each group, and first the index of its first point in the list.
	wires [][]int
	first []int
}

// groupWires takes a list with a point for each wire that is not absent.
func groupWires(absent []bool, points []bn254.G1Affine) groups {
	var g groups
	seen, next := make(map[bn254.G1Affine]int), 0
	for wire := range absent {
		if absent[wire] {
			continue
		}

		group, ok := seen[points[next]]
		if !ok {
			group = len(g.first)
			seen[points[next]] = group
			g.wires, g.first = append(g.wires, nil), append(g.first, next)
		}
		g.wires[group] = append(g.wires[group], wire)
		next++
	}
	return g
}

// sums returns the sum of each group's values.
func (g groups) sums(values fr.Vector) fr.Vector {
	sums := make(fr.Vector, len(g.wires))
	for i, wires := range g.wires {
		for _, wire := range wires {
			sums[i].Add(&sums[i], &values[wire])
		}
	}
	return sums
}

// pick returns the elements at some indices.
func pick[S ~[]E, E any](list S, indices []int) S {
	picked := make(S, len(indices))
	for i, at := range indices {
		picked[i] = list[at]
	}
	return picked
}

func times(point *bn254.G1Affine, scalar *fr.Element) *bn254.G1Jac {
	product := new(bn254.G1Jac).FromAffine(point)
	return product.ScalarMultiplication(product, scalar.BigInt(new(big.Int)))
}
