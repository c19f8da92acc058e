package replica

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

// Blob is the cluster's record of a blob.
type Blob struct {
	Digest abi.Digest
	// Bytes is its size, at least 1.
	Bytes int64
	// Regions are those that it may lie in; none means everywhere.
	Regions []string
	// Holders are the nodes that count as having it.
	Holders []abi.Address
	// Committed is set if the log names it, as it does all that comes from a [Directory].
	Committed bool
	// Owed is set if it belongs to one task that the cluster has accepted; see [blob.Upload]. InUse is
	// set by a [Directory] while an open task needs it.
	Owed, InUse bool
}

// allowed reports whether the blob may lie in a region; "" is a region that was not declared.
func (b Blob) allowed(region string) bool {
	return len(b.Regions) == 0 || slices.Contains(b.Regions, region)
}

func (b Blob) heldBy(node abi.Address) bool { return slices.Contains(b.Holders, node) }

// Node is a member of the cluster.
type Node struct {
	Address abi.Address
	// Region is its operator's declaration; "" if there is none.
	Region string
	// Alive is false while the cluster does not hear from it.
	Alive bool
}

// Cluster is this node's view of the cluster.
type Cluster struct {
	// ID is the cluster's id, "" before there is one.
	ID string
	// LogMS is the log time that this node has reached.
	LogMS int64
	// Copies is how many nodes are to hold a blob, at least 1.
	Copies int
	// Nodes are the members, this one included.
	Nodes []Node
}

// node returns a member, and false for a stranger.
func (c Cluster) node(a abi.Address) (Node, bool) {
	i := slices.IndexFunc(c.Nodes, func(n Node) bool { return n.Address == a })
	if i < 0 {
		return Node{}, false
	}
	return c.Nodes[i], true
}

// Directory is the part of the replicated state that concerns blobs. All methods are safe for
// concurrent use. Only Unknown and Hold ask the cluster; the others answer from this node's applied
// state.
type Directory interface {
	Cluster() (Cluster, error)
	// Blob returns a committed blob, and false for an unknown one.
	Blob(d abi.Digest) (Blob, bool, error)
	// Blobs returns at most limit committed blobs with a digest greater than after, sorted.
	Blobs(after abi.Digest, limit int) ([]Blob, error)
	// Unknown returns those of the blobs that are not committed in the newest state, which
	// this node has applied when the method returns.
	Unknown(ctx context.Context, digests []abi.Digest) ([]abi.Digest, error)
	// Hold records that this node holds blobs from now on, or no longer; at most [HoldMax],
	// sorted. Unknown ones are passed over. An error that wraps [ErrRefused] says that the log
	// will not take one of them.
	Hold(ctx context.Context, digests []abi.Digest, held bool) error
}

// HoldMax is how many blobs one call of [Directory.Hold] names.
const HoldMax = 256

// Peers are the other nodes. All methods are safe for concurrent use and end with their
// context.
type Peers interface {
	// ReadBlob reads at most limit bytes of a blob that the node has, from offset on, and
	// returns them and the size of the whole. An error that wraps [blob.ErrUnknown] or
	// [ErrRegion] is the node's last word.
	ReadBlob(ctx context.Context, node abi.Address, d abi.Digest, offset int64, limit int) (
		data []byte, total int64, err error)
	// CopyBlob has the node fetch a blob from this one, and returns when its copy is on stable
	// storage.
	CopyBlob(ctx context.Context, node abi.Address, b Blob) error
	// SignHolding returns the node's word on whether and when it had a blob, as
	// attest.VerifyHolding takes it.
	SignHolding(ctx context.Context, node abi.Address, d abi.Digest) (
		text []byte, sig attest.Signature, err error)
}
