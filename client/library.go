package client

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// LibraryOptions configure [Client.Library].
type LibraryOptions struct {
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
	servedTable

	opts   LibraryOptions
	header *library.Header
	// model and parts are made at the first question, and guarded by mu.
	model *libraryModel
	parts *libraryParts
	// moved is the same version at other nodes, once one of these has failed.
	moved atomic.Pointer[Library]
}

// Name returns the library's name.
func (l *Library) Name() string { return l.record.name }

// Library opens a published collection of texts by name. Two nodes must sign the same header;
// otherwise the client trusts a single node, which [Found] reports. The author is pinned at first
// use, and a version older than one seen before is refused. Library sends no question, and the
// context bounds only this call.
func (c *Client) Library(
	ctx context.Context, name string, opts LibraryOptions,
) (_ *Library, err error) {
	defer c.conn.Closing(ctx, &err)
	if !abi.ValidName(name) {
		return nil, fmt.Errorf("%w: %.80q is not a valid library name", ErrUsage, name)
	}
	conn, err := c.conn.Connect(ctx, opts.AcceptNew)
	if err != nil {
		return nil, err
	}
	l := &Library{opts: opts, servedTable: servedTable{
		client: c, cluster: conn.Cluster, clusterID: conn.ID, oneNode: opts.OneNode, mu: ctxmutex.New(),
	}}
	read := func(resp *cerberusv1.GetLibraryResponse) (*libraryRecord, error) {
		record, header, err := readRecord(l.cluster, name, resp)
		if len(l.nodes) == 0 { // Later nodes must sign the same digest.
			l.header = header
		}
		return record, err
	}
	if err := l.meet(ctx, greeting{&cerberusv1.GetLibraryRequest{Name: name}, read}); err != nil {
		return nil, err
	}
	if err := c.refuseUnsealed(name, opts.AcceptNew); err != nil {
		return nil, err
	}
	if err := l.pin(opts.AcceptNew); err != nil {
		return nil, err
	}
	l.blobs = l.header.Blobs()
	return l, nil
}
