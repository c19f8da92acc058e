package client

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/errcodes"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// CheckRoom returns an [RPCError] with the reason disk_full or blob_quota if the cluster has no
// room for a question, and for the last upload of this client that it has refused for that cause.
// It sends no request of the Brain, and stores and pays nothing. Nodes of earlier releases always
// report room.
func (b *Brain) CheckRoom(ctx context.Context) (err error) {
	conn := b.client.conn
	defer conn.Closing(ctx, &err)

	// The keys that a question needs are unknown here, and most questions need no new ones.
	refused := conn.Transport.RefusedBytes.Load()
	query := &cerberusv1.RoomQuery{UploadBytes: refused}
	if !b.Sealed() && b.language == nil {
		if err := b.describeTask(ctx, query); err != nil {
			return err
		}
	}
	if query.GetUploadBytes() == 0 {
		return nil
	}

	_, err = conn.Accounts.GetAccount(ctx, &cerberusv1.GetAccountRequest{Room: query})
	if err == nil {
		conn.Transport.RefusedBytes.CompareAndSwap(refused, 0)
	}
	return base.WrapRPC("check the storage", err)
}

// describeTask adds a task with the first of the Brain's public arguments to a query.
func (b *Brain) describeTask(ctx context.Context, query *cerberusv1.RoomQuery) error {
	d, err := b.derive(ctx, b.manifest.Combinations()[0])
	if err != nil {
		return err
	}

	query.Brain = uint32(b.number)
	query.PlanDigest = d.digest[:]
	query.Proof = !b.attest.unproven() && b.price == "" // A paid proof is its node's.
	for _, in := range d.plan.Inputs {
		query.UploadBytes += fhe.CiphertextBytes(d.plan.Params, in.Packing, in.Length, in.Level, true)
	}
	return nil
}

// storageError returns the error of a task or a proof that failed because it could not be stored,
// and nil for any other failure.
func storageError(task *cerberusv1.Task, failure *cerberusv1.ErrorDetail, message string) error {
	reason, fix := errcodes.StorageReason(message)
	if reason == "" || failure.GetReason() != "resource_exhausted" {
		return nil
	}

	return base.NewRPCError(ErrRefused, nil, RPCError{
		Doing:   fmt.Sprintf("the cluster has no room for task %.32x", task.GetId()),
		Message: base.Clean(message), Reason: reason, Fix: fix,
	})
}
