package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// errOtherNode is why a URL is passed over in the search for a member.
var errOtherNode = errors.New("another node responds there")

// errNotListed is why a member is absent that was removed from the cluster, or never joined it.
var errNotListed = errors.New("the cluster does not list this node")

// A MemberConn is a connection to one member that no other calls share.
type MemberConn struct {
	URL      string
	Calls    cerberusv1connect.MemberServiceClient
	Vouchers cerberusv1connect.VoucherServiceClient
	Blobs    cerberusv1connect.BlobServiceClient

	// via is nil for a member in memory.
	via *failover
}

// Close ends the connection, unless the user has supplied the transport.
func (m *MemberConn) Close() {
	if m.via != nil {
		m.via.close()
	}
}

// DialMember connects to the node with an address. It tries the node in use, the endpoint that the
// cluster lists, and the other nodes that the client knows. The cluster's ID must be set.
//
// After [Cluster.WatchNodes], it begins at the member's last URL, which needs no other node.
func (c *Cluster) DialMember(ctx context.Context, member abi.Address) (*MemberConn, error) {
	last, _ := c.memberURLs.Load(member)
	if at, found := last.(string); found && c.via.watchdog.isEnabled() {
		if conn, err := c.dialMemberAt(ctx, at, member); err == nil {
			return conn, nil
		}
	}

	named := c.nodesFromCurrent(len(c.via.all()))
	conn, cause := c.dialMemberAt(ctx, named[0].URL, member)
	if cause == nil {
		return conn, nil
	}
	if errors.Is(cause, errOtherNode) {
		cause = errNotListed
	}

	listed, err := c.Listed(ctx)
	if err != nil {
		cause = err
	}

	listed = slices.DeleteFunc(listed, func(at Node) bool { return at.Address != member })
	tried := map[string]bool{}
	for _, at := range append(listed, named[1:]...) {
		if tried[at.URL] {
			continue
		}

		tried[at.URL] = true
		if conn, err = c.dialMemberAt(ctx, at.URL, member); err == nil {
			return conn, nil
		}
		if at.Address == member {
			cause = err
		}
	}

	if ctx.Err() != nil || errors.Is(cause, base.ErrClosed) {
		return nil, fmt.Errorf("connect to member %s: %w", member, errors.Join(ctx.Err(), cause))
	}

	NoteSilence(c.env, member.String(), cause)
	doing := "connect to member " + member.String()
	if timedOut(cause) {
		return nil, slowMember(doing)
	}
	return nil, absentMember(doing, cause)
}

// dialMemberAt connects to a URL, if the member responds there.
func (c *Cluster) dialMemberAt(
	ctx context.Context, node string, member abi.Address,
) (*MemberConn, error) {
	nodes, err := ParseNodes(node)
	if err != nil {
		return nil, err
	}

	cluster := c.ID()
	if cluster == nil {
		return nil, fmt.Errorf("%w: the cluster of member %s is not known yet", base.ErrUsage, member)
	}

	via := &failover{next: c.MemberTransport(nodes[0], member), nodes: nodes[:1]}
	via.watchdog = c.via.watchdog
	via.closed.Store(c.via.closed.Load())
	conn := c.newConn(via, *cluster, WithRetries)
	ctx, stop := context.WithTimeout(ctx, ShortCallTimeout)
	defer stop()

	address, err := conn.Address(ctx, conn.URL)
	if err == nil && address != member {
		err = base.WrapRPC(conn.URL, errOtherNode)
	}
	if err != nil {
		via.close()
		return nil, err
	}

	c.memberURLs.Store(member, conn.URL)
	return &MemberConn{
		URL: conn.URL, via: via,
		Calls: cerberusv1connect.NewMemberServiceClient(conn.HTTP, conn.URL, conn.Options,
			connect.WithReadMaxBytes(c.answerBytesMax+ReadBytesMax)),
		Vouchers: cerberusv1connect.NewVoucherServiceClient(conn.HTTP, conn.URL, conn.Options),
		Blobs:    cerberusv1connect.NewBlobServiceClient(conn.HTTP, conn.URL, conn.Options),
	}, nil
}

// MemberTransport returns a new transport to a member. A node's own certificate must be the
// member's, which the seal names, so it needs no pin. Any other certificate is checked as usual.
func (c *Cluster) MemberTransport(node *url.URL, member abi.Address) http.RoundTripper {
	if _, own := c.via.next.(routes); !own {
		return c.via.next
	}

	transport := c.newTransport([]*url.URL{node}, true)
	byNode, _ := transport.(routes)
	if t, ok := byNode[node.String()].(*http.Transport); ok && node.Scheme == "https" {
		t.TLSClientConfig.VerifyConnection = func(s tls.ConnectionState) error {
			address, notNode := identity.PeerAddress(s.PeerCertificates, c.env.Now())
			switch {
			case notNode != nil:
				return c.checkNode(node, s)
			case address != member:
				return &base.LocalError{Cause: errOtherNode}
			}
			return nil
		}
	}
	return transport
}

// MemberError converts the error of a call to a member, and gives a failed connection its reason.
func MemberError(doing string, err error) error {
	err = base.WrapRPC(doing, err)
	e, ok := errors.AsType[*base.RPCError](err)

	switch {
	case timedOut(err):
		slow := slowMember(doing)
		if e.Reason != "" { // The member noticed the deadline first.
			slow.Code = e.Code
			slow.Reason = e.Reason
		}
		return slow
	case ok && e.Reason == "" && errors.Is(e, base.ErrUnreachable):
		return absentMember(doing, errors.New(e.Message))
	}
	return err
}

// absentMember returns the error for a member that cannot be reached.
func absentMember(doing string, cause error) error {
	fix := "If it stays away, ask"
	if errors.Is(cause, errNotListed) {
		fix = "Ask"
	}

	return base.NewRPCError(base.ErrUnreachable, nil, base.RPCError{
		Doing: doing, Code: connect.CodeUnavailable, Reason: base.MemberAbsent,
		Message: "the member is absent: " + base.Clean(cause.Error()),
		Fix: fix + " the author to name another member: `cerberus seal set NAME --member NODE`, " +
			"repeating --member for each member that stays.",
	})
}

// timedOut reports whether a call missed its deadline, other than by failing to connect.
func timedOut(err error) bool {
	e, ok := errors.AsType[*base.RPCError](err)
	return ok && e.Code == connect.CodeDeadlineExceeded && !base.Unsent(e)
}

// slowMember returns the error for a member that missed the deadline of a call. Programs handle it
// like an absent one, so it has the same code and reason.
func slowMember(doing string) *base.RPCError {
	return base.NewRPCError(base.ErrUnreachable, nil, base.RPCError{
		Doing: doing, Code: connect.CodeUnavailable, Reason: base.MemberAbsent,
		Message: "the member did not respond in time; it may be overloaded, or still preparing for " +
			"its first question",
		Fix: "Try again in a few minutes. If the error persists, ask the member's operator to give it " +
			"more CPU time, or the author to name another member.",
	})
}
