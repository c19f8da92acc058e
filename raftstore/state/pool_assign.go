package state

import (
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

const (
	// WorkerSilenceMS is the time without a heartbeat after which a worker loses an assignment.
	WorkerSilenceMS = 30_000
	// OutageMS is the gap between two entries that counts as an outage of the cluster. While there are
	// assignments, the leader writes entries more often.
	OutageMS = 12_000
)

// An Assignment is a worker's job at a task. It exists while the job is in progress, and for a
// bonded pool until the task is closed.
type Assignment struct {
	Task  abi.TaskID
	Fence Index
	Pool  abi.Address
	// Worker is the ID of the process.
	Worker uint64
	// Verdict is set for a validator's assignment.
	Verdict bool
	// HeardMS is the log time of the last heartbeat, or of the job's end.
	HeardMS int64

	deadlineMS int64
	// stake is 0 for an admitted pool, which uses only excused of the later fields.
	stake uint64
	// claim is the digest of the result that the pool signed.
	claim abi.Digest
	// ended is set when the job is over, failed if trusted machines had to repeat it, refuted if two
	// operators rejected it, and excused if the cluster or a voter had an outage meanwhile.
	ended, failed, refuted, excused bool
}

// wanted reports whether a task still needs the job of an assignment.
func (a *Assignment) wanted(t *Task) bool {
	if a.Verdict {
		return t.Attestation.State == AttestProved && t.Attestation.verdict(a.Pool) < 0
	}
	return t.worker() == a.Pool && t.Current().Fence == a.Fence
}

// findAssignment returns the first assignment of a task that matches.
func (s *State) findAssignment(id abi.TaskID, match func(Assignment) bool) (Assignment, bool) {
	list := s.outside.assignments[id]
	if i := slices.IndexFunc(list, match); i >= 0 {
		return list[i], true
	}
	return Assignment{}, false
}

// assignmentOf returns a pool's assignment at a task, if it is in progress.
func (s *State) assignmentOf(id abi.TaskID, pool abi.Address) (Assignment, bool) {
	return s.findAssignment(id, func(a Assignment) bool { return a.Pool == pool && !a.ended })
}

// staked returns the assignment of a task's only bonded pool.
func (s *State) staked(id abi.TaskID) (Assignment, bool) {
	return s.findAssignment(id, func(a Assignment) bool { return a.stake > 0 })
}

// putAssignment stores an assignment, or deletes it if it has ended and holds no stake.
func (s *State) putAssignment(a Assignment) {
	list := slices.DeleteFunc(slices.Clone(s.outside.assignments[a.Task]),
		func(b Assignment) bool { return b.Pool == a.Pool })
	keep := !a.ended || a.stake > 0
	if keep {
		list = append(list, a)
		slices.SortFunc(list, compareAssignments)
	}
	s.assigned.set(a.Pool, s.tasks[a.Task], keep)
	if s.outside.assignments[a.Task] = list; len(list) == 0 {
		delete(s.outside.assignments, a.Task)
	}
}

func compareAssignments(a, b Assignment) int { return cmp.Compare(a.Fence, b.Fence) }

// endAssignments ends the jobs that a changed task no longer needs.
func (s *State) endAssignments(t *Task) {
	for _, a := range s.outside.assignments[t.ID] {
		if !a.ended && !a.wanted(t) {
			// Trusted validators may decide between the deadline and the next ExpireLeases.
			a.failed = a.Verdict && a.claim.IsZero() && a.deadlineMS <= s.nowMS
			a.ended, a.HeardMS = true, s.nowMS
			s.putAssignment(a)
		}
	}
}

// mayAssign refuses a pool that may not work on a task now.
func (s *State) mayAssign(t *Task, p Pool, verdict bool) *Error {
	_, working := s.assignmentOf(t.ID, p.Address)
	switch {
	case !p.has(verdict), verdict && !p.Bonded() && !s.may(p.Address, RoleValidator):
		return refuse(CodePermissionDenied, "pool", "the pool lacks the role")
	case working, verdict && !(&Assignment{Pool: p.Address, Verdict: true}).wanted(t),
		p.Bonded() && (p.Brain != t.Brain || !s.openToBonded(t, verdict)):
		return refuse(CodeTaskNotQueued, "task_id", "the task does not wait for this pool")
	}
	if p.Bonded() {
		if err := s.mayStake(p); err != nil {
			return err
		}
	}
	if verdict {
		return s.mayJudge(t, p.Address)
	}
	return s.mayRun(t, p.asNode())
}

// outsource opens a new task to bonded pools, if it qualifies. The client must own its blobs, or it
// could read those of others through a pool. Nodes do not check a key set that the Plan ignores.
func (s *State) outsource(t *Task) {
	for _, x := range t.needs() {
		if s.blobs[x.Digest].Owner != t.Client {
			return
		}
	}
	if s.outside.stake > 0 && mayOutsource(t) && (t.KeySet.IsZero() || s.variantOf(t).NeedsKeys) {
		s.outside.outsourced[t.ID] = struct{}{}
	}
}

// openToBonded reports whether a task waits for work that a bonded pool may do. A bonded validator
// repeats only runs of members that are themselves trusted with verdicts, because a miner could
// tell it the result, and any voter can report for an admitted pool.
func (s *State) openToBonded(t *Task, verdict bool) bool {
	a := &t.Attestation
	_, outsourced := s.outside.outsourced[t.ID]
	switch {
	case !outsourced || s.runMS(t) == 0 || s.outside.members[seatRow{t.Brain, verdict}].empty():
		return false
	case verdict:
		return a.ByRerun && a.State == AttestProved && len(a.Rejected) == 0 &&
			s.may(a.Lease.Node, RoleValidator) && !s.isPool(a.Lease.Node)
	}
	return t.State == TaskQueued
}

// mayStake refuses a bonded pool that can take no further assignment.
func (s *State) mayStake(p Pool) *Error {
	if err := s.checkOpen(p); err != nil {
		return err
	}
	if free := p.Bond - s.locked(p); free < s.outside.stake {
		return refuse(CodeBondTooSmall, "pool", causeNoFreeStake+": %s units are free, and a stake is %s",
			typed.Amount(free), typed.Amount(s.outside.stake))
	}
	return nil
}

// assignWork gives a worker a job.
func (c *call) assignWork(m *raftlogv1.AssignWork) *Error {
	if err := c.needTrusted(); err != nil {
		return err
	}
	old, err := c.findTask(m.GetTaskId())
	if err != nil {
		return err
	}
	who, err := parseAddress("pool", m.GetPool())
	if err != nil {
		return err
	}
	p := c.outside.pools[who]
	if err := c.mayAssign(old, p, m.GetVerdict()); err != nil {
		return err
	}
	if n := c.nodes[c.signer]; n != nil && n.Released && c.level >= level.VoterOutages {
		back := *n // so that its next failure is released too, which excuses this assignment
		back.Released = false
		c.putNode(back)
	}
	t, allowed := *old, c.assignmentMS(old, p)
	a := Assignment{
		Task: t.ID, Fence: c.index, Pool: who, Worker: m.GetWorker(), Verdict: m.GetVerdict(),
		HeardMS: c.nowMS, deadlineMS: c.nowMS + allowed,
	}
	if p.Bonded() {
		a.stake = c.outside.stake
		delete(c.outside.outsourced, t.ID)
	}
	c.putAssignment(a)
	if !a.Verdict {
		c.grant(t, Lease{Node: who, Fence: a.Fence, DeadlineMS: a.deadlineMS}, t.Attestation.Promised())
		return nil
	}
	if p.Bonded() {
		t.Attestation.Lease.DeadlineMS += allowed // trusted validators keep all of their time
	}
	c.putTask(t)
	c.resp.Fence = a.Fence
	return nil
}

// renewWork records heartbeats, or a voter's outage. It ignores assignments that are over.
func (c *call) renewWork(m *raftlogv1.RenewWork) *Error {
	if err := c.needTrusted(); err != nil {
		return err
	}
	ids, fences := m.GetTaskIds(), m.GetFences()
	if len(ids) != len(fences) || len(ids) > BatchMax {
		return refuse(CodeInvalidArgument, "fences", "%d fences for %d tasks", len(fences), len(ids))
	}
	for i, raw := range ids {
		id, _ := parseTaskID(raw) // no task has the zero ID
		if a, ok := c.View().Assignment(id, Index(fences[i])); ok {
			a.HeardMS = c.nowMS
			c.putAssignment(a)
		}
	}
	if m.GetOutage() {
		c.voterFailed()
	}
	return nil
}

// voterFailed excuses all assignments, because the state does not record which voter serves which
// worker. Only voters and admins can cause this, so a worker cannot excuse itself.
func (s *State) voterFailed() {
	if s.level >= level.VoterOutages {
		s.excuseAssignments(shift{s.nowMS, s.nowMS})
	}
}

// abandoned returns at most limit assignments whose workers are silent, or whose verdicts are late.
// A miner's deadline is that of its lease.
func (s *State) abandoned(nowMS int64, limit int) []Assignment {
	var due []Assignment
	for _, list := range s.outside.assignments {
		for _, a := range list {
			if !a.ended && (nowMS-a.HeardMS > WorkerSilenceMS || a.Verdict && a.deadlineMS < nowMS) {
				due = append(due, a)
			}
		}
	}
	slices.SortFunc(due, compareAssignments)
	return due[:min(len(due), max(0, limit))]
}

// takeBack leaves the job of an assignment to other machines. A bonded pool uses up no attempt,
// and neither does an excused assignment.
func (c *call) takeBack(a Assignment, why string) {
	a.ended, a.failed, a.HeardMS = true, true, c.nowMS
	c.putAssignment(a)
	t := *c.tasks[a.Task]
	if a.Verdict {
		c.putTask(t) // wakes the other validators
		return
	}
	switch {
	case a.stake > 0 && t.State == TaskRunning:
		t.Attempts--
	case a.stake == 0 && a.excused && c.level >= level.VoterOutages:
		t.uncount()
	}
	c.loseTask(t, why)
}

// proofAttemptsMax returns the number of proofs that a task may try, beside that of a bonded pool.
func (s *State) proofAttemptsMax(t *Task) uint32 {
	if a, ok := s.staked(t.ID); ok && a.Fence == t.Lease.Fence {
		return min(s.policy.ProofAttemptsMax+1, ProofAttemptsCeiling)
	}
	return s.policy.ProofAttemptsMax
}

// excuseAssignments keeps a fault of the cluster from costing workers their jobs or stakes.
func (s *State) excuseAssignments(by shift) {
	for id, list := range s.outside.assignments {
		list = slices.Clone(list)
		for i := range list {
			a := &list[i]
			a.excused = a.excused || !a.failed
			if by.past(&a.HeardMS); !a.ended { // the queue deadline counts from the end of a job
				a.HeardMS = s.nowMS
			}
			by.deadline(&a.deadlineMS)
		}
		s.outside.assignments[id] = list
	}
}
