package billing

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A Reversal takes issued units back. An issue can be reversed only once, so what a reversal leaves
// out stays with the recipient.
type Reversal struct {
	// From is the recipient of the Issued units.
	From   abi.Address
	Issued typed.Amount
	// Limit is the most that the admin wants back. It begins as Issued.
	Limit typed.Amount
	// ToFund gives the units to the fund. Otherwise they cease to exist.
	ToFund bool

	receipt uint64
	free    typed.Amount
	proof   *cerberusv1.Reversal
}

// PlanReversal prepares the reversal of an issue. It fails if the recipient has no free units.
func PlanReversal(
	ctx context.Context, c *client.Client, issue *VerifiedReceipt,
) (*Reversal, error) {
	number := issue.booked.Number
	if issue.proven.Names == nil {
		return nil, fmt.Errorf("%w: receipt %d does not identify its recipient: the address was erased",
			client.ErrRefused, number)
	}

	from := issue.proven.Names.Payee
	purse, err := c.Account(ctx, from)
	if err != nil {
		return nil, err
	}

	free, err := QuantityOf(purse.GetFree()).Units()
	if err != nil {
		return nil, err
	}
	if free == 0 {
		return nil, fmt.Errorf("%w: %s has no free units to take back; `cerberus account statement %s` "+
			"shows whether they were spent or the issue is already reversed", client.ErrRefused, from, from)
	}

	proof, err := issue.booked.Reversal()
	if err != nil {
		return nil, err
	}

	issued := typed.Amount(issue.proven.Receipt.Amount)
	return &Reversal{
		From: from, Issued: issued, Limit: issued, receipt: number, free: free, proof: proof,
	}, nil
}

// Amount returns the units that the reversal takes back.
func (r *Reversal) Amount() typed.Amount { return min(r.free, r.Issued, r.Limit) }

// FallsShort reports whether the recipient has fewer free units than the admin wants back.
func (r *Reversal) FallsShort() bool { return r.free < min(r.Issued, r.Limit) }

// Request returns the request that books the reversal.
func (r *Reversal) Request(note string) *cerberusv1.CorrectUnitsRequest {
	r.proof.ToFund = r.ToFund
	return &cerberusv1.CorrectUnitsRequest{
		Receipt:  r.receipt,
		Note:     note,
		Reversal: r.proof,
		Takings:  []*cerberusv1.Taking{{From: r.From[:], Amount: r.Amount().String()}},
	}
}
