package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	// signersWanted is the number of nodes that must agree, if the cluster has that many.
	signersWanted = 2
)

// servedTable is the state that libraries and sealed lists share: the nodes that vouch for a header
// and fetch rows privately, and the cache of the blobs that the header names.
type servedTable struct {
	client *Client
	// cluster is clusterID in hex.
	cluster   string
	clusterID [connection.ClusterIDBytes]byte
	isList    bool
	oneNode   bool
	record    libraryRecord
	blobs     []library.Blob
	// nodes have signed the header. The first of those that answer does the work.
	nodes []*libraryNode
	// alone says why there is one node only.
	alone string

	mu    ctxmutex.Mutex
	state libraryState
}

// noun names the kind of table in messages.
func (l *servedTable) noun() string {
	if l.isList {
		return "list"
	}
	return "library"
}

// greeting is the request for a node's signature of a header, and the check of the response.
type greeting struct {
	request *cerberusv1.GetLibraryRequest
	read    func(*cerberusv1.GetLibraryResponse) (*libraryRecord, error)
}

// libraryNode is a node that has signed a library's header.
type libraryNode struct {
	address abi.Address
	url     string
	calls   cerberusv1connect.LibraryServiceClient
	// absent reports that the latest scan did not reach the node.
	absent atomic.Bool
}

// String names the node in errors.
func (n *libraryNode) String() string { return fmt.Sprintf("node %s at %s", n.address, n.url) }

// meet finds nodes that sign the same header: two of them, if there are two.
func (l *servedTable) meet(ctx context.Context, g greeting) error {
	wanted := signersWanted
	if l.oneNode {
		wanted = 1
		l.alone = "no other was asked"
	}
	var away, against []error
	tried := make(map[string]bool)
	ask := func(list []transport.Node) error {
		urlOf := func(at transport.Node) string { return at.URL }
		for _, at := range transport.SilentLast(&l.client.conn.Env, list, urlOf) {
			if len(l.nodes) == wanted || l.has(at.Address) || tried[at.URL] {
				continue
			}
			tried[at.URL] = true
			err := l.greet(ctx, at, g)
			switch {
			case err == nil:
			case ctx.Err() != nil:
				return err
			case absent(err):
				transport.NoteSilence(&l.client.conn.Env, at.URL, err)
				away = append(away, err)
			case len(l.nodes) == 0:
				return err
			default:
				against = append(against, err)
			}
		}
		return nil
	}
	if err := ask(l.client.conn.Transport.Named()); err != nil || len(l.nodes) == wanted {
		return err
	}
	listed, err := l.client.conn.Transport.Listed(ctx)
	if err == nil {
		err = ask(listed)
	}
	switch {
	case err != nil:
		return err
	case len(l.nodes) == 0:
		return errors.Join(away...)
	case len(l.nodes) == wanted:
		return nil
	case len(against) > 0:
		return base.Explain(fmt.Errorf("%w; no question was sent. To trust %s alone, retry with --one-node",
			errors.Join(against...), l.nodes[0]),
			ProblemOneNode, l.noun(), g.request.GetName(), "node", l.nodes[0].url)
	case len(away) > 0:
		l.alone = errors.Join(away...).Error()
	default:
		l.alone = "the cluster has no other"
	}
	return nil
}

// has reports whether a node has signed already.
func (l *servedTable) has(node abi.Address) bool {
	return slices.ContainsFunc(l.nodes, func(n *libraryNode) bool { return n.address == node })
}

// libraryLoading is the reason that a node gives while it is still loading the library.
const libraryLoading = "library_loading"

// absent reports whether a node is unreachable or does not support libraries. Neither contradicts
// another node's response.
func absent(err error) bool {
	var refused *RPCError
	return errors.Is(err, ErrUnreachable) && !base.RefusedFor(err, libraryLoading) ||
		errors.As(err, &refused) && refused.Code == connect.CodeUnimplemented
}

// greet asks one node for its signature, and adds it to those that have signed.
func (l *servedTable) greet(ctx context.Context, at transport.Node, g greeting) error {
	what := l.noun() + " " + g.request.GetName()
	calls, err := l.client.libraryCalls(at.URL, l.clusterID)
	if err != nil {
		return err
	}
	resp, err := calls.GetLibrary(ctx, g.request)
	if err != nil {
		return base.WrapRPC("find "+what+" at "+at.URL, err)
	}
	record, err := g.read(resp)
	if err != nil {
		return fmt.Errorf("%w: the response of %s for %s: %w", ErrVerification, at.URL, what, err)
	}
	n := &libraryNode{address: abi.Address(resp.GetNode()), url: at.URL, calls: calls}
	switch {
	case !at.Address.IsZero() && n.address != at.Address:
		return fmt.Errorf("%w: %s responded instead of node %s", ErrVerification, n, at.Address)
	case l.has(n.address):
		return nil
	case len(l.nodes) == 0:
		l.record = *record
	case *record != l.record:
		return fmt.Errorf("%w: %s has %s; %s has %s", ErrVerification, l.nodes[0], l.record, n, record)
	}
	l.nodes = append(l.nodes, n)
	return nil
}

// libraryRecord is the description of a library on which the nodes must agree.
type libraryRecord struct {
	name        string
	author      abi.Address
	serial      uint64
	digest      abi.Digest
	publishedMS int64
}

// String names a version of a library in errors.
func (r libraryRecord) String() string {
	return fmt.Sprintf("%s %d by %s, %s", r.name, r.serial, r.author, r.digest.Short())
}

// readRecord verifies a node's signature of a record, and that the header matches the record.
func readRecord(
	cluster, name string, resp *cerberusv1.GetLibraryResponse,
) (*libraryRecord, *library.Header, error) {
	said := resp.GetLibrary()
	digest, err := abi.DigestFromBytes(said.GetHeaderDigest())
	switch {
	case err != nil:
		return nil, nil, err
	case len(said.GetAuthor()) != abi.AddressBytes || len(resp.GetNode()) != abi.AddressBytes:
		return nil, nil, errors.New("invalid author or node address")
	case len(resp.GetHeader()) > library.HeaderBytesMax:
		return nil, nil, fmt.Errorf("a header of %d bytes", len(resp.GetHeader()))
	case abi.SumDigest(resp.GetHeader()) != digest:
		return nil, nil, errors.New("the header does not match its digest")
	}
	header, err := library.ParseHeader(string(resp.GetHeader()))
	if err != nil {
		return nil, nil, err
	}
	r := &libraryRecord{
		name, abi.Address(said.GetAuthor()), said.GetSerial(), digest, said.GetPublishedMs(),
	}
	if header.Name != r.name || header.Serial != r.serial {
		return nil, nil, fmt.Errorf("the header is for %s %d, not for serial %d", header.Name,
			header.Serial, r.serial)
	}
	word := attest.LibraryCopy{
		Cluster: cluster, Node: abi.Address(resp.GetNode()), Name: r.name, Author: r.author,
		Serial: r.serial, PublishedMS: r.publishedMS, Header: r.digest,
	}
	return r, header, word.Verify(resp.GetSignature())
}

// libraryCalls returns a service client for one node, without failover.
func (c *Client) libraryCalls(
	node string, cluster [connection.ClusterIDBytes]byte,
) (cerberusv1connect.LibraryServiceClient, error) {
	conn, err := c.conn.Transport.Dial(node, cluster, transport.WithRetries)
	if err != nil {
		return nil, err
	}
	return cerberusv1connect.NewLibraryServiceClient(conn.HTTP, conn.URL, conn.Options), nil
}
