// Package raftstore replicates the cluster's state with raft. It appends signed commands to the
// log, applies them to the state machine of package state, and serves linearizable reads.
//
// The main type is [Node]. [Node.Propose] returns once a command is on stable storage on a
// majority of the voters and has been applied. [Node.Read] provides a state that includes every
// acknowledged command, and [Node.Watch] streams changes. All three work on leaders and followers.
// [Members] changes the membership. Nodes communicate through [Peers]; without it, a node is a
// single-node cluster.
//
//	node, err := raftstore.Open(cfg)
//	…
//	resp, err := node.Propose(ctx, cmd)
//
// A refusal by the state machine is a [*state.Error]. After [ErrMaybeApplied] the caller retries
// the same command with the same nonce, and it is applied once.
//
// Blobs never enter the log; commands refer to them by digest. Callers verify a request's
// signature before they propose its command. Consensus tolerates crashes, not Byzantine faults.
//
// # Caveats
//
// A failed write or fsync of the log is fatal, because the content of the disk is unknown
// afterwards. The node stops, calls [Config.OnFatal] and must be restarted. Corruption of any file
// is detected when the node opens, and corrupt data is never served; see DESIGN.md for the
// formats.
package raftstore
