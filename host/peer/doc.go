// Package peer implements the client and server of cerberus.peer.v1, the Connect service for
// all RPCs between nodes other than raft's own.
//
// [Peers] is the client. It keeps one HTTP/2 connection to each node that it calls, and it
// implements raftstore.Peers, so that a follower can propose and read through the leader.
// [NewServer] creates the http.Server, which serves the connections of port.Port.Peers and
// dispatches to the backends that this package declares ([Log], [Blobs], [Beats], [Forming]).
//
// The package does not decide membership, elect leaders or retry calls.
//
// # Authorization
//
// Both ends of a connection present a certificate that is bound to a node's address. Cluster
// members may call every procedure; other nodes may only ask to join. A command is proposed
// either in the name of the sending node or in the name of a client whose signed call
// accompanies it and requests exactly this command (package mandate).
//
// # Errors
//
// A backend error that is listed in [Sentinels] or in the configuration keeps its identity
// across the wire: errors.Is and errors.As give the same results on both sides.
// [Peers.Propose] returns raftstore.ErrMaybeApplied whenever the command may have left this
// node and no response reports its outcome.
package peer
