package service

import (
	"bytes"
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Act implements AccountService. Any caller may submit a transaction that its owner signed.
func (b *Accounts) Act(
	ctx context.Context, req *cerberusv1.ActRequest,
) (*cerberusv1.ActResponse, error) {
	caller := api.CallerFrom(ctx)
	act, err := actOf(req)
	if err != nil {
		return nil, err
	}
	if r := act.GetReleaseBrain(); r != nil {
		b.prove(ctx, r)
	}
	cmd, err := state.NewCommand(state.Request{
		Signer: abi.Address(req.GetFrom()), Nonce: req.GetNonce(),
		ExpiryMS: int64(min(req.GetExpires(), expiresMax)) * 1000,
	}, act)
	if err != nil {
		return nil, refusal(err)
	}
	if err := b.admitAct(ctx, cmd); err != nil {
		return nil, refusal(err)
	}
	caller.Address = abi.Address(req.GetFrom())
	b.locate(cmd, caller)
	resp, err := b.propose(ctx, cmd)
	if err != nil {
		return nil, refusal(err)
	}
	out := &cerberusv1.ActResponse{}
	if act.GetMintBrain() != nil {
		out.Brain = uint32(resp.Brain)
	}
	if number, moved := resp.Receipt(); moved {
		out.Receipt = &number
	}
	return out, nil
}

// expiresMax keeps a time in seconds a time in milliseconds; it is in the year 9999.
const expiresMax = 253_402_300_799

// admitAct keeps away from the log what anybody could make up, and who has nothing: it remembers
// what it refuses, and strangers could fill it.
func (b *Accounts) admitAct(ctx context.Context, cmd *raftlogv1.Command) error {
	if err := b.needLevel(ctx, level.Network); err != nil {
		return err
	}
	return b.read(ctx, func(v *state.View) error {
		// Whoever has seen an old one could fill the log with it, which would refuse it each time.
		if cmd.GetRequest().GetExpiryMs() < v.NowMS() {
			return &state.Error{
				Code: state.CodeRequestExpired, Field: "expires", Message: "the signed transaction has expired",
			}
		}
		if err := state.VerifyAct(v.ClusterID(), cmd); err != nil {
			return err
		}
		if from := abi.Address(cmd.GetRequest().GetSigner()); !v.HasSomething(from) {
			return &state.Error{
				Code: state.CodeTooFewUnits, Message: from.String() + " has no units and no Brain",
			}
		}
		return nil
	})
}

// prove adds to a release the newest checkpoint of the receipts: the lock of a staked licence ends
// by the clocks of the voters. Without one the log decides: other licences need none.
func (b *Accounts) prove(ctx context.Context, r *raftlogv1.ReleaseBrain) {
	resp, err := b.GetCheckpoint(ctx, &cerberusv1.GetCheckpointRequest{})
	if err != nil {
		b.Log.WarnContext(ctx, "getting a checkpoint for the release of a Brain failed",
			"brain", r.GetBrain(),
			"error", err)
		return
	}
	signatures := slices.Clone(resp.GetCheckpoint().GetSignatures())
	slices.SortFunc(signatures, func(x, y *cerberusv1.CheckpointSignature) int {
		return bytes.Compare(x.GetNode(), y.GetNode())
	})
	r.Checkpoint = []byte(resp.GetCheckpoint().GetText())
	for _, s := range signatures {
		r.Signatures = append(r.Signatures, s.GetSignature())
	}
}

// actOf returns what the log is to do.
func actOf(req *cerberusv1.ActRequest) (*raftlogv1.Act, error) {
	var amounts amountReader
	act := &raftlogv1.Act{Signature: typed.Canonical(req.GetSignature())}
	switch what := req.GetWhat().(type) {
	case *cerberusv1.ActRequest_Send:
		act.What = &raftlogv1.Act_Send{Send: &raftlogv1.Send{
			To: what.Send.GetTo(), Amount: amounts.read("amount", what.Send.GetAmount()),
			Note: what.Send.GetNote(),
		}}
	case *cerberusv1.ActRequest_SetBond:
		act.What = &raftlogv1.Act_SetBond{SetBond: &raftlogv1.SetBond{
			Node: what.SetBond.GetNode(), Amount: amounts.read("amount", what.SetBond.GetAmount()),
		}}
	case *cerberusv1.ActRequest_Allow:
		act.What = &raftlogv1.Act_Allow{Allow: &raftlogv1.Allow{
			Spender: what.Allow.GetSpender(), Monthly: amounts.read("monthly", what.Allow.GetMonthly()),
			MaxPrice: amounts.read("max_price", what.Allow.GetMaxPrice()), Until: what.Allow.GetUntil(),
		}}
	case *cerberusv1.ActRequest_MintBrain:
		route := raftlogv1.MintRoute_MINT_ROUTE_BURN
		if what.MintBrain.GetRoute() == "stake" {
			route = raftlogv1.MintRoute_MINT_ROUTE_STAKE
		}
		act.What = &raftlogv1.Act_MintBrain{MintBrain: &raftlogv1.MintBrain{
			Route: route, MaxCost: amounts.read("max_cost", what.MintBrain.GetMaxCost()),
		}}
	case *cerberusv1.ActRequest_TransferBrain:
		act.What = &raftlogv1.Act_TransferBrain{TransferBrain: &raftlogv1.TransferBrain{
			Brain: what.TransferBrain.GetBrain(), To: what.TransferBrain.GetTo(),
		}}
	case *cerberusv1.ActRequest_ReleaseBrain:
		act.What = &raftlogv1.Act_ReleaseBrain{ReleaseBrain: &raftlogv1.ReleaseBrain{
			Brain: what.ReleaseBrain.GetBrain(),
		}}
	case *cerberusv1.ActRequest_SetPrice:
		act.What = &raftlogv1.Act_SetPrice{SetPrice: &raftlogv1.SetPrice{
			Brain: what.SetPrice.GetBrain(), Price: amounts.read("price", what.SetPrice.GetPrice()),
		}}
	}
	return act, amounts.err
}

// amountReader reads amounts of a request and keeps the first error.
type amountReader struct{ err error }

func (r *amountReader) read(field, text string) uint64 {
	a, err := typed.ParseAmount(text)
	if err != nil && r.err == nil {
		r.err = api.Refuse(api.InvalidArgument, field, "%s", err)
	}
	return uint64(a)
}
