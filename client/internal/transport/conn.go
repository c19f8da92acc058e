package transport

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// A Conn sends signed calls. Its fields are the arguments for the constructor of a service's
// client.
type Conn struct {
	HTTP    *http.Client
	URL     string
	Options connect.ClientOption

	via *failover
}

// A RetryMode selects whether the calls of a [Conn] get the usual timeouts and retries.
type RetryMode bool

// WithoutRetries is for callers that set their own deadlines and choose another node themselves.
const (
	WithRetries    RetryMode = true
	WithoutRetries RetryMode = false
)

// Dial returns a connection that stays with the node at a URL, and whose calls are signed for a
// cluster. It does not contact the node. The connection is closed with c.
func (c *Cluster) Dial(node string, id typed.Cluster, mode RetryMode) (Conn, error) {
	nodes, err := ParseNodes(node)
	if err != nil {
		return Conn{}, err
	}
	return c.newConn(c.directTo(nodes[0]), id, mode), nil
}

// directTo returns the shared transport to one node.
func (c *Cluster) directTo(node *url.URL) *failover {
	c.mu.Lock()
	defer c.mu.Unlock()

	if via, known := c.direct[node.String()]; known {
		return via
	}

	via := &failover{next: c.via.next, nodes: []*url.URL{node}}
	if own, ok := via.next.(routes); ok && own[node.String()] == nil {
		via.next = c.newTransport(via.nodes, true)
	}
	via.closed.Store(c.Closed())
	c.direct[node.String()] = via
	return via
}

func (c *Cluster) newConn(via *failover, id typed.Cluster, mode RetryMode) Conn {
	signer := identity.NewTransport(limiter{monitor{via}}, c.env.Identity, c.env.Now, c.env.Rand)
	signer.SetCluster(id[:])

	options := []connect.ClientOption{
		connect.WithReadMaxBytes(ReadBytesMax),
		connect.WithInterceptors(connect.UnaryInterceptorFunc(showPass)),
	}
	if mode == WithRetries {
		options = append(options, connect.WithInterceptors(retrier{c, via}.interceptor()))
	}

	return Conn{
		HTTP: httpClient(signer), URL: via.nodes[0].String(),
		Options: connect.WithClientOptions(options...), via: via,
	}
}

// Address returns the address that the node reports as its own. doing describes a failed call.
func (c Conn) Address(ctx context.Context, doing string) (abi.Address, error) {
	nodes := cerberusv1connect.NewNodeServiceClient(c.HTTP, c.URL, c.Options)
	status, err := nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
	if err != nil {
		return abi.Address{}, base.WrapRPC(doing, err)
	}

	if len(status.GetNodeAddress()) != abi.AddressBytes {
		return abi.Address{}, fmt.Errorf("%w: %s reports an invalid address", base.ErrVerification, c.URL)
	}
	return abi.Address(status.GetNodeAddress()), nil
}

// RoundTripper returns the underlying transport to the node, which signs nothing.
func (c Conn) RoundTripper() http.RoundTripper {
	if own, ok := c.via.next.(routes); ok {
		return own[c.URL]
	}
	return c.via.next
}
