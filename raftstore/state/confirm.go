package state

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// confirmTasks records that a client has received the answers to its tasks. It emits no event,
// because the change does not concern watchers.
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
		c.countPaid(old, -1)

		t := *old
		t.Confirmed = true
		if c.level >= level.BoundedStorage {
			t.ConfirmedMS = c.nowMS
		}
		t.ProofReleased = m.GetReleaseProofs() && t.Attestation.OfProof()
		c.tasks[t.ID] = &t
		c.resp.Count++
	}
	return nil
}

// awaitsClient reports whether the task's client has yet to fetch a detached answer.
func (t *Task) awaitsClient() bool { return t.Detached && !t.Confirmed }

// countUnfetched adds delta to a client's count of unfetched answers, if the task has one.
func (s *State) countUnfetched(t *Task, delta int) {
	if t.awaitsClient() {
		addCount(s.unfetched, t.Client, delta)
		s.unfetchedTotal = uint32(int(s.unfetchedTotal) + delta)
	}
}

// mayAwait reports whether one more answer can be kept for a client even when space is short.
// Beyond the limits, an answer has the ordinary retention.
func (c *call) mayAwait(client abi.Address) bool {
	return int(c.unfetchedTotal) < c.share(client, UnfetchedMax) &&
		c.unfetched[client] < UnfetchedPerClientMax
}

// paidUnconfirmed reports whether a task's price was not refunded, and its client may lack the
// answer.
func (t *Task) paidUnconfirmed() bool {
	return t.Charge.Price > 0 && !t.Confirmed && !t.Open() && t.earned()
}

// countPaid adds delta to a client's count of paid and unconfirmed answers, if the task has one.
func (s *State) countPaid(t *Task, delta int) {
	if t != nil && t.paidUnconfirmed() {
		addCount(s.paidUnconfirmed, t.Client, delta)
	}
}

// checkPaidUnconfirmed refuses a priced task of a client that has too many paid answers waiting.
// They cannot be pruned, so they would fill the task table for all clients.
func (c *call) checkPaidUnconfirmed(t *Task) *Error {
	count := c.paidUnconfirmed[t.Client]
	if c.level < level.BoundedStorage || c.priceOf(t.Brain) == 0 || count < PaidUnconfirmedMax {
		return nil
	}
	return refuse(CodeClientQuota, "client", "%d paid answers of %s are unconfirmed, the limit "+
		"is %d: remove some with `cerberus tasks rm`, or wait until their retention ends", count,
		t.Client, PaidUnconfirmedMax)
}

// PruneScope selects the tasks to prune; the numbers are those of raftlog.v1.PruneScope.
type PruneScope uint8

// The scopes.
const (
	// PruneAll selects all closed tasks.
	PruneAll PruneScope = 0
	// PruneConfirmed selects tasks whose clients have the answer and need no proof. A client
	// that has not released its proof may still show it to a third party.
	PruneConfirmed PruneScope = 1
	// PruneFetched selects all closed tasks except detached and paid ones with unfetched answers.
	PruneFetched PruneScope = 2
)

// inScope reports whether a task that ended is in a scope.
func (s *State) inScope(t *Task, p PruneScope) bool {
	switch p {
	case PruneConfirmed:
		return t.Confirmed && (!t.Attestation.OfProof() || t.ProofReleased)
	case PruneFetched:
		return !s.awaited(t)
	case PruneAll:
	}
	return true
}
