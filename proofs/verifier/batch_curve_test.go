package verifier_test

import (
	"errors"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
)

// TestForgeOffCurve makes a whole forgery. Points (x, 0) and (0, y) have the orders two and three
// on other curves, so their weights can be guessed. One takes the commitment of a false claim away,
// two more add up to that of any vector. Only the decoder stands against it.
func TestForgeOffCurve(t *testing.T) {
	s := sharingScene(t)
	s.lie(0, 0, 1)
	r, err := newReference(s, forgery{})
	if err != nil {
		t.Fatal(err)
	}
	place := &r.proof.Place
	place.Depth, place.Leaf, place.Products = 2, 0, make([]protocol.Product, 3)
	for range r.shape.Common() {
		place.Paths = append(place.Paths, make([][32]byte, place.Depth))
	}
	r.session = protocol.NewBatchSession(r.shape, s.Statement, s.Setup.Verifier().Digest(),
		place.Depth, place.Meet())
	r.reduce()
	own, last := r.claim.sum(), r.session.Last()
	rest := own
	for try := uint64(0); !rest.C.IsInfinity(); try++ {
		place.Products[0] = protocol.Product{C: bn254.G1Affine{X: own.C.X}, S: fr.NewElement(try)}
		rest, _ = protocol.JoinProducts(last, 0, &own, &place.Products[0])
	}
	for try := uint64(0); r.proof.Opening == nil; try++ {
		wanted := r.anyWithProduct(rest.S, try)
		place.Products[1].C, place.Products[2].C = smallOrders(wanted.point)
		if place.Root(own, last) == wanted.sum() {
			r.proof.Opening = wanted.opening()
		}
	}
	root := place.Root(own, last)
	if err := s.Setup.Verifier().Verify(root.C, r.claim.public, root.S, r.proof.Opening); err != nil {
		t.Fatalf("it is no forgery: %v", err)
	}
	proof, err := r.encode()
	if err == nil {
		err = s.verify(proof)
	}
	if !errors.Is(err, protocol.ErrEncoding) {
		t.Errorf("error %v", err)
	}
}

// anyWithProduct returns a true claim with that product, about a vector that begins with a number.
func (r *reference) anyWithProduct(product fr.Element, first uint64) plainClaim {
	y, w := r.claim.public, make([]fr.Element, r.shape.Size)
	w[0].SetUint64(first)
	w[1].Mul(&w[0], &y[0]).Sub(&product, &w[1]).Div(&w[1], &y[1])
	return plainClaim{public: y, vector: w, point: r.commitOne(w), product: product}
}

// smallOrders returns (a, 0) and (0, b) whose sum is a point, if Cardano's formula finds the slope
// m of the line through them: m^3 = 2xm + y.
func smallOrders(sum bn254.G1Affine) (two, three bn254.G1Affine) {
	var third, half, u, m fp.Element
	third.Double(&sum.X).Div(&third, new(fp.NewElement(3)))
	half.Div(&sum.Y, new(fp.NewElement(2)))
	u.Square(&third).Mul(&u, &third).Sub(m.Square(&half), &u)
	if u.Sqrt(&u) == nil || u.Cbrt(u.Add(&u, &half)) == nil {
		return two, three
	}
	m.Div(&third, &u).Add(&m, &u)
	two.X.Square(&m).Sub(&two.X, &sum.X)
	three.Y.Mul(&m, &two.X).Neg(&three.Y)
	return two, three
}
