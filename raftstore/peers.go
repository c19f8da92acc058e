package raftstore

import (
	"context"
	"net"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// LogIndex is the position of an entry in the log, from 1. Commands are counted apart, by
// [state.Index], because an entry need not be one command.
type LogIndex uint64

// Member is a node as another one reaches it.
type Member struct {
	Address abi.Address
	// Endpoint is HOST:PORT; the host is looked up for every connection.
	Endpoint string
}

// Peers connects a node with the other members of its cluster. Implementations authenticate both
// ends: a connection that [Peers.Dial] returns leads to the member that was asked for, and one that
// [Peers.Accept] returns comes from a node that is to vote, because raft trusts any peer that
// claims to lead. All methods are safe for concurrent use.
type Peers interface {
	// Dial opens a connection for raft's own messages.
	Dial(ctx context.Context, to Member) (net.Conn, error)
	// Accept waits for such a connection from another member, or for Close.
	Accept() (net.Conn, error)
	// Propose has the leader propose a command. Its errors are those of [Node.ProposeHere]. It
	// returns [ErrMaybeApplied] if the connection broke or the context ended after the command was
	// sent, and ErrUnavailable if nothing was sent.
	Propose(ctx context.Context, leader Member, cmd *raftlogv1.Command) (state.Response, error)
	// ReadIndex asks the leader for an index that covers every acknowledged command. Its errors are
	// those of [Node.ReadIndexHere], or ErrUnavailable if the connection breaks.
	ReadIndex(ctx context.Context, leader Member) (LogIndex, error)
	// Close ends Accept and every connection that came from it.
	Close() error
}
