package client

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptrace"
	"sync/atomic"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A Budget bounds the sum of the payments of any number of Brains. Its methods are called
// concurrently, and must not call the client.
type Budget interface {
	// Take is called before a task or a voucher is signed, with the most that it can cost. If it
	// returns an error, nothing is signed and the call fails with that error.
	Take(amount typed.Amount) error
	// Return gives back an amount that was taken: it was not sent, or the cluster says that it refused
	// or refunded the task. A payment with an unknown outcome is not returned.
	Return(amount typed.Amount)
}

// noBudget is the Budget of a [Payment] that has none.
type noBudget struct{}

func (noBudget) Take(typed.Amount) error { return nil }

func (noBudget) Return(typed.Amount) {}

func (p Payment) budget() Budget {
	if p.Budget == nil {
		return noBudget{}
	}
	return p.Budget
}

// taskPriceMax returns the most that the cluster may charge for a task, as [Brain.order] signs it.
func (b *Brain) taskPriceMax() typed.Amount {
	if b.price == "" {
		return 0
	}
	most, _ := typed.ParseAmount(b.payment.MaxPrice) // it was checked, or is empty
	return most
}

// submitPaid takes the price of a task from the budget and submits the task.
func (b *Brain) submitPaid(
	ctx context.Context, req *cerberusv1.SubmitTaskRequest,
) (*cerberusv1.SubmitTaskResponse, error) {
	price, budget := b.taskPriceMax(), b.payment.budget()
	if err := budget.Take(price); err != nil {
		return nil, fmt.Errorf("pay for %s: %w", b.name, err)
	}
	var sends atomic.Int32
	resp, err := b.client.conn.Tasks.SubmitTask(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { sends.Add(1) },
	}), req)
	err = base.WrapRPC("submit task", err)
	// A refusal says nothing about an earlier attempt whose response was lost.
	if n := sends.Load(); n == 0 && base.Unsent(err) || n <= 1 && rejected(err) {
		budget.Return(price)
	}
	return resp, err
}

// rejected reports whether a node answered that a request had no effect.
func rejected(err error) bool {
	e, ok := errors.AsType[*RPCError](err)
	return ok && e.Reason != "" && errors.Is(e, ErrRefused) && e.Code != connect.CodeInternal &&
		e.Code != connect.CodeCanceled
}

// refundedError is the error of a task whose price the cluster has refunded.
type refundedError struct{ error }

func (e refundedError) Unwrap() error { return e.error }
