package billing

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// PlanRefund returns the request that gives the payer of an answer, or of a contribution to a
// study, its units back. It uses only verified receipts, so that no single node chooses the
// accounts and amounts.
func PlanRefund(
	ctx context.Context, c *client.Client, paid *VerifiedReceipt, note string,
) (*cerberusv1.CorrectUnitsRequest, error) {
	reruns, err := rerunPay(paid.Receipt, func(number uint64) (*cerberusv1.Receipt, error) {
		next, err := FetchReceipt(ctx, c, number)
		if err != nil {
			return nil, err
		}
		return next.Receipt, nil
	})
	if err != nil {
		return nil, err
	}

	return refund(paid.Receipt, note, reruns...)
}

// rerunPay returns the receipt of the bonded validator that got half of the miner's share of a
// payment, if there is one. A miner whose own pool confirmed a wrong answer must not keep that.
func rerunPay(
	paid *cerberusv1.Receipt, get func(number uint64) (*cerberusv1.Receipt, error),
) ([]*cerberusv1.Receipt, error) {
	if paid.GetKind() != cerberusv1.ReceiptKind_RECEIPT_KIND_TASK || paid.GetProven() {
		return nil, nil
	}

	next, err := get(paid.GetNumber() + 1)
	if e, ok := errors.AsType[*client.RPCError](err); ok && e.Reason == "unknown_receipt" {
		return nil, nil
	}
	if err != nil || !IsRerunPay(next) {
		return nil, err
	}
	return []*cerberusv1.Receipt{next}, nil
}

// refund works out the refund of a payment from its receipt and the result of [rerunPay].
func refund(
	r *cerberusv1.Receipt, note string, reruns ...*cerberusv1.Receipt,
) (*cerberusv1.CorrectUnitsRequest, error) {
	switch {
	case IsForfeit(r):
		return nil, cannotRefund(r,
			"is a forfeit, which went to the fund; repay it with `cerberus network issue --from-fund`")
	case IsRerunPay(r):
		return nil, cannotRefund(r,
			fmt.Sprintf("is a part of the payment in receipt %d; correct that one", r.GetNumber()-1))
	case !IsWork(r) && !IsStudyPay(r):
		return nil, cannotRefund(r, "is neither a payment for an answer or in a study nor an issue "+
			"of units; ask the recipient to send the units back")
	}

	list, err := takings(r, reruns)
	switch {
	case err != nil:
		return nil, err
	case len(list) == 0:
		return nil, cannotRefund(r, "has nothing to refund: neither the node nor the owner was paid")
	case len(r.GetPayer()) == 0:
		return nil, cannotRefund(r, "does not identify the payer: the address was erased")
	}

	return &cerberusv1.CorrectUnitsRequest{
		Receipt: r.GetNumber(), To: r.GetPayer(), Note: note, Takings: list,
	}, nil
}

// takings adds up the shares of the miner, the owner and the bonded validators for each account, in
// the order of their addresses.
func takings(r *cerberusv1.Receipt, reruns []*cerberusv1.Receipt) ([]*cerberusv1.Taking, error) {
	type share struct {
		account []byte
		amount  string
	}
	shares := []share{{r.GetPayee(), r.GetToMiner()}, {r.GetOwner(), r.GetToOwner()}}
	for _, rerun := range reruns {
		shares = append(shares, share{rerun.GetPayee(), rerun.GetAmount()})
	}

	sums := make(map[string]Quantity)
	for _, s := range shares {
		if QuantityOf(s.amount) == "0" {
			continue
		}
		if len(s.account) == 0 {
			return nil, cannotRefund(r, "does not identify every recipient: addresses were erased")
		}

		sum := QuantityOf(string(sums[string(s.account)]))
		if err := sum.Add(Quantity(s.amount)); err != nil {
			return nil, err
		}
		sums[string(s.account)] = sum
	}

	var list []*cerberusv1.Taking
	for _, account := range slices.Sorted(maps.Keys(sums)) {
		list = append(list, &cerberusv1.Taking{From: []byte(account), Amount: string(sums[account])})
	}
	return list, nil
}

func cannotRefund(r *cerberusv1.Receipt, reason string) error {
	return fmt.Errorf("%w: receipt %d %s", client.ErrRefused, r.GetNumber(), reason)
}
