package secagg

import (
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
)

// A choiceProof shows that a committed vector x has one 1 in each table and 0 elsewhere. It is the
// proof for bits of Bootle, Cerulli, Chaidos, Ghadafi, Groth and Petit (ESORICS 2015), with a
// hashed challenge.
//
// The prover commits to a random vector a whose cells add up to 0 in each table, and answers the
// challenge e with f = e·x + a. Then, in each cell,
//
//	f·(e − f) = e²·x·(1 − x) + e·a·(1 − 2x) − a².
//
// The prover has committed only to the linear and the constant term, so x·(1 − x) must be 0. The
// cells of f add up to e in a table only if those of x add up to 1.
type choiceProof struct {
	offset, linear, constant point
	response                 fr.Vector
	// blinding is that of the commitment e·linear + constant.
	blinding fr.Element
}

func (p *choiceProof) append(b []byte) []byte {
	b = appendPoints(b, p.offset, p.linear, p.constant)
	return AppendVector(AppendVector(b, p.response), fr.Vector{p.blinding})
}

func (r *reader) choiceProof(width int) *choiceProof {
	return &choiceProof{r.point(), r.point(), r.point(), r.vector(width), r.vector(1)[0]}
}

// challenge covers the study, which fixes the tables, the contributor, and all commitments.
func (s *Scheme) challenge(by abi.Address, commitment point, p *choiceProof) fr.Element {
	points := appendPoints(nil, commitment, p.offset, p.linear, p.constant)
	seed := abi.LabelledDigest("cerberus study choice v1", s.study[:], by[:], points)
	return expand(seed[:], 1)[0]
}

func (s *Scheme) prove(by abi.Address, commitment point, x fr.Vector) *choiceProof {
	// Element 0 of each vector stays random: it is the blinding.
	a, linear, constant := random(len(x)), random(len(x)), random(len(x))
	at := 1
	for _, cells := range s.Tables {
		others := a[at+1 : at+cells]
		sum := others.Sum()
		a[at].Neg(&sum)
		at += cells
	}
	var t fr.Element
	for i := 1; i < len(x); i++ {
		linear[i].Sub(&a[i], t.Double(t.Mul(&a[i], &x[i])))
		constant[i].Neg(t.Square(&a[i]))
	}
	p := &choiceProof{offset: s.commit(a), linear: s.commit(linear), constant: s.commit(constant)}
	e := s.challenge(by, commitment, p)
	p.response = make(fr.Vector, len(x))
	for i := range x {
		p.response[i].Add(t.Mul(&e, &x[i]), &a[i])
	}
	p.blinding.Add(t.Mul(&e, &linear[0]), &constant[0])
	return p
}

// choiceClaims checks the sums of the tables, and returns the claims that complete the proof.
func (s *Scheme) choiceClaims(by abi.Address, commitment point, p *choiceProof) ([]claim, error) {
	e := s.challenge(by, commitment, p)
	at := 1
	for _, cells := range s.Tables {
		table := p.response[at : at+cells]
		if table.Sum() != e {
			return nil, ErrChoice
		}
		at += cells
	}
	products := make(fr.Vector, len(p.response))
	products[0] = p.blinding
	var t fr.Element
	for i := 1; i < len(products); i++ {
		products[i].Mul(&p.response[i], t.Sub(&e, &p.response[i]))
	}
	factors := fr.Vector{e, fr.One()}
	return []claim{
		{[]point{commitment, p.offset}, factors, p.response, ErrChoice},
		{[]point{p.linear, p.constant}, factors, products, ErrChoice},
	}, nil
}
