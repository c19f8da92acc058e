package state

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
)

// EventKind says what an [Event] is about.
type EventKind uint8

// The kinds of events.
const (
	// EventTask: a task or its attestation changed; Task, Brain, TaskState and Attestation
	// are set.
	EventTask EventKind = 1
	// EventTaskPruned: an ended task was dropped; Task and Brain are set.
	EventTaskPruned EventKind = 2
	// EventModule: a version changed; Brain, Module and ModuleState are set.
	EventModule EventKind = 3
	// EventBrain: a Brain was retired; Brain is set.
	EventBrain EventKind = 4
	// EventBlob: a blob was committed; Blob is set.
	EventBlob EventKind = 5
	// EventBlobForgotten: a blob was forgotten or revoked, blob stores have to drop it; Blob is
	// set.
	EventBlobForgotten EventKind = 6
	// EventAccess: roles, policy or cluster id changed.
	EventAccess EventKind = 7
	// EventSetup: the cluster has another setup.
	EventSetup EventKind = 8
	// EventMark: a miner's proof was rejected by a quorum; Node, Task, Brain and Blob, the
	// bundle, are set.
	EventMark EventKind = 9
	// EventMismatch: a later run of a task gave other outputs; Node, Task and Brain are set.
	EventMismatch EventKind = 10
	// EventNode: a node joined, left, was released, or has another record or speed; Node is
	// set.
	EventNode EventKind = 11
	// EventCopies: a node has more or fewer blobs than before; Node is set.
	EventCopies EventKind = 12
	// EventChallenge: a challenge was issued, answered, or ended without a speed; Node is set
	// to the one who has to do something about it, or could issue another.
	EventChallenge EventKind = 13
	// EventLevel: the cluster has a higher level.
	EventLevel EventKind = 14
	// EventLibrary: a collection of texts was published or is kept no longer; Blob, its header, is
	// set.
	EventLibrary EventKind = 15
	// EventSeal: a seal was published, replaced or removed; Blob, its subject, is set. A list also
	// has an EventLibrary.
	EventSeal EventKind = 16
	// EventStudy: a study was opened, changed or dropped; Blob is the study's digest.
	EventStudy EventKind = 17
)

// String returns the kind's word.
func (k EventKind) String() string {
	words := [...]string{
		EventTask: "task", EventTaskPruned: "task pruned", EventModule: "module",
		EventBrain: "brain", EventBlob: "blob", EventBlobForgotten: "blob forgotten",
		EventAccess: "access", EventSetup: "setup", EventMark: "mark",
		EventMismatch: "mismatch", EventNode: "node", EventCopies: "copies",
		EventChallenge: "challenge", EventLevel: "level",
		EventLibrary: "library", EventSeal: "seal", EventStudy: "study",
	}
	if k >= EventTask && k <= EventStudy {
		return words[k]
	}
	return fmt.Sprintf("event_%d", uint8(k))
}

// Event reports to watchers what an entry changed. It identifies the record, which can be read
// through a [View]. Events are the same on every replica.
type Event struct {
	// Index is the entry's index; one entry may have several events.
	Index       Index
	Kind        EventKind
	Task        abi.TaskID
	TaskState   TaskState
	Attestation AttestState
	Brain       abi.BrainID
	Module      abi.Digest
	ModuleState ModuleState
	Blob        abi.Digest
	Node        abi.Address
}
