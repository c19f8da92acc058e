package state

import "github.com/cerberus-host/cerberus/internal/level"

const (
	// workPerMS is the gas that a slow core executes in a millisecond.
	workPerMS = 4_000_000
	// runsPerLease is the number of predicted runs for which a lease lasts at least.
	runsPerLease = 8
	// runsPerProof is the predicted time of a proof, in runs.
	runsPerProof = 200
	// A bonded pool has bondedBaseMS beside its computation, and must fetch at fetchBytesPerMS.
	bondedBaseMS, fetchBytesPerMS = 60_000, 1000
	// unknownLeaseMS is an admitted pool's time for a Plan whose work is unknown.
	unknownLeaseMS = 60 * 60 * 1000
)

// runMS returns the time to allow for a run of a task, judging by its Plan's work. It is 0 if that
// is unknown.
func (s *State) runMS(t *Task) int64 {
	v := s.variantOf(t)
	if v == nil || v.Work == 0 || s.level < level.RegisteredWork {
		return 0
	}
	return min(runsPerLease*int64(v.Work/workPerMS+1), LeaseMaxMS/2)
}

// RunMS returns eight times the predicted duration of a task's run in milliseconds, up to 12 hours.
// It is 0 if the Plan's work is unknown.
func (v *View) RunMS(t *Task) int64 { return v.s.runMS(t) }

// leaseMS returns the duration of a lease with a price.
func (s *State) leaseMS(t *Task) int64 { return max(PricedLeaseMaxMS, s.runMS(t)) }

// verdictMS returns the time for the verdicts on a task's proof or run.
func (s *State) verdictMS(t *Task) int64 {
	switch {
	case s.isBonded(t.Attestation.Lease.Node):
		return s.leaseMS(t) // trusted machines take over afterwards
	case t.Attestation.ByRerun:
		return max(s.policy.VerdictDeadlineMS, s.runMS(t))
	}
	return s.policy.VerdictDeadlineMS
}

// assignmentMS returns the time for a pool's assignment. A bonded miner's includes the proof.
func (s *State) assignmentMS(t *Task, p Pool) int64 {
	ms := s.runMS(t)
	switch {
	case ms == 0:
		return unknownLeaseMS
	case !p.Bonded():
		return s.leaseMS(t)
	case t.Attestation.OfProof():
		ms += min(ms*runsPerProof, s.policy.ProofDeadlineMS)
	}
	for _, x := range t.needs() {
		ms += int64(s.blobs[x.Digest].SizeBytes / fetchBytesPerMS)
	}
	return min(bondedBaseMS+ms, LeaseMaxMS)
}
