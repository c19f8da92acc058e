package validator_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// TestProofVersion: a miner is paid for a proof that the task's client can check, and not for a
// newer one.
func TestProofVersion(t *testing.T) {
	slowtest.Heavy(t)
	b := newBench(t)
	newest := identity.Versions()[0]
	for _, made := range []identity.Version{newest - 1, newest} {
		with := b.proving
		with.Version = made
		subject := b.about(t, b.prove(t, b.job, with))
		for _, known := range []identity.Version{newest - 1, newest} {
			subject.ProofVersion = known
			got, err := b.validator.Judge(t.Context(), subject)
			if err != nil || got.Accepted != (made <= known) {
				t.Errorf("version %d for a client that knows %d: %+v, %v", made, known, got, err)
			}
		}
	}
}
