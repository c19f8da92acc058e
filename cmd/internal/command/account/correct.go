package account

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const correctLong = `Correct reverses the payment for an answer, or an issue of units. The command
shows the amounts and asks for confirmation. A receipt can be corrected once.

For an answer, the payer gets back the shares of the miner, of a bonded
validator and of the Brain's owner; other validators and the fund keep theirs.
Use it when an answer turns out to be wrong although validators accepted it. It
works only while the units are held: until the end of the next day (UTC). The
pay for a contribution to a study is reversed in the same way.

An issue can be reversed at any time, as far as its recipient has free units.
They cease to exist, or, with --to-fund, go to the fund.`

// correctFlags are the flags of correct.
type correctFlags struct {
	note, amount string
	yes, toFund  bool
}

// plannedCorrection is a correction with its description for the admin.
type plannedCorrection struct {
	req *cerberusv1.CorrectUnitsRequest
	// question is shown before the correction is made, and result afterwards.
	question, result string
}

func newAccountCorrect(env *cli.Env) *cobra.Command {
	var f correctFlags
	c := &cobra.Command{
		Use: "correct RECEIPT", Short: "Refund a wrong answer, or reverse an issue of units (admins)",
		Long:    correctLong,
		Args:    cobra.ExactArgs(1),
		Example: "  cerberus account correct 1234 --note \"the answer was wrong: see ticket 7\"",
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		number, err := strconv.ParseUint(args[0], 10, 64)
		if err != nil {
			return usage.Errorf("invalid receipt number %.80q; `cerberus account statement` lists receipts",
				args[0])
		}
		if f.note == "" {
			return usage.Errorf("--note is required: give the reason, which is recorded in the new receipt")
		}

		if err := checkNote(f.note); err != nil {
			return err
		}

		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			plan, err := f.plan(ctx, conn, number)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			if !f.yes {
				if err := env.Confirm(plan.question); err != nil {
					return err
				}
			}

			made, err := conn.CorrectUnits(ctx, plan.req)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			return env.PrintReceiptLine(made, "%s", plan.result)
		})(c, nil)
	}

	env.AddWait(c)
	c.Flags().StringVar(&f.note, "note", "", "reason, recorded in the new receipt (required)")
	c.Flags().StringVar(&f.amount, "amount", "", "reverse at most this many `units` of an issue")
	c.Flags().BoolVar(&f.yes, "yes", false, "do not ask for confirmation")
	c.Flags().BoolVar(&f.toFund, "to-fund", false, "return the units of an issue to the fund")
	return c
}

// plan derives a correction from a receipt that the voters signed, so that no single node chooses
// its accounts and amounts.
func (f *correctFlags) plan(
	ctx context.Context, conn *cli.Conn, number uint64,
) (*plannedCorrection, error) {
	b, v, err := verifiedReceipt(ctx, conn, number)
	if err != nil {
		return nil, err
	}
	if v.Receipt.Kind == receipt.Issue {
		return f.planReversal(ctx, conn, b, v)
	}
	if f.amount != "" {
		return nil, usage.Errorf("--amount applies only to an issue of units, which receipt %d is not",
			number)
	}

	if f.toFund {
		return nil, usage.Errorf("--to-fund applies only to an issue of units, which receipt %d is not",
			number)
	}

	paid := provenReceipt(b.Number, v)
	reruns, err := rerunPay(paid, func(number uint64) (*cerberusv1.Receipt, error) {
		_, v, err := verifiedReceipt(ctx, conn, number)
		if err != nil {
			return nil, err
		}
		return provenReceipt(number, v), nil
	})
	if err != nil {
		return nil, err
	}

	req, err := correction(paid, f.note, reruns...)
	if err != nil {
		return nil, err
	}

	text, back, err := correctionText(req)
	return &plannedCorrection{
		req, text, fmt.Sprintf("%s has %s units back", billing.AddressText(req.GetTo()), back),
	}, err
}

func verifiedReceipt(
	ctx context.Context, conn *cli.Conn, number uint64,
) (*client.Booked, *receipt.Verified, error) {
	b, err := conn.Booked(ctx, &cerberusv1.GetReceiptRequest{
		Which: &cerberusv1.GetReceiptRequest_Number{Number: number},
	})
	if err != nil {
		return nil, nil, err
	}
	v, err := b.Verify(b.Voters)
	return b, v, err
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
	if err != nil || !billing.IsRerunPay(next) {
		return nil, err
	}
	return []*cerberusv1.Receipt{next}, nil
}

