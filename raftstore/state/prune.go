package state

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// pruneEventsMax is the approximate limit on the events of one pruning entry. Watchers buffer a few
// thousand, and must rescan the state if they miss any.
const pruneEventsMax = 4096

// pruneTasks drops tasks that are closed, the oldest submissions first.
func (c *call) pruneTasks(m *raftlogv1.PruneTasks) *Error {
	if err := c.needTrusted(); err != nil {
		return err
	}
	limit, err := parseLimit(m.GetLimit())
	if err != nil {
		return err
	}
	selected, err := c.parseSelection(m)
	if err != nil {
		return err
	}

	dropped := 0
	kept := c.order[:0:0]
	for i, r := range c.order {
		if dropped == limit || len(c.events) >= pruneEventsMax {
			kept = append(kept, c.order[i:]...)
			break
		}
		t := c.tasks[r.id]
		if c.protected(t, c.nowMS) || !selected(t) {
			kept = append(kept, r)
			continue
		}
		c.dropTask(t, m.GetForgetBlobs())
		dropped++
	}
	c.order = kept
	c.resp.Count = uint32(dropped)
	return nil
}

// parseSelection returns the test of whether a command prunes a closed task.
func (c *call) parseSelection(m *raftlogv1.PruneTasks) (func(*Task) bool, *Error) {
	if m.GetEndedBeforeMs() < 0 {
		return nil, refuse(CodeInvalidArgument, "ended_before_ms", "%d is not a valid time",
			m.GetEndedBeforeMs())
	}
	scope := PruneScope(m.GetScope())
	if m.GetScope() < 0 || m.GetScope() > raftlogv1.PruneScope_PRUNE_SCOPE_FETCHED {
		return nil, refuse(CodeInvalidArgument, "scope", "scope %d is unknown", m.GetScope())
	}

	if len(m.GetTaskIds()) == 0 {
		return func(t *Task) bool {
			return t.closedMS() < m.GetEndedBeforeMs() && c.inScope(t, scope)
		}, nil
	}

	if n := len(m.GetTaskIds()); n > BatchMax {
		return nil, refuse(CodeInvalidArgument, "task_ids", "%d tasks, the limit is %d", n, BatchMax)
	}

	named := make(map[abi.TaskID]bool)
	for _, raw := range m.GetTaskIds() {
		id, err := parseTaskID(raw)
		if err != nil {
			return nil, refuse(CodeInvalidArgument, "task_ids", "invalid task id of %d bytes", len(raw))
		}
		named[id] = true
	}

	return func(t *Task) bool {
		return named[t.ID] && (c.spent(t, c.nowMS) || c.unclaimed(t, c.nowMS))
	}, nil
}

// removeTask drops one task at its client's request.
func (c *call) removeTask(m *raftlogv1.RemoveTask) *Error {
	t, err := c.findTask(m.GetTaskId())
	if err != nil {
		return err
	}
	if err := c.needSelfOrAdmin(t.Client); err != nil {
		return err
	}
	if t.Attestation.Promised() {
		c.breakPromise(t, FailureBlob, "its client removed the task")
		t = c.tasks[t.ID]
	}
	if t.Open() {
		return refuse(CodeTaskOpen, "task_id", "task %s is %s", t.ID, t.State)
	}
	c.noteFor(t.Client, "remove_task", "task", t.ID)
	c.order.remove(t)
	c.dropTask(t, true)
	c.resp.Task, c.resp.Brain = t.ID, t.Brain
	return nil
}

// dropTask drops a task, and, if forget is set, its client's ciphertexts and bundles that nothing
// else refers to. Other owners' blobs stay until they expire, because a task can name any digest.
// The bundles of a task with a price belong to its nodes, and are dropped too.
func (c *call) dropTask(t *Task, forget bool) {
	delete(c.tasks, t.ID)
	c.countUnfetched(t, -1)
	c.countPaid(t, -1)
	delete(c.keys, taskKey{t.Client, t.IdempotencyKey})
	c.referTask(t, -1)
	c.emit(Event{Kind: EventTaskPruned, Task: t.ID, Brain: t.Brain})
	if !forget {
		return
	}

	if c.level >= level.BoundedStorage {
		c.retireKeySet(t.KeySet)
	}
	for _, d := range t.blobs() {
		b, ok := c.blobs[d]
		if ok && c.refs[d].all == 0 && b.Kinds.OfOneTask() &&
			(b.Owner == t.Client || t.Charge.Price > 0 && b.Kinds == 1<<BlobBundle) {
			c.dropBlob(b)
		}
	}
}
