package transport

import (
	"context"
	"crypto/x509"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
	"go.opentelemetry.io/otel/trace"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// ReadBytesMax bounds one response: a chunk of a blob and its frame.
const ReadBytesMax = 4 << 20

// Config configures a [Cluster]. Its optional fields are those of client.Config.
type Config struct {
	Env *base.Env
	// Nodes has at least one URL from [ParseNodes].
	Nodes []*url.URL
	// PinNode checks the peer at a URL against the one that was there at first contact. The peer is a
	// node's address, or [ByAuthority].
	PinNode func(node, peer string) error
	// AnswerBytesMax bounds the answer in a response of a member.
	AnswerBytesMax int

	Transport      http.RoundTripper
	RetryTimeout   time.Duration
	MaxStaleness   time.Duration
	TracerProvider trace.TracerProvider
}

// retryTimeout applies the default to RetryTimeout.
func (cfg Config) retryTimeout() time.Duration {
	remote := slices.ContainsFunc(cfg.Nodes, func(u *url.URL) bool {
		ip, _ := netip.ParseAddr(u.Hostname())
		return !ip.IsLoopback() && u.Hostname() != "localhost"
	})
	if cfg.RetryTimeout == 0 && cfg.Transport == nil && remote {
		return retry.DefaultTimeout
	}
	return cfg.RetryTimeout
}

// A Cluster has a client's connections to one cluster. It is safe for concurrent use.
type Cluster struct {
	// Conn fails over between the nodes.
	Conn

	Link *retry.Link
	// Authorities are the root CAs, or nil for the system's. Tests set them before the first call.
	Authorities *x509.CertPool
	// RefusedBytes is the size of the last upload that found no room, or 0.
	RefusedBytes atomic.Int64

	env            *base.Env
	pinNode        func(node, peer string) error
	answerBytesMax int
	signer         *identity.Transport
	typed          *typedSigner
	nodes          cerberusv1connect.NodeServiceClient
	// memberURLs has the URL at which each member last responded, by its address.
	memberURLs sync.Map

	mu sync.Mutex
	// direct has the connections of [Cluster.Dial] by their URLs.
	direct map[string]*failover
}

// New returns a Cluster. It contacts no node.
func New(cfg Config) *Cluster {
	env := cfg.Env
	c := &Cluster{
		env: env, pinNode: cfg.PinNode, answerBytesMax: cfg.AnswerBytesMax,
		direct: make(map[string]*failover),
	}
	c.Link = &retry.Link{Env: env, Timeout: cfg.retryTimeout(), Probe: c.probe}

	// A request is traced, then signed, and then routed, so every node gets the same signed bytes.
	next := cfg.Transport
	if next == nil {
		next = c.newTransport(cfg.Nodes, len(cfg.Nodes) > 1)
	}
	c.via = newFailover(env, next, cfg.Nodes)
	c.via.watchdog = &watchdog{cluster: c.via, now: env.Now}
	c.typed = &typedSigner{next: c.via, key: env.Identity}
	c.signer = identity.NewTransport(c.typed, env.Identity, env.Now, env.Rand)

	c.URL = cfg.Nodes[0].String()
	c.HTTP = httpClient(traced(c.signer, cfg.TracerProvider, env.Now))
	c.Options = connect.WithClientOptions(
		connect.WithReadMaxBytes(ReadBytesMax),
		connect.WithInterceptors(
			retrier{c, c.via}.interceptor(),
			staleReads(cfg.MaxStaleness.Milliseconds()),
			connect.UnaryInterceptorFunc(attachRequest),
			connect.UnaryInterceptorFunc(showPass),
		),
	)
	c.nodes = cerberusv1connect.NewNodeServiceClient(c.HTTP, c.URL, c.Options)
	return c
}

// httpClient returns a client that follows no redirect. A node never sends one, and following one
// would pass requests to a third party.
func httpClient(next http.RoundTripper) *http.Client {
	return &http.Client{
		Transport:     next,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

func (c *Cluster) probe(ctx context.Context) error {
	_, err := c.nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
	return err
}

// SetID sets the cluster for which later calls are signed.
func (c *Cluster) SetID(id typed.Cluster) {
	c.signer.SetCluster(id[:])
	c.typed.cluster.Store(&id)
}

// ID returns the cluster for which calls are signed, or nil before [Cluster.SetID].
func (c *Cluster) ID() *typed.Cluster { return c.typed.cluster.Load() }

// Node returns the base URL of the node in use.
func (c *Cluster) Node() string { return c.via.node(c.Position()).String() }

// Position returns the number of failovers so far, which determines the node in use.
func (c *Cluster) Position() uint32 { return c.via.current.Load() }

// SetPosition continues at the position of another Cluster with the same nodes.
func (c *Cluster) SetPosition(position uint32) { c.via.current.Store(position) }

// Leave advances from the node at a position to the next, unless another call already has.
func (c *Cluster) Leave(position uint32) { c.via.leave(position) }

// CloseIdle closes the idle connections, so that a node cannot time the work that follows by the
// moment at which a connection ends.
func (c *Cluster) CloseIdle() {
	for _, via := range c.failovers() {
		via.closeIdle()
	}
}

// Close makes later calls fail with [base.ErrClosed], and closes the idle connections.
func (c *Cluster) Close() {
	c.via.close() // A concurrent Dial copies this state.
	for _, via := range c.failovers() {
		via.close()
	}
}

// Closed reports whether Close has been called.
func (c *Cluster) Closed() bool { return c.via.closed.Load() }

func (c *Cluster) failovers() []*failover {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append(slices.Collect(maps.Values(c.direct)), c.via)
}
