package state

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/pool"
)

// snapshotReruns is the first snapshot version with attestations by rerun.
const snapshotReruns = snapshotClustered + level.Reruns

// awaitRerun submits the reported outputs of a copied task to the validators. The outputs take the
// place of a proof, so the attestation goes straight to [AttestProved].
func (c *call) awaitRerun(t *Task) {
	a := &t.Attestation
	a.State, a.Reported, a.Failure = AttestProved, true, Failure{}
	a.Statement, a.Bundle = t.rerunDigests()
	a.ProvedMS = c.nowMS
	a.Lease.DeadlineMS = c.nowMS + c.verdictMS(t)
}

// refuted reports whether a rerun has shown the task's outputs to be wrong, and no later run has
// replaced them.
func (a *Attestation) refuted() bool {
	return a.ByRerun && len(a.Rejected) > 0 && a.State != AttestSettled
}

// rerunDigests returns the two digests that validators sign about the latest run of a task. The
// statement says that the Plan turns the task's inputs into the reported outputs. The second digest
// also names the lease, so that a verdict on one run does not count for the next.
func (t *Task) rerunDigests() (statement, run abi.Digest) {
	statement = t.job().Result(namedDigests(t.Proven().Outputs))
	lease := t.Attestation.Lease
	return statement, pool.Run(statement, lease.Node, uint64(lease.Fence))
}

// checkByRerun returns ErrSnapshot if an attestation by rerun awaits a proof, or if its digests are
// not those of the task's outputs.
func checkByRerun(t *Task) error {
	a := &t.Attestation
	if !a.ByRerun {
		return nil
	}
	statement, run := t.rerunDigests()
	if t.ProofLater || a.Reported && (a.Statement != statement || a.Bundle != run) {
		return broken("task %s has an invalid attestation by rerun", t.ID)
	}
	return nil
}
