package state

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
)

// EventKind is the type of an [Event].
type EventKind uint8

// The kinds of events.
const (
	// EventTask reports that a task or its attestation changed; Task, Brain, TaskState and
	// Attestation are set.
	EventTask EventKind = 1
	// EventTaskPruned reports that an ended task was dropped; Task and Brain are set.
	EventTaskPruned EventKind = 2
	// EventModule reports that a version changed; Brain, Module and ModuleState are set.
	EventModule EventKind = 3
	// EventBrain reports that a Brain was retired; Brain is set.
	EventBrain EventKind = 4
	// EventBlob reports that a blob was committed; Blob is set.
	EventBlob EventKind = 5
	// EventBlobForgotten reports that a blob was forgotten or revoked, so blob stores must drop it;
	// Blob is set.
	EventBlobForgotten EventKind = 6
	// EventAccess reports that roles, policy or cluster id changed.
	EventAccess EventKind = 7
	// EventSetup reports that the cluster's setup changed.
	EventSetup EventKind = 8
	// EventMark reports that a miner's proof was rejected by a quorum; Node, Task, Brain and Blob,
	// the bundle, are set.
	EventMark EventKind = 9
	// EventMismatch reports that a later run of a task gave other outputs; Node, Task and Brain are
	// set.
	EventMismatch EventKind = 10
	// EventNode reports that a node joined, left, was released, or has another record or speed;
	// Node is set.
	EventNode EventKind = 11
	// EventCopies reports that a node has more or fewer blobs than before; Node is set.
	EventCopies EventKind = 12
	// EventChallenge reports that a challenge was issued, answered, or ended without a speed; Node
	// is the node that must act next, or that could issue another.
	EventChallenge EventKind = 13
	// EventLevel reports that the cluster has a higher level.
	EventLevel EventKind = 14
	// EventLibrary reports that a collection of texts was published or dropped; Blob, its header,
	// is set.
	EventLibrary EventKind = 15
	// EventSeal reports that a seal was published, replaced or removed; Blob, its subject, is set.
	// A list also has an EventLibrary.
	EventSeal EventKind = 16
	// EventStudy reports that a study was opened, changed or dropped; Blob is the study's digest.
	EventStudy EventKind = 17
)

// String returns the kind's name.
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

// Event notifies watchers of a change made by an entry. It identifies the record, which can be read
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
