package billing

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// heldMax bounds the time from a payment to its correction: until the end of the next day.
const heldMax = 48 * time.Hour

// Correction is the part of a payment that an admin took back from one account.
type Correction struct {
	// Receipt books it. Its payer is the account that lost the units, and its payee the one that had
	// paid them.
	Receipt *cerberusv1.Receipt
	// Paid is the receipt of the payment, or nil if it was not found.
	Paid *cerberusv1.Receipt
	// Rerun is the receipt of the bonded validator's part of the payment, if one was found.
	Rerun *cerberusv1.Receipt
	// FromMiner, FromValidator and FromOwner divide the amount among the shares that the account had
	// earned.
	FromMiner, FromValidator, FromOwner typed.Amount
	// First reports whether this is the first of the parts that one command took back.
	First bool
}

// Shares returns the negative amounts by which c changes the price and its shares.
func (c *Correction) Shares() Shares {
	return Shares{
		Price:   quantity(c.FromMiner+c.FromValidator+c.FromOwner, true),
		ToMiner: quantity(c.FromMiner, true), ToValidators: quantity(c.FromValidator, true),
		ToOwner: quantity(c.FromOwner, true), ToFund: "0",
	}
}

// Corrections collects the corrections of payments in a list of receipts. The zero value is empty.
type Corrections struct {
	// Reruns are the corrections that [Corrections.Resolve] left out because the address took part in
	// the question only as its bonded validator.
	Reruns []*Correction

	list []*Correction
}

// Note keeps r if it is a correction of a payment. Receipts must be noted newest first.
func (cs *Corrections) Note(r *cerberusv1.Receipt) {
	if r.GetKind() != cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION || IsReversal(r) {
		return
	}
	if n := len(cs.list); n > 0 && sameCommand(r, cs.list[n-1].Receipt) {
		cs.list[n-1].First = false
	}
	cs.list = append(cs.list, &Correction{Receipt: r, First: true})
}

// sameCommand reports whether one command booked both corrections, a before b.
func sameCommand(a, b *cerberusv1.Receipt) bool {
	if number, ok := Corrects(a); ok {
		return number == b.GetCorrects()
	}
	// A command books its parts at once, in the order of their accounts.
	return a.GetNumber()+1 == b.GetNumber() && a.GetEndedMs() == b.GetEndedMs() &&
		bytes.Equal(a.GetPayee(), b.GetPayee()) && !bytes.Equal(a.GetPayer(), b.GetPayer())
}

// Resolve returns the corrections, newest first, each with its payment. It reads the receipts that
// name address, or all if that is empty, from two days before the oldest correction.
func (cs *Corrections) Resolve(
	ctx context.Context, receipts Receipts, address []byte,
) ([]*Correction, error) {
	if len(cs.list) == 0 {
		return nil, nil
	}
	open := slices.Clone(cs.list)
	_, err := receipts(ctx, &cerberusv1.ListReceiptsRequest{
		Address: address, UntilMs: open[0].Receipt.GetEndedMs() + 1,
		FromMs: max(0, open[len(open)-1].Receipt.GetEndedMs()-heldMax.Milliseconds()),
	}, func(r *cerberusv1.Receipt) error {
		if IsWork(r) || IsStudyPay(r) || IsRerunPay(r) {
			open = slices.DeleteFunc(open, func(c *Correction) bool { return c.match(r) })
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	var list []*Correction
	for _, c := range cs.list {
		if _, linked := Corrects(c.Receipt); linked && c.Paid == nil && len(c.Receipt.GetPayee()) == 0 {
			continue // the reversal of an issue to an address that was erased
		}
		if IsStudyPay(c.Paid) {
			continue // it corrects no question
		}
		if err := c.divide(); err != nil {
			return nil, err
		}
		if c.Paid == nil && c.Rerun != nil {
			cs.Reruns = append(cs.Reruns, c)
			continue
		}
		list = append(list, c)
	}
	return list, nil
}

// match sets c.Paid to r if c corrects r. A correction that was booked below cluster level 5 does
// not name its payment; it matches any earlier one with the same parties and the same amount.
func (c *Correction) match(r *cerberusv1.Receipt) bool {
	number, linked := Corrects(c.Receipt)
	if IsRerunPay(r) {
		if linked && number+1 == r.GetNumber() {
			c.Rerun = r
		}
		return false
	}
	ok := number == r.GetNumber()
	if !linked {
		ok = r.GetNumber() < c.Receipt.GetNumber() && bytes.Equal(r.GetPayer(), c.Receipt.GetPayee()) &&
			earned(r, c.Receipt.GetPayer()) == QuantityOf(c.Receipt.GetAmount())
	}
	if ok {
		c.Paid = r
	}
	return ok
}

// earned returns the shares of a payment that went to an account, or "" if they are malformed.
func earned(r *cerberusv1.Receipt, account []byte) Quantity {
	sum := Quantity("0")
	if bytes.Equal(r.GetPayee(), account) {
		sum = QuantityOf(r.GetToMiner())
	}
	if bytes.Equal(r.GetOwner(), account) && sum.Add(QuantityOf(r.GetToOwner())) != nil {
		return ""
	}
	return sum
}

// validatorPart returns the part of the amount that the account had earned as a bonded validator.
func (c *Correction) validatorPart(amount typed.Amount) (typed.Amount, error) {
	if c.Paid == nil && c.Rerun != nil {
		return amount, nil
	}
	// The payer cannot list the validator's receipt, so the part follows from the other shares.
	other, otherErr := earned(c.Paid, c.Receipt.GetPayer()).Units()
	share, err := QuantityOf(c.Paid.GetToValidators()).Units()
	if err := cmp.Or(otherErr, err); err != nil || amount < other || amount-other > share {
		return 0, err
	}
	return amount - other, nil
}

// divide sets the shares of c. An amount that the payment does not explain counts as the miner's.
func (c *Correction) divide() (err error) {
	if c.FromMiner, err = QuantityOf(c.Receipt.GetAmount()).Units(); err != nil {
		return err
	}
	if c.FromValidator, err = c.validatorPart(c.FromMiner); err != nil {
		return err
	}
	c.FromMiner -= c.FromValidator
	from := c.Receipt.GetPayer()
	if c.Paid == nil || !bytes.Equal(c.Paid.GetOwner(), from) {
		return nil
	}
	c.FromOwner = c.FromMiner
	if bytes.Equal(c.Paid.GetPayee(), from) {
		miners, err := QuantityOf(c.Paid.GetToMiner()).Units()
		if err != nil {
			return err
		}
		if c.FromOwner < miners { // two erased accounts look alike; the owner's share is the smaller
			miners = 0
		}
		c.FromOwner -= miners
	}
	c.FromMiner -= c.FromOwner
	return nil
}
