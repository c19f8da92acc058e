package service

import (
	"context"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// GetPolicy implements NodeService.
func (b *Nodes) GetPolicy(
	ctx context.Context, _ *cerberusv1.GetPolicyRequest,
) (*cerberusv1.GetPolicyResponse, error) {
	out := &cerberusv1.GetPolicyResponse{}
	err := b.read(ctx, func(v *state.View) error {
		out.Policy = protoPolicy(v.Policy())
		return nil
	})
	return out, err
}

// SetPolicy implements NodeService.
func (b *Nodes) SetPolicy(
	ctx context.Context, req *cerberusv1.SetPolicyRequest,
) (*cerberusv1.SetPolicyResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permit(ctx, caller, state.RoleAdmin); err != nil {
		return nil, err
	}
	cmd := logcmd.SetPolicy(req)
	if cmd == nil {
		return nil, api.Refuse(api.InvalidArgument, "", "the request sets no limit")
	}
	if err := b.needLevel(ctx, level.PartialPolicy); err != nil {
		return nil, err
	}
	if _, err := proposeFor(ctx, b.base, caller, cmd); err != nil {
		return nil, err
	}
	now, err := b.GetPolicy(ctx, &cerberusv1.GetPolicyRequest{})
	return &cerberusv1.SetPolicyResponse{Policy: now.GetPolicy()}, err
}

// needLevel refuses what a cluster of a lower level does not know.
func (c *base) needLevel(ctx context.Context, level int) error {
	return c.read(ctx, func(v *state.View) error {
		if v.Level() >= level {
			return nil
		}
		return &api.Error{
			Reason:  api.Unsupported,
			Message: "the cluster's level admits older binaries, which do not support this",
			Fix:     "Install this release on all nodes, then run `cerberus cluster upgrade`.",
		}
	})
}

func protoPolicy(p state.Policy) *cerberusv1.Policy {
	return &cerberusv1.Policy{
		OpenToClients: p.OpenClients, LiveTasksPerClientMax: p.LiveTasksPerClientMax,
		LiveTasksMax: p.LiveTasksMax, AttemptsMax: p.AttemptsMax,
		BlobBytesPerOwnerMax: p.BlobBytesPerOwnerMax, BlobCopies: p.BlobCopies,
		VerdictQuorum: p.VerdictQuorum, ProofAttemptsMax: p.ProofAttemptsMax,
		ProofDeadlineMs: p.ProofDeadlineMS, VerdictDeadlineMs: p.VerdictDeadlineMS,
		QueueDeadlineMs: p.QueueDeadlineMS,
	}
}
