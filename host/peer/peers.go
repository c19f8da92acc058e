package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/port"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// callTimeout bounds a call whose context has a later deadline, or none.
	callTimeout = 30 * time.Second
	// answerBytesMax bounds an answer: a piece of a blob and its frame.
	answerBytesMax = 1<<20 + 64<<10
)

// Config configures [Peers]. Dialer is required.
type Config struct {
	// Dialer opens the connections, with this node's certificates.
	Dialer *port.Dialer
	// Raft has the connections that members opened for raft, as port.Port.Raft; nil if
	// [Peers.Accept] is never called.
	Raft net.Listener
	// Errors are those of other packages that cross the wire besides [Sentinels].
	Errors []Sentinel
}

// Peers is the client for calls to other nodes. It implements raftstore.Peers and is safe for
// concurrent use.
type Peers struct {
	cfg   Config
	words vocabulary

	mu     sync.Mutex
	links  map[abi.Address]*link
	places map[abi.Address]place
	open   map[*raftConn]struct{}
	closed bool
}

var _ raftstore.Peers = (*Peers)(nil)

// New returns a client without connecting to any node. It returns [ErrConfig] for an invalid
// configuration.
func New(cfg Config) (*Peers, error) {
	if cfg.Dialer == nil {
		return nil, fmt.Errorf("%w: Dialer is required", ErrConfig)
	}
	return &Peers{
		cfg: cfg, words: append(Sentinels(), cfg.Errors...),
		links: make(map[abi.Address]*link), places: make(map[abi.Address]place),
		open: make(map[*raftConn]struct{}),
	}, nil
}

func clientOptions() connect.ClientOption {
	return connect.WithClientOptions(
		connect.WithReadMaxBytes(answerBytesMax),
		// Digests and ciphertexts do not compress.
		connect.WithAcceptCompression("gzip", nil, nil),
	)
}

// located refuses to call a node of which too little is known: without an address, whoever
// answers at the endpoint would pass for it.
func located(to raftstore.Member) error {
	if to.Endpoint == "" || to.Address.IsZero() {
		return fmt.Errorf("%w: no endpoint of %s is known", ErrUnreachable, to.Address)
	}
	return nil
}

// link returns the connection to a node where it is now.
func (p *Peers) link(to raftstore.Member) (*link, error) {
	if err := located(to); err != nil {
		return nil, err
	}
	to = p.where(to)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, raftstore.ErrClosed
	}
	l := p.links[to.Address]
	if l != nil && l.endpoint == to.Endpoint {
		return l, nil
	}
	if l != nil {
		// The node moved. Whatever is under way there will fail.
		if err := l.close(); err != nil {
			return nil, fmt.Errorf("close connection: %w", err)
		}
	}
	l = newLink(p.cfg.Dialer, to.Endpoint, p.cfg.Dialer.TLS(to.Address))
	p.links[to.Address] = l
	return l, nil
}

// Propose implements raftstore.Peers. If the command is a client's and not this node's own,
// the context has to carry the client's call (identity.WithCall), which the leader checks. The
// command must not be changed any more.
func (p *Peers) Propose(
	ctx context.Context, leader raftstore.Member, cmd *raftlogv1.Command,
) (state.Response, error) {
	msg := &peerv1.Proposal{Command: cmd}
	if call, ok := identity.CallFrom(ctx); ok && !p.own(cmd) {
		msg.Call = protoCall(call)
	}
	l, err := p.link(leader)
	if err != nil {
		return state.Response{}, fmt.Errorf("%w: %w", raftstore.ErrUnavailable, err)
	}
	landed := l.proposals.propose(ctx, msg)
	if landed.err == nil && landed.outcome.GetError() == nil {
		resp, err := responseFromProto(landed.outcome)
		if err != nil {
			return state.Response{}, fmt.Errorf("%w: %w", raftstore.ErrMaybeApplied, err)
		}
		return resp, resp.Err()
	}
	if landed.err != nil && landed.unsent {
		p.missed(leader.Address)
	}
	return state.Response{}, fmt.Errorf("leader %s: %w", leader.Address, p.proposeError(landed))
}

