package verifier_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
	"github.com/cerberus-host/cerberus/proofs/prover"
)

// batchOf returns tasks of one Plan.
func batchOf(t testing.TB, count int, o identity.Options) []*scene {
	t.Helper()
	o.Version = max(o.Version, identity.Batched)
	params, setup := prooftest.Params(t, 4, 4, 1), prooftest.Clear(t, 16)
	out := make([]*scene, count)
	for i := range out {
		out[i] = stage(t, everyStep(t, params), setup, o, uint64(i))
		out[i].Statement = abi.SumDigest([]byte{byte(i)})
	}
	return out
}

// proveBatch makes the proofs of tasks with the prover that nodes use.
func proveBatch(t testing.TB, tasks []*scene) []prover.Result {
	t.Helper()
	p, err := prover.New(prover.Config{Setup: tasks[0].Setup, Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	b := p.NewBatch(t.Context())
	for _, s := range tasks {
		if _, err := b.Add(prover.Request{
			System: s.System, Statement: s.Statement, Public: s.Public, Witness: s.Witness,
			Keys: s.Keys,
		}); err != nil {
			t.Fatal(err)
		}
	}
	return b.Prove()
}

// references returns the plain provers of tasks.
func references(t testing.TB, tasks []*scene) []*reference {
	t.Helper()
	out := make([]*reference, len(tasks))
	for i, s := range tasks {
		var err error
		if out[i], err = newReference(s, forgery{}); err != nil {
			t.Fatal(err)
		}
	}
	return out
}

// TestBatchReference: the prover with big integers and recursive trees makes the same proofs, to
// the last byte: for a task alone, and for three, of which one fails.
func TestBatchReference(t *testing.T) {
	for _, version := range []identity.Version{identity.Batched, identity.Summed} {
		t.Run(version.String(), func(t *testing.T) {
			matchBatchReference(t, batchOf(t, 3, identity.Options{Version: version}))
		})
	}
}

func matchBatchReference(t *testing.T, tasks []*scene) {
	t.Helper()
	for _, count := range []int{1, 3} {
		some := tasks[:count]
		if count == 3 {
			limb := some[1].Public.Outputs[0].C[0].Limbs[0]
			limb[0] = (limb[0] + 1) % some[1].System.Prime(0)
		}
		for i, made := range proveBatch(t, some) {
			if count == 3 && i == 1 {
				if !errors.Is(made.Err, identity.ErrWitness) || made.Proof != nil {
					t.Errorf("the false task: error %v", made.Err)
				}
				continue
			}
			if made.Err != nil {
				t.Fatal(made.Err)
			}
			if err := some[i].verify(made.Proof); err != nil {
				t.Errorf("task %d of %d: %v", i, count, err)
			}
			plain := references(t, some)
			if count == 3 {
				plain[1] = nil
			}
			want, err := proveTogether(plain, i)
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(made.Proof, want) {
				t.Errorf("task %d of %d: the reference proof differs", i, count)
			}
		}
	}
}

// TestForgeInBatch repeats the forgeries with a task that is the left or the right child of an
// honest neighbour, in each version that has batches.
func TestForgeInBatch(t *testing.T) {
	defer func() { batchPlace, batchVersion = -1, identity.Batched }()
	forgeries := map[string]func(*testing.T){
		"large wire": TestForgeLargeWire, "encodings": TestRefuseEncodings,
	}
	if slowtest.Asked() {
		maps.Copy(forgeries, map[string]func(*testing.T){
			"output": TestForgeOutputCoefficient, "wires": TestForgeWires, "plan": TestForgePlan,
			"extended": TestForgeExtended, "late wires": TestForgeLateWires,
			"proof":     TestForgeProof,
			"quotients": TestForgeQuotients, "claims": TestForgeClaims, "replay": TestReplay,
			"cancelling": TestForgeCancelling, "slack": TestRemainderSlack, "bound": TestForgeBound,
			"publics": TestForgePublics, "committed keys": TestForgeCommittedKeys,
			"flips": TestRefuseFlips, "shared quotient": TestForgeSharedQuotient,
			"linear rows": TestForgeLinearRows, "sum": TestForgeSum,
		})
	}
	for _, batchVersion = range []identity.Version{identity.Batched, identity.Summed} {
		for place, side := range []string{"left", "right"} {
			batchPlace = place
			for name, forge := range forgeries {
				t.Run(fmt.Sprintf("version %d %s %s", batchVersion, side, name), forge)
			}
		}
	}
}
