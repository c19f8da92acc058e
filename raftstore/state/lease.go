package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// leaseTask gives a task that waits for a node to the signer: the first that it names and may have.
// The entry's index is the fence: it grows with every lease, so that a result of an earlier lease
// can be told apart.
func (c *call) leaseTask(m *raftlogv1.LeaseTask) *Error {
	old, err := c.findTask(m.GetTaskId())
	if err != nil && (err.Code != CodeUnknownTask || len(m.GetAlternatives()) == 0) {
		return err
	}
	node, err := parseAddress("node", m.GetNode())
	if err != nil {
		return err
	}
	if err := c.need(RoleNode); err != nil {
		return err
	}
	if c.signer != node {
		return refuse(CodePermissionDenied, "node", "%s may not lease for %s", c.signer, node)
	}
	if d := m.GetDeadlineMs(); d <= c.nowMS || d > c.nowMS+LeaseMaxMS {
		return refuse(CodeInvalidArgument, "deadline_ms",
			"%d is not within %d ms after the current time, %d", d, LeaseMaxMS, c.nowMS)
	}
	if old, err = c.chooseTask(old, node, m); err != nil {
		return err
	}
	lease := Lease{Node: node, Fence: c.index, DeadlineMS: m.GetDeadlineMs()}
	if old.Charge.Price > 0 {
		lease.DeadlineMS = min(lease.DeadlineMS, c.nowMS+c.leaseMS(old))
	}
	c.grant(*old, lease, m.GetPromise())
	c.takeSeat(seatRow{brain: old.Brain}, node)
	if n := *c.nodes[node]; n.Released {
		n.Released = false
		c.putNode(n)
	}
	return nil
}

// grant starts the lease of a copied task for a run or for its promised proof.
func (c *call) grant(t Task, lease Lease, promise bool) {
	t.Attempts++
	c.takenBy(&t, lease.Node)
	if t.State == TaskQueued {
		t.State = TaskRunning
		t.LeasedMS = c.nowMS
		t.Lease = lease
	} else {
		t.Attestation.Attempts++
		t.Attestation.Lease = lease
	}
	if promise {
		c.awaitProof(&t)
	}
	c.putTask(t)
	// Logs from single-node releases must replay to states without this record.
	if _, more := c.waiting[t.Client]; more && !c.alone() && !promise {
		c.served[t.Client] = c.index
	}
	c.resp.Fence = c.index
}

// chooseTask returns the first of the named tasks that a node may lease, or the refusal for the
// first task. first is nil if that task does not exist.
func (c *call) chooseTask(first *Task, who abi.Address, m *raftlogv1.LeaseTask) (*Task, *Error) {
	if n := len(m.GetAlternatives()); n > AlternativesMax {
		return nil, refuse(CodeInvalidArgument, "alternatives", "%d tasks, the limit is %d", n,
			AlternativesMax)
	}
	node := c.nodes[who]
	if !node.Miner {
		return nil, refuse(CodePermissionDenied, "node", "%s is not a miner", who)
	}
	if n := len(c.leases[who]); n >= LeasesPerNodeMax {
		return nil, refuse(CodeLeaseLimit, "node", "%s has leased %d tasks", who, n)
	}
	why := refuse(CodeUnknownTask, "task_id", "no task %x", m.GetTaskId())
	if first != nil {
		if why = c.mayLease(first, node, m.GetPromise()); why == nil {
			return first, nil
		}
	}
	for _, id := range m.GetAlternatives() {
		tid, err := parseTaskID(id)
		if err != nil {
			return nil, err
		}
		if t, ok := c.tasks[tid]; ok && c.mayLease(t, node, m.GetPromise()) == nil {
			return t, nil
		}
	}
	return nil, why
}

