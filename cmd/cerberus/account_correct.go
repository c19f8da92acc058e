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

const correctLong = `Correct undoes the payment for an answer: the payer gets back what the node's account and the Brain's
owner got for it. It shows who loses how much, and asks before it does it. The parts of the validators
and of the fund stay where they are.

Use it when somebody shows that an answer was wrong although validators accepted its proof. It works
as long as the units are held, until the end of the next day in UTC, and once for a receipt.`

func newAccountCorrect(g *globals) *cobra.Command {
	var (
		note string
		yes  bool
	)
	c := &cobra.Command{
		Use: "correct RECEIPT", Short: "Undo the payment for an answer (admins)", Long: correctLong,
		Args:    cobra.ExactArgs(1),
		Example: "  cerberus account correct 1234 --note \"the answer was wrong: see ticket 7\"",
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		number, err := strconv.ParseUint(args[0], 10, 64)
		if err != nil {
			return usagef("%.80q is no number of a receipt: `cerberus account statement` shows them", args[0])
		}
		if note == "" {
			return usagef("say why with --note; it stands in the new receipt")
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
	c.Flags().StringVar(&note, "note", "", "why; it stands in the new receipt")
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
	if r.GetKind() != cerberusv1.ReceiptKind_RECEIPT_KIND_TASK {
		return refuse("is no payment for an answer: ask who got the units to send them back")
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
			return refuse("does not name everybody any more: names were erased")
		}
		sum := billing.QuantityOf(string(sums[string(part.who)]))
		if err := sum.Add(billing.Quantity(part.amount)); err != nil {
			return nil, err
		}
		sums[string(part.who)] = sum
	}
	if len(sums) == 0 {
		return refuse("has nothing to give back: nobody was paid")
	}
	if len(req.GetTo()) == 0 {
		return refuse("does not name the payer any more: the name was erased")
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
