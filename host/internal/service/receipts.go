package service

import (
	"context"
	"errors"
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/receipts"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// receiptsListedDefault is how many receipts a list has when the caller does not say.
const receiptsListedDefault = 1000

// viewer returns whose receipts a caller may see: his own, or all, which is nobody's.
func (b *Accounts) viewer(ctx context.Context, caller api.Caller) (who abi.Address, err error) {
	if caller.Anonymous() {
		return who, api.Refuse(api.Unauthenticated, "", "receipts are not public")
	}
	if err := b.once(caller); err != nil {
		return who, err
	}
	err = b.read(ctx, func(v *state.View) error {
		if !v.May(caller.Address, state.RoleAdmin) {
			who = caller.Address
		}
		return nil
	})
	return who, err
}

// ListReceipts implements AccountService.
func (b *Accounts) ListReceipts(
	ctx context.Context, req *cerberusv1.ListReceiptsRequest,
) (*cerberusv1.ListReceiptsResponse, error) {
	caller := api.CallerFrom(ctx)
	f := receipts.Filter{
		Brain: abi.BrainID(req.GetBrain()), FromMS: req.GetFromMs(), UntilMS: req.GetUntilMs(),
	}
	var err error
	if f.Address, err = addressOr("address", req.GetAddress(), abi.Address{}); err != nil {
		return nil, err
	}
	if f.Node, err = addressOr("node", req.GetNode(), abi.Address{}); err != nil {
		return nil, err
	}
	if f.Viewer, err = b.viewer(ctx, caller); err != nil {
		return nil, err
	}
	limit, before := int(req.GetLimit()), uint64(math.MaxUint64)
	if limit == 0 {
		limit = receiptsListedDefault
	}
	if req.Before != nil {
		before = req.GetBefore()
	}
	list, err := b.receipts.List(ctx, f, before, limit)
	if err != nil {
		return nil, refusal(err)
	}
	out := &cerberusv1.ListReceiptsResponse{Oldest: list.Oldest}
	for _, r := range list.Receipts {
		out.Receipts = append(out.Receipts, protoReceipt(r))
	}
	if list.Next > 0 {
		out.Next = &list.Next
	}
	return out, nil
}

// GetReceipt implements AccountService. A receipt that the caller may not see is not there.
func (b *Accounts) GetReceipt(
	ctx context.Context, req *cerberusv1.GetReceiptRequest,
) (*cerberusv1.GetReceiptResponse, error) {
	caller := api.CallerFrom(ctx)
	viewer, err := b.viewer(ctx, caller)
	if err != nil {
		return nil, err
	}
	var r receipts.Numbered
	if task := req.GetTask(); len(task) > 0 {
		r, err = b.receipts.Find(ctx, abi.TaskID(task))
	} else {
		r, err = b.receipts.Get(ctx, req.GetNumber())
	}
	if err == nil && !viewer.IsZero() && r.Node != viewer && !r.People.Has(viewer) {
		err = receipts.ErrUnknown
	}
	if err != nil {
		return nil, refusal(err)
	}
	out := &cerberusv1.GetReceiptResponse{
		Receipt: protoReceipt(r), Leaf: r.Append(nil), Names: r.People.Append(nil),
	}
	// The page in which a checkpoint ends may be sealed before its path is made.
	for range 2 {
		var c *receipts.Signed
		if c, err = b.receipts.Checkpoint(ctx, r.Number+1); err != nil {
			return nil, refusal(err)
		}
		out.Checkpoint = protoCheckpoint(c)
		var path []abi.Digest
		if path, err = b.receipts.Prove(ctx, r.Number, c.Size); err == nil {
			out.Path = digestBytes(path)
			return out, nil
		}
		if !errors.Is(err, receipt.ErrVerify) {
			break
		}
	}
	return nil, refusal(err)
}

// GetCheckpoint implements AccountService.
func (b *Accounts) GetCheckpoint(
	ctx context.Context, req *cerberusv1.GetCheckpointRequest,
) (*cerberusv1.GetCheckpointResponse, error) {
	if err := b.needLevel(ctx, level.Network); err != nil {
		return nil, err
	}
	// The caller may have one from another node that is newer than this node's last.
	c, err := b.receipts.Checkpoint(ctx, req.GetSince())
	if err != nil {
		return nil, refusal(err)
	}
	out := &cerberusv1.GetCheckpointResponse{Checkpoint: protoCheckpoint(c)}
	if req.GetSince() > 0 && req.GetSince() < c.Size {
		path, err := b.receipts.ProveGrowth(ctx, req.GetSince(), c.Size)
		if err != nil {
			return nil, refusal(err)
		}
		out.Path = digestBytes(path)
	}
	err = b.read(ctx, func(v *state.View) error {
		for _, n := range v.Nodes() {
			if n.Voter {
				out.Voters = append(out.Voters, protoNode(v, &n))
			}
		}
		return nil
	})
	return out, err
}

// SetBudget implements AccountService.
func (b *Accounts) SetBudget(
	ctx context.Context, req *cerberusv1.SetBudgetRequest,
) (*cerberusv1.SetBudgetResponse, error) {
	caller := api.CallerFrom(ctx)
	if _, err := addressOr("payer", req.GetPayer(), abi.Address{}); err != nil {
		return nil, err
	}
	if err := b.permitAdmin(ctx, caller); err != nil {
		return nil, err
	}
	_, err := proposeFor(ctx, b.base, caller, logcmd.SetBudget(req))
	return &cerberusv1.SetBudgetResponse{}, err
}

// EraseNames implements AccountService.
func (b *Accounts) EraseNames(
	ctx context.Context, req *cerberusv1.EraseNamesRequest,
) (*cerberusv1.EraseNamesResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permitAdmin(ctx, caller); err != nil {
		return nil, err
	}
	_, err := proposeFor(ctx, b.base, caller, logcmd.EraseNames(req))
	return &cerberusv1.EraseNamesResponse{}, err
}

// permitAdmin refuses who is no admin, and clusters that have no receipts yet.
func (b *Accounts) permitAdmin(ctx context.Context, caller api.Caller) error {
	if err := b.permit(ctx, caller, state.RoleAdmin); err != nil {
		return err
	}
	return b.needLevel(ctx, level.Network)
}

func protoReceipt(r receipts.Numbered) *cerberusv1.Receipt {
	out := &cerberusv1.Receipt{
		Number: r.Number,
		// The numbers of kinds and reasons are those of the receipts.
		Kind: cerberusv1.ReceiptKind(r.Kind), Refund: cerberusv1.RefundReason(r.Refund),
		AskedMs: r.AskedMS, AnsweredMs: r.AnsweredMS, EndedMs: r.EndedMS, Done: r.Done,
		Proven: r.Proven, Brain: uint32(r.Brain), Work: r.Work,
		Task: unlessZero(r.Task[:]), ModuleDigest: unlessZero(r.Module[:]),
		Node: unlessZero(r.Node[:]), StatementDigest: unlessZero(r.Statement[:]),
		Amount: units(r.Amount), ToMiner: units(r.ToMiner), ToValidators: units(r.ToValidators),
		ToOwner: units(r.ToOwner), ToFund: units(r.ToFund),
		Client: unlessZero(r.People.Client[:]), Payer: unlessZero(r.People.Payer[:]),
		Payee: unlessZero(r.People.Payee[:]), Owner: unlessZero(r.People.Owner[:]),
		Note: r.People.Note, Erased: r.People.Erased,
	}
	if number, ok := r.Corrects(); ok {
		out.Corrects, out.Work = &number, 0
	}
	return out
}

// unlessZero returns nil for what is not there.
func unlessZero(b []byte) []byte {
	for _, x := range b {
		if x != 0 {
			return b
		}
	}
	return nil
}

func protoCheckpoint(c *receipts.Signed) *cerberusv1.Checkpoint {
	out := &cerberusv1.Checkpoint{Text: c.Text()}
	for i := range c.Signatures {
		out.Signatures = append(out.Signatures, &cerberusv1.CheckpointSignature{
			Node: c.Signatures[i].Voter[:], Signature: c.Signatures[i].Signature,
		})
	}
	return out
}

func digestBytes(list []abi.Digest) [][]byte {
	out := make([][]byte, len(list))
	for i := range list {
		out[i] = list[i][:]
	}
	return out
}

// protoDay shows what ended within the last 24 hours.
func protoDay(f receipts.Figures) *cerberusv1.Day {
	out := &cerberusv1.Day{
		Tasks: f.Tasks, Done: f.Done, Proven: f.Proven, LatencyMedianMs: f.LatencyMedianMS,
		LatencyP95Ms: f.LatencyP95MS,
	}
	for why := receipt.NobodyTookIt; why <= receipt.Cancelled; why++ {
		if n := f.Refunds[why]; n > 0 {
			out.Refunds = append(out.Refunds, &cerberusv1.Refunds{
				Reason: cerberusv1.RefundReason(why), Tasks: n,
			})
		}
	}
	return out
}
