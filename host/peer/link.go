package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/host/port"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1/peerv1connect"
	"github.com/cerberus-host/cerberus/raftstore"
)

const (
	// connectTimeout bounds opening a connection, the name lookup and the handshake included.
	connectTimeout = 5 * time.Second
	// pingAfter is how long a connection may be silent before it is tried, pingTimeout how long
	// the answer may take. After that, the other node is gone.
	pingAfter   = 5 * time.Second
	pingTimeout = 5 * time.Second
)

// link is the one connection to a node at an endpoint. It is opened when it is needed, once
// for all that wait for it, and again after it broke.
type link struct {
	peerv1connect.PeerServiceClient

	endpoint  string
	levels    *port.Levels
	transport *http.Transport
	proposals batcher
	traces    peerv1connect.TraceServiceClient
	// tracing counts the calls of traces in flight.
	tracing atomic.Int32

	mu   sync.Mutex
	conn *http.ClientConn
	// opening is what comes of the attempt under way; nil if there is none.
	opening *opening
	closed  bool
}

// opening is an attempt to connect. conn and err are set when done is closed.
type opening struct {
	done chan struct{}
	conn *http.ClientConn
	err  error
}

func newLink(d *port.Dialer, endpoint string, cfg *tls.Config) *link {
	protocols := new(http.Protocols)
	protocols.SetHTTP2(true)
	l := &link{endpoint: endpoint, levels: d.Levels, transport: &http.Transport{
		DialContext: d.DialPlain, TLSClientConfig: cfg, Protocols: protocols,
		DisableCompression: true,
		HTTP2: &http.HTTP2Config{
			// Requests beyond what the other node takes at once wait for their turn.
			StrictMaxConcurrentRequests: true, SendPingTimeout: pingAfter, PingTimeout: pingTimeout,
		},
	}}
	l.PeerServiceClient = peerv1connect.NewPeerServiceClient(l, "https://"+endpoint,
		clientOptions())
	l.traces = peerv1connect.NewTraceServiceClient(l, "https://"+endpoint, clientOptions())
	l.proposals.send = l.Propose
	return l
}

// Do implements connect.HTTPClient. It follows no redirection. If the connection turns out to
// be broken before anything was sent, it opens another one, once.
func (l *link) Do(r *http.Request) (*http.Response, error) {
	t, ok := r.Context().Value(tripKey{}).(*trip)
	if !ok {
		t = &trip{}
	}
	tellLevel(r, l.levels)
	r = t.watch(r)
	for again := false; ; again = true {
		conn, err := l.connect(r.Context())
		if err != nil {
			return nil, err
		}
		resp, err := conn.RoundTrip(r)
		if err == nil || again || !t.unsent() || r.Context().Err() != nil {
			return resp, err
		}
		l.leave(conn)
	}
}

// leave makes the next request open another connection. Those under way on this one may still
// end well: the other node closes it after them.
func (l *link) leave(conn *http.ClientConn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn == conn {
		l.conn = nil
	}
}

// connect returns a usable connection.
func (l *link) connect(ctx context.Context) (*http.ClientConn, error) {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return nil, raftstore.ErrClosed
	}
	if l.conn != nil && l.conn.Err() == nil {
		defer l.mu.Unlock()
		return l.conn, nil
	}
	attempt := l.opening
	if attempt == nil {
		attempt = &opening{done: make(chan struct{})}
		l.opening = attempt
		go l.open(attempt) //nolint:gosec // it is for all who wait, not for this request
	}
	l.mu.Unlock()
	select {
	case <-attempt.done:
		return attempt.conn, attempt.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// open makes an attempt to connect, on behalf of everybody who waits for it.
func (l *link) open(attempt *opening) {
	ctx, cancel := context.WithTimeout(context.Background(), connectTimeout)
	defer cancel()
	conn, err := l.transport.NewClientConn(ctx, "https", l.endpoint)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil && l.closed {
		err = errors.Join(raftstore.ErrClosed, conn.Close())
	}
	if err != nil {
		attempt.err = fmt.Errorf("connect to %s: %w", l.endpoint, err)
	} else {
		attempt.conn, l.conn = conn, conn
	}
	l.opening = nil
	close(attempt.done)
}

// close ends the connection; requests under way fail.
func (l *link) close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	if l.conn == nil || l.conn.Err() != nil {
		return nil
	}
	return l.conn.Close()
}

// trip knows whether a request was sent: only a body that was read can have been. A request
// without a body has nothing that could take effect.
type trip struct {
	mu sync.Mutex
	// begun is set when the transport reads the body, over when it never may again.
	begun, over bool
}

type tripKey struct{}

// begin returns the context of a call, and what knows afterwards whether it was made.
func begin(
	ctx context.Context, timeout time.Duration,
) (context.Context, context.CancelFunc, *trip) {
	t := &trip{}
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, tripKey{}, t), timeout)
	return ctx, cancel, t
}

// unsent reports whether nothing of the body was read so far.
func (t *trip) unsent() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.begun
}

// end reports the same for good: the transport may go on sending after it returned an error,
// but gets no body any more.
func (t *trip) end() (unsent bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.over = true
	return !t.begun
}

// watch returns the request with its body watched.
func (t *trip) watch(r *http.Request) *http.Request {
	if r.Body == nil || r.Body == http.NoBody {
		return r
	}
	out := new(http.Request)
	*out = *r
	out.Body, out.GetBody = &watched{r.Body, t}, nil
	return out
}

// watched is the body of a request on its trip.
type watched struct {
	io.ReadCloser

	trip *trip
}

// Read implements io.Reader.
func (w *watched) Read(p []byte) (int, error) {
	w.trip.mu.Lock()
	defer w.trip.mu.Unlock()
	if w.trip.over {
		return 0, io.ErrClosedPipe
	}
	w.trip.begun = true
	return w.ReadCloser.Read(p)
}
