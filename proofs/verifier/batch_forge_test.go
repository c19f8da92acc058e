package verifier_test

import (
	"bytes"
	"errors"
	"math/big"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
	"github.com/cerberus-host/cerberus/proofs/verifier"
)

// TestForgeNeighbours: whatever a proof says of its batch, its place included, cannot be something
// else. Points are on the curve: those that are not would lead anywhere.
func TestForgeNeighbours(t *testing.T) {
	tasks := batchOf(t, 3, identity.Options{})
	proof := proveBatch(t, tasks)[2].Proof
	s, sh := tasks[2], tasks[2].Shape(t)
	try := func(name string, change func(b *protocol.Place), want error) {
		p, err := protocol.Decode(sh, proof)
		if err != nil {
			t.Fatal(err)
		}
		change(&p.Place)
		data, err := p.Encode(sh)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if err := s.verify(data); !errors.Is(err, want) {
			t.Errorf("%s: error %v", name, err)
		}
	}
	try("nothing", func(*protocol.Place) {}, nil)
	for name, change := range map[string]func(b *protocol.Place){
		"another place":        func(b *protocol.Place) { b.Leaf = 3 },
		"that of a task":       func(b *protocol.Place) { b.Leaf = 0 },
		"first path":           func(b *protocol.Place) { b.Paths[0][1][5] ^= 1 },
		"last path":            func(b *protocol.Place) { b.Paths[len(b.Paths)-1][0][5] ^= 1 },
		"paths in disorder":    func(b *protocol.Place) { slices.Reverse(b.Paths) },
		"levels in disorder":   func(b *protocol.Place) { slices.Reverse(b.Paths[2]) },
		"products in disorder": func(b *protocol.Place) { slices.Reverse(b.Products) },
		"another mask":         func(b *protocol.Place) { b.Products[0].S.SetOne() },
		"another product":      func(b *protocol.Place) { b.Products[2].S.SetOne() },
		"another point":        func(b *protocol.Place) { b.Products[2].C = b.Products[0].C },
		"as if alone": func(b *protocol.Place) {
			*b = protocol.Place{Paths: make([][][32]byte, len(b.Paths)), Products: b.Products[:1]}
		},
		"a level more": func(b *protocol.Place) {
			b.Depth, b.Products = b.Depth+1, append(b.Products, protocol.Product{})
			for i := range b.Paths {
				b.Paths[i] = append(b.Paths[i], [32]byte{})
			}
		},
	} {
		try(name, change, verifier.ErrOpening)
	}
	for name, change := range map[string]func(b *protocol.Place){
		"off the curve":      func(b *protocol.Place) { b.Products[2].C.Y.SetOne() },
		"of order two":       func(b *protocol.Place) { b.Products[2].C.Y.SetZero() },
		"of order three":     func(b *protocol.Place) { b.Products[2].C.X.SetZero() },
		"mask off the curve": func(b *protocol.Place) { b.Products[0].C.X.SetZero() },
	} {
		try(name, change, protocol.ErrEncoding)
	}
}

// TestForgeAlone: a proof of version 1 is none of version 2, and the reverse, whatever form it has.
func TestForgeAlone(t *testing.T) {
	s := rescaledScene(t)
	batched := *s
	var err error
	batched.System, err = identity.Build(s.System.Plan, identity.Options{Version: identity.Batched})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ made, claimed *scene }{{s, &batched}, {&batched, s}} {
		proof := c.made.prove(t, forgery{})
		if err := c.claimed.verify(proof); !errors.Is(err, protocol.ErrEncoding) {
			t.Errorf("as it is: error %v", err)
		}
		p, err := protocol.Decode(c.made.Shape(t), proof)
		if err != nil {
			t.Fatal(err)
		}
		sh := c.claimed.Shape(t)
		if p.Place = (protocol.Place{}); sh.Batched() {
			p.Place.Paths = make([][][32]byte, sh.Common())
			p.Place.Products = make([]protocol.Product, 1)
		}
		// Version 2 has fewer quotients.
		p.Quotients = append(p.Quotients, p.Quotients...)[:len(sh.Quotients)]
		p.Projections = make([][protocol.Rows]protocol.Row, len(sh.Projected()))
		if proof, err = p.Encode(sh); err != nil {
			t.Fatal(err)
		}
		if err := c.claimed.verify(proof); !errors.Is(err, verifier.ErrOpening) {
			t.Errorf("in the other's form: error %v", err)
		}
	}
}

