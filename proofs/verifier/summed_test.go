package verifier_test

import (
	"math/big"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
	"github.com/cerberus-host/cerberus/proofs/verifier"
)

// TestForgeSum: a forger changes an output, and sends the projections of the nearest quotients,
// which are small. After delta it repairs L, so that the identities hold at gamma. Only the claim
// on the projection of L stands in the way.
func TestForgeSum(t *testing.T) {
	s := smallScene(t, identity.Options{Version: identity.Summed})
	repair := forgery{
		exactSum: true,
		claims: func(r *reference, values []fr.Element) {
			if x := r.residual(values); !x.IsZero() {
				t.Error("the repaired sum does not satisfy the identities at gamma")
			}
		},
	}
	if err := s.verify(s.prove(t, repair)); err != nil {
		t.Fatalf("an honest run needs no repair: %v", err)
	}

	s.lie(0, 0, 1)
	s.refused(t, "a repaired sum", repair, verifier.ErrOpening)
}

// TestForgeLargeQuotient: an error in an output makes its exact quotient enormous. Projections are
// all that limits a quotient without a commitment.
func TestForgeLargeQuotient(t *testing.T) {
	s := smallScene(t, identity.Options{Version: identity.Summed})
	for _, at := range []int{s.System.Quotients, len(s.System.Polys) - 1} {
		oversized := func(r *reference, rows [][protocol.Rows]protocol.Row) {
			// Every entry is within the encoding's width, and only their norm is too large.
			entry := big.NewInt(s.System.Polys[at].Bound)
			row, _ := protocol.RowOf(entry.Mul(entry, big.NewInt(int64(r.shape.Degree))))
			for i := range protocol.Rows {
				rows[at-s.System.Wires][i] = row
			}
		}
		s.refused(t, "an oversized projection", forgery{rows: oversized}, verifier.ErrProjection)
	}
}

// TestSummedChallenges: each message that fixes the quotients precedes the challenge that tests it.
func TestSummedChallenges(t *testing.T) {
	s := smallScene(t, identity.Options{Version: identity.Summed})
	run := func(f forgery) *reference {
		r, err := newReference(s, f)
		if err != nil {
			t.Fatal(err)
		}
		r.reduce()
		return r
	}
	honest := run(forgery{})

	wire := run(forgery{wires: func(r *reference) { r.add(s.System.Wires, 5, 1) }})
	if wire.matrix.Powers(honest.ch.Rho)[0] == honest.matrix.Powers(honest.ch.Rho)[0] {
		t.Error("the matrix does not depend on a wire")
	}

	projection := run(forgery{rows: func(_ *reference, rows [][protocol.Rows]protocol.Row) {
		rows[len(rows)-1][0].Lo ^= 1
	}})
	if projection.ch.Delta == honest.ch.Delta {
		t.Error("delta does not depend on the projection of a quotient")
	}

	sum := run(forgery{h: func(h [][]fr.Element) { h[len(h)-1][0].SetOne() }})
	if sum.ch.Delta != honest.ch.Delta || sum.ch.Gamma == honest.ch.Gamma {
		t.Error("gamma does not depend on L, or delta does")
	}
}
