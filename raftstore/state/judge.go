package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// judgeTask records a verdict. A late verdict is refused. A verdict on a proof that was never up
// for judgement is refused and counted.
func (c *call) judgeTask(m *raftlogv1.JudgeTask) *Error {
	validator, err := parseAddress("validator", m.GetValidator())
	if err != nil {
		return err
	}
	relayed := c.relays(validator)
	if relayed && c.isBonded(validator) {
		return c.judgeBlind(m, validator)
	}
	relayed = relayed && c.may(validator, RoleValidator)
	if err := c.need(RoleValidator); err != nil && !relayed {
		return err
	}
	if c.signer != validator && !relayed {
		return refuse(CodePermissionDenied, "validator", "%s may not submit a verdict on behalf of %s",
			c.signer, validator)
	}
	err = c.judge(m, validator)
	if err != nil && err.Code != CodeAttestationEnded && err.Code != CodeSeatLimit &&
		err.Code != CodeWrongRegion && err.Code != CodeNotSigned {
		c.totals.VerdictsRefused++
		c.conduct(validator, func(k *Conduct) { k.VerdictsRefused++ })
	}
	return err
}

func (c *call) judge(m *raftlogv1.JudgeTask, validator abi.Address) *Error {
	old, err := c.findTask(m.GetTaskId())
	if err != nil {
		return err
	}
	verdict, err := parseVerdict(m)
	if err != nil {
		return err
	}
	verdict.Validator, verdict.AtMS = validator, c.nowMS
	t := *old
	a := &t.Attestation
	if err := checkSubject(&t, m); err != nil {
		return err
	}
	if err := checkVerdict(&t, &verdict); err != nil {
		return err
	}
	if i := a.verdict(validator); i >= 0 {
		if first := a.Verdicts[i]; first.Accepted != verdict.Accepted {
			return refuse(CodeVerdictConflict, "accepted",
				"%s already gave a different verdict on this bundle", validator)
		}
		c.resp.Task, c.resp.Brain, c.resp.Existing = t.ID, t.Brain, true
		return nil
	}
	if a.State != AttestProved {
		return refuse(CodeAttestationEnded, "task_id", "the attestation of task %s is %s", t.ID,
			a.State)
	}
	if err := c.mayJudge(&t, validator); err != nil {
		return err
	}
	if err := c.checkRelayed(&t, &verdict, m.GetClaim()); err != nil {
		return err
	}
	row := seatRow{brain: t.Brain, validators: true}
	if err := c.needSeat(row, validator); err != nil {
		return err
	}
	c.takeSeat(row, validator)
	a.Verdicts = append(slices.Clone(a.Verdicts), verdict)
	c.conduct(validator, func(k *Conduct) {
		if verdict.Accepted {
			k.VerdictsAccepting++
		} else {
			k.VerdictsRejecting++
		}
	})
	c.decide(t)
	return nil
}

// mayJudge refuses a validator that is not eligible to judge a task's proof.
func (s *State) mayJudge(t *Task, validator abi.Address) *Error {
	switch {
	case !InRegions(t.Regions, s.regionOf(validator)):
		return refuse(CodeWrongRegion, "validator", "%s is in region %q, but task %s is bound to %q",
			validator, s.regionOf(validator), t.ID, t.Regions)
	case t.Attestation.Lease.Node == validator && s.otherValidator(t):
		return refuse(CodeOwnProof, "validator", "%s generated the proof itself", validator)
	}
	return s.mayJudgeForPay(t, validator)
}

// regionOf returns the region of a node; "" if none is declared.
func (s *State) regionOf(who abi.Address) string {
	if n, ok := s.nodes[who]; ok {
		return n.Region
	}
	return ""
}

// otherValidator reports whether a validator other than a task's prover could judge it.
func (s *State) otherValidator(t *Task) bool {
	for who, held := range s.roles {
		if held.Has(RoleValidator) && who != t.Attestation.Lease.Node &&
			InRegions(t.Regions, s.regionOf(who)) {
			return true
		}
	}
	return false
}

// parseVerdict reads a verdict's decision, reason and signature.
func parseVerdict(m *raftlogv1.JudgeTask) (Verdict, *Error) {
	v := Verdict{Accepted: m.GetAccepted(), Reason: m.GetReason()}
	if v.Accepted && v.Reason != "" {
		return Verdict{}, refuse(CodeInvalidArgument, "reason",
			"an accepting verdict must not have a reason")
	}
	if !v.Accepted && !validReason(v.Reason) {
		return Verdict{}, refuse(CodeInvalidArgument, "reason",
			"%.60q is not a word of a-z, 0-9 and _", v.Reason)
	}
	if len(m.GetSignature()) != SignatureBytes || isZero(m.GetSignature()) {
		return Verdict{}, refuse(CodeInvalidArgument, "signature", "invalid signature of %d bytes",
			len(m.GetSignature()))
	}
	v.Signature = [SignatureBytes]byte(m.GetSignature())
	return v, nil
}

