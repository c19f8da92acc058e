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

// pools implements api.Pools.
type pools struct {
	*base

	relay *pool.Relay
}

// Pools returns the backend of PoolService and WorkerService.
func (s *Service) Pools(relay *pool.Relay) api.Pools { return pools{s.base, relay} }

// ListPools implements api.Pools.
func (b pools) ListPools(
	ctx context.Context, _ api.Caller, req *cerberusv1.ListPoolsRequest,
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

// SetPool implements api.Pools.
func (b pools) SetPool(
	ctx context.Context, caller api.Caller, req *cerberusv1.SetPoolRequest,
) (*cerberusv1.SetPoolResponse, error) {
	cmd := logcmd.SetPool(req)
	if cmd == nil {
		return nil, api.Refuse(api.InvalidArgument, "bond", "%q is not an amount", req.GetBond())
	}
	return &cerberusv1.SetPoolResponse{}, proposeChecked(ctx, b.base, caller, level.Pools, cmd)
}

// SetPoolStake implements api.Pools.
func (b pools) SetPoolStake(
	ctx context.Context, caller api.Caller, req *cerberusv1.SetPoolStakeRequest,
) (*cerberusv1.SetPoolStakeResponse, error) {
	cmd := logcmd.SetPoolStake(req)
	if cmd == nil {
		return nil, api.Refuse(api.InvalidArgument, "stake", "%q is not an amount", req.GetStake())
	}
	return &cerberusv1.SetPoolStakeResponse{}, proposeChecked(ctx, b.base, caller, level.Pools, cmd)
}

// SetBrainMembers implements api.Pools.
func (b pools) SetBrainMembers(
	ctx context.Context, caller api.Caller, req *cerberusv1.SetBrainMembersRequest,
) (*cerberusv1.SetBrainMembersResponse, error) {
	err := proposeChecked(ctx, b.base, caller, level.Pools, logcmd.SetBrainMembers(req))
	return &cerberusv1.SetBrainMembersResponse{}, err
}

// Poll implements api.Pools.
func (b pools) Poll(
	ctx context.Context, caller api.Caller, req *cerberusv1.PollRequest,
) (*cerberusv1.PollResponse, error) {
	if err := b.once(caller); err != nil {
		return nil, err
	}
	resp, err := b.relay.Poll(ctx, caller.Address, req)
	return resp, refusal(err)
}

// Fetch implements api.Pools.
func (b pools) Fetch(
	ctx context.Context, caller api.Caller, req *cerberusv1.FetchRequest,
) (*cerberusv1.FetchResponse, error) {
	if err := b.once(caller); err != nil {
		return nil, err
	}
	resp, err := b.relay.Fetch(ctx, caller.Address, req)
	return resp, refusal(err)
}

// Report implements api.Pools.
func (b pools) Report(
	ctx context.Context, caller api.Caller, req *cerberusv1.ReportRequest,
) (*cerberusv1.ReportResponse, error) {
	if err := b.once(caller); err != nil {
		return nil, err
	}
	resp, err := b.relay.Report(ctx, caller.Address, req)
	return resp, refusal(err)
}
