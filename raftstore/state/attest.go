package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// setSetup changes the proving setup for new tasks.
func (c *call) setSetup(m *raftlogv1.SetSetup) *Error {
	digest, err := parseDigest("digest", m.GetDigest())
	if err != nil {
		return err
	}
	key, err := parseDigest("key_blob", m.GetKeyBlob())
	if err != nil {
		return err
	}
	newest := raftlogv1.SetupKind_SETUP_KIND_CEREMONY
	if c.level >= level.OperatorSetups {
		newest = raftlogv1.SetupKind_SETUP_KIND_OPERATOR
	}
	if m.GetKind() <= raftlogv1.SetupKind_SETUP_KIND_UNSPECIFIED || m.GetKind() > newest {
		return refuse(CodeInvalidArgument, "kind", "kind %d is unknown", m.GetKind())
	}
	setup := Setup{Digest: digest, Kind: SetupKind(m.GetKind()), Key: key}
	// A cluster's first setup comes with the nodes that it begins with.
	first := c.trusted() && (c.setup.IsZero() || c.setup == setup)
	if err := c.need(RoleAdmin); err != nil && !first {
		return err
	}
	// A single node installs its operator's setup, and has no other node to deceive.
	if err := c.needSigned(); err != nil && !first && len(c.nodes) > 1 {
		return err
	}
	if err := c.holdPublic("key_blob", key, BlobSetup); err != nil {
		return err
	}
	if setup == c.setup {
		c.resp.Existing = true
		return nil
	}
	c.note("set_setup", "digest", digest, "kind", setup.Kind)
	c.refer([]abi.Digest{key}, 1)
	if !c.setup.IsZero() {
		c.refer([]abi.Digest{c.setup.Key}, -1)
	}
	c.setup = setup
	c.emit(Event{Kind: EventSetup, Blob: key})
	return nil
}

// awaitProof starts the lease holder's proof deadline on a copied task.
func (c *call) awaitProof(t *Task) {
	a := &t.Attestation
	if a.ByRerun {
		c.awaitRerun(t)
		return
	}
	a.Reported = true
	if !c.isBonded(a.Lease.Node) { // a bonded pool has one deadline for result and proof
		a.Lease.DeadlineMS = c.nowMS + c.policy.ProofDeadlineMS
	}
}

// finishAgain records the result of a rerun of a copied task. The first result stays until the
// proof of another is settled: engines are bit-exact, so different outputs show that one of the two
// runs went wrong, but not which.
func (c *call) finishAgain(t Task, result Result) {
	a := &t.Attestation
	if !slices.Equal(result.Outputs, t.Outputs) {
		a.Rerun = result
		c.totals.Mismatches++
	}
	c.awaitProof(&t)
	c.putTask(t)
	if len(a.Rerun.Outputs) > 0 {
		c.emit(Event{Kind: EventMismatch, Task: t.ID, Brain: t.Brain, Node: a.Lease.Node})
	}
}

// attestTask records a proof. Repeating the same proof under the same lease is not an error.
func (c *call) attestTask(m *raftlogv1.AttestTask) *Error {
	old, err := c.checkLease(m.GetTaskId(), m.GetNode(), m.GetFence())
	if err != nil {
		return err
	}
	bundle, err := parseDigest("bundle_digest", m.GetBundleDigest())
	if err != nil {
		return err
	}
	statement, err := parseDigest("statement_digest", m.GetStatementDigest())
	if err != nil {
		return err
	}
	timings, err := parseTimings(m.GetTimings())
	if err != nil {
		return err
	}
	t := *old
	a := &t.Attestation
	if a.Bundle == bundle && a.Statement == statement && a.Lease.Fence == Index(m.GetFence()) {
		c.resp.Task, c.resp.Brain, c.resp.Existing = t.ID, t.Brain, true
		return nil
	}
	if err := c.checkAwaited(&t, m, bundle); err != nil {
		return err
	}
	if staked, ok := c.bondedMiner(old); ok {
		if err := c.checkClaim(old, staked, m.GetClaim(), staked.claim, bundle, statement); err != nil {
			return err
		}
		if c.nodes[c.blobs[bundle].Owner] == nil { // its owner could revoke it after the payment
			return refuse(CodePermissionDenied, "bundle_digest", "%s belongs to a client", bundle)
		}
		timings = nil
	}
	a.State = AttestProved
	a.Bundle, a.Statement, a.Timings = bundle, statement, timings
	a.Failure = Failure{}
	a.ProvedMS = c.nowMS
	a.Lease.DeadlineMS = c.nowMS + c.verdictMS(&t)
	c.putTask(t)
	c.keepSeat(seatRow{brain: t.Brain}, c.signer)
	return nil
}

