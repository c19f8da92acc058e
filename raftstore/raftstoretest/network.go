package raftstoretest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// errUnreachable is what a node gets that dials nobody.
var errUnreachable = errors.New("connection refused")

// way is a direction between two nodes.
type way struct{ from, to abi.Address }

// Network connects nodes in memory. Data sent on a cut link is lost, and its reader keeps waiting;
// when the link heals, the connections that lost data break. All methods are safe for concurrent
// use.
type Network struct {
	mu     sync.Mutex
	listen map[string]*Peers
	cut    map[way]bool
	// healed is closed, and replaced, when ways are healed.
	healed chan struct{}
	conns  map[*conn]bool
}

// NewNetwork returns a network without nodes.
func NewNetwork() *Network {
	return &Network{
		listen: map[string]*Peers{}, cut: map[way]bool{}, healed: make(chan struct{}),
		conns: map[*conn]bool{},
	}
}

// Cut loses everything that one node sends to another from now on.
func (n *Network) Cut(from, to abi.Address) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[way{from, to}] = true
}

// Isolate cuts both ways between a node and all others that are there now.
func (n *Network) Isolate(id abi.Address) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.listen {
		if p.self.Address != id {
			n.cut[way{id, p.self.Address}] = true
			n.cut[way{p.self.Address, id}] = true
		}
	}
}

// Heal ends all cuts.
func (n *Network) Heal() {
	n.mu.Lock()
	clear(n.cut)
	close(n.healed)
	n.healed = make(chan struct{})
	var broken []*conn
	for c := range n.conns {
		if c.lost {
			broken = append(broken, c)
		}
	}
	n.mu.Unlock()
	for _, c := range broken {
		_ = c.Close()
	}
}

// pass waits until a way is not cut, or returns the context's error.
func (n *Network) pass(ctx context.Context, from, to abi.Address) error {
	for {
		n.mu.Lock()
		cut, healed := n.cut[way{from, to}], n.healed
		n.mu.Unlock()
		if !cut {
			return ctx.Err()
		}
		select {
		case <-healed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// conn is one end of a connection.
type conn struct {
	net.Conn

	network *Network
	out     way
	// lost says that something that was written here did not arrive; the network's lock is
	// held.
	lost bool
}

// Write implements net.Conn.
func (c *conn) Write(b []byte) (int, error) {
	c.network.mu.Lock()
	if c.network.cut[c.out] {
		c.lost = true
	}
	lost := c.lost
	c.network.mu.Unlock()
	if lost {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// Close implements net.Conn.
func (c *conn) Close() error {
	c.network.mu.Lock()
	delete(c.network.conns, c)
	c.network.mu.Unlock()
	return c.Conn.Close()
}

// Peers connects one node with the network; it implements [raftstore.Peers].
type Peers struct {
	network *Network
	self    raftstore.Member
	conns   chan net.Conn
	closed  chan struct{}
	once    sync.Once

	mu   sync.Mutex
	node *raftstore.Node
}

var _ raftstore.Peers = (*Peers)(nil)

// Join gives a node its place in the network. Another node with the same endpoint is no
// longer reached.
func (n *Network) Join(self raftstore.Member) *Peers {
	p := &Peers{
		network: n, self: self, conns: make(chan net.Conn), closed: make(chan struct{}),
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.listen[self.Endpoint] = p
	return p
}

// Serve names the node that answers the others' calls.
func (p *Peers) Serve(node *raftstore.Node) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.node = node
}

// find returns the peers of a member if it is where it is said to be.
func (p *Peers) find(to raftstore.Member) (*Peers, error) {
	p.network.mu.Lock()
	defer p.network.mu.Unlock()
	other := p.network.listen[to.Endpoint]
	if other == nil || other.self.Address != to.Address {
		return nil, fmt.Errorf("%w: %s is not at %q", errUnreachable, to.Address, to.Endpoint)
	}
	return other, nil
}

// Dial implements raftstore.Peers.
func (p *Peers) Dial(ctx context.Context, to raftstore.Member) (net.Conn, error) {
	there, back := way{p.self.Address, to.Address}, way{to.Address, p.self.Address}
	if err := p.network.pass(ctx, there.from, there.to); err != nil {
		return nil, err
	}
	if err := p.network.pass(ctx, back.from, back.to); err != nil {
		return nil, err
	}
	other, err := p.find(to)
	if err != nil {
		return nil, err
	}
	a, b := net.Pipe()
	near := &conn{Conn: a, network: p.network, out: there}
	far := &conn{Conn: b, network: p.network, out: back}
	p.network.mu.Lock()
	p.network.conns[near], p.network.conns[far] = true, true
	p.network.mu.Unlock()
	select {
	case other.conns <- far:
		return near, nil
	case <-other.closed:
		err = errUnreachable
	case <-ctx.Done():
		err = ctx.Err()
	}
	return nil, errors.Join(err, near.Close(), far.Close())
}

// Accept implements raftstore.Peers.
func (p *Peers) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Propose implements raftstore.Peers.
func (p *Peers) Propose(ctx context.Context, leader raftstore.Member, cmd *raftlogv1.Command,
) (state.Response, error) {
	node, err := p.call(ctx, leader)
	if err != nil {
		return state.Response{}, err
	}
	resp, refused := node.ProposeHere(ctx, cmd)
	if err := p.network.pass(ctx, leader.Address, p.self.Address); err != nil {
		return state.Response{}, fmt.Errorf("%w: %w", raftstore.ErrMaybeApplied, err)
	}
	return resp, refused
}

// ReadIndex implements raftstore.Peers.
func (p *Peers) ReadIndex(ctx context.Context, leader raftstore.Member,
) (raftstore.LogIndex, error) {
	node, err := p.call(ctx, leader)
	if err != nil {
		return 0, err
	}
	index, refused := node.ReadIndexHere(ctx)
	if err := p.network.pass(ctx, leader.Address, p.self.Address); err != nil {
		return 0, fmt.Errorf("%w: %w", raftstore.ErrUnavailable, err)
	}
	return index, refused
}

// call returns the node that answers a call, once the call has reached it.
func (p *Peers) call(ctx context.Context, to raftstore.Member) (*raftstore.Node, error) {
	if err := p.network.pass(ctx, p.self.Address, to.Address); err != nil {
		return nil, fmt.Errorf("%w: %w", raftstore.ErrUnavailable, err)
	}
	other, err := p.find(to)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", raftstore.ErrUnavailable, err)
	}
	other.mu.Lock()
	defer other.mu.Unlock()
	if other.node == nil {
		return nil, fmt.Errorf("%w: %w", raftstore.ErrUnavailable, errUnreachable)
	}
	return other.node, nil
}

// Close implements raftstore.Peers.
func (p *Peers) Close() error {
	p.once.Do(func() {
		close(p.closed)
		p.network.mu.Lock()
		defer p.network.mu.Unlock()
		if p.network.listen[p.self.Endpoint] == p {
			delete(p.network.listen, p.self.Endpoint)
		}
	})
	return nil
}