// mayLease refuses a node that may not have a task now: to run it, or to make its promised proof.
func (s *State) mayLease(t *Task, n *Node, promise bool) *Error {
	switch {
	case promise && !t.Attestation.Promised(), !promise && !t.Leasable():
		return refuse(CodeTaskNotQueued, "task_id", "task %s is %s", t.ID, t.State)
	case !InRegions(t.Regions, n.Region):
		return refuse(CodeWrongRegion, "node", "%s is in region %q, but task %s is bound to %q",
			n.Address, n.Region, t.ID, t.Regions)
	case s.barred(t, n):
		return refuse(CodeNodeBarred, "node", "a proof of %s for task %s was rejected", n.Address,
			t.ID)
	}
	if err := s.mayEarn(t, n); err != nil {
		return err
	}
	return s.needSeat(seatRow{brain: t.Brain}, n.Address)
}

// barred reports whether a node is excluded from a task because its proof was rejected. The node
// may retry if no other miner is eligible.
func (s *State) barred(t *Task, n *Node) bool {
	if len(t.Attestation.Rejected) == 0 || s.alone() || !s.failed(t, n.Address) {
		return false
	}
	for who, other := range s.nodes {
		if other.Miner && !other.Released && InRegions(t.Regions, other.Region) &&
			!s.failed(t, who) && !slices.Contains(t.Charge.Against, s.operatorOf(who)) {
			return true
		}
	}
	return false
}

// failed reports whether a proof of the task by this miner was rejected, as far as its record
// goes back.
func (s *State) failed(t *Task, miner abi.Address) bool {
	k, ok := s.conducts[miner]
	return ok && slices.ContainsFunc(k.Marks, func(m Mark) bool {
		return m.Task == t.ID && slices.Contains(t.Attestation.Rejected, m.Bundle)
	})
}

// checkLease finds a task and refuses a node that holds neither the lease of its result nor that of
// its proof.
func (c *call) checkLease(id, node []byte, fence uint64) (*Task, *Error) {
	t, err := c.findTask(id)
	if err != nil {
		return nil, err
	}
	holder, err := parseAddress("node", node)
	if err != nil {
		return nil, err
	}
	switch {
	case c.signer != holder && !c.relays(holder):
		return nil, refuse(CodePermissionDenied, "node", "%s may not report for %s", c.signer,
			holder)
	case t.Lease.holds(holder, fence), t.Attestation.Lease.holds(holder, fence):
		return t, nil
	}
	now := t.Current()
	return nil, refuse(CodeStaleFence, "fence",
		"got fence %d from %s, but the task has fence %d from %s", fence, holder, now.Fence, now.Node)
}

// holds reports whether it is the lease of a node and a fence.
func (l Lease) holds(node abi.Address, fence uint64) bool {
	return l.Fence != 0 && l.Node == node && l.Fence == Index(fence)
}

// failTask ends an attempt at a result or a proof. The task waits for another one if that
// may help.
func (c *call) failTask(m *raftlogv1.FailTask) *Error {
	// A bonded pool has no say about a task, and neither has a validator without a verdict.
	id, _ := parseTaskID(m.GetTaskId())
	a, ok := c.View().Assignment(id, Index(m.GetFence()))
	if ok && (a.stake > 0 || a.Verdict) && (c.signer == a.Pool || c.trusted()) {
		c.takeBack(a, "a bonded pool did not finish it")
		return nil
	}
	old, err := c.checkLease(m.GetTaskId(), m.GetNode(), m.GetFence())
	if err != nil {
		return err
	}
	if m.GetCode() <= raftlogv1.FailureCode_FAILURE_CODE_UNSPECIFIED ||
		m.GetCode() >= raftlogv1.FailureCode_FAILURE_CODE_ATTEMPTS {
		return refuse(CodeInvalidArgument, "code", "failure %d is unknown", m.GetCode())
	}
	if n := len(m.GetMessage()); n > FailureBytesMax {
		return refuse(CodeInvalidArgument, "message", "%d bytes, the limit is %d", n,
			FailureBytesMax)
	}
	t := *old
	failure := Failure{Code: FailureCode(m.GetCode()), Message: m.GetMessage()}
	if m.GetReturned() && c.trusted() {
		t.uncount()
	}
	switch {
	case old.State == TaskRunning:
		t.Failure = failure
		if m.GetRetryable() && t.Attempts < c.policy.AttemptsMax {
			c.requeue(t)
			return nil
		}
		c.endTask(t, TaskFailed)
	case old.Attestation.State == AttestPending &&
		old.Attestation.Lease.Fence == Index(m.GetFence()):
		c.endAttempt(t, failure, m.GetRetryable())
	default:
		return refuse(CodeTaskEnded, "task_id", "task %s is %s", old.ID, old.State)
	}
	return nil
}

