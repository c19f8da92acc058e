package service

import (
	"bytes"
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/pool"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Pools implements PoolService and WorkerService.
type Pools struct {
	*base

	relay *pool.Relay
}

// Pools returns the backend of PoolService and WorkerService.
func (s *Service) Pools(relay *pool.Relay) Pools { return Pools{s.base, relay} }

// ListPools implements PoolService.
func (b Pools) ListPools(
	ctx context.Context, req *cerberusv1.ListPoolsRequest,
) (*cerberusv1.ListPoolsResponse, error) {
	out, brain, who := &cerberusv1.ListPoolsResponse{}, abi.BrainID(req.GetBrain()), req.GetAddress()
	err := b.read(ctx, func(v *state.View) error {
		out.Stake = units(v.PoolStake())
		for _, p := range v.Pools() {
			if (brain == 0 || !p.Bonded() || p.Brain == brain) &&
				(len(who) == 0 || bytes.Equal(who, p.Address[:]) || bytes.Equal(who, p.Account[:])) {
				out.Pools = append(out.Pools, pool.Describe(v, p))
			}
		}
		out.Miners = protoBrainMembers(v.Members(brain, false))
		out.Validators = protoBrainMembers(v.Members(brain, true))
		return nil
	})
	return out, err
}

func protoBrainMembers(m state.Members) *cerberusv1.BrainMembers {
	return &cerberusv1.BrainMembers{Anyone: m.Anyone, Accounts: logbook.Addresses(m.Accounts)}
}

// SetPool implements PoolService.
func (b Pools) SetPool(
	ctx context.Context, req *cerberusv1.SetPoolRequest,
) (*cerberusv1.SetPoolResponse, error) {
	caller := api.CallerFrom(ctx)
	cmd := logcmd.SetPool(req)
	if cmd == nil {
		return nil, api.Refuse(api.InvalidArgument, "bond", "%q is not an amount", req.GetBond())
	}
	return &cerberusv1.SetPoolResponse{}, proposeChecked(ctx, b.base, caller, level.Pools, cmd)
}

// SetPoolStake implements PoolService.
func (b Pools) SetPoolStake(
	ctx context.Context, req *cerberusv1.SetPoolStakeRequest,
) (*cerberusv1.SetPoolStakeResponse, error) {
	caller := api.CallerFrom(ctx)
	cmd := logcmd.SetPoolStake(req)
	if cmd == nil {
		return nil, api.Refuse(api.InvalidArgument, "stake", "%q is not an amount", req.GetStake())
	}
	return &cerberusv1.SetPoolStakeResponse{}, proposeChecked(ctx, b.base, caller, level.Pools, cmd)
}

// SetBrainMembers implements PoolService.
func (b Pools) SetBrainMembers(
	ctx context.Context, req *cerberusv1.SetBrainMembersRequest,
) (*cerberusv1.SetBrainMembersResponse, error) {
	caller := api.CallerFrom(ctx)
	err := proposeChecked(ctx, b.base, caller, level.Pools, logcmd.SetBrainMembers(req))
	return &cerberusv1.SetBrainMembersResponse{}, err
}

// Poll implements WorkerService.
func (b Pools) Poll(
	ctx context.Context, req *cerberusv1.PollRequest,
) (*cerberusv1.PollResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	resp, err := b.relay.Poll(ctx, caller.Address, req)
	return resp, refusal(err)
}

// Fetch implements WorkerService.
func (b Pools) Fetch(
	ctx context.Context, req *cerberusv1.FetchRequest,
) (*cerberusv1.FetchResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	resp, err := b.relay.Fetch(ctx, caller.Address, req)
	return resp, refusal(err)
}

// Report implements WorkerService.
func (b Pools) Report(
	ctx context.Context, req *cerberusv1.ReportRequest,
) (*cerberusv1.ReportResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	resp, err := b.relay.Report(ctx, caller.Address, req)
	return resp, refusal(err)
}
