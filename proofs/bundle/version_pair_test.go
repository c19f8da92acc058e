package bundle_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	proofs "github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
	"github.com/cerberus-host/cerberus/proofs/verifier"
)

// pretend makes the bytes of a proof begin like one of another version.
func pretend(t testing.TB, proof []byte, from, to proofs.Version) []byte {
	t.Helper()
	begin := func(v proofs.Version) []byte { return fmt.Appendf(nil, "cerberus proof %d\n", v) }
	if !bytes.HasPrefix(proof, begin(from)) {
		t.Fatalf("a proof of version %d begins with %q", from, proof[:20])
	}
	return bytes.Replace(proof, begin(from), begin(to), 1)
}

// eachPair calls f for the newest version and the one before, in both orders.
func eachPair(t *testing.T, f func(t *testing.T, made, claimed proofs.Version)) {
	t.Helper()
	newest := bundle.NewestVersion()
	for _, pair := range [][2]proofs.Version{{newest, newest - 1}, {newest - 1, newest}} {
		t.Run(fmt.Sprintf("%d as %d", pair[0], pair[1]), func(t *testing.T) {
			f(t, pair[0], pair[1])
		})
	}
}

// TestVersionsSideBySide: one program checks each version by its own rules.
func TestVersionsSideBySide(t *testing.T) {
	for _, v := range proofs.Versions() {
		r := newTaskOf(t, v, func(*attest.Statement) {})
		if got := r.bundle.Statement.Protocol; got != v.String() {
			t.Errorf("a proof of version %d is stated as %s", v, got)
		}
		if err := r.verify(r.copied(t)); err != nil {
			t.Errorf("version %d: %v", v, err)
		}
	}
}

// TestForgeVersion: a statement that names another version than its proof is false, also if the
// node proved that very statement and made the proof's first line fit.
func TestForgeVersion(t *testing.T) {
	eachPair(t, func(t *testing.T, made, claimed proofs.Version) {
		// Counters and commitments are those of the claimed version, so that they are not in the way.
		other := newTaskOf(t, claimed, func(*attest.Statement) {})
		r := newTaskOf(t, made, func(s *attest.Statement) {
			s.Protocol, s.Counters = claimed.String(), other.bundle.Statement.Counters
		})
		r.materials.KeyCommitments = other.materials.KeyCommitments
		b := r.copied(t)
		b.Statement.KeyCommitments = r.materials.KeyCommitments.Digest()
		r.sign(b)
		if err := r.verify(b); !errors.Is(err, protocol.ErrEncoding) {
			t.Errorf("as it is: error %v", err)
		}
		b.Proof = pretend(t, b.Proof, made, claimed)
		if err := r.verify(b); !errors.Is(err, bundle.ErrProof) {
			t.Errorf("with another first line: error %v", err)
		}
	})
}

// TestForgeTranscriptVersion: two versions differ in more than the statement.
func TestForgeTranscriptVersion(t *testing.T) {
	eachPair(t, func(t *testing.T, made, claimed proofs.Version) {
		r := newTaskUnder(t, samplePlan(t, tinyParams(t, 2, 1)), prooftest.Clear(t, openingSize),
			proofs.Options{Version: made}, func(*attest.Statement) {})
		check := func(v proofs.Version, proof []byte) error {
			system, err := proofs.Build(r.materials.Compiled.Plan, proofs.Options{Version: v})
			if err != nil {
				t.Fatal(err)
			}
			_, err = verifier.Verify(t.Context(), verifier.Request{
				System: system, Statement: r.bundle.Statement.Digest(), Public: r.public,
				Setup: r.materials.Setup,
			}, proof)
			return err
		}
		if err := check(made, r.bundle.Proof); err != nil {
			t.Fatal(err)
		}
		err := check(claimed, pretend(t, r.bundle.Proof, made, claimed))
		if !errors.Is(err, verifier.ErrOpening) && !errors.Is(err, protocol.ErrEncoding) {
			t.Errorf("error %v", err)
		}
	})
}

// TestForgeKeysVersion: key commitments stand in proofs of their own version alone, and it is the
// node's fault if they do not fit.
func TestForgeKeysVersion(t *testing.T) {
	eachPair(t, func(t *testing.T, made, claimed proofs.Version) {
		r := newTaskOf(t, made, func(*attest.Statement) {})
		other := newTaskOf(t, claimed, func(*attest.Statement) {}).materials.KeyCommitments
		if other.Digest() == r.materials.KeyCommitments.Digest() {
			t.Fatal("both versions have the same commitments")
		}
		r.materials.KeyCommitments = other
		b := r.copied(t)
		b.Statement.KeyCommitments = other.Digest()
		r.sign(b)
		if err := r.verify(b); bundle.Reason(err) != "statement" {
			t.Errorf("error %v", err)
		}
	})
}
