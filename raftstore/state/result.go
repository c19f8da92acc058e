package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// finishTask records a task's result. The same result of the same lease again is no
// error, so that a node whose first report was lost on the way may repeat it.
func (c *call) finishTask(m *raftlogv1.FinishTask) *Error {
	old, err := c.checkLease(m.GetTaskId(), m.GetNode(), m.GetFence())
	if err != nil {
		return err
	}
	result, err := parseResult(m)
	if err != nil {
		return err
	}
	if old.State == TaskDone && slices.Equal(old.reported(Index(m.GetFence())), result.Outputs) {
		c.resp.Task, c.resp.Brain, c.resp.Existing = old.ID, old.Brain, true
		return nil
	}
	again := old.Attestation.Rerunning() && old.Attestation.Lease.Fence == Index(m.GetFence())
	if old.State != TaskRunning && !again {
		return refuse(CodeTaskEnded, "task_id", "task %s is %s", old.ID, old.State)
	}
	staked, bonded := c.bondedMiner(old)
	if bonded {
		result = Result{Outputs: result.Outputs}
		staked.claim = old.job().Result(namedDigests(result.Outputs))
		if err := c.checkClaim(old, staked, m.GetClaim(), staked.claim); err != nil {
			return err
		}
	}
	if err := c.bring(m.GetBlobs(), result.Outputs, func() *Error {
		for _, b := range result.Outputs {
			if err := c.holdWithin("outputs", b.Digest, BlobCiphertext, old.Regions); err != nil {
				return err
			}
		}
		return nil
	}); err != nil {
		return err
	}
	if bonded {
		c.putAssignment(staked)
	}
	c.correctWork(old, &result)
	t := *old
	c.keepSeat(seatRow{brain: t.Brain}, c.signer)
	if again {
		c.finishAgain(t, result)
		return nil
	}
	t.Result = result
	t.Failure = Failure{}
	c.learnWork(&t)
	if t.ProofLater {
		c.promiseProof(t)
		return nil
	}
	if t.Attestation.Asked() {
		t.Attestation.State = AttestPending
		t.Attestation.Attempts = 1
		t.Attestation.Lease = t.Lease
		c.awaitProof(&t)
	}
	c.endTask(t, TaskDone)
	return nil
}

// reported returns the outputs that the holder of a fence has reported, nil if none.
func (t *Task) reported(fence Index) []NamedBlob {
	a := &t.Attestation
	switch {
	case a.Reported && fence == a.Lease.Fence:
		return t.Proven().Outputs
	case fence == t.Lease.Fence:
		return t.Outputs
	}
	return nil
}

// parseResult reads a result.
func parseResult(m *raftlogv1.FinishTask) (r Result, err *Error) {
	if r.Outputs, err = parseNamedBlobs("outputs", m.GetOutputs(), abi.OutputsMax); err != nil {
		return r, err
	}
	if r.Timings, err = parseTimings(m.GetTimings()); err != nil {
		return r, err
	}
	if n := len(m.GetCounters()); n > CountersMax {
		return r, refuse(CodeInvalidArgument, "counters", "%d counters, the limit is %d", n,
			CountersMax)
	}
	last := ""
	for _, x := range m.GetCounters() {
		if !abi.ValidName(x.GetName()) || x.GetName() <= last {
			return r, refuse(CodeInvalidArgument, "counters",
				"the names are invalid, not sorted or not unique")
		}
		last = x.GetName()
		r.Counters = append(r.Counters, Counter{x.GetName(), x.GetValue()})
	}
	r.Engine = m.GetEngine()
	if r.Engine != "" && !validEngine(r.Engine) {
		return r, refuse(CodeInvalidArgument, "engine", "%.80q is not a valid engine name", r.Engine)
	}
	return r, nil
}

// parseTimings reads timings that are sorted by name already.
func parseTimings(list []*raftlogv1.PhaseTiming) ([]Timing, *Error) {
	if n := len(list); n > TimingsMax {
		return nil, refuse(CodeInvalidArgument, "timings", "%d timings, the limit is %d", n,
			TimingsMax)
	}
	var out []Timing
	last := ""
	for _, x := range list {
		if !abi.ValidName(x.GetName()) || x.GetName() <= last {
			return nil, refuse(CodeInvalidArgument, "timings",
				"the names are invalid, not sorted or not unique")
		}
		last = x.GetName()
		out = append(out, Timing{x.GetName(), x.GetMicros()})
	}
	return out, nil
}
