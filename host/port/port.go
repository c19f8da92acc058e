package port

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/tlsfiles"
)

// Defaults of a [Config].
const (
	// HandshakeTimeoutDefault is the time that a client may take from the first packet to the end
	// of the handshake.
	HandshakeTimeoutDefault = 10 * time.Second
	// HandshakesMaxDefault bounds the handshakes under way; each takes some 30 KB.
	HandshakesMaxDefault = 2048
	// ConnectionsMaxDefault bounds the open connections of the public.
	ConnectionsMaxDefault = 8192
)

// Config configures a [Port]. Listener, Certificates, Now, Member and Voter are required; the zero
// value of every other field is its default.
type Config struct {
	// Listener accepts the connections. The port closes it.
	Listener net.Listener
	// Certificates are the node's own.
	Certificates *identity.Certificates
	// Now is the time of day, which certificates are held to.
	Now func() time.Time
	// Member reports whether a node belongs to the cluster, Voter whether it may open connections
	// for raft: such a peer is trusted to lead, or to ask for votes. Both are called during
	// handshakes, from any goroutine, and must be quick.
	Member, Voter func(abi.Address) bool
	// Levels are those that connections for raft have to be of; nil is a program that knows none.
	Levels *Levels
	// CertFile and KeyFile name a certificate chain and its key in PEM, which the public sees
	// instead of the node's own certificate. They are read again when they change.
	CertFile, KeyFile string
	// HandshakeTimeout, HandshakesMax and ConnectionsMax replace the defaults.
	HandshakeTimeout              time.Duration
	HandshakesMax, ConnectionsMax int
	// Log receives messages; nil drops them.
	Log *slog.Logger
}

// Port routes the connections of one listener by protocol. It is safe for concurrent use.
type Port struct {
	cfg    Config
	files  *tlsfiles.Pair
	router *tls.Config

	raft, peers, public *queue

	// arriving are the connections before the end of their handshake, visitors counts those
	// after it that are no member's.
	arriving *crowd
	visitors *seats
	refusals refusals

	serving context.Context //nolint:containedctx // it is the port's own life
	stop    context.CancelFunc
	// mu orders the start of each handshake with stop, so that Close waits for all of them.
	mu   sync.Mutex
	work sync.WaitGroup
}

// New returns a port; nothing is accepted before [Port.Serve]. It returns [ErrConfig] if
// something is missing or the operator's certificate cannot be read.
func New(cfg Config) (*Port, error) {
	if cfg.Listener == nil || cfg.Certificates == nil || cfg.Now == nil || cfg.Member == nil ||
		cfg.Voter == nil {
		return nil, fmt.Errorf("%w: Listener, Certificates, Now, Member and Voter are required",
			ErrConfig)
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	cfg.HandshakeTimeout = orDefault(cfg.HandshakeTimeout, HandshakeTimeoutDefault)
	cfg.HandshakesMax = orDefault(cfg.HandshakesMax, HandshakesMaxDefault)
	cfg.ConnectionsMax = orDefault(cfg.ConnectionsMax, ConnectionsMaxDefault)
	p := &Port{
		cfg: cfg, arriving: newCrowd(cfg.HandshakesMax), visitors: newSeats(cfg.ConnectionsMax),
	}
	addr := cfg.Listener.Addr()
	p.raft, p.peers, p.public = newQueue(addr), newQueue(addr), newQueue(addr)
	if cfg.CertFile != "" || cfg.KeyFile != "" {
		files, err := tlsfiles.Open(cfg.CertFile, cfg.KeyFile, cfg.Now, cfg.Log)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrConfig, err)
		}
		p.files = files
	}
	p.router = p.newRouter()
	p.serving, p.stop = context.WithCancel(context.Background())
	return p, nil
}

func orDefault[N int | time.Duration](n, otherwise N) N {
	if n > 0 {
		return n
	}
	return otherwise
}

// Raft returns the connections of voters for raft's own messages.
func (p *Port) Raft() net.Listener { return p.raft }

// Peers returns the HTTP connections of other nodes, members or not.
func (p *Port) Peers() net.Listener { return p.peers }

// Public returns the HTTP connections of all other callers.
func (p *Port) Public() net.Listener { return p.public }

// Addr returns the address that the port listens on.
func (p *Port) Addr() net.Addr { return p.cfg.Listener.Addr() }

// acceptPause is how long the port rests after a failed accept, for which the system
// usually lacks file descriptors.
const acceptPause = 50 * time.Millisecond

// Serve accepts connections until [Port.Close], and then returns nil. It returns an error only if
// the listener was closed externally.
func (p *Port) Serve() error {
	for {
		raw, err := p.cfg.Listener.Accept()
		switch {
		case err == nil:
			p.startHandshake(&conn{Conn: raw, host: hostOf(raw.RemoteAddr())})
		case p.serving.Err() != nil:
			return nil //nolint:nilerr // that is how accepting ends
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("accept connections: %w", err)
		default:
			p.cfg.Log.Warn("accepting connections failed", "error", err)
			select {
			case <-p.serving.Done():
			case <-time.After(acceptPause):
			}
		}
	}
}

// startHandshake admits c in a new goroutine, or drops it if the port is closed.
func (p *Port) startHandshake(c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.serving.Err() != nil {
		c.drop()
		return
	}
	p.arriving.push(c)
	p.work.Go(func() { p.admit(c) })
}

// Close stops accepting, drops the connections that no listener has returned yet, and ends the
// three listeners. Returned connections remain their owners' to close. It may be called more than
// once.
func (p *Port) Close() error {
	p.mu.Lock()
	p.stop()
	p.mu.Unlock()
	err := p.cfg.Listener.Close()
	if errors.Is(err, net.ErrClosed) {
		err = nil
	}
	p.work.Wait()
	return errors.Join(err, p.raft.Close(), p.peers.Close(), p.public.Close())
}

// admit brings one connection to whom it is for, within the time of a handshake.
func (p *Port) admit(c *conn) {
	ctx, cancel := context.WithTimeout(p.serving, p.cfg.HandshakeTimeout)
	defer cancel()
	defer p.arriving.remove(c)
	// It may strike when the connection was just taken; the new owner then finds it closed.
	defer context.AfterFunc(ctx, c.drop)()
	to, ready, err := p.greet(ctx, c)
	if err == nil {
		err = to.put(ctx, ready)
	}
	if err != nil {
		c.drop()
		p.refusals.add(p.cfg.Log, p.cfg.Now(), c, err)
	}
}

// greet finds out what a connection is for, and returns it ready for use.
func (p *Port) greet(ctx context.Context, c *conn) (*queue, net.Conn, error) {
	first, err := c.peek()
	if err != nil {
		return nil, nil, err
	}
	if first != recordHandshake {
		if !c.host.Addr().IsLoopback() {
			return nil, nil, refusePlain(c)
		}
		return p.public, c, p.seat(c)
	}
	secure := tls.Server(c, p.router)
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, nil, err
	}
	switch {
	case c.outdated:
		return nil, nil, ErrOutdated
	case isRaft(secure.ConnectionState().NegotiatedProtocol):
		return p.raft, secure, nil
	case c.peer.IsZero():
		return p.public, secure, p.seat(c)
	case p.cfg.Member(c.peer):
		return p.peers, secure, nil
	}
	// Anybody can make a key and call himself a node.
	return p.peers, secure, p.seat(c)
}

// seat counts a connection of somebody who is no member until it is closed.
func (p *Port) seat(c *conn) error {
	if !p.visitors.take(c.host) {
		return errCrowded
	}
	c.whenClosed(func() { p.visitors.leave(c.host) })
	return nil
}
