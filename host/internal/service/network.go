package service

import (
	"context"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/receipts"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Network answers NetworkService.
type Network struct {
	*base

	receipts *receipts.Store
}

var _ cerberusv1connect.NetworkServiceHandler = (*Network)(nil)

// GetNetwork implements NetworkService.
func (b *Network) GetNetwork(
	ctx context.Context, _ *cerberusv1.GetNetworkRequest,
) (*cerberusv1.GetNetworkResponse, error) {
	out := &cerberusv1.GetNetworkResponse{Day: protoDay(b.receipts.Figures(ctx)[0])}
	err := b.read(ctx, func(v *state.View) error {
		terms := v.Terms()
		out.Preset, out.Terms = terms.PresetName(), protoTerms(terms)
		out.Brains = uint32(v.Counts().Brains)
		out.Receipts = v.Receipts().Size
		if v.HasUnits() {
			out.Books = protoBooks(v.Books())
		}
		if burn, taken := v.LicenceCost(state.RouteBurn); taken {
			stake, _ := v.LicenceCost(state.RouteStake)
			out.BurnCost, out.StakeCost = units(burn), units(stake)
		}
		for _, n := range v.Nodes() {
			out.Nodes++
			if !n.Released {
				out.NodesAlive++
			}
		}
		return nil
	})
	return out, err
}

func protoTerms(t ledger.Terms) *cerberusv1.Terms {
	return &cerberusv1.Terms{
		// The numbers of the public moments are those of the log.
		PaidOn: cerberusv1.PaidOn(t.PaidOn), MinerShare: t.Miner, ValidatorShare: t.Validators,
		OwnerShare: t.Owner, FundShare: t.Fund, BondPrices: t.BondPrices, Licences: t.Licences,
		Transfers: t.Transfers,
	}
}

func protoBooks(b state.Books) *cerberusv1.Books {
	return &cerberusv1.Books{
		Issued: units(b.Issued), Free: units(b.Free), Held: units(b.Held), Bonded: units(b.Bonded),
		Locked: units(b.Locked), Open: units(b.Open), Validators: units(b.Validators),
		Fund: units(b.Fund), Burnt: units(b.Burnt),
	}
}

// units writes an amount of micro-units as people read it.
func units(micro uint64) string { return typed.Amount(micro).String() }

// SetNetwork implements NetworkService.
func (b *Network) SetNetwork(
	ctx context.Context, req *cerberusv1.SetNetworkRequest,
) (*cerberusv1.SetNetworkResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permitNetwork(ctx, caller); err != nil {
		return nil, err
	}
	_, err := proposeFor(ctx, b.base, caller, logcmd.SetNetwork(req))
	return &cerberusv1.SetNetworkResponse{}, err
}

// permitNetwork refuses who is no admin, and clusters that have no units yet.
func (b *Network) permitNetwork(ctx context.Context, caller api.Caller) error {
	if err := b.permit(ctx, caller, state.RoleAdmin); err != nil {
		return err
	}
	return b.needLevel(ctx, level.Network)
}

// IssueUnits implements NetworkService.
func (b *Network) IssueUnits(
	ctx context.Context, req *cerberusv1.IssueUnitsRequest,
) (*cerberusv1.IssueUnitsResponse, error) {
	caller := api.CallerFrom(ctx)
	cmd, err := logcmd.IssueUnits(req)
	if err != nil {
		return nil, api.Refuse(api.InvalidArgument, "amount", "%s", err)
	}
	if err := b.permitNetwork(ctx, caller); err != nil {
		return nil, err
	}
	resp, err := proposeFor(ctx, b.base, caller, cmd)
	if err != nil {
		return nil, err
	}
	number, _ := resp.Receipt()
	return &cerberusv1.IssueUnitsResponse{Receipt: number}, nil
}

// CorrectUnits implements NetworkService.
func (b *Network) CorrectUnits(
	ctx context.Context, req *cerberusv1.CorrectUnitsRequest,
) (*cerberusv1.CorrectUnitsResponse, error) {
	caller := api.CallerFrom(ctx)
	cmd, err := logcmd.CorrectUnits(req)
	if err != nil {
		return nil, api.Refuse(api.InvalidArgument, "takings", "%s", err)
	}
	if err := b.permitNetwork(ctx, caller); err != nil {
		return nil, err
	}
	if req.GetReversal() != nil {
		if err := b.needLevel(ctx, level.Reversals); err != nil {
			return nil, err
		}
	}
	resp, err := proposeFor(ctx, b.base, caller, cmd)
	if err != nil {
		return nil, err
	}
	number, _ := resp.Receipt()
	return &cerberusv1.CorrectUnitsResponse{Receipt: number}, nil
}
