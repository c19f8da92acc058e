package state

import "github.com/cerberus-host/cerberus/internal/level"

const (
	// snapshotWaits is the first snapshot version with queue deadlines.
	snapshotWaits = snapshotClustered + level.QueueDeadlines
)

// waitsSince returns the log time since which a task waits for its first result, or for another run
// and its proof.
func (t *Task) waitsSince() int64 {
	if t.State == TaskQueued {
		return t.SubmittedMS
	}
	return t.EndedMS
}

// forgotten appends to a list of at most limit tasks those that waited for a node for too long.
func (s *State) forgotten(due []*Task, nowMS int64, limit int) []*Task {
	if s.level < level.QueueDeadlines {
		return due
	}
	before := nowMS - s.policy.QueueDeadlineMS
	for _, r := range s.queue {
		t := s.tasks[r.id]
		if len(due) >= limit || t.SubmittedMS >= before {
			break // those that follow were submitted later
		}
		if a, _ := s.staked(t.ID); max(t.waitsSince(), a.HeardMS) < before {
			due = append(due, t)
		}
	}
	return due
}

// giveUp ends a copied task that no node took in time, or only its attestation if it has a result.
// The reason is that of the latest attempt, if there was one.
func (c *call) giveUp(t Task) {
	why := Failure{Code: FailureNotTaken, Message: c.whyNotTaken(&t)}
	if t.State != TaskQueued {
		if t.Attestation.Failure.Code == 0 {
			t.Attestation.Failure = why
		}
		c.endAttestation(t, AttestFailed)
		return
	}
	if t.Failure.Code == 0 {
		t.Failure = why
	}
	c.endTask(t, TaskFailed)
}

// whyNotTaken returns why no node took a task, as far as the state shows. The texts are part of
// the state and must not change; errcodes.FailureTexts has their display wording.
func (s *State) whyNotTaken(t *Task) string {
	there, alive := false, false
	for n := range s.machines() {
		if n.Miner && InRegions(t.Regions, n.Region) {
			there, alive = true, alive || !n.Released
		}
	}
	switch {
	case !there && len(t.Regions) > 0:
		return "no node in its regions runs tasks"
	case !there:
		return "no node of the cluster runs tasks"
	case !alive:
		return "the nodes that may run it are silent"
	case t.Charge.Price > 0:
		return "the nodes that may run it had others to run, cannot run its Plan, or have no bond that " +
			"covers its price"
	default:
		return "the nodes that may run it had others to run, or cannot run its Plan"
	}
}
