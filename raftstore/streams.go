package raftstore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// streamsMax bounds the connections from other members that are open at once.
	streamsMax = 256
	// requestBytesMax bounds one request but for a snapshot: a full batch of the longest
	// commands, with room for the encoding.
	requestBytesMax = appendEntriesMax*recordBytesMax/2 + 1<<20
	// snapshotBytesMax bounds the request that installs a snapshot.
	snapshotBytesMax = 16 << 30
	// snapshotRequest is the first byte of such a request.
	snapshotRequest = 2
	// requestPause is how long a request may stand still once it has begun.
	requestPause = 10 * time.Second
	// acceptPauseMax is how long the node waits, at most, before it accepts again after an
	// error.
	acceptPauseMax = time.Second
)

var errStreams = errors.New("the streams are closed")

// accept takes connections from the other members until the node stops, and hands them to
// the run of the library that there is.
func (n *Node) accept() {
	pause := time.Millisecond
	for {
		conn, err := n.cfg.Peers.Accept()
		if err == nil {
			pause = time.Millisecond
			select {
			case n.incoming <- conn:
			case <-n.stopped:
				_ = conn.Close()
				return
			}
			continue
		}
		select {
		case <-n.stopped:
			return
		case <-time.After(pause):
			pause = min(2*pause, acceptPauseMax)
			n.cfg.Log.Warn("accepting a connection failed", "error", err)
		}
	}
}

// streamLayer gives one run of the library connections to and from the other members.
type streamLayer struct {
	node *Node
	ctx  context.Context //nolint:containedctx // it ends with the layer
	stop context.CancelFunc

	mu sync.Mutex
	// open are the connections to close with the layer, because the library leaves them open;
	// true marks those that came in.
	open map[*stream]bool
	in   int
}

var _ raft.StreamLayer = (*streamLayer)(nil)

func newStreamLayer(n *Node) *streamLayer {
	s := &streamLayer{node: n, open: map[*stream]bool{}}
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s
}

// identity is who a node is, in place of a network address.
type identity string

// Network implements net.Addr.
func (identity) Network() string { return "cerberus" }

// String implements net.Addr.
func (i identity) String() string { return string(i) }

// Addr implements net.Listener.
func (s *streamLayer) Addr() net.Addr { return identity(s.node.cfg.NodeID.String()) }

// Dial implements raft.StreamLayer. The address is the member's identity; where it is now is
// looked up for every connection.
func (s *streamLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	id, err := abi.ParseAddress(string(to))
	if err != nil {
		return nil, fmt.Errorf("dial %q: %w", to, err)
	}
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	conn, err := s.node.cfg.Peers.Dial(ctx, s.node.locate(id))
	if err != nil {
		return nil, fmt.Errorf("dial %s: %w", id, err)
	}
	return s.add(conn, false)
}

// Accept implements net.Listener.
func (s *streamLayer) Accept() (net.Conn, error) {
	for {
		select {
		case conn := <-s.node.incoming:
			in, err := s.add(conn, true)
			if err == nil {
				return &inStream{stream: in}, nil
			}
			s.node.cfg.Log.Warn("rejected a connection", "error", err)
		case <-s.ctx.Done():
			return nil, errStreams
		}
	}
}

// add remembers an open connection, or closes it if there is no place for it.
func (s *streamLayer) add(conn net.Conn, incoming bool) (*stream, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.ctx.Err()
	if err == nil && incoming && s.in == streamsMax {
		err = fmt.Errorf("%d connections are open", s.in)
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	c := &stream{conn, s}
	s.open[c] = incoming
	if incoming {
		s.in++
	}
	return c, nil
}

// Close implements net.Listener. It closes every connection, so that no call of the library
// waits for an answer any more.
func (s *streamLayer) Close() error {
	s.stop()
	s.mu.Lock()
	open := slices.Collect(maps.Keys(s.open))
	s.mu.Unlock()
	for _, c := range open {
		// The other end may have closed it before.
		_ = c.Close()
	}
	return nil
}

// stream is an open connection of a layer.
type stream struct {
	net.Conn

	layer *streamLayer
}

// Close implements net.Conn.
func (c *stream) Close() error {
	c.layer.mu.Lock()
	if c.layer.open[c] {
		c.layer.in--
	}
	delete(c.layer.open, c)
	c.layer.mu.Unlock()
	return c.Conn.Close()
}

// inStream is a connection that another member opened. Requests come one at a time, each
// after the answer to the one before; each is bounded, and must not stand still once it has
// begun: while a snapshot comes in, the library does nothing else. One goroutine reads and
// writes at a time.
type inStream struct {
	*stream

	// left is what the request may still bring; 0 while none has begun.
	left int64
}

// Read implements net.Conn.
func (c *inStream) Read(b []byte) (int, error) {
	if c.left == 0 {
		n, err := c.Conn.Read(b)
		if n > 0 {
			c.left = requestBytesMax - int64(n)
			if b[0] == snapshotRequest {
				c.left = snapshotBytesMax - int64(n)
			}
		}
		return n, err
	}
	late := time.AfterFunc(requestPause, func() { _ = c.Close() })
	defer late.Stop()
	n, err := c.Conn.Read(b)
	c.left -= int64(n)
	if c.left <= 0 {
		return 0, errors.Join(errRefused, c.Close())
	}
	return n, err
}

// Write implements net.Conn. An answer ends the request.
func (c *inStream) Write(b []byte) (int, error) {
	c.left = 0
	return c.Conn.Write(b)
}