// uncount takes back the latest attempt at a copied task. The count of proof attempts keeps the one
// that comes with a result, and the rejected ones.
func (t *Task) uncount() {
	t.Attempts--
	least := uint32(1)
	if t.unhurried() {
		least = 0 // its first proof was not tried with the result
	}
	if a := &t.Attestation; a.Attempts > max(least, uint32(len(a.Rejected))) {
		a.Attempts--
	}
}

// requeue lets a copied task wait for another attempt at its old place in the queue.
func (c *call) requeue(t Task) {
	t.State = TaskQueued
	t.Lease = Lease{}
	t.LeasedMS = 0
	c.putTask(t)
}

// expireLeases ends the attempts whose lease is over, then those whose proof did not come in time,
// then the attestations that too few validators judged in time, then the tasks that no node took;
// in each group the oldest submissions first. Challenges and abandoned assignments come last.
func (c *call) expireLeases(m *raftlogv1.ExpireLeases) *Error {
	if err := c.needTrusted(); err != nil {
		return err
	}
	limit, err := parseLimit(m.GetLimit())
	if err != nil {
		return err
	}
	due := c.overdue(c.nowMS, limit)
	for _, old := range due {
		c.expire(*old)
	}
	challenges := c.overdueChallenges(c.nowMS, limit-len(due))
	for _, x := range challenges {
		c.expireChallenge(x)
	}
	abandoned := c.abandoned(c.nowMS, limit-len(due)-len(challenges))
	for _, a := range abandoned {
		c.takeBack(a, "the worker that had it is gone")
	}
	c.resp.Task, c.resp.Brain = abi.TaskID{}, 0
	c.resp.Count = uint32(len(due) + len(challenges) + len(abandoned))
	return nil
}

// overdue returns at most limit tasks whose present deadline is before a time.
func (s *State) overdue(nowMS int64, limit int) []*Task {
	var due []*Task
	for _, list := range []taskList{s.running, s.proving, s.proved} {
		for _, r := range list {
			if t := s.tasks[r.id]; t.Current().DeadlineMS < nowMS && len(due) < limit {
				due = append(due, t)
			}
		}
	}
	return s.unkept(s.forgotten(due, nowMS, limit), nowMS, limit)
}

// expire handles a missed deadline of a copied task.
func (c *call) expire(t Task) {
	switch a, bonded := c.bondedMiner(&t); {
	case bonded:
		if _, rejecting := t.Attestation.tally(); a.ended && rejecting == 0 {
			a.excused = true // the validators are late
		}
		c.takeBack(a, "the result of a bonded pool was not accepted in time")
	case t.Attestation.Promised():
		c.breakPromise(&t, FailureNotTaken, "no node had time for the proof")
	case t.Leasable():
		c.giveUp(t)
	case t.State != TaskRunning:
		if t.Attestation.State != AttestProved {
			c.lapse(&t)
		}
		c.expireProof(t)
	case t.Attempts < c.policy.AttemptsMax:
		c.lapse(&t)
		t.Failure = Failure{Code: FailureDeadline, Message: "the lease expired"}
		c.requeue(t)
	default:
		c.lapse(&t)
		t.Failure = Failure{Code: FailureAttempts, Message: "the last lease expired"}
		c.endTask(t, TaskFailed)
	}
}
