package state

import (
	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// confirmTasks notes that a client has the answers to tasks of its own. It tells nobody: a task
// does not change by it for those who watch.
func (c *call) confirmTasks(m *raftlogv1.ConfirmTasks) *Error {
	if n := len(m.GetTaskIds()); n == 0 || n > ConfirmMax {
		return refuse(CodeInvalidArgument, "task_ids", "%d tasks, expected 1 to %d", n, ConfirmMax)
	}
	for _, id := range m.GetTaskIds() {
		if _, err := parseTaskID(id); err != nil {
			return refuse(CodeInvalidArgument, "task_ids", "invalid task id of %d bytes", len(id))
		}
	}
	for _, id := range m.GetTaskIds() {
		old, err := c.findTask(id)
		if err != nil || old.Client != c.signer || !old.State.Ended() || old.Confirmed {
			continue
		}
		c.countUnfetched(old, -1)
		t := *old
		t.Confirmed = true
		c.tasks[t.ID] = &t
		c.resp.Count++
	}
	return nil
}

// awaitsClient reports whether the task's client comes back for an answer that it does not have.
func (t *Task) awaitsClient() bool { return t.Detached && !t.Confirmed }

// countUnfetched adds delta to the answers that a client has not got yet, if a task is one.
func (s *State) countUnfetched(t *Task, delta int) {
	if t.awaitsClient() {
		addCount(s.unfetched, t.Client, delta)
		s.unfetchedTotal = uint32(int(s.unfetchedTotal) + delta)
	}
}

// mayAwait reports whether the answer to another question of a client can wait for it, whoever
// needs the room. Where too many do already, it is kept as long as all others are.
func (c *call) mayAwait(client abi.Address) bool {
	return int(c.unfetchedTotal) < c.share(client, UnfetchedMax) &&
		c.unfetched[client] < UnfetchedPerClientMax
}

// PruneScope says which tasks may go; the numbers are those of raftlog.v1.PruneScope.
type PruneScope uint8

// The scopes.
const (
	// PruneAll: whatever is not open any more.
	PruneAll PruneScope = 0
	// PruneConfirmed: those whose clients have the answer, and asked for no proof. They may want to
	// show a proof to somebody.
	PruneConfirmed PruneScope = 1
	// PruneFetched: all but those whose clients come back for an answer that they do not have.
	PruneFetched PruneScope = 2
)

// has reports whether a task that ended may go.
func (p PruneScope) has(t *Task) bool {
	switch p {
	case PruneConfirmed:
		return t.Confirmed && !t.Attestation.OfProof()
	case PruneFetched:
		return !t.awaitsClient()
	case PruneAll:
	}
	return true
}
