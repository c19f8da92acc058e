package main

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const correctLong = `Correct reverses the payment for an answer. The payer gets back the shares of
the node's account and of the Brain's owner; the validators and the fund keep
theirs. The command shows the amounts and asks for confirmation.

Use it when an answer turns out to be wrong although validators accepted its
proof. A receipt can be corrected once, and only while the units are held: until
the end of the next day (UTC).`

func newAccountCorrect(g *globals) *cobra.Command {
	var (
		note string
		yes  bool
	)
	c := &cobra.Command{
		Use: "correct RECEIPT", Short: "Refund the payment for a wrong answer (admins)",
		Long:    correctLong,
		Args:    cobra.ExactArgs(1),
		Example: "  cerberus account correct 1234 --note \"the answer was wrong: see ticket 7\"",
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		number, err := strconv.ParseUint(args[0], 10, 64)
		if err != nil {
			return usagef("invalid receipt number %.80q; `cerberus account statement` lists receipts",
				args[0])
		}
		if note == "" {
			return usagef("--note is required: give the reason, which is recorded in the new receipt")
		}
		if err := checkNote(note); err != nil {
			return err
		}
		return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
			paid, err := proven(ctx, o, number)
			if err != nil {
				return err
			}
			req, err := correction(paid, note)
			if err != nil {
				return err
			}
			o.progress.done()
			text, back, err := correctionText(req)
			if err != nil {
				return err
			}
			if !yes {
				if err := g.confirm(text); err != nil {
					return err
				}
			}
			made, err := o.CorrectUnits(ctx, req)
			if err != nil {
				return err
			}
			o.progress.done()
			return g.printReceiptLine(made, "%s has %s units back", billing.AddressText(req.GetTo()), back)
		})(c, nil)
	}
	g.addWait(c)
	c.Flags().StringVar(&note, "note", "", "reason, recorded in the new receipt (required)")
	c.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return c
}

// proven returns a receipt that the voters signed: an admin signs what follows from it, and no node
// alone may say who has to give back what.
func proven(ctx context.Context, o *opened, number uint64) (*cerberusv1.Receipt, error) {
	b, err := o.Booked(ctx, &cerberusv1.GetReceiptRequest{
		Which: &cerberusv1.GetReceiptRequest_Number{Number: number},
	})
	if err != nil {
		return nil, err
	}
	v, err := b.Verify(b.Voters)
	if err != nil {
		return nil, err
	}
	return provenReceipt(b.Number, v), nil
}

// correction works out from a receipt who gives what back to whom.
func correction(r *cerberusv1.Receipt, note string) (*cerberusv1.CorrectUnitsRequest, error) {
	req := &cerberusv1.CorrectUnitsRequest{Receipt: r.GetNumber(), To: r.GetPayer(), Note: note}
	refuse := func(why string) (*cerberusv1.CorrectUnitsRequest, error) {
		return nil, fmt.Errorf("%w: receipt %d %s", client.ErrRefused, r.GetNumber(), why)
	}
	if !billing.IsWork(r) {
		return refuse("is not a payment for an answer; ask the recipient to send the units back")
	}
	sums := make(map[string]billing.Quantity)
	for _, part := range []struct {
		who    []byte
		amount string
	}{{r.GetPayee(), r.GetToMiner()}, {r.GetOwner(), r.GetToOwner()}} {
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
