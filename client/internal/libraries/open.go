package libraries

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Options configure [Open].
type Options struct {
	// AcceptNew accepts a cluster or author other than the pinned one, and a version older than one
	// seen before.
	AcceptNew bool
	// OneNode accepts a single node's signature even if two nodes have signed before.
	OneNode bool
	// NoDownload always searches on the nodes, even if the library is small enough to download or the
	// questions have already cost as much traffic as a download.
	NoDownload bool
	// Padded pads the CPU time in which [Library.Ask] reads and ranks passages to a second. Set it if
	// a call to a node follows at once, as when a chat Brain writes an answer: the moment of that call
	// would otherwise reveal which passages were read.
	Padded bool
}

// Library is one version of a published collection of texts, ready to be asked. It is safe for
// concurrent use.
type Library struct {
	served.Table

	opts   Options
	header *library.Header
	// model and parts are made at the first question, and guarded by mu.
	model *libraryModel
	parts *libraryParts
	// moved is the same version at other nodes, once one of these has failed.
	moved atomic.Pointer[Library]
}

// Name returns the library's name.
func (l *Library) Name() string { return l.Record.Name }

// Open finds nodes that sign the same header of a library, and pins its author.
func Open(
	ctx context.Context, c *connection.Conn, limits *served.Limits, name string, opts Options,
) (_ *Library, err error) {
	defer c.Closing(ctx, &err)
	if !abi.ValidName(name) {
		return nil, fmt.Errorf("%w: %.80q is not a valid library name", base.ErrUsage, name)
	}
	conn, err := c.Connect(ctx, opts.AcceptNew)
	if err != nil {
		return nil, err
	}
	l := &Library{opts: opts, Table: served.Table{
		Conn: c, Limits: limits, Cluster: conn.Cluster, ClusterID: conn.ID, OneNode: opts.OneNode,
		Mu: ctxmutex.New(),
	}}
	read := func(resp *cerberusv1.GetLibraryResponse) (*served.Record, error) {
		record, header, err := readRecord(l.Cluster, name, resp)
		if len(l.Nodes) == 0 { // Later nodes must sign the same digest.
			l.header = header
		}
		return record, err
	}
	greeting := served.Greeting{Request: &cerberusv1.GetLibraryRequest{Name: name}, Read: read}
	if err := l.Meet(ctx, greeting); err != nil {
		return nil, err
	}
	if err := seals.RefuseUnsealed(c, name, opts.AcceptNew); err != nil {
		return nil, err
	}
	if err := l.Pin(opts.AcceptNew); err != nil {
		return nil, err
	}
	l.Blobs = l.header.Blobs()
	return l, nil
}

// readRecord verifies a node's signature of a record, and that the header matches the record.
func readRecord(
	cluster, name string, resp *cerberusv1.GetLibraryResponse,
) (*served.Record, *library.Header, error) {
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
	r := &served.Record{
		Name: name, Author: abi.Address(said.GetAuthor()), Serial: said.GetSerial(), Digest: digest,
		PublishedMS: said.GetPublishedMs(),
	}
	if header.Name != r.Name || header.Serial != r.Serial {
		return nil, nil, fmt.Errorf("the header is for %s %d, not for serial %d", header.Name,
			header.Serial, r.Serial)
	}
	word := attest.LibraryCopy{
		Cluster: cluster, Node: abi.Address(resp.GetNode()), Name: r.Name, Author: r.Author,
		Serial: r.Serial, PublishedMS: r.PublishedMS, Header: r.Digest,
	}
	return r, header, word.Verify(resp.GetSignature())
}