// validReason reports whether s is a word that a verdict may give as its reason.
func validReason(s string) bool {
	if s == "" || len(s) > ReasonBytesMax {
		return false
	}
	for _, b := range []byte(s) {
		if (b < 'a' || b > 'z') && (b < '0' || b > '9') && b != '_' {
			return false
		}
	}
	return true
}

// checkSubject refuses a verdict that is not about the task's proof.
func checkSubject(t *Task, m *raftlogv1.JudgeTask) *Error {
	bundle, err := parseDigest("bundle_digest", m.GetBundleDigest())
	if err != nil {
		return err
	}
	statement, err := parseDigest("statement_digest", m.GetStatementDigest())
	if err != nil {
		return err
	}
	a := &t.Attestation
	switch {
	case slices.Contains(a.Rejected, bundle):
		return refuse(CodeAttestationEnded, "bundle_digest", "%s was already rejected", bundle)
	case a.Bundle != bundle:
		return refuse(CodeNoProof, "bundle_digest", "task %s has no proof in bundle %s", t.ID,
			bundle)
	case a.Statement != statement:
		return refuse(CodeNoProof, "statement_digest", "the statement in bundle %s is %s", bundle,
			a.Statement)
	}
	return nil
}

// decide stores a copied task that has a new verdict, and ends the judgement when a quorum agrees.
func (c *call) decide(t Task) {
	a := &t.Attestation
	accepting, rejecting := a.tally()
	_, bonded := c.bondedMiner(&t)
	switch quorum := c.quorumOf(&t); {
	case accepting >= quorum:
		a.Quorum = quorum
		c.settle(t)
	case rejecting >= quorum && (!bonded || rejecting >= operatorsToForfeit):
		a.Quorum = quorum
		c.reject(t)
	default:
		c.putTask(t)
	}
}

// quorum is how many validators have to agree about a proof of a Brain's task.
func (s *State) quorum(id abi.BrainID) uint32 {
	if b, ok := s.brains[id]; ok && b.Quorum != 0 {
		return b.Quorum
	}
	return s.policy.VerdictQuorum
}

// settle makes the proved run the result of a copied task.
func (c *call) settle(t Task) {
	a := &t.Attestation
	if len(a.Rerun.Outputs) > 0 {
		t.Result, t.Lease = a.Rerun, a.Lease
		if t.Charge.PaidOn == ledger.PaidOnResult {
			t.Charge.Operator = c.operatorOf(a.Lease.Node)
		} // if proofs are paid, the operator stays the one at the time of the lease
		a.Rerun = Result{}
	}
	c.conduct(a.Lease.Node, func(k *Conduct) { k.ProofsSettled++ })
	c.endAttestation(t, AttestSettled)
}

// reject marks the miner of a copied task and has the task run again if the policy allows it.
func (c *call) reject(t Task) {
	a := &t.Attestation
	mark := Mark{
		Task: t.ID, Bundle: a.Bundle, Statement: a.Statement, AtMS: c.nowMS, Index: c.index,
	}
	for _, v := range a.Verdicts {
		if !v.Accepted {
			mark.Verdicts = append(mark.Verdicts, v)
		}
	}
	mark.Reason = mark.Verdicts[0].Reason
	if staked, ok := c.bondedMiner(&t); ok {
		staked.failed, staked.refuted, staked.HeardMS = true, true, c.nowMS
		c.putAssignment(staked)
	} else {
		c.turnAway(&t)
	}
	c.totals.SlashMarks++
	c.conduct(a.Lease.Node, func(k *Conduct) {
		k.ProofsRejected++
		old := k.Marks[max(0, len(k.Marks)+1-MarksKept):]
		k.Marks = append(slices.Clone(old), mark)
	})
	c.emit(Event{
		Kind: EventMark, Task: t.ID, Brain: t.Brain, Node: a.Lease.Node, Blob: a.Bundle,
	})
	if a.Attempts < c.proofAttemptsMax(&t) {
		c.runAgain(t)
		return
	}
	c.endAttestation(t, AttestRejected)
}