// TestForgeWeight: a forger who knew the weight before could choose a claim whose sum with a false
// one is true: with infinity for the vector of the false one, or with a point for any other
// vector. This one hopes for the weight that another claim would have.
func TestForgeWeight(t *testing.T) {
	s := rescaledScene(t)
	var err error
	s.System, err = identity.Build(s.System.Plan, identity.Options{Version: identity.Batched})
	if err != nil {
		t.Fatal(err)
	}
	limb := s.Public.Outputs[0].C[0].Limbs[0]
	limb[0] = (limb[0] + 1) % s.System.Prime(0)
	for name, vector := range map[string]func(own []fr.Element) []fr.Element{
		"infinity with a product": func(own []fr.Element) []fr.Element { return own },
		"a point for a guessed weight": func(own []fr.Element) []fr.Element {
			other := slices.Clone(own)
			other[3].SetUint64(77)
			return other
		},
	} {
		r, err := newReference(s, forgery{})
		if err != nil {
			t.Fatal(err)
		}
		r.reduce()
		own := r.claim.sum()
		wanted := plainClaim{public: r.claim.public, vector: vector(r.claim.vector)}
		wanted.point = r.commitOne(wanted.vector)
		wanted.product = product([][]fr.Element{wanted.public}, [][]fr.Element{wanted.vector})
		_, guess := protocol.JoinProducts(r.session.Last(), 0, &own, &protocol.Product{})
		forged := difference(wanted.sum(), own, guess)
		if forged.C.IsInfinity() != (name == "infinity with a product") || forged.S.IsZero() {
			t.Fatalf("%s: not the claim that it should be", name)
		}
		r.proof.Place = protocol.Place{
			Paths: make([][][32]byte, r.shape.Common()), Products: []protocol.Product{forged},
		}
		r.proof.Opening = wanted.opening()
		proof, err := r.encode()
		if err != nil {
			t.Fatal(err)
		}
		if err := s.verify(proof); !errors.Is(err, verifier.ErrOpening) {
			t.Errorf("%s: error %v", name, err)
		}
	}
}

// difference returns the claim that, times the weight, leads from one to the other.
func difference(to, from protocol.Product, weight fr.Element) (out protocol.Product) {
	var inverse fr.Element
	inverse.Inverse(&weight)
	out.S.Sub(&to.S, &from.S).Mul(&out.S, &inverse)
	var point bn254.G1Affine
	point.Sub(&to.C, &from.C)
	out.C.ScalarMultiplication(&point, inverse.BigInt(new(big.Int)))
	return out
}

// TestNeighboursSeeNothing: what a task claims is in nobody's proof: others get it only after its
// mask was added.
func TestNeighboursSeeNothing(t *testing.T) {
	tasks := batchOf(t, 2, identity.Options{})
	results := proveBatch(t, tasks)
	plain := references(t, tasks)
	if _, err := proveTogether(plain, 0); err != nil {
		t.Fatal(err)
	}
	for i, r := range plain {
		point, value := r.claim.point.RawBytes(), r.claim.product.Bytes()
		for k, made := range results {
			if bytes.Contains(made.Proof, point[:]) || bytes.Contains(made.Proof, value[:]) {
				t.Errorf("the claim of task %d is in the proof of task %d", i, k)
			}
		}
	}
}

// TestBatchReport: a larger batch leaves fewer bits.
func TestBatchReport(t *testing.T) {
	tasks := batchOf(t, 3, identity.Options{})
	for count, want := range map[int]struct{ tasks, bits int }{1: {1, 128 - 4}, 3: {4, 126 - 4}} {
		report, err := verifier.Verify(t.Context(), tasks[0].request(),
			proveBatch(t, tasks[:count])[0].Proof)
		if err != nil {
			t.Fatal(err)
		}
		if report.BatchTasks != want.tasks || report.StatisticalBits != want.bits {
			t.Errorf("%d tasks: %d bits of %+v", count, report.StatisticalBits, report)
		}
	}
}
