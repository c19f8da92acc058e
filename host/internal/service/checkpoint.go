package service

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// GetReceiptHashes implements CheckpointService. A hash reveals nothing, because each receipt has a
// salted digest.
func (b *Accounts) GetReceiptHashes(
	ctx context.Context, req *cerberusv1.GetReceiptHashesRequest,
) (*cerberusv1.GetReceiptHashesResponse, error) {
	out, page := &cerberusv1.GetReceiptHashesResponse{}, uint64(req.GetPage())
	err := b.read(ctx, func(v *state.View) error {
		roots := v.PageRoots()
		if page < v.Receipts().FirstPage || req.GetRootOnly() && page < uint64(len(roots)) {
			out.Root = roots[page][:]
		}
		return nil
	})
	if err != nil || out.Root != nil {
		return out, err
	}
	if out.Hashes, err = b.receipts.Hashes(ctx, page); err != nil {
		return nil, refusal(err)
	}
	return out, nil
}

// ReclaimBrain implements CheckpointService.
func (b *Accounts) ReclaimBrain(
	ctx context.Context, req *cerberusv1.ReclaimBrainRequest,
) (*cerberusv1.ReclaimBrainResponse, error) {
	caller := api.CallerFrom(ctx)
	err := proposeChecked(ctx, b.base, caller, level.IdleLicences, logcmd.ReclaimBrain(req))
	if err != nil {
		return nil, err
	}
	out, id := &cerberusv1.ReclaimBrainResponse{}, abi.BrainID(req.GetBrain())
	err = b.read(ctx, func(v *state.View) error {
		out.NoticeEndsMs = v.NoticeEndsMS(id)
		if l, ok := v.Licence(id); ok && !l.Released && out.GetNoticeEndsMs() == 0 {
			return api.Refuse(api.InvalidArgument, "brain", "licence %d has just been used or minted", id)
		}
		return nil
	})
	return out, err
}
