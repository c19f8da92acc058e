package billing

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A VerifiedReceipt is a receipt that a majority of a cluster's voters has signed.
type VerifiedReceipt struct {
	// Receipt has only what the proof covers, in the form in which nodes list receipts.
	Receipt *cerberusv1.Receipt
	// Checkpoint is the signed root that covers the receipt.
	Checkpoint *receipt.Checkpoint

	booked *admin.Booked
	proven *receipt.Verified
}

// VerifyReceipt checks the proof of a receipt against a list of voters.
func VerifyReceipt(b *admin.Booked, voters []abi.Address) (*VerifiedReceipt, error) {
	proven, err := b.Verify(voters)
	if err != nil {
		return nil, err
	}

	return &VerifiedReceipt{
		Receipt:    listedForm(b.Number, proven),
		Checkpoint: &proven.Checkpoint,
		booked:     b,
		proven:     proven,
	}, nil
}

// FetchReceipt gets a receipt from the cluster, and verifies it.
func FetchReceipt(ctx context.Context, c *client.Client, number uint64) (*VerifiedReceipt, error) {
	b, err := admin.New(c).Booked(ctx, &cerberusv1.GetReceiptRequest{
		Which: &cerberusv1.GetReceiptRequest_Number{Number: number},
	})
	if err != nil {
		return nil, err
	}
	return VerifyReceipt(b, b.Voters)
}

// IsIssue reports whether the receipt books an issue of units.
func (r *VerifiedReceipt) IsIssue() bool { return r.proven.Receipt.Kind == receipt.Issue }

// listedForm converts a proven receipt to the form in which nodes list receipts.
func listedForm(number uint64, v *receipt.Verified) *cerberusv1.Receipt {
	r := v.Receipt
	listed := &cerberusv1.Receipt{
		Number:       number,
		Kind:         cerberusv1.ReceiptKind(r.Kind),
		AskedMs:      r.AskedMS,
		EndedMs:      r.EndedMS,
		Task:         r.Task[:],
		Brain:        uint32(r.Brain),
		ModuleDigest: r.Module[:],
		Node:         addressOrNil(r.Node),
		Done:         r.Done,
		Proven:       r.Proven,
		Refund:       cerberusv1.RefundReason(r.Refund),
		Work:         r.Work,
		Amount:       typed.Amount(r.Amount).String(),
		ToMiner:      typed.Amount(r.ToMiner).String(),
		ToValidators: typed.Amount(r.ToValidators).String(),
		ToOwner:      typed.Amount(r.ToOwner).String(),
		ToFund:       typed.Amount(r.ToFund).String(),
		Erased:       v.Names == nil,
	}

	if corrected, ok := r.Corrects(); ok {
		listed.Corrects = &corrected
		listed.Work = 0
	}

	if names := v.Names; names != nil {
		listed.Client = addressOrNil(names.Client)
		listed.Payer = addressOrNil(names.Payer)
		listed.Payee = addressOrNil(names.Payee)
		listed.Owner = addressOrNil(names.Owner)
		listed.Note = names.Note
	}
	return listed
}

func addressOrNil(a abi.Address) []byte {
	if a.IsZero() {
		return nil
	}
	return a[:]
}
