package state

import (
	"maps"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
)

const (
	// ProofKeptMS is how long a proof stays after it was made, however short of space the cluster is,
	// unless its client releases it. A busy server's disks must hold the proofs of this time. A
	// detached or priced task also stays this long after its confirmation.
	ProofKeptMS = 5 * 60 * 1000
	// UnconfirmedKeptMS is how long a free answer waits for a confirmation when space is short. Its
	// client may have vanished, or be a release that confirms no proof.
	UnconfirmedKeptMS = 60 * 60 * 1000
	// failureKeptMS lets a client learn why its task has no answer.
	failureKeptMS = 60 * 1000

	// SmallKeySetBytesMax bounds the key sets that clients replace often, and upload again cheaply.
	SmallKeySetBytesMax = 64 << 20
	// keySetLingerMS is how long such a key set outlives its last task. Its client may have just heard
	// that the cluster has it, and be about to submit another task.
	keySetLingerMS = 60 * 1000
)

// OfOneTask reports whether a blob is only an input, an output or a part of a proof.
func (s BlobKinds) OfOneTask() bool { return s&^(1<<BlobCiphertext|1<<BlobBundle) == 0 }

// ProofKeptUntilMS returns the log time before which a task's proof is not pruned, or 0.
func (v *View) ProofKeptUntilMS(t *Task) int64 { return v.s.proofKeptUntilMS(t) }

func (s *State) proofKeptUntilMS(t *Task) int64 {
	a := &t.Attestation
	if s.level < level.BoundedStorage || !a.OfProof() || a.Bundle.IsZero() || t.ProofReleased {
		return 0
	}

	// The client does not know when a deferred proof is made. A priced task has no record of that
	// wish, and its client confirms it only if it is detached.
	keptMS := int64(ProofKeptMS)
	if t.ProofLater || t.Detached && t.Charge.Price > 0 {
		keptMS = UnconfirmedKeptMS
	}
	return max(a.ProvedMS+keptMS, t.answerKeptUntilMS())
}

// answerKeptUntilMS returns the log time before which a confirmed answer can be fetched again, or
// 0. A client confirms before it decrypts, and may be interrupted before it has saved the answer.
func (t *Task) answerKeptUntilMS() int64 {
	if t.ConfirmedMS == 0 || !t.Detached && t.Charge.Price == 0 {
		return 0
	}
	return t.ConfirmedMS + ProofKeptMS
}

// protected reports whether no pruning may take a task yet.
func (s *State) protected(t *Task, nowMS int64) bool {
	return t.Open() || nowMS < max(s.proofKeptUntilMS(t), t.answerKeptUntilMS())
}

// spent reports whether a task is closed, and its client has all that it can expect from it.
func (s *State) spent(t *Task, nowMS int64) bool {
	switch {
	case s.protected(t, nowMS):
		return false
	case t.Confirmed || t.Cancelled():
		return true
	default:
		return t.State == TaskFailed && !t.Detached && nowMS-t.closedMS() >= failureKeptMS
	}
}

// unclaimed reports whether a free answer has waited for its confirmation for too long.
func (s *State) unclaimed(t *Task, nowMS int64) bool {
	return !s.protected(t, nowMS) && !s.awaited(t) && nowMS-t.closedMS() >= UnconfirmedKeptMS
}

// awaited reports whether an answer stays for the whole retention, because its client has paid for
// it or will come back for it.
func (s *State) awaited(t *Task) bool {
	return t.awaitsClient() || s.level >= level.BoundedStorage && t.paidUnconfirmed()
}

// retireKeySet lets a small key set expire soon, unless a task names it. A client that still uses
// it prolongs its life with the next upload.
func (c *call) retireKeySet(d abi.Digest) {
	old, ok := c.blobs[d]
	if !ok || c.refs[d].all > 0 || !old.smallKeySet() {
		return
	}

	next := *old
	next.ExpiresMS = min(old.ExpiresMS, c.nowMS+keySetLingerMS)
	c.blobs[d] = &next
}

// A Shortage has the bytes to free on the disks of some nodes, and in the quotas of some owners.
type Shortage struct {
	Nodes, Owners map[abi.Address]int64
}

// IsZero reports whether nothing is short.
func (s Shortage) IsZero() bool { return len(s.Nodes)+len(s.Owners) == 0 }

// relieve reports whether a blob takes room that is short, and subtracts bytes from that shortage.
func (s Shortage) relieve(b *Blob, bytes int64) bool {
	helps := subtractShort(s.Owners, b.Owner, bytes)
	for _, holder := range b.Holders {
		helps = subtractShort(s.Nodes, holder, bytes) || helps
	}
	return helps
}

func subtractShort(short map[abi.Address]int64, who abi.Address, bytes int64) bool {
	left, ok := short[who]
	if left > bytes {
		short[who] = left - bytes
	} else {
		delete(short, who)
	}
	return ok
}

