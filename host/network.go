package host

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/host/port"
	"github.com/cerberus-host/cerberus/host/replica"
)

// network is how a node is reached and reaches others.
type network struct {
	port  *port.Port
	peers *peer.Peers
	// levels are what this program knows and what the cluster needs.
	levels *port.Levels
	// server answers other nodes.
	server *http.Server
	// endpoint is where others reach this node.
	endpoint string
}

// peerErrors are the errors of the node's parts that other nodes tell apart.
func peerErrors() []peer.Sentinel {
	return []peer.Sentinel{
		{Word: "blob_unknown", Err: blob.ErrUnknown},
		{Word: "blob_damaged", Err: blob.ErrDamaged},
		{Word: "blob_disk_full", Err: blob.ErrDiskFull},
		{Word: "blob_quota", Err: blob.ErrQuota},
		{Word: "blob_region", Err: replica.ErrRegion},
	}
}

// openNetwork binds the address. Nobody is answered before [Node.Start].
func (n *Node) openNetwork(ctx context.Context) error {
	cfg := n.opts.Config
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", cfg.Listen)
	if err != nil {
		return fmt.Errorf("listen: %w", err)
	}
	own := identity.NewCertificates(n.book.Key, n.clock.ForCertificates)
	n.net.levels = port.NewLevels(n.opts.knownLevel(), n.opts.oldestLevel())
	n.net.port, err = port.New(port.Config{
		Listener: listener, Certificates: own, Now: n.clock.ForCertificates,
		// The pulse is made later, before anybody is answered.
		Member:   func(a abi.Address) bool { return n.pulse.IsMember(a) },
		Voter:    func(a abi.Address) bool { return n.pulse.IsVoter(a) },
		Levels:   n.net.levels,
		CertFile: cfg.TLSCert, KeyFile: cfg.TLSKey, Log: n.opts.Log,
	})
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	n.net.endpoint = cfg.Advertise
	if n.net.endpoint == "" {
		n.net.endpoint = n.net.port.Addr().String()
	}
	n.net.peers, err = peer.New(peer.Config{
		Dialer: &port.Dialer{
			Certificates: own, Now: n.clock.ForCertificates, Levels: n.net.levels,
			Connect: n.opts.Connect,
		},
		Raft:   n.net.port.Raft(),
		Errors: peerErrors(),
	})
	return err
}

// ReloadCertificate reads the files of the TLS certificate again, and logs the outcome. If they are
// invalid, the previous certificate stays in use.
func (n *Node) ReloadCertificate() { n.net.port.ReloadCertificate() }

// servePeers makes the server for other nodes.
func (n *Node) servePeers() (err error) {
	cfg := peer.ServerConfig{
		Log: n.book.Raft, Beats: n.pulse, Blobs: catalog.BlobServer{Replicas: n.replicas},
		Forming: n.meeting, Receipts: n.receipts,
		Member: n.pulse.IsMember, Cluster: n.book.Cluster, Now: n.opts.Now,
		Levels: n.net.levels, Errors: peerErrors(), Messages: n.opts.Log,
	}
	if n.book.Tracer != nil {
		cfg.TraceTask = n.book.Tracer.Remember
	}
	n.net.server, err = peer.NewServer(cfg)
	return err
}

// linkedPeers fails the transfer of a blob over a link that is known to be cut, so that another
// node is tried without waiting for a timeout.
type linkedPeers struct {
	replica.Peers

	node *Node
}

// ReadBlob implements replica.Peers.
func (p linkedPeers) ReadBlob(
	ctx context.Context, node abi.Address, d abi.Digest, offset int64, limit int,
) (data []byte, total int64, err error) {
	if to, _ := p.node.pulse.Cut(node); to {
		return nil, 0, fmt.Errorf("%w: the link to %s is cut", peer.ErrUnreachable, node)
	}
	return p.Peers.ReadBlob(ctx, node, d, offset, limit)
}

// CopyBlob implements replica.Peers. The other node fetches the blob, so both directions are used.
func (p linkedPeers) CopyBlob(ctx context.Context, node abi.Address, b replica.Blob) error {
	if to, from := p.node.pulse.Cut(node); to || from {
		return fmt.Errorf("%w: the link to or from %s is cut", peer.ErrUnreachable, node)
	}
	return p.Peers.CopyBlob(ctx, node, b)
}