// checkAwaited refuses a proof that is not expected, or that cannot be the right one.
func (c *call) checkAwaited(t *Task, m *raftlogv1.AttestTask, bundle abi.Digest) *Error {
	a := &t.Attestation
	switch {
	case a.State < AttestPending:
		return refuse(CodeProofNotAwaited, "task_id", "the attestation of task %s is %s", t.ID,
			a.State)
	case a.Lease.Fence != Index(m.GetFence()):
		return refuse(CodeStaleFence, "fence", "fence %d does not match the proof's fence %d",
			m.GetFence(), a.Lease.Fence)
	case !a.Open():
		return refuse(CodeAttestationEnded, "task_id", "the attestation of task %s is %s", t.ID,
			a.State)
	case !a.Proving():
		return refuse(CodeProofNotAwaited, "task_id", "task %s has no new result or is already proved",
			t.ID)
	case slices.Contains(a.Rejected, bundle):
		return refuse(CodeProofRejected, "bundle_digest", "%s was rejected", bundle)
	}
	setup, err := parseDigest("setup_digest", m.GetSetupDigest())
	if err != nil {
		return err
	}
	if setup != a.Setup.Digest {
		return refuse(CodeSetupMismatch, "setup_digest", "the task's setup is %s", a.Setup.Digest)
	}
	return c.holdWithin("bundle_digest", bundle, BlobBundle, t.Regions)
}

// endAttempt ends an attempt at a proof of a copied task: another run follows if that may help and
// the policy allows it. No miner is marked for it.
func (c *call) endAttempt(t Task, failure Failure, retry bool) {
	t.Attestation.Failure = failure
	if retry && t.Attestation.Attempts < c.proofAttemptsMax(&t) {
		c.runAgain(t)
		return
	}
	c.endAttestation(t, AttestFailed)
}

// runAgain queues a copied task for another run and its proof, or for the proof alone.
func (c *call) runAgain(t Task) {
	a, old := &t.Attestation, t.Attestation
	if !a.Bundle.IsZero() {
		a.Rejected = append(slices.Clone(a.Rejected), a.Bundle)
	}
	t.Attestation = Attestation{
		State: AttestPending, Setup: a.Setup, Attempts: a.Attempts, Rejected: a.Rejected,
		Failure: a.Failure, ByRerun: a.ByRerun,
	}
	t.repromise(&old)
	c.putTask(t)
}

// endAttestation stores a copied task whose attestation has come to its end.
func (c *call) endAttestation(t Task, state AttestState) {
	t.Attestation.State = state
	t.Attestation.EndedMS = c.nowMS
	switch state {
	case AttestSettled:
		c.totals.Settled++
	case AttestRejected:
		c.totals.Rejected++
	case AttestFailed:
		if !t.Cancelled() {
			c.totals.Failed++
		}
	case AttestNone, AttestPending, AttestProved:
	}
	c.putTask(t)
}

// mayCancelProof reports whether a task is one whose proof may be cancelled. A priced task is not,
// because its client would keep the result and get the price back. The proof of a detached or
// deferred one is collected later.
func (s *State) mayCancelProof(t *Task) bool {
	return s.level >= level.CancelledProofs && t.Charge.Price == 0 && !t.Detached && !t.ProofLater
}

// cancelProof ends the pending attestation of a copied task. The result stays and its work is
// booked, because the client may have read it. The prover's record does not change.
func (c *call) cancelProof(t Task) {
	c.noteFor(t.Client, "cancel_task", "task", t.ID)

	t.Attestation.Failure = Failure{Code: FailureCancelled, Message: "the proof was cancelled"}
	c.endAttestation(t, AttestFailed)
}

// expireProof handles the timeout of a rerun, a proof or the verdicts on a copied task that has a
// result.
func (c *call) expireProof(t Task) {
	a := &t.Attestation
	if a.State == AttestProved {
		a.Failure = Failure{Code: FailureDeadline, Message: "too few verdicts came in time"}
		c.endAttestation(t, AttestFailed)
		return
	}
	failure := Failure{Code: FailureDeadline, Message: "the lease of another run expired"}
	if a.Reported {
		failure.Message = "the proof did not come in time"
		c.totals.ProofsExpired++
		c.conduct(a.Lease.Node, func(k *Conduct) { k.ProofsExpired++ })
	}
	if a.Attempts >= c.proofAttemptsMax(&t) {
		failure.Code = FailureAttempts
	}
	c.endAttempt(t, failure, true)
}

// conduct changes the record of an address.
func (c *call) conduct(who abi.Address, change func(*Conduct)) {
	k := Conduct{Address: who}
	old, known := c.conducts[who]
	switch {
	case known:
		k = *old
	case len(c.conducts) >= ConductsMax, c.isBonded(who): // strangers must not fill the table
		return
	}
	change(&k)
	c.conducts[who] = &k
}
