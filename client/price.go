package client

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Payment sets spending limits and the paying account.
type Payment struct {
	// MaxPrice is the maximum price of a question, in units, such as "0.05". If it is empty, only
	// free questions are allowed. For a language Brain it bounds the price of a unit of work, which
	// is a block of 64 tokens.
	MaxPrice string
	// Payer is the paying account; zero means the client's own. Any other account must have
	// authorized the client.
	Payer abi.Address
	// MaxTotal bounds the sum of all vouchers that are signed for a language Brain or a seal under
	// this Payment, in units; empty for no limit. Beyond it, calls fail with [ErrPrice]. Tasks do not
	// count.
	MaxTotal string
	// Budget, if not nil, must cover every task and voucher. A task counts with MaxPrice.
	Budget Budget
	// Approver, if not nil, decides whether to go on paying if the price of an open sealed Brain rises
	// above MaxPrice. Its author can raise it at any time, also within a table.
	Approver PriceApprover
}

// A PriceApprover decides about a price before a voucher is signed for it.
type PriceApprover interface {
	// ApprovePrice returns nil if a question may cost the price. It is called for each voucher,
	// possibly concurrently, and may block.
	ApprovePrice(price typed.Amount) error
}

// check returns [ErrUsage] unless the amounts are in canonical form, in which they are signed.
func (p Payment) check() error {
	if _, err := typed.ParseAmount(cmp.Or(p.MaxPrice, "0")); err != nil {
		return fmt.Errorf("%w: Payment.MaxPrice: %w", ErrUsage, err)
	}
	if _, err := typed.ParseAmount(cmp.Or(p.MaxTotal, "0")); err != nil {
		return fmt.Errorf("%w: Payment.MaxTotal: %w", ErrUsage, err)
	}
	return nil
}

// Price returns a question's price when the Brain was opened, in units; empty if it is free.
func (b *Brain) Price() string { return b.price }

// Paying returns a copy of the Brain that uses the payment options p. It does not affect b.
func (b *Brain) Paying(p Payment) (*Brain, error) {
	if err := p.check(); err != nil {
		return nil, err
	}
	other := *b // keys and Plans are behind pointers, and shared
	other.payment = p
	other.wallet = b.client.newWallet(p)
	return &other, nil
}

// agreed returns [ErrPrice] unless the caller has agreed to the price of a question. It runs before
// anything is computed.
func (b *Brain) agreed() error { return b.payment.limits().CheckPrice(b.name, b.price) }

// order sets the maximum price and the payer in a request.
func (b *Brain) order(req *cerberusv1.SubmitTaskRequest) {
	if b.price == "" {
		return
	}
	req.MaxPrice = b.payment.MaxPrice
	if payer := b.payment.Payer; !payer.IsZero() && payer != b.client.Address() {
		req.Payer = payer[:]
	}
}

// costOf returns a task's cost according to the cluster's record.
func costOf(task *cerberusv1.Task) Cost {
	c := Cost{Price: base.Clean(task.GetPrice())}
	if c.Price != "" {
		c.Payer = fmt.Sprintf("0x%x", task.GetPayer())
	}
	return c
}

// receiptWait bounds how long an answer waits for the number of its receipt.
const receiptWait = 3 * time.Second

// settle adds the receipt to a cost, if the cluster has it already.
func (c *Client) settle(ctx context.Context, task string, cost *Cost) {
	id, err := abi.ParseTaskID(task)
	if cost.Price == "" || err != nil {
		return
	}
	ctx, stop := context.WithTimeout(ctx, receiptWait)
	defer stop()
	resp, err := c.conn.Accounts.GetReceipt(ctx, &cerberusv1.GetReceiptRequest{
		Which: &cerberusv1.GetReceiptRequest_Task{Task: id[:]},
	})
	if err != nil { // the answer is worth more than the number of its receipt
		c.event(ctx, Event{Phase: "look for the receipt", Detail: base.Clean(err.Error())})
		return
	}
	cost.Receipt = new(resp.GetReceipt().GetNumber())
	cost.Refund = RefundText(resp.GetReceipt().GetRefund())
}

// refunded adds the reason for the refund to the error of a priced task.
func (c *Client) refunded(ctx context.Context, task *cerberusv1.Task, err error) error {
	if err == nil || ctx.Err() != nil || task.GetPrice() == "" {
		return err
	}
	cost := costOf(task)
	if c.settle(ctx, fmt.Sprintf("%x", task.GetId()), &cost); cost.Refund == "" {
		return err
	}
	return refundedError{fmt.Errorf("%w; the price of %s units was refunded, because %s", err,
		cost.Price, cost.Refund)}
}

// RefundText explains why a price was refunded. It returns "" if the price was paid.
func RefundText(r cerberusv1.RefundReason) string {
	switch r {
	case cerberusv1.RefundReason_REFUND_REASON_UNSPECIFIED:
		return ""
	case cerberusv1.RefundReason_REFUND_REASON_NOBODY_TOOK_IT:
		return "no node took the question"
	case cerberusv1.RefundReason_REFUND_REASON_RUN_FAILED:
		return "the run failed"
	case cerberusv1.RefundReason_REFUND_REASON_PROOF_LATE:
		return "the proof did not come in time"
	case cerberusv1.RefundReason_REFUND_REASON_PROOF_REJECTED:
		return "validators rejected the result"
	case cerberusv1.RefundReason_REFUND_REASON_NO_VERDICTS:
		return "too few validators judged the result in time"
	case cerberusv1.RefundReason_REFUND_REASON_CANCELLED:
		return "the question was cancelled"
	case cerberusv1.RefundReason_REFUND_REASON_NOT_COVERED:
		return "the payer's balance or allowance did not cover the calls"
	default:
		return fmt.Sprintf("of reason %d, which this release does not know", r)
	}
}

// limits converts p for package voucher.
func (p Payment) limits() voucher.Limits {
	return voucher.Limits{
		MaxPrice: p.MaxPrice, MaxTotal: p.MaxTotal, Payer: p.Payer, Budget: p.Budget,
		Approver: p.Approver,
	}
}

// Account returns the account of an address; the zero address means the client's own. Any other
// account requires the admin role or permission to spend from it.
func (c *Client) Account(ctx context.Context, who abi.Address) (*cerberusv1.Purse, error) {
	return c.conn.Account(ctx, who)
}

// Cost describes the charge for a question. It has these fields:
//
//	Price   string  // the amount in units; empty for a free question
//	Payer   string  // the account that has paid or will pay it
//	Receipt *uint64 // the number of the cluster's receipt; nil until the payment is settled
//	Refund  string  // why the price was refunded; empty if it was not
//	Lost    int     // questions to a seal whose replies were lost, and which Price includes
type Cost = base.Cost
