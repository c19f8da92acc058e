package service

import (
	"context"
	"errors"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/replica"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// fullestListed is how many accounts' use of storage an admin is told.
	fullestListed = 16
	// probedBytesMax bounds the upload for which a probe has answers pruned. It is the least headroom.
	probedBytesMax = 64 << 20
	// enclosedBytes is about the most that a submission encloses, which counts for each open task.
	enclosedBytes = 1 << 20
)

// probeRoom refuses a query as its uploads and its task would be refused for lack of room.
func (b *Tasks) probeRoom(ctx context.Context, caller api.Caller, q *cerberusv1.RoomQuery) error {
	var task worker.Task
	err := b.read(ctx, func(v *state.View) error {
		task = taskOfPlan(v, abi.BrainID(q.GetBrain()), q.GetPlanDigest())
		return need(v, caller, state.RoleClient)
	})
	if err != nil {
		return err
	}

	var stored int64
	if !task.Plan.IsZero() {
		stored, _ = b.worker.Room(ctx, task, q.GetProof()) // A full node may fail to load the Plan.
	}

	upload := min(max(0, q.GetUploadBytes()), state.BlobBytesMax)
	share, err := b.blobs.owedShare(task.Module, stored+min(upload, enclosedBytes))
	if err != nil {
		return refusal(err)
	}

	needOf := func(upload int64) catalog.Need {
		return catalog.Need{
			Owner: caller.Address, QuotaBytes: upload + stored, UploadBytes: upload,
			OwedBytes: upload + stored + share,
		}
	}
	room := needOf(upload)

	// A probe stores nothing. For a large upload it is enough that the upload itself would get room.
	if upload > probedBytesMax {
		err := b.checkNeed(ctx, caller, room)
		switch {
		case err == nil:
			return b.checkDisks(ctx, room.QuotaBytes, !task.Plan.IsZero())
		case !lacksRoom(err) || !b.blobs.canMakeRoom(ctx, room):
			return refusal(err)
		}
		room = needOf(probedBytesMax)
	}

	err = b.blobs.withRoom(ctx, room, func() error { return b.checkNeed(ctx, caller, room) })
	if err != nil {
		return refusal(err)
	}
	return b.checkDisks(ctx, room.QuotaBytes, !task.Plan.IsZero())
}

// checkNeed refuses what does not fit on this node or in the caller's quota.
func (b *Tasks) checkNeed(ctx context.Context, caller api.Caller, room catalog.Need) error {
	if err := b.blobs.catalog.Replicas.CheckRoom(room.UploadBytes); err != nil {
		return err
	}
	if err := b.blobs.catalog.Replicas.CheckOwed(room.OwedBytes); err != nil {
		return err
	}
	return b.checkQuota(ctx, caller, room.QuotaBytes)
}

// taskOfPlan returns a task without inputs for a Plan that a Brain has in service, or the zero one.
func taskOfPlan(v *state.View, id abi.BrainID, plan []byte) worker.Task {
	brain, _ := v.Brain(id)
	for _, version := range brain.InService() {
		for _, x := range version.Variants {
			if slices.Equal(x.Plan[:], plan) {
				return worker.Task{Module: version.Module, Args: x.Args, Program: x.Program, Plan: x.Plan}
			}
		}
	}
	return worker.Task{}
}

// checkDisks returns an error if too few live nodes have room for the copies of some bytes. With
// mined, a miner must be among them, unless workers can run the task.
func (c *base) checkDisks(ctx context.Context, bytes int64, mined bool) error {
	if c.pulse == nil {
		return nil
	}

	found, err := c.pulse.CountRoom(ctx, bytes)
	if err != nil {
		return refusal(err)
	}

	return refusal(c.Raft.ReadStale(func(v *state.View) error {
		if copies := min(v.CopiesWanted(nil), found.Nodes); found.NodesWithRoom < copies {
			return api.Refuse(api.DiskFull, "", "%d of the %d live nodes are full, and a blob needs %d "+
				"copies", found.Nodes-found.NodesWithRoom, found.Nodes, copies)
		}
		if mined && found.Miners > 0 && found.MinersWithRoom == 0 && len(v.Pools()) == 0 {
			return api.Refuse(api.DiskFull, "", "every node that runs tasks is full")
		}
		return nil
	}))
}

// publishRefusal is refusal for an error from publishing an upload. If full disks have caused too
// few copies, it says so, because the client would otherwise wait for the end of an outage.
func (c *base) publishRefusal(ctx context.Context, err error, bytes int64) error {
	if errors.Is(err, replica.ErrCopies) {
		if full := c.checkDisks(ctx, bytes, false); full != nil {
			return full
		}
	}
	return refusal(err)
}

// storageUses returns an account's use of its quota, and for an admin that of the fullest others.
func storageUses(v *state.View, caller abi.Address) (uses []*cerberusv1.StorageUse) {
	owners := []abi.Address{caller}
	if v.May(caller, state.RoleAdmin) {
		isCaller := func(a abi.Address) bool { return a == caller }
		owners = append(owners, slices.DeleteFunc(v.FullestOwners(fullestListed), isCaller)...)
	}

	for _, owner := range owners {
		uses = append(uses, &cerberusv1.StorageUse{
			Address: owner[:], Bytes: v.OwnedBytes(owner), BytesMax: v.Policy().BlobBytesPerOwnerMax,
		})
	}
	return uses
}
