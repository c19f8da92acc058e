package service

import (
	"context"
	"errors"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	"github.com/cerberus-host/cerberus/proofs/opening"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Blobs answers BlobService, and lets the node commit blobs of its own.
type Blobs struct {
	*base

	// store takes the uploads to this node; catalog are the blobs of the cluster.
	store   *blob.Store
	catalog *catalog.Catalog
	metrics *telemetry.Metrics
	// uploaded, if not nil, is told of every key set that was uploaded.
	uploaded func(abi.Digest)
	// makeRoom is [Config.MakeRoom], and canMakeRoom is [Config.CanMakeRoom].
	makeRoom    func(context.Context, catalog.Need)
	canMakeRoom func(context.Context, catalog.Need) bool
	// backup is the latest backup that could not be stored.
	backup memoryBackup
}

var _ cerberusv1connect.BlobServiceHandler = (*Blobs)(nil)

// StartUpload implements BlobService.
func (b *Blobs) StartUpload(
	ctx context.Context, req *cerberusv1.StartUploadRequest,
) (*cerberusv1.StartUploadResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	// The numbers of the public kinds are those of the log.
	up := blob.Upload{
		Digest: abi.Digest(req.GetDigest()), Bytes: req.GetBytes(), Kind: uint8(req.GetKind()),
		Owner: caller.Address, Posted: true,
	}
	if err := checkSize(up); err != nil {
		return nil, err
	}
	var known state.Blob
	var complete bool
	err := b.read(ctx, func(v *state.View) error {
		known, complete = v.Blob(up.Digest)
		complete = complete && !b.expiresSoon(v, &known)
		if err := b.inRegions(v, req.GetRegions()); err != nil {
			return err
		}
		if state.BlobKind(up.Kind) == state.BlobLibrary && !v.HasLibraries() {
			return refuseLevel(v)
		}
		if err := needSeals(v); err != nil && state.BlobKind(up.Kind) == state.BlobEnvelope {
			return err
		}
		if err := needStudies(v); err != nil && state.BlobKind(up.Kind) == state.BlobMembers {
			return err
		}
		return need(v, caller, uploader(state.BlobKind(up.Kind)))
	})
	if err != nil {
		return nil, err
	}
	// What is there for other regions has to be committed for these: the log decides.
	if complete && known.Kinds.Has(state.BlobKind(up.Kind)) && int64(known.SizeBytes) == up.Bytes &&
		slices.Equal(known.Regions, req.GetRegions()) && b.there(&known) {
		return &cerberusv1.StartUploadResponse{Complete: true}, b.keep(ctx, known, up)
	}
	var progress blob.Progress
	room := catalog.Need{Owner: up.Owner, QuotaBytes: up.Bytes, UploadBytes: up.Bytes}
	err = b.withRoom(ctx, room, func() (err error) {
		progress, err = b.startUpload(ctx, up)
		return err
	})
	if err != nil {
		return nil, refusal(err)
	}
	out := &cerberusv1.StartUploadResponse{
		UploadId: progress.ID[:], ChunkBytes: int32(progress.ChunkBytes), UnhashedChunks: true,
	}
	for _, r := range progress.Missing {
		out.Missing = append(out.Missing, &cerberusv1.ChunkRange{
			First: int32(r.First), End: int32(r.End),
		})
	}
	return out, nil
}

// expiresSoon reports whether the log may forget a blob before [Blobs.keep] has prolonged its life.
// Its holders would then delete a blob that the log names again, so it is better uploaded anew.
func (b *Blobs) expiresSoon(v *state.View, known *state.Blob) bool {
	const marginMS = 20_000

	return known.ExpiresMS != 0 && v.BlobReferences(known.Digest) == 0 &&
		known.ExpiresMS-b.LogTime().UnixMilli() < marginMS
}

func (b *Blobs) startUpload(ctx context.Context, up blob.Upload) (blob.Progress, error) {
	var owned, ownedMax int64
	err := b.Raft.ReadStale(func(v *state.View) error { // The caller has just read the newest state.
		owned = int64(v.OwnedBytes(up.Owner))
		ownedMax = int64(v.Policy().BlobBytesPerOwnerMax)
		return nil
	})
	if err != nil {
		return blob.Progress{}, err
	}
	return b.catalog.Replicas.StartUpload(ctx, up, owned, ownedMax)
}

// withRoom calls try. If a disk or a quota is full, it prunes delivered answers and calls it again.
func (b *Blobs) withRoom(ctx context.Context, room catalog.Need, try func() error) error {
	if err := try(); !lacksRoom(err) {
		return err
	}

	b.makeRoom(ctx, room)
	if err := b.read(ctx, func(*state.View) error { return nil }); err != nil {
		return err // This node has yet to apply the pruning.
	}
	return try()
}

func lacksRoom(err error) bool {
	return errors.Is(err, blob.ErrDiskFull) || errors.Is(err, blob.ErrQuota) ||
		errors.Is(err, &api.Error{Reason: api.BlobQuota})
}

// owedShare returns this node's share of what a module's open tasks will store, at some bytes each.
func (b *Blobs) owedShare(module abi.Digest, bytes int64) (share int64, err error) {
	err = b.Raft.ReadStale(func(v *state.View) error {
		copies := int64(v.OpenTasksOf(module) * v.CopiesWanted(nil))
		share = bytes * copies / int64(max(1, v.Counts().Nodes))
		return nil
	})
	return share, err
}

// there reports whether a committed blob can be read: the log may name this node as the only
// holder of what its disk has lost.
func (b *Blobs) there(known *state.Blob) bool {
	_, here := b.store.Has(known.Digest)
	self := b.Self()
	return here || slices.ContainsFunc(known.Holders, func(h abi.Address) bool { return h != self })
}

// inRegions refuses what may not lie where this node stands, before a byte of it comes.
func (b *Blobs) inRegions(v *state.View, regions []string) error {
	self, _ := v.Node(b.Self())
	if state.InRegions(regions, self.Region) {
		return nil
	}
	return api.Refuse(api.WrongRegion, "regions", "this node is in region %q", self.Region)
}

// uploader is the role that may upload a kind.
func uploader(k state.BlobKind) state.Role {
	switch k {
	case state.BlobModule, state.BlobModel, state.BlobLibrary, state.BlobEnvelope:
		return state.RoleAuthor
	case state.BlobBundle:
		return state.RoleNode
	case state.BlobSetup:
		return state.RoleAdmin
	default:
		return state.RoleClient
	}
}

func checkSize(up blob.Upload) error {
	limit := int64(blob.BytesMax)
	switch state.BlobKind(up.Kind) {
	case state.BlobModule:
		limit = abi.ModuleBytesMax
	case state.BlobModel:
		limit = abi.ModelBytesMax
	case state.BlobLibrary:
		limit = library.BlobBytesMax
	case state.BlobEnvelope:
		limit = seal.EnvelopeBytesMax
	case state.BlobMembers:
		limit = int64(credential.ListBytesMax)
	case state.BlobStudy:
		return api.Refuse(api.InvalidArgument, "kind",
			"contributions and shares are sent with Contribute and GiveShare")
	case state.BlobBundle:
		limit = int64(bundle.BytesMax)
	case state.BlobSetup:
		limit = int64(opening.VerifyingBytesMax)
	default:
	}
	if up.Bytes > limit {
		return api.Refuse(api.BlobSize, "bytes", "a %s has at most %d bytes, not %d",
			state.BlobKind(up.Kind), limit, up.Bytes)
	}
	return nil
}

// keep prolongs the life of a blob that somebody wants to use again, at most once in half
// of its life.
func (b *Blobs) keep(ctx context.Context, known state.Blob, up blob.Upload) error {
	now := b.Time().UnixMilli()
	until := b.catalog.Life(state.BlobKind(up.Kind), up.Bytes, now)
	if known.ExpiresMS == 0 || until == 0 || known.ExpiresMS-now > (until-now)/2 {
		return nil
	}
	return refusal(b.catalog.Record(ctx, catalog.ReplicaBlob(&known), state.BlobKind(up.Kind),
		known.Owner, known.Holders))
}

// PutOwn stores, spreads and records a blob that the node made, and returns its digest.
func (b *Blobs) PutOwn(
	ctx context.Context, data []byte, kind state.BlobKind, owner abi.Address, regions []string,
) (abi.Digest, error) {
	d, err := b.catalog.Replicas.Put(ctx, data, holdings.Run)
	if err != nil {
		return d, refusal(err)
	}
	x := replica.Blob{Digest: d, Bytes: int64(len(data)), Regions: regions}
	return d, refusal(b.catalog.Publish(ctx, x, kind, owner))
}

// PutChunk implements BlobService.
func (b *Blobs) PutChunk(
	ctx context.Context, req *cerberusv1.PutChunkRequest,
) (*cerberusv1.PutChunkResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	var err error
	if id, index := blob.UploadID(req.GetUploadId()), int(req.GetIndex()); req.GetUnhashed() {
		err = b.store.PutUnhashed(id, caller.Address, index, req.GetData())
	} else {
		err = b.store.PutChunk(id, caller.Address, index, req.GetData(), abi.Digest(req.GetDigest()))
	}
	if err == nil {
		b.metrics.BlobIn(len(req.GetData()))
	}
	return &cerberusv1.PutChunkResponse{}, refusal(err)
}

// CommitUpload implements BlobService.
func (b *Blobs) CommitUpload(
	ctx context.Context, req *cerberusv1.CommitUploadRequest,
) (*cerberusv1.CommitUploadResponse, error) {
	caller := api.CallerFrom(ctx)
	up, err := b.catalog.Replicas.CommitUpload(ctx, blob.UploadID(req.GetUploadId()), caller.Address,
		req.GetRegions(), func(up blob.Upload) replica.Record {
			return func(ctx context.Context, holders []abi.Address) error {
				return b.recordUpload(ctx, caller, up, req.GetRegions(), holders)
			}
		})
	if err != nil {
		return nil, b.publishRefusal(ctx, err, up.Bytes)
	}
	if b.uploaded != nil && state.BlobKind(up.Kind) == state.BlobKeySet {
		b.uploaded(up.Digest)
	}
	return &cerberusv1.CommitUploadResponse{Digest: up.Digest[:]}, nil
}

// recordUpload has the log name an upload in its client's name. Nothing but the holders depends
// on when it is called, so that a repeated call asks for the same.
func (b *Blobs) recordUpload(
	ctx context.Context, caller api.Caller, up blob.Upload, regions []string, by []abi.Address,
) error {
	x := replica.Blob{Digest: up.Digest, Bytes: up.Bytes, Regions: regions}
	_, err := proposeCall(ctx, b.base, caller,
		b.catalog.Commit(x, state.BlobKind(up.Kind), up.Owner, by, caller.ExpiryMS))
	return catalog.RefusedByLog(err)
}

// ReadBlob implements BlobService.
func (b *Blobs) ReadBlob(
	ctx context.Context, req *cerberusv1.ReadBlobRequest,
) (*cerberusv1.ReadBlobResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	if held := b.backup.read(caller, req); held != nil {
		return held, nil
	}
	d := abi.Digest(req.GetDigest())
	err := b.read(ctx, func(v *state.View) error {
		_, err := readable(v, caller, d)
		return err
	})
	if err != nil {
		return nil, err
	}
	data, total, err := b.catalog.Replicas.ReadRange(ctx, d, req.GetOffset(), int(req.GetLimit()),
		holdings.Read)
	if err != nil {
		return nil, b.readRefusal(err, d)
	}
	b.metrics.BlobOut(len(data))
	return &cerberusv1.ReadBlobResponse{Data: data, TotalBytes: total}, nil
}

// StatBlob implements BlobService. A blob that the caller may not read is not there.
func (b *Blobs) StatBlob(
	ctx context.Context, req *cerberusv1.StatBlobRequest,
) (*cerberusv1.StatBlobResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	out := &cerberusv1.StatBlobResponse{}
	err := b.read(ctx, func(v *state.View) error {
		found, err := readable(v, caller, abi.Digest(req.GetDigest()))
		if err != nil {
			return nil //nolint:nilerr // what may not be read is not there
		}
		if !b.there(&found) {
			return nil
		}
		out.Present, out.Bytes = true, int64(found.SizeBytes)
		for _, k := range found.Kinds.List() {
			if _, public := cerberusv1.BlobKind_name[int32(k)]; public &&
				out.GetKind() == cerberusv1.BlobKind_BLOB_KIND_UNSPECIFIED {
				out.Kind = cerberusv1.BlobKind(k)
			}
		}
		return nil
	})
	return out, err
}

// readable returns a blob that the caller may read: what modules are made of is public, and
// so are setups and lists of members; libraries and lists are for accounts that may ask; envelopes
// and the blobs of a study are for their owner; ciphertexts, key sets and bundles are for their
// owner and for the client whose task made them.
func readable(v *state.View, caller api.Caller, d abi.Digest) (state.Blob, error) {
	found, ok := v.Blob(d)
	if !ok {
		return state.Blob{}, api.Refuse(api.UnknownBlob, "digest", "no blob has digest %s", d)
	}
	public := []state.BlobKind{
		state.BlobModule, state.BlobModel, state.BlobConstants, state.BlobProgram, state.BlobPlan,
		state.BlobSetup, state.BlobMembers,
	}
	switch {
	case slices.ContainsFunc(public, found.Kinds.Has):
		return found, nil
	case found.Kinds.Has(state.BlobLibrary) && v.May(caller.Address, state.RoleClient):
		return found, nil
	case caller.Anonymous():
		return state.Blob{}, api.Refuse(api.Unauthenticated, "", "blob %s is not public", d)
	case found.Owner == caller.Address, v.MadeFor(caller.Address, &found):
		return found, nil
	}
	return state.Blob{}, api.Refuse(api.PermissionDenied, "digest",
		"blob %s belongs to another account", d)
}

// ownTasksSearched bounds the search for the tasks that named a blob.
const ownTasksSearched = 1000
