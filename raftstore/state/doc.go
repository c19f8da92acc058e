// Package state is the replicated state machine of a cerberus cluster. It records the nodes,
// roles, blobs and their holders, the module version of each Brain, the task queue, and the
// outcome of every task and its proof.
//
// [State.Apply] takes the index and the bytes of one log entry and returns a [Response] and the
// [Event] values for watchers. It is a pure function of the state and the entry: it reads no clock
// (time is the leader's timestamp in the entry, made monotonic), uses no randomness, never depends
// on map order and does no I/O. Work that is slow or can fail for a local reason (compiling a
// module, authenticating a call, fetching a blob) happens before a command is proposed; Apply only
// records the result.
//
// The main types are [State] (the tables), [View] (read access that returns copies) and [Frozen]
// (a consistent snapshot that can be encoded while Apply continues). Commands are messages of
// package cerberus.raftlog.v1, wrapped in an envelope by [NewCommand]. A refused command returns a
// [Code], which [Response.Err] converts to an [*Error].
//
// The package does not verify proofs or the content of blobs, transfer blobs or detect failed
// nodes. It verifies only token secrets and the signatures that are stored in commands. It does
// not schedule either: it returns the order in which a node should take tasks, the node proposes a
// lease, and the index of that entry is the fencing token that rejects a late result.
//
// # Caveats
//
// A State is not safe for concurrent use; package raftstore guards it. A replica must never skip
// an entry: an entry that cannot be decoded changes only the index, identically on every replica.
package state
