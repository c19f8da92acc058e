package secagg

import (
	"bytes"
	"math/big"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
)

// withProof replaces the proof of a contribution.
func withProof(c Contribution, p *choiceProof) Contribution {
	proof := p.append(nil)
	c.Data = slices.Concat(c.Data[:len(c.Data)-len(proof)], proof)
	return c
}

func TestOneChoiceInEachTable(t *testing.T) {
	s := newStage(5, 3, 2)
	for name, c := range map[string]struct {
		values []int64
		want   error
	}{
		"first cells":        {[]int64{1, 0, 0, 1, 0}, nil},
		"last cells":         {[]int64{0, 0, 1, 0, 1}, nil},
		"three choices":      {[]int64{1, 1, 1, 1, 0}, ErrChoice},
		"500 and -499 votes": {[]int64{500, -499, 0, 1, 0}, ErrChoice},
		"2 and -1 votes":     {[]int64{1, 0, 0, -1, 2}, ErrChoice},
		"no choice":          {[]int64{1, 0, 0, 0, 0}, ErrChoice},
		"a choice moved":     {[]int64{1, 1, 0, 0, 0}, ErrChoice},
	} {
		t.Run(name, func(t *testing.T) {
			s.wantRefusals(t, 1, []Contribution{s.contribute(1, c.values...)}, c.want)
		})
	}
}

func TestProofAboutAnotherVector(t *testing.T) {
	s := newStage(2, 2)
	c := s.contribute(1, 500, -499)
	x := s.blinded(c)
	p := s.prove(c.Contributor, s.commit(x), slices.Concat(x[:1], numbers(1, 0)))
	s.wantRefusals(t, 0, []Contribution{withProof(c, p)}, ErrChoice)
}

// A prover who knows the challenge can compute the commitment that makes a false proof pass.
func TestKnownChallenge(t *testing.T) {
	s := newStage(2, 2)
	c := s.contribute(1, 500, -499)
	commitment := s.commit(s.blinded(c))
	p := must(s.aggregator(0).open(c)).proof
	bits := must(s.choiceClaims(c.Contributor, commitment, p))[1]
	products := s.commit(bits.vector)
	p.constant.ScalarMultiplication(&p.linear, bits.factors[0].BigInt(new(big.Int)))
	p.constant.Sub(&products, &p.constant)
	if bits.points[1] = p.constant; !s.hold([]claim{bits}) {
		t.Fatal("the forgery fails even for the old challenge")
	}
	s.wantRefusals(t, 0, []Contribution{withProof(c, p)}, ErrChoice)
}

func TestChallengeCoversTheStatement(t *testing.T) {
	s := newStage(2, 2)
	var zero point
	other := s.basis()[0]
	base := s.challenge(abi.Address{}, zero, &choiceProof{})
	for name, e := range map[string]fr.Element{
		"study":       New(abi.Digest{2}, s.Shape).challenge(abi.Address{}, zero, &choiceProof{}),
		"contributor": s.challenge(abi.Address{1}, zero, &choiceProof{}),
		"commitment":  s.challenge(abi.Address{}, other, &choiceProof{}),
		"offset":      s.challenge(abi.Address{}, zero, &choiceProof{offset: other}),
		"linear":      s.challenge(abi.Address{}, zero, &choiceProof{linear: other}),
		"constant":    s.challenge(abi.Address{}, zero, &choiceProof{constant: other}),
	} {
		if e == base {
			t.Errorf("the challenge ignores the %s", name)
		}
	}
}

// For a guess of x, the response gives the offset. If a commitment of the proof had no blinding,
// recomputing it would confirm the guess.
func TestProofHidesTheChoice(t *testing.T) {
	s := newStage(2, 2)
	c := s.contribute(1, 1, 0)
	x, p := s.blinded(c), must(s.aggregator(0).open(c)).proof
	e := s.challenge(c.Contributor, s.commit(x), p)
	a, linear, constant := s.NewSum(), s.NewSum(), s.NewSum()
	var tmp fr.Element
	for i := 1; i < len(x); i++ {
		if a[i].Sub(&p.response[i], tmp.Mul(&e, &x[i])).IsZero() {
			t.Errorf("cell %d has no offset", i)
		}
		linear[i].Sub(&a[i], tmp.Double(tmp.Mul(&a[i], &x[i])))
		constant[i].Neg(tmp.Square(&a[i]))
	}
	for _, v := range []fr.Vector{a, linear, constant} {
		if bytes.Contains(c.Data, appendPoints(nil, s.commit(v))) {
			t.Errorf("the commitment to %v has no blinding", v)
		}
	}
}
