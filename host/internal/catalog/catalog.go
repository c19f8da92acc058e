package catalog

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/replica"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// A key set is kept for a time after its last use, and for as long as a task names it. Clients
// upload it again when it is gone. They replace small ones often, so those go sooner.
const (
	keySetLife      = 30 * 24 * time.Hour
	smallKeySetLife = 24 * time.Hour
)

// backupLife is how long a backup can be fetched after it was made.
const backupLife = time.Hour

// libraryLife is how long an author has to publish the blobs uploaded for a library or a seal, and
// how long it stays when that is gone. An issuer has as long to endorse a study with a list.
const libraryLife = 24 * time.Hour

// Catalog is the log's list of blobs, with the copies that the nodes keep of them.
type Catalog struct {
	*logbook.Book

	Replicas *replica.Store
	// Retention is how long ciphertexts are kept that no task refers to.
	Retention time.Duration
}

// A Need is the room that an owner's call takes.
type Need struct {
	Owner abi.Address
	// QuotaBytes count against the owner's quota.
	QuotaBytes int64
	// UploadBytes must fit on this node above its floor. OwedBytes may use half of the floor: they are
	// the results and proofs of a new task, and the node's share of those of open tasks.
	UploadBytes, OwedBytes int64
}

// Life returns when a blob may be forgotten if nothing refers to it, counted from a time in
// milliseconds; 0 means never.
func (c *Catalog) Life(k state.BlobKind, size, fromMS int64) int64 {
	switch k {
	case state.BlobCiphertext:
		return fromMS + c.Retention.Milliseconds()
	case state.BlobBundle: // No task refers to key commitments, which must outlast their proofs.
		return fromMS + max(c.Retention.Milliseconds(), state.UnconfirmedKeptMS) + 2*state.ProofKeptMS
	case state.BlobKeySet:
		if size <= state.SmallKeySetBytesMax {
			return fromMS + smallKeySetLife.Milliseconds()
		}
		return fromMS + keySetLife.Milliseconds()
	case state.BlobLibrary, state.BlobEnvelope, state.BlobMembers:
		return fromMS + libraryLife.Milliseconds()
	case state.BlobBackup:
		return fromMS + backupLife.Milliseconds()
	default:
		return 0
	}
}

// Commit returns the command that names a blob and its holders. Its life begins at fromMS.
func (c *Catalog) Commit(
	x replica.Blob, kind state.BlobKind, owner abi.Address, holders []abi.Address, fromMS int64,
) *raftlogv1.CommitBlob {
	return &raftlogv1.CommitBlob{
		Digest: x.Digest[:], SizeBytes: uint64(x.Bytes), Kind: raftlogv1.BlobKind(kind),
		Owner: owner[:], ExpiresMs: c.Life(kind, x.Bytes, fromMS),
		Holders: logbook.Addresses(holders), Regions: x.Regions,
	}
}

// Record has the log name a blob and its holders, in the node's name.
func (c *Catalog) Record(
	ctx context.Context, x replica.Blob, kind state.BlobKind, owner abi.Address,
	holders []abi.Address,
) error {
	commit := c.Commit(x, kind, owner, holders, c.LogTime().UnixMilli())
	_, err := logbook.ProposeOwn(ctx, c.Book, commit)
	return RefusedByLog(err)
}

// Publish has enough nodes keep a blob that is stored here, and records it. Its errors are those
// of the parts.
func (c *Catalog) Publish(
	ctx context.Context, x replica.Blob, kind state.BlobKind, owner abi.Address,
) error {
	x.Owed = kind == state.BlobBundle
	return c.Replicas.Publish(ctx, x, func(ctx context.Context, by []abi.Address) error {
		return c.Record(ctx, x, kind, owner, by)
	})
}
