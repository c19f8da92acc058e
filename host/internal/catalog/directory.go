package catalog

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/proofs/attest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Directory is the replicated state as replicas see it.
type Directory struct{ *logbook.Book }

var _ replica.Directory = Directory{}

// Cluster implements replica.Directory.
func (d Directory) Cluster() (replica.Cluster, error) {
	var c replica.Cluster
	err := d.Raft.ReadStale(func(v *state.View) error {
		c = replica.Cluster{
			ID: v.ClusterID(), LogMS: v.NowMS(), Copies: int(max(1, v.Policy().BlobCopies)),
		}
		for _, n := range v.Nodes() {
			c.Nodes = append(c.Nodes, replica.Node{
				Address: n.Address, Region: n.Region, Alive: !n.Released,
			})
		}
		return nil
	})
	return c, err
}

// Blob implements replica.Directory.
func (d Directory) Blob(digest abi.Digest) (b replica.Blob, known bool, err error) {
	err = d.Raft.ReadStale(func(v *state.View) error {
		found, ok := v.Blob(digest)
		b, known = ReplicaBlob(&found), ok
		b.InUse = v.BlobInUse(digest)
		return nil
	})
	return b, known, err
}

// ReplicaBlob is a blob of the log as package replica sees it.
func ReplicaBlob(b *state.Blob) replica.Blob {
	return replica.Blob{
		Digest: b.Digest, Bytes: int64(b.SizeBytes), Regions: b.Regions, Holders: b.Holders,
		Committed: true, Owed: b.Kinds.OfOneTask(),
	}
}

// Blobs implements replica.Directory.
func (d Directory) Blobs(after abi.Digest, limit int) (list []replica.Blob, err error) {
	err = d.Raft.ReadStale(func(v *state.View) error {
		for _, b := range v.Blobs(after, limit) {
			list = append(list, ReplicaBlob(&b))
		}
		return nil
	})
	return list, err
}

// Unknown implements replica.Directory.
func (d Directory) Unknown(
	ctx context.Context, digests []abi.Digest,
) (unknown []abi.Digest, err error) {
	err = d.Raft.Read(ctx, func(v *state.View) error {
		for _, digest := range digests {
			if _, known := v.Blob(digest); !known {
				unknown = append(unknown, digest)
			}
		}
		return nil
	})
	return unknown, err
}

// Hold implements replica.Directory.
func (d Directory) Hold(ctx context.Context, digests []abi.Digest, held bool) error {
	self := d.Self()
	cmd := &raftlogv1.HoldBlobs{Node: self[:], Held: held}
	for i := range digests {
		cmd.Digests = append(cmd.Digests, digests[i][:])
	}
	_, err := logbook.ProposeOwn(ctx, d.Book, cmd)
	return RefusedByLog(err)
}

// RefusedByLog wraps a rejection by the log, which no retry can resolve, in replica.ErrRefused.
func RefusedByLog(err error) error {
	if refused, ok := errors.AsType[*state.Error](err); ok {
		return fmt.Errorf("%w: %w", replica.ErrRefused, refused)
	}
	return err
}

// BlobPeers adapts the peer client to package replica.
type BlobPeers struct {
	*logbook.Book

	Peers *peer.Peers
}

var _ replica.Peers = BlobPeers{}

// ReadBlob implements replica.Peers.
func (p BlobPeers) ReadBlob(
	ctx context.Context, node abi.Address, d abi.Digest, offset int64, limit int,
) (data []byte, total int64, err error) {
	m, err := p.Member(node)
	if err != nil {
		return nil, 0, err
	}
	return p.Peers.ReadBlob(ctx, m, d, offset, limit)
}

// CopyBlob implements replica.Peers.
func (p BlobPeers) CopyBlob(ctx context.Context, node abi.Address, b replica.Blob) error {
	m, err := p.Member(node)
	if err != nil {
		return err
	}
	return p.Peers.CopyBlob(ctx, m, peer.Copy{
		Digest: b.Digest, Bytes: b.Bytes, Regions: b.Regions, Committed: b.Committed, Owed: b.Owed,
	})
}

// SignHolding implements replica.Peers.
func (p BlobPeers) SignHolding(
	ctx context.Context, node abi.Address, d abi.Digest,
) (text []byte, sig attest.Signature, err error) {
	m, err := p.Member(node)
	if err != nil {
		return nil, sig, err
	}
	text, signature, err := p.Peers.SignHolding(ctx, m, d)
	return text, attest.Signature(signature), err
}

// BlobServer serves this node's replicas to other nodes.
type BlobServer struct{ Replicas *replica.Store }

// ReadBlob implements peer.Blobs.
func (s BlobServer) ReadBlob(
	ctx context.Context, to abi.Address, d abi.Digest, offset int64, limit int,
) (data []byte, total int64, err error) {
	return s.Replicas.ServeRead(ctx, to, d, offset, limit)
}

// CopyBlob implements peer.Blobs.
func (s BlobServer) CopyBlob(ctx context.Context, from abi.Address, c peer.Copy) error {
	return s.Replicas.ServeCopy(ctx, from, replica.Blob{
		Digest: c.Digest, Bytes: c.Bytes, Regions: c.Regions, Committed: c.Committed, Owed: c.Owed,
	})
}

// SignHolding implements peer.Blobs.
func (s BlobServer) SignHolding(
	ctx context.Context, _ abi.Address, d abi.Digest,
) (text []byte, sig identity.Signature, err error) {
	text, signature, err := s.Replicas.ServeHolding(ctx, d)
	return text, identity.Signature(signature), err
}