// planReversal takes back as much of an issue as its recipient has in free units.
func (f *correctFlags) planReversal(
	ctx context.Context, conn *cli.Conn, b *client.Booked, v *receipt.Verified,
) (*plannedCorrection, error) {
	if v.Names == nil {
		return nil, fmt.Errorf("%w: receipt %d does not identify its recipient: the address was erased",
			client.ErrRefused, b.Number)
	}

	from, issued := v.Names.Payee, typed.Amount(v.Receipt.Amount)
	purse, err := conn.Account(ctx, from)
	if err != nil {
		return nil, err
	}

	free, err := billing.QuantityOf(purse.GetFree()).Units()
	if err != nil {
		return nil, err
	}
	if free == 0 {
		return nil, fmt.Errorf("%w: %s has no free units to take back; `cerberus account statement %s` "+
			"shows whether they were spent or the issue is already reversed", client.ErrRefused, from, from)
	}

	proof, err := b.Reversal()
	if err != nil {
		return nil, err
	}

	proof.ToFund = f.toFund
	limit := issued
	if f.amount != "" {
		limit, err = cli.ParseTypedAmount(f.amount)
		if err != nil {
			return nil, usage.Errorf("--amount: %w", err)
		}
	}

	amount := min(free, issued, limit)
	what := fmt.Sprintf("%s of the %s units that receipt %d issued", amount, issued, b.Number)
	question := fmt.Sprintf("%s loses %s", from, what)
	if amount < min(issued, limit) {
		question += "\nIt has no more free units, and the rest cannot be taken back later"
	} else if amount < issued {
		question += "\nThe rest cannot be taken back later"
	}

	return &plannedCorrection{&cerberusv1.CorrectUnitsRequest{
		Receipt: b.Number, Note: f.note, Reversal: proof,
		Takings: []*cerberusv1.Taking{{From: from[:], Amount: amount.String()}},
	}, question, fmt.Sprintf("%s has returned %s", from, what)}, nil
}

// correction works out the refund of a payment from its receipt and the result of [rerunPay].
func correction(
	r *cerberusv1.Receipt, note string, reruns ...*cerberusv1.Receipt,
) (*cerberusv1.CorrectUnitsRequest, error) {
	req := &cerberusv1.CorrectUnitsRequest{Receipt: r.GetNumber(), To: r.GetPayer(), Note: note}
	refuse := func(why string) (*cerberusv1.CorrectUnitsRequest, error) {
		return nil, fmt.Errorf("%w: receipt %d %s", client.ErrRefused, r.GetNumber(), why)
	}
	switch {
	case billing.IsForfeit(r):
		return refuse("is a forfeit, which went to the fund; repay it with `cerberus network issue " +
			"--from-fund`")
	case billing.IsRerunPay(r):
		return refuse(fmt.Sprintf("is a part of the payment in receipt %d; correct that one",
			r.GetNumber()-1))
	case !billing.IsWork(r) && !billing.IsStudyPay(r):
		return refuse("is neither a payment for an answer or in a study nor an issue of units; ask " +
			"the recipient to send the units back")
	}

	sums := make(map[string]billing.Quantity)
	type share struct {
		who    []byte
		amount string
	}

	shares := []share{{r.GetPayee(), r.GetToMiner()}, {r.GetOwner(), r.GetToOwner()}}
	for _, rerun := range reruns {
		shares = append(shares, share{rerun.GetPayee(), rerun.GetAmount()})
	}

	for _, part := range shares {
		if billing.QuantityOf(part.amount) == "0" {
			continue
		}
		if len(part.who) == 0 {
			return refuse("does not identify every recipient: addresses were erased")
		}

		sum := billing.QuantityOf(string(sums[string(part.who)]))
		if err := sum.Add(billing.Quantity(part.amount)); err != nil {
			return nil, err
		}

		sums[string(part.who)] = sum
	}

	if len(sums) == 0 {
		return refuse("has nothing to refund: neither the node nor the owner was paid")
	}
	if len(req.GetTo()) == 0 {
		return refuse("does not identify the payer: the address was erased")
	}

	for who, amount := range sums {
		req.Takings = append(req.Takings, &cerberusv1.Taking{From: []byte(who), Amount: string(amount)})
	}

	slices.SortFunc(req.GetTakings(), func(a, b *cerberusv1.Taking) int {
		return bytes.Compare(a.GetFrom(), b.GetFrom())
	})
	return req, nil
}

// correctionText says what a correction does, and how much comes back.
func correctionText(
	req *cerberusv1.CorrectUnitsRequest,
) (text string, back billing.Quantity, err error) {
	back = "0"
	for _, t := range req.GetTakings() {
		if err := back.Add(billing.Quantity(t.GetAmount())); err != nil {
			return "", "", err
		}
		text += fmt.Sprintf("%s loses %s units\n", billing.AddressText(t.GetFrom()), t.GetAmount())
	}
	text += fmt.Sprintf("%s gets %s units back", billing.AddressText(req.GetTo()), back)
	return text, back, nil
}
