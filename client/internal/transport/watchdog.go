package transport

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	// watchStep is the length of each of the three waits that precede the verdict of a [watchdog].
	watchStep = 500 * time.Millisecond
	// verdictLifetime is how long further requests to a frozen node fail at once.
	verdictLifetime = 3 * time.Second
)

// A watchdog ends the requests to a frozen node, which accepts connections but never responds.
//
// A timeout cannot tell such a node from a slow link, a long upload or an election. The watchdog
// therefore compares nodes. When a request has taken one step, it probes the node on a new
// connection, and after another step also the other nodes. If one of those responds, the node gets
// as much time again and a third step, and is then considered frozen. A request thus never leaves
// a node that is alive, or the only one.
type watchdog struct {
	// cluster has the nodes to compare with.
	cluster *failover
	now     func() time.Time
	enabled atomic.Bool
	// verdicts has the time at which a node was last found frozen, by its host.
	verdicts sync.Map
}

// frozenError is the cause with which a watchdog ends a request.
type frozenError struct{}

func (frozenError) Error() string { return "the node does not respond, although other nodes do" }

// Timeout makes the error satisfy [base.SilentPeer].
func (frozenError) Timeout() bool { return true }

func errFrozen() error { return &net.OpError{Op: "read", Net: "tcp", Err: frozenError{}} }

// WatchNodes makes calls to the cluster, uploads and new connections to members leave a frozen node
// within about two seconds. It does not affect paid calls to a member.
func (c *Cluster) WatchNodes() { c.via.watchdog.enabled.Store(true) }

// isEnabled reports whether [Cluster.WatchNodes] was called. w may be nil.
func (w *watchdog) isEnabled() bool { return w != nil && w.enabled.Load() }

// roundTrip sends a request, and watches its node until the response is closed. w may be nil.
func (w *watchdog) roundTrip(next http.RoundTripper, r *http.Request) (*http.Response, error) {
	if !w.isEnabled() || !w.cluster.several() {
		return next.RoundTrip(r)
	}

	verdict, _ := w.verdicts.Load(r.URL.Host)
	if at, found := verdict.(time.Time); found && w.now().Sub(at) < verdictLifetime {
		if r.Body != nil {
			_ = r.Body.Close()
		}
		return nil, errFrozen()
	}

	ctx, cancel := context.WithCancelCause(r.Context())
	node := &url.URL{Scheme: r.URL.Scheme, Host: r.URL.Host}
	go func() {
		for ctxtime.Sleep(ctx, watchStep) == nil {
			if w.isFrozen(ctx, node, next) {
				w.verdicts.Store(node.Host, w.now())
				cancel(errFrozen())
			}
		}
	}()

	explain := func(err error) error {
		if errors.Is(context.Cause(ctx), frozenError{}) {
			return errFrozen()
		}
		return err
	}

	resp, err := next.RoundTrip(r.WithContext(ctx))
	if err != nil {
		cancel(nil)
		return nil, explain(err)
	}
	resp.Body = &cancelBody{explainedBody{resp.Body, explain}, func() { cancel(nil) }}
	return resp, nil
}

// isFrozen reports whether a node leaves a probe unanswered for much longer than another node.
func (w *watchdog) isFrozen(ctx context.Context, node *url.URL, via http.RoundTripper) bool {
	// A refused probe also ends the comparison, because a node that shuts down finishes its requests.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		defer cancel()
		responds(ctx, node, via)
	}()
	if ctxtime.Sleep(ctx, watchStep) != nil {
		return false
	}

	began := w.now()
	nodes := len(w.cluster.all())
	latencies := make(chan time.Duration, nodes)
	for i := range uint32(nodes) {
		go func() {
			other, via := w.cluster.route(i)
			if other.Host != node.Host && responds(ctx, other, via) {
				latencies <- w.now().Sub(began)
			}
		}()
	}

	select {
	case latency := <-latencies:
		return ctxtime.Sleep(ctx, latency+watchStep) == nil
	case <-ctx.Done():
		return false
	}
}

// responds reports whether a node responds to an unsigned request for its status. The request has
// its own connection, so that it does not wait behind an upload.
func responds(ctx context.Context, node *url.URL, via http.RoundTripper) bool {
	byNode, _ := via.(routes)
	if shared, ok := byNode[node.String()].(*http.Transport); ok {
		own := shared.Clone()
		own.DisableKeepAlives = true
		via = own
	}

	ctx, cancel := context.WithTimeout(ctx, DialTimeout)
	defer cancel()
	target := node.String() + cerberusv1connect.NodeServiceGetStatusProcedure
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, target, http.NoBody)
	if err != nil {
		return false
	}
	r.Header.Set("Content-Type", "application/proto")

	resp, err := via.RoundTrip(r)
	if err != nil {
		return false
	}
	_ = resp.Body.Close()
	return !unavailable(resp.StatusCode)
}

// An explainedBody replaces the errors of a response that breaks off.
type explainedBody struct {
	io.ReadCloser

	explain func(error) error
}

// Read implements io.Reader.
func (b explainedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = b.explain(err)
	}
	return n, err
}
