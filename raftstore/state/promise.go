package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
)

const (
	// snapshotPromises is the first snapshot version with deferred proofs.
	snapshotPromises = snapshotClustered + level.DeferredProofs
)

// unhurried reports whether a task has its result and its proof is deferred.
func (t *Task) unhurried() bool { return t.ProofLater && t.State == TaskDone }

// owes reports whether the node that leases this waiting task must also prove it.
func (t *Task) owes() bool {
	return t.Attestation.OfProof() && (!t.ProofLater || t.State != TaskQueued)
}

// mayPromise reports whether the attestation may have no lease although there are outputs to prove.
func (t *Task) mayPromise() bool {
	state := t.Attestation.State
	return t.unhurried() && (state == AttestPending || state == AttestFailed)
}

// promiseProof stores a copied task whose result is there and whose client does not wait for the
// proof. Where too many proofs are promised already, this one is not.
func (c *call) promiseProof(t Task) {
	full := len(c.promised) >= c.share(t.Client, PromisesMax) ||
		c.promises[t.Client] >= PromisesPerClientMax
	t.Attestation.State, t.Attestation.Reported = AttestPending, true
	c.endTask(t, TaskDone)
	if full {
		c.breakPromise(&t, FailureResource, "more proofs were asked for than nodes can make")
	}
}

// breakPromise ends the attestation of a task whose promised proof will not be made.
func (c *call) breakPromise(t *Task, code FailureCode, why string) {
	next := *c.tasks[t.ID]
	next.Attestation.Failure = Failure{Code: code, Message: why}
	c.endAttestation(next, AttestFailed)
}

// breakPromises calls breakPromise for every task that needs a blob, provided that nothing else
// needs it. firm is the blob's count of firm references.
func (c *call) breakPromises(d abi.Digest, firm uint32) bool {
	var named []*Task
	found := uint32(0)
	for _, r := range c.promised {
		t, before := c.tasks[r.id], found
		for _, x := range t.blobs() {
			if x == d {
				found++
			}
		}
		if found > before {
			named = append(named, t)
		}
	}
	if found < firm {
		return false
	}
	for _, t := range named {
		c.breakPromise(t, FailureBlob, "what the proof needs was revoked")
	}
	c.resp.Task, c.resp.Brain = abi.TaskID{}, 0
	return true
}

// repromise has another node make the proof of a task whose attestation, a new one, waits for
// another run. There is no need for that run unless the first one may have gone wrong.
func (t *Task) repromise(old *Attestation) {
	if t.ProofLater && len(old.Rerun.Outputs) == 0 && old.Failure.Code != FailureEngine {
		t.Attestation.Reported = true
	}
}

// unkept appends to a list of at most limit tasks those whose proof was promised for too long.
func (s *State) unkept(due []*Task, nowMS int64, limit int) []*Task {
	for _, r := range s.promised {
		t := s.tasks[r.id]
		if len(due) >= limit || t.SubmittedMS >= nowMS-PromiseMS {
			break // those that follow were submitted later
		}
		if t.EndedMS < nowMS-PromiseMS {
			due = append(due, t)
		}
	}
	return due
}

// countPromise counts the promises to a client. old is the record that t replaces, nil if there is
// none.
func (s *State) countPromise(old, t *Task) {
	before, after := old != nil && old.Attestation.Promised(), t.Attestation.Promised()
	if before == after {
		return
	}
	s.promised.set(t, after)
	if after {
		addCount(s.promises, t.Client, 1)
	} else {
		addCount(s.promises, t.Client, -1)
	}
}

// checkPromise returns ErrSnapshot if a task's ProofLater or Confirmed flag breaks an invariant.
func checkPromise(t *Task) error {
	a := &t.Attestation
	if t.ProofLater && (!a.Asked() || t.Charge.Price > 0) {
		return broken("task %s has an invalid promise", t.ID)
	}
	if t.Confirmed && !t.State.Ended() {
		return broken("task %s is %s, and its client has the answer", t.ID, t.State)
	}
	return nil
}

// Promises counts the deferred proofs that no node has leased yet.
func (v *View) Promises() int { return len(v.s.promised) }

// PromisedTasks returns at most limit tasks with a promised proof that a node may make now under a
// setup, the oldest submissions first.
func (v *View) PromisedTasks(node abi.Address, setup abi.Digest, limit int) []Task {
	n, ok := v.s.machine(node)
	if !ok || !n.Miner || len(v.s.leases[node]) >= LeasesPerNodeMax {
		return nil
	}
	var refs taskList
	for _, r := range v.s.promised {
		if len(refs) >= limit {
			break
		}
		t := v.s.tasks[r.id]
		if t.Attestation.Setup.Digest == setup && v.s.mayLease(t, n, true) == nil {
			refs = append(refs, r)
		}
	}
	return v.list(slices.Clip(refs), limit)
}