// own reports whether a command is in this node's name.
func (p *Peers) own(cmd *raftlogv1.Command) bool {
	self := p.cfg.Dialer.Certificates.Address()
	return string(cmd.GetRequest().GetSigner()) == string(self[:])
}

// proposeError says what it means for the command that it did not land well.
func (p *Peers) proposeError(l landing) error {
	var remoteErr error
	if l.err == nil {
		l.err = errors.New(l.outcome.GetError().GetText())
		remoteErr = p.words.read(l.outcome.GetError())
	} else {
		remoteErr = p.words.decode(l.err)
	}
	switch {
	case remoteErr != nil:
		return remoteErr
	case l.unsent && errors.Is(l.err, state.ErrCommand):
		return l.err
	case l.unsent:
		return fmt.Errorf("%w: %w", raftstore.ErrUnavailable, l.err)
	}
	return fmt.Errorf("%w: %w", raftstore.ErrMaybeApplied, l.err)
}

// ReadIndex implements raftstore.Peers.
func (p *Peers) ReadIndex(
	ctx context.Context, leader raftstore.Member,
) (raftstore.LogIndex, error) {
	l, err := p.link(leader)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", raftstore.ErrUnavailable, err)
	}
	ctx, cancel, _ := begin(ctx, callTimeout)
	defer cancel()
	answer, err := l.ReadIndex(ctx, &peerv1.ReadIndexRequest{})
	if err != nil {
		if remoteErr := p.words.decode(err); remoteErr != nil {
			return 0, fmt.Errorf("leader %s: %w", leader.Address, remoteErr)
		}
		p.missed(leader.Address)
		return 0, fmt.Errorf("%w: leader %s: %w", raftstore.ErrUnavailable, leader.Address, err)
	}
	return raftstore.LogIndex(answer.GetIndex()), nil
}

// Dial implements raftstore.Peers.
func (p *Peers) Dial(ctx context.Context, to raftstore.Member) (net.Conn, error) {
	if err := located(to); err != nil {
		return nil, err
	}
	c, err := p.cfg.Dialer.DialRaft(ctx, p.where(to).Endpoint, to.Address)
	if err != nil {
		p.missed(to.Address)
		return nil, err
	}
	return p.keep(c, false)
}

// Accept implements raftstore.Peers.
func (p *Peers) Accept() (net.Conn, error) {
	if p.cfg.Raft == nil {
		return nil, fmt.Errorf("%w: Raft is nil", ErrConfig)
	}
	c, err := p.cfg.Raft.Accept()
	if err != nil {
		return nil, fmt.Errorf("accept connection of a member: %w", err)
	}
	return p.keep(c, true)
}

// Close implements raftstore.Peers. It also ends the calls under way.
func (p *Peers) Close() error {
	p.mu.Lock()
	p.closed = true
	links, open := p.links, p.open
	p.links, p.open = nil, nil
	p.mu.Unlock()
	var errs []error
	if p.cfg.Raft != nil {
		errs = append(errs, p.cfg.Raft.Close())
	}
	for _, l := range links {
		errs = append(errs, l.close())
	}
	for c := range open {
		// The other end may have closed it before.
		_ = c.Conn.Close()
	}
	return errors.Join(errs...)
}

// Drop closes every connection that a node opened for raft. Call it when a membership ends; a
// former member cannot open new connections.
func (p *Peers) Drop(node abi.Address) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.open {
		if c.incoming && port.PeerOf(c.Conn) == node {
			_ = c.Conn.Close() // its owner notices, and closes it too
		}
	}
}

// raftConn is a connection for raft with another member.
type raftConn struct {
	net.Conn

	peers *Peers
	// incoming says that the other member opened it.
	incoming bool
}

// Close implements net.Conn.
func (c *raftConn) Close() error {
	c.peers.mu.Lock()
	delete(c.peers.open, c)
	c.peers.mu.Unlock()
	return c.Conn.Close()
}
