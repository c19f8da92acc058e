package service

import (
	"bytes"
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// CreateBackup implements NodeService. The backup is a blob of the caller's, for an hour. If the
// cluster cannot store it, because a disk or quota is full or too few nodes are up, this node
// serves it from memory.
func (b *Nodes) CreateBackup(
	ctx context.Context, _ *cerberusv1.CreateBackupRequest,
) (*cerberusv1.CreateBackupResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	err := b.permit(ctx, caller, state.RoleAdmin)
	if err != nil {
		return nil, err
	}
	err = b.note(ctx, caller, &raftlogv1.NoteAction{Action: raftlogv1.Action_ACTION_MAKE_BACKUP})
	if errors.Is(err, &api.Error{Reason: api.DiskFull}) {
		b.Log.WarnContext(ctx, "the disk is too full to record a backup in the audit log",
			"by", caller.Address)
	} else if err != nil {
		return nil, err
	}
	var data bytes.Buffer
	made, err := b.Raft.Backup(ctx, &data)
	if err != nil {
		return nil, refusal(err)
	}
	d, err := b.blobs.PutOwn(ctx, data.Bytes(), state.BlobBackup, caller.Address, nil)
	if err != nil {
		b.Log.InfoContext(ctx, "serving a backup from memory", "error", err)
		d = b.blobs.backup.hold(data.Bytes(), caller.Address)
	}
	return &cerberusv1.CreateBackupResponse{
		Digest: d[:], Bytes: int64(data.Len()), Index: uint64(made.Index),
	}, nil
}

// RestoreBackup implements NodeService. Only the leader can do it; clients go on to the next node.
// Who may do it is decided by the state that is replaced.
func (b *Nodes) RestoreBackup(
	ctx context.Context, req *cerberusv1.RestoreBackupRequest,
) (*cerberusv1.RestoreBackupResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	err := b.permit(ctx, caller, state.RoleAdmin)
	if err != nil {
		return nil, err
	}
	if !b.Leading() {
		return nil, refusal(raftstore.ErrNotLeader)
	}
	data, err := b.blobs.catalog.Replicas.ReadAll(ctx, abi.Digest(req.GetDigest()), blob.BytesMax,
		holdings.Read)
	if err != nil {
		return nil, refusal(err)
	}
	if err := b.note(ctx, caller, &raftlogv1.NoteAction{
		Action: raftlogv1.Action_ACTION_RESTORE_BACKUP, Subject: req.GetDigest(),
	}); err != nil {
		return nil, err
	}
	if req.GetNewCluster() {
		err = b.Raft.RestoreNew(ctx, bytes.NewReader(data), int64(len(data)))
	} else {
		err = b.Raft.Restore(ctx, bytes.NewReader(data), int64(len(data)), false)
	}
	if errors.Is(err, raftstore.ErrBackup) {
		return nil, api.Refuse(api.InvalidArgument, "digest", "%v", err)
	}
	if err == nil {
		b.Log.Warn("restored the cluster's state from a backup", "digest",
			abi.Digest(req.GetDigest()), "by", caller.Address)
	}
	return &cerberusv1.RestoreBackupResponse{}, refusal(err)
}
