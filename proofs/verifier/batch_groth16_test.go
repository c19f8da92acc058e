package verifier_test

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/opening"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
	"github.com/cerberus-host/cerberus/proofs/verifier"
)

// TestBatchGroth16: a batch with the opening that is the default, of tasks whose keys are
// committed. No proof takes the place of another, although all have the same opening.
func TestBatchGroth16(t *testing.T) {
	setup, err := opening.NewDevelopment(t.Context(), 16, nil)
	if err != nil {
		t.Fatal(err)
	}
	compiled := everyStep(t, prooftest.Params(t, 4, 4, 1))
	tasks := make([]*scene, 3)
	for i := range tasks {
		o := identity.Options{CommittedKeys: true, Version: identity.Summed}
		tasks[i] = stage(t, compiled, setup, o, uint64(i))
		tasks[i].Statement = abi.SumDigest([]byte{byte(i)})
	}
	for i, made := range proveBatch(t, tasks) {
		if made.Err != nil {
			t.Fatal(made.Err)
		}
		for k, s := range tasks {
			var want error
			if k != i {
				want = verifier.ErrOpening
			}
			if err := s.verify(made.Proof); !errors.Is(err, want) {
				t.Errorf("the proof of task %d for task %d: error %v", i, k, err)
			}
		}
	}
}
