package credentialtest

import (
	"crypto/sha256"
	"math/big"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	"github.com/consensys/gnark-crypto/ecc/bn254/kzg"
)

// rows is the size of the circuit's evaluation domain.
const rows = 8192

type (
	point  = bn254.G1Affine
	scalar = fr.Element
)

// simulate draws a proof's commitments and evaluations at random, and opens the commitments to
// those evaluations by dividing by tau. The names are those of the PLONK paper, section 8.3.
func simulate(key [commitments]point, public fr.Vector) []byte {
	var drawn [7]point
	for i := range drawn {
		drawn[i] = times(generator(), random())
	}
	wires, z, t := drawn[:3], drawn[3], drawn[4:]
	a, b, c, s1, s2, zShifted := random(), random(), random(), random(), random(), random()

	var fs transcript
	statement := marshal(key[:]...)
	for _, input := range public {
		statement = append(statement, input.Marshal()...)
	}
	gamma := fs.challenge("gamma", append(statement, marshal(wires...)...))
	beta := fs.challenge("beta", nil)
	alpha := fs.challenge("alpha", marshal(z))
	zeta := fs.challenge("zeta", marshal(t...))

	domain := fft.NewDomain(rows, fft.WithoutPrecompute())
	one, k := fr.One(), domain.FrMultiplicativeGen
	vanishing := sub(power(zeta, rows), one)
	lagrange := func(i int) scalar {
		omega := power(domain.Generator, i)
		return mul(omega, vanishing, domain.CardinalityInv, inverse(sub(zeta, omega)))
	}
	term := func(wire, position scalar) scalar { return add(wire, mul(beta, position), gamma) }
	first := mul(alpha, alpha, lagrange(0))
	permuted := mul(alpha, term(a, s1), term(b, s2), zShifted)
	r := sub(first, mul(permuted, add(c, gamma)))
	for i, input := range public {
		r = sub(r, mul(input, lagrange(i)))
	}
	identity := mul(alpha, term(a, zeta), term(b, mul(k, zeta)), term(c, mul(k, k, zeta)))
	minus, shift := sub(scalar{}, vanishing), power(zeta, rows+2)
	linearized := key[7]
	for _, p := range []point{
		times(key[3], a), times(key[4], b), times(key[5], mul(a, b)), times(key[6], c),
		times(key[2], mul(permuted, beta)), times(z, sub(first, identity)), times(t[0], minus),
		times(t[1], mul(minus, shift)), times(t[2], mul(minus, shift, shift)),
	} {
		linearized.Add(&linearized, &p)
	}

	values := []scalar{r, a, b, c, s1, s2}
	folded, digest, _ := kzg.FoldProof( // fails only for lists of different lengths
		[]point{linearized, wires[0], wires[1], wires[2], key[0], key[1]},
		&kzg.BatchOpeningProof{ClaimedValues: values}, zeta, sha256.New(), zShifted.Marshal())
	var proof []byte
	for _, p := range append(drawn[:], open(digest, zeta, folded.ClaimedValue),
		open(z, mul(zeta, domain.Generator), zShifted)) {
		compressed := p.Bytes()
		proof = append(proof, compressed[:]...)
	}
	for _, v := range append(values, zShifted) {
		proof = append(proof, v.Marshal()...)
	}
	return proof
}

// open returns the KZG proof that a commitment has a value at x.
func open(commitment point, x, value scalar) point {
	claimed := times(generator(), value)
	return times(*commitment.Sub(&commitment, &claimed), inverse(sub(tau(), x)))
}

// transcript derives challenges as gnark's Fiat-Shamir transcript does.
type transcript struct{ previous []byte }

func (t *transcript) challenge(name string, data []byte) scalar {
	sum := sha256.Sum256(append(append([]byte(name), t.previous...), data...))
	t.previous = sum[:]
	return *new(scalar).SetBytes(sum[:])
}

func marshal(points ...point) []byte {
	var b []byte
	for _, p := range points {
		b = append(b, p.Marshal()...)
	}
	return b
}

func generator() point {
	_, _, g, _ := bn254.Generators() //nolint:dogsled // the others are not needed
	return g
}

func times(p point, s scalar) point { return *p.ScalarMultiplication(&p, s.BigInt(new(big.Int))) }
func random() scalar                { return *new(scalar).MustSetRandom() }
func inverse(x scalar) scalar       { return *x.Inverse(&x) }
func sub(x, y scalar) scalar        { return *x.Sub(&x, &y) }
func power(x scalar, n int) scalar  { return *x.Exp(x, big.NewInt(int64(n))) }

func add(x scalar, terms ...scalar) scalar {
	for _, y := range terms {
		x.Add(&x, &y)
	}
	return x
}

func mul(x scalar, factors ...scalar) scalar {
	for _, y := range factors {
		x.Mul(&x, &y)
	}
	return x
}