// OwnersShort returns the owners that have less than some bytes left of their quota, and how many
// each lacks.
func (v *View) OwnersShort(bytes uint64) map[abi.Address]int64 {
	short := make(map[abi.Address]int64)
	for owner := range v.s.owned {
		if left := v.s.blobBytesLeft(owner); left < bytes {
			short[owner] = int64(bytes - left)
		}
	}
	return short
}

// Reclaimable lists the tasks and blobs that can end a [Shortage], at most [BatchMax] of each.
type Reclaimable struct {
	// Expired reports that expired blobs take some of the room.
	Expired bool
	// Tasks are spent ones, the oldest first, and then unclaimed ones.
	Tasks []abi.TaskID
	// Orphans are inputs that were uploaded long ago for a task that never came.
	Orphans []abi.Digest
}

// Reclaim chooses no more than it takes to end a shortage, and nothing that would not help.
func (v *View) Reclaim(short Shortage, nowMS int64) (r Reclaimable) {
	s := v.s
	if s.level < level.BoundedStorage {
		return r
	}
	short = Shortage{maps.Clone(short.Nodes), maps.Clone(short.Owners)}

	for d, b := range s.blobs {
		if !s.unneeded(b, nowMS) {
			continue
		}

		switch {
		case b.ExpiresMS <= nowMS:
			r.Expired = short.relieve(b, int64(b.SizeBytes)) || r.Expired
		case len(r.Orphans) < BatchMax && short.relieve(b, int64(b.SizeBytes)):
			r.Orphans = append(r.Orphans, d)
		}
	}

	for _, mayGo := range []func(*Task, int64) bool{s.spent, s.onlyUnclaimed} {
		for _, ref := range s.order {
			if short.IsZero() || len(r.Tasks) == BatchMax {
				return r
			}
			if t := s.tasks[ref.id]; mayGo(t, nowMS) && s.relieveBy(t, short) {
				r.Tasks = append(r.Tasks, t.ID)
			}
		}
	}
	return r
}

// CanReclaim reports whether all that may go would end a shortage, in however many batches.
func (v *View) CanReclaim(short Shortage, nowMS int64) bool {
	s := v.s
	if short.IsZero() || s.level < level.BoundedStorage {
		return short.IsZero()
	}
	short = Shortage{maps.Clone(short.Nodes), maps.Clone(short.Owners)}

	for _, b := range s.blobs {
		if s.unneeded(b, nowMS) {
			short.relieve(b, int64(b.SizeBytes))
		}
	}

	// A blob goes only with the last task that names it.
	dropped := make(map[abi.Digest]int)
	for _, ref := range s.order {
		if short.IsZero() {
			break
		}

		t := s.tasks[ref.id]
		if !s.spent(t, nowMS) && !s.unclaimed(t, nowMS) {
			continue
		}

		for _, d := range t.blobs() {
			dropped[d]++
			b := s.blobs[d]
			last := b != nil && !b.revoked && dropped[d] == int(s.refs[d].all)
			if last && (b.Kinds.OfOneTask() || b.smallKeySet()) {
				short.relieve(b, int64(b.SizeBytes))
			}
		}
	}
	return short.IsZero()
}

// unneeded reports whether no task names a blob, and it has expired or is an old input.
func (s *State) unneeded(b *Blob, nowMS int64) bool {
	orphan := b.Kinds == 1<<BlobCiphertext && nowMS-b.CommittedMS >= UnconfirmedKeptMS
	return b.ExpiresMS != 0 && s.refs[b.Digest].all == 0 && (b.ExpiresMS <= nowMS || orphan)
}

func (b *Blob) smallKeySet() bool {
	return b.Kinds == 1<<BlobKeySet && b.SizeBytes <= SmallKeySetBytesMax
}

func (s *State) onlyUnclaimed(t *Task, nowMS int64) bool {
	return s.unclaimed(t, nowMS) && !s.spent(t, nowMS)
}

// relieveBy is [Shortage.relieve] for a task. Its key set counts no bytes, because it goes later.
func (s *State) relieveBy(t *Task, short Shortage) (helps bool) {
	for _, d := range t.blobs() {
		b := s.blobs[d]
		switch {
		case b == nil || b.revoked:
		case b.Kinds.OfOneTask():
			helps = short.relieve(b, int64(b.SizeBytes)) || helps
		case d == t.KeySet:
			helps = short.relieve(b, 0) || helps
		}
	}
	return helps
}

// BlobInUse reports whether an open task or a Brain needs a blob.
func (v *View) BlobInUse(d abi.Digest) bool { return v.s.refs[d].firm > 0 }

// OpenTasksOf counts the open tasks of a module.
func (v *View) OpenTasksOf(module abi.Digest) (count int) {
	for version, open := range v.s.open {
		if version.module == module {
			count += int(open)
		}
	}
	return count
}
