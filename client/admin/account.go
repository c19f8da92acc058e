package admin

import (
	"bytes"
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Accounts lists the accounts that are not empty or have a budget, sorted by address. It needs the
// admin role.
func (c *Client) Accounts(ctx context.Context) ([]*cerberusv1.Purse, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, err
	}
	var list []*cerberusv1.Purse
	for after := []byte(nil); ; {
		resp, err := c.conn.Accounts.ListAccounts(ctx, &cerberusv1.ListAccountsRequest{After: after})
		if err != nil {
			return nil, base.WrapRPC("list accounts", err)
		}
		list = append(list, resp.GetPurses()...)
		next := resp.GetNext()
		if len(next) == 0 {
			return list, nil
		}
		if len(resp.GetPurses()) == 0 || bytes.Compare(next, after) <= 0 {
			return nil, fmt.Errorf("%w: the node's list of accounts does not end", client.ErrVerification)
		}
		after = next
	}
}

// SetBudget sets the payer and the monthly limit of the address who. Its questions are booked on
// payer's account, or on its own if payer is zero. monthlyWork limits the work that may be booked
// on who in a month; 0 means no limit. It needs the admin role.
func (c *Client) SetBudget(
	ctx context.Context, who, payer abi.Address, monthlyWork uint64,
) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	req := &cerberusv1.SetBudgetRequest{Address: who[:], MonthlyWork: monthlyWork}
	if !payer.IsZero() {
		req.Payer = payer[:]
	}
	_, err := c.conn.Accounts.SetBudget(ctx, req)
	return base.WrapRPC("set the budget", err)
}

// EraseNames removes an address from all of the cluster's receipt records. It needs the admin role.
func (c *Client) EraseNames(ctx context.Context, who abi.Address) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Accounts.EraseNames(ctx, &cerberusv1.EraseNamesRequest{Address: who[:]})
	return base.WrapRPC("erase the address", err)
}

// BookedReceipts calls each for every receipt that matches req, newest first, until each returns an
// error. Admins see all receipts; other callers see those that name them. oldest is the number of
// the oldest receipt that the cluster retains.
func (c *Client) BookedReceipts(
	ctx context.Context, req *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
) (oldest uint64, err error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return 0, err
	}
	req = proto.CloneOf(req)
	for {
		resp, err := c.conn.Accounts.ListReceipts(ctx, req)
		if err != nil {
			return 0, base.WrapRPC("list receipts", err)
		}
		for _, r := range resp.GetReceipts() {
			if err := each(r); err != nil {
				return 0, err
			}
		}
		if resp.Next == nil {
			return resp.GetOldest(), nil
		}
		if req.Before != nil && resp.GetNext() >= req.GetBefore() {
			return 0, fmt.Errorf("%w: the node's list of receipts does not end", client.ErrVerification)
		}
		req.Before = resp.Next
	}
}

// BookedReceipt returns a receipt of the cluster with its inclusion proof. The caller must be named
// in the receipt or be an admin.
func (c *Client) BookedReceipt(
	ctx context.Context, req *cerberusv1.GetReceiptRequest,
) (*cerberusv1.GetReceiptResponse, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, err
	}
	resp, err := c.conn.Accounts.GetReceipt(ctx, req)
	if err != nil {
		return nil, base.WrapRPC("get the receipt", err)
	}
	r := resp.GetReceipt()
	return resp, isAsked(req, r.GetNumber(), r.GetTask())
}

// isAsked returns [client.ErrVerification] if a receipt is not the requested one.
func isAsked(req *cerberusv1.GetReceiptRequest, number uint64, task []byte) error {
	if len(req.GetTask()) > 0 && bytes.Equal(task, req.GetTask()) ||
		len(req.GetTask()) == 0 && number == req.GetNumber() {
		return nil
	}
	return fmt.Errorf("%w: the node sent receipt %d, which was not requested", client.ErrVerification, number)
}
