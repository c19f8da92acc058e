package bench

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// errCut is what a node gets that is cut off.
var errCut = errors.New("the node is cut off")

// loopback connects a node with the others by plain TCP for raft's messages, as the baseline
// does, and by calls within the process for the rest. It implements raftstore.Peers.
type loopback struct {
	net.Listener

	self raftstore.Member
	node atomic.Pointer[raftstore.Node] // nil while it is being opened
	all  []*loopback

	mu    sync.Mutex
	dead  bool
	conns []net.Conn
}

var _ raftstore.Peers = (*loopback)(nil)

func newLoopback(ctx context.Context, nodes int) ([]*loopback, error) {
	all := make([]*loopback, nodes)
	for i := range all {
		l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		all[i] = &loopback{Listener: l, all: all, self: raftstore.Member{
			Address: abi.Address{19: byte(i + 1)}, Endpoint: l.Addr().String(),
		}}
	}
	return all, nil
}

// place implements site.
func (l *loopback) place() (raftstore.Member, raftstore.Peers) { return l.self, l }

// serve implements site.
func (l *loopback) serve(node *raftstore.Node) error { //nolint:unparam // others can fail
	l.node.Store(node)
	return nil
}

// close implements site: the node closed the listener.
func (*loopback) close() error { return nil }

// kill makes the node as good as dead for the others, or alive again: its connections break, and
// there are no new ones.
func (l *loopback) kill(dead bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dead = dead
	for _, c := range l.conns {
		_ = c.Close()
	}
	l.conns = nil
}

// keep remembers a connection of a living node.
func (l *loopback) keep(c net.Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.dead {
		l.conns = append(l.conns, c)
	}
	return !l.dead
}

// Accept implements raftstore.Peers.
func (l *loopback) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil || l.keep(c) {
			return c, err
		}
		_ = c.Close()
	}
}

// Dial implements raftstore.Peers.
func (l *loopback) Dial(ctx context.Context, to raftstore.Member) (net.Conn, error) {
	c, err := (&net.Dialer{}).DialContext(ctx, "tcp", to.Endpoint)
	if err == nil && !l.keep(c) {
		return nil, errors.Join(errCut, c.Close())
	}
	return c, err
}

// Propose implements raftstore.Peers.
func (l *loopback) Propose(ctx context.Context, leader raftstore.Member, cmd *raftlogv1.Command,
) (state.Response, error) {
	node := l.find(leader)
	if node == nil {
		return state.Response{}, raftstore.ErrUnavailable
	}
	return node.ProposeHere(ctx, cmd)
}

// ReadIndex implements raftstore.Peers.
func (l *loopback) ReadIndex(ctx context.Context, leader raftstore.Member,
) (raftstore.LogIndex, error) {
	node := l.find(leader)
	if node == nil {
		return 0, raftstore.ErrUnavailable
	}
	return node.ReadIndexHere(ctx)
}

// find returns a member's node, nil if it cannot be reached.
func (l *loopback) find(m raftstore.Member) *raftstore.Node {
	for _, other := range l.all {
		if other.self != m {
			continue
		}
		other.mu.Lock()
		defer other.mu.Unlock()
		if other.dead {
			return nil
		}
		return other.node.Load()
	}
	return nil
}
