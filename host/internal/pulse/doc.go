// Package pulse sends heartbeats and detects failed nodes.
//
// [Pulse.Run] sends this node's heartbeats to the leader. On the leader it requeues the tasks
// of a node whose heartbeats have stopped. [Pulse.IsMember] and [Pulse.IsVoter] report cluster
// membership as far as this node knows it. Leader election and changes to raft's membership
// are in package raftstore.
//
// Nodes also probe each other, to find links that fail in one direction. A leader that a majority
// cannot connect to hands over, and a node that is cut off from the leader is [Pulse.Detached].
//
// # Caveats
//
// A node without a leader may have a stale view of the membership. It asks the voters and
// trusts their responses.
package pulse
