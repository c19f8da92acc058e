package served

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	// signersWanted is the number of nodes that must agree, if the cluster has that many.
	signersWanted = 2
)

// Table is the state that libraries and sealed lists share: the nodes that vouch for a header
// and fetch rows privately, and the cache of the blobs that the header names.
type Table struct {
	Conn   *connection.Conn
	Limits *Limits
	// Cluster is ClusterID in hex.
	Cluster   string
	ClusterID [connection.ClusterIDBytes]byte
	IsList    bool
	OneNode   bool
	Record    Record
	Blobs     []library.Blob
	// Nodes have signed the header. The first of those that answer does the work.
	Nodes []*Node
	// Alone says why there is one node only.
	Alone string

	Mu    ctxmutex.Mutex
	State State
}

// noun names the kind of table in messages.
func (l *Table) noun() string {
	if l.IsList {
		return "list"
	}
	return "library"
}

// Greeting is the request for a node's signature of a header, and the check of the response.
type Greeting struct {
	Request *cerberusv1.GetLibraryRequest
	Read    func(*cerberusv1.GetLibraryResponse) (*Record, error)
}

// Node is a node that has signed a library's header.
type Node struct {
	Address abi.Address
	URL     string
	Calls   cerberusv1connect.LibraryServiceClient
	// Absent reports that the latest scan did not reach the node.
	Absent atomic.Bool
}

// String names the node in errors.
func (n *Node) String() string { return fmt.Sprintf("node %s at %s", n.Address, n.URL) }

// Meet finds nodes that sign the same header: two of them, if there are two.
func (l *Table) Meet(ctx context.Context, g Greeting) error {
	wanted := signersWanted
	if l.OneNode {
		wanted = 1
		l.Alone = "no other was asked"
	}
	var away, against []error
	tried := make(map[string]bool)
	ask := func(list []transport.Node) error {
		urlOf := func(at transport.Node) string { return at.URL }
		for _, at := range transport.SilentLast(&l.Conn.Env, list, urlOf) {
			if len(l.Nodes) == wanted || l.has(at.Address) || tried[at.URL] {
				continue
			}
			tried[at.URL] = true
			err := l.greet(ctx, at, g)
			switch {
			case err == nil:
			case ctx.Err() != nil:
				return err
			case absent(err):
				transport.NoteSilence(&l.Conn.Env, at.URL, err)
				away = append(away, err)
			case len(l.Nodes) == 0:
				return err
			default:
				against = append(against, err)
			}
		}
		return nil
	}
	if err := ask(l.Conn.Transport.Named()); err != nil || len(l.Nodes) == wanted {
		return err
	}
	listed, err := l.Conn.Transport.Listed(ctx)
	if err == nil {
		err = ask(listed)
	}
	switch {
	case err != nil:
		return err
	case len(l.Nodes) == 0:
		return errors.Join(away...)
	case len(l.Nodes) == wanted:
		return nil
	case len(against) > 0:
		return base.Explain(fmt.Errorf("%w; no question was sent. To trust %s alone, retry with --one-node",
			errors.Join(against...), l.Nodes[0]),
			base.ProblemOneNode, l.noun(), g.Request.GetName(), "node", l.Nodes[0].URL)
	case len(away) > 0:
		l.Alone = errors.Join(away...).Error()
	default:
		l.Alone = "the cluster has no other"
	}
	return nil
}

// has reports whether a node has signed already.
func (l *Table) has(node abi.Address) bool {
	return slices.ContainsFunc(l.Nodes, func(n *Node) bool { return n.Address == node })
}

// Loading is the reason that a node gives while it is still loading the library.
const Loading = "library_loading"

// absent reports whether a node is unreachable, which contradicts no other node's response.
func absent(err error) bool {
	return errors.Is(err, base.ErrUnreachable) && !base.RefusedFor(err, Loading)
}

// greet asks one node for its signature, and adds it to those that have signed.
func (l *Table) greet(ctx context.Context, at transport.Node, g Greeting) error {
	what := l.noun() + " " + g.Request.GetName()
	calls, err := libraryCalls(l.Conn, at.URL, l.ClusterID)
	if err != nil {
		return err
	}
	resp, err := calls.GetLibrary(ctx, g.Request)
	if err != nil {
		return base.WrapRPC("find "+what+" at "+at.URL, err)
	}
	record, err := g.Read(resp)
	if err != nil {
		return fmt.Errorf("%w: the response of %s for %s: %w", base.ErrVerification, at.URL, what, err)
	}
	n := &Node{Address: abi.Address(resp.GetNode()), URL: at.URL, Calls: calls}
	switch {
	case !at.Address.IsZero() && n.Address != at.Address:
		return fmt.Errorf("%w: %s responded instead of node %s", base.ErrVerification, n, at.Address)
	case l.has(n.Address):
		return nil
	case len(l.Nodes) == 0:
		l.Record = *record
	case *record != l.Record:
		return fmt.Errorf("%w: %s has %s; %s has %s", base.ErrVerification, l.Nodes[0], l.Record, n,
			record)
	}
	l.Nodes = append(l.Nodes, n)
	return nil
}

// Record is the description of a library on which the nodes must agree.
type Record struct {
	Name        string
	Author      abi.Address
	Serial      uint64
	Digest      abi.Digest
	PublishedMS int64
}

// String names a version of a library in errors.
func (r Record) String() string {
	return fmt.Sprintf("%s %d by %s, %s", r.Name, r.Serial, r.Author, r.Digest.Short())
}

// libraryCalls returns a service client for one node, without failover.
func libraryCalls(
	c *connection.Conn, node string, cluster [connection.ClusterIDBytes]byte,
) (cerberusv1connect.LibraryServiceClient, error) {
	conn, err := c.Transport.Dial(node, cluster, transport.WithRetries)
	if err != nil {
		return nil, err
	}
	return cerberusv1connect.NewLibraryServiceClient(conn.HTTP, conn.URL, conn.Options), nil
}
