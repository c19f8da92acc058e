package client

import (
	"bytes"
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Account returns what an address has; the zero address is the client's own. Others are for admins,
// and for whoever may spend from them.
func (c *Client) Account(ctx context.Context, who abi.Address) (*cerberusv1.Purse, error) {
	if _, err := c.connect(ctx, false); err != nil {
		return nil, err
	}
	if who.IsZero() {
		who = c.Address()
	}
	resp, err := c.accounts.GetAccount(ctx, &cerberusv1.GetAccountRequest{Address: who[:]})
	if err != nil {
		return nil, wrapRPC("read account "+who.String(), err)
	}
	if !bytes.Equal(resp.GetPurse().GetAddress(), who[:]) {
		return nil, fmt.Errorf("%w: requested account %s, but the node returned %.20x",
			ErrVerification, who,
			resp.GetPurse().GetAddress())
	}
	if n := len(resp.GetPurse().GetPayer()); n != 0 && n != abi.AddressBytes {
		return nil, fmt.Errorf("%w: the payer of account %s has %d bytes", ErrVerification, who, n)
	}
	return resp.GetPurse(), nil
}

// Accounts lists the accounts that have something, or a budget, by address. It needs the admin
// role.
func (c *Client) Accounts(ctx context.Context) ([]*cerberusv1.Purse, error) {
	if _, err := c.connect(ctx, false); err != nil {
		return nil, err
	}
	var list []*cerberusv1.Purse
	for after := []byte(nil); ; {
		resp, err := c.accounts.ListAccounts(ctx, &cerberusv1.ListAccountsRequest{After: after})
		if err != nil {
			return nil, wrapRPC("list accounts", err)
		}
		list = append(list, resp.GetPurses()...)
		next := resp.GetNext()
		if len(next) == 0 {
			return list, nil
		}
		if len(resp.GetPurses()) == 0 || bytes.Compare(next, after) <= 0 {
			return nil, fmt.Errorf("%w: the node's list of accounts does not end", ErrVerification)
		}
		after = next
	}
}

// SetBudget says on whose account the questions of an address are booked, the zero address for its
// own, and how much work may be booked on the address in a month, 0 for no limit. It needs the
// admin role.
func (c *Client) SetBudget(
	ctx context.Context, who, payer abi.Address, monthlyWork uint64,
) error {
	if _, err := c.connect(ctx, false); err != nil {
		return err
	}
	req := &cerberusv1.SetBudgetRequest{Address: who[:], MonthlyWork: monthlyWork}
	if !payer.IsZero() {
		req.Payer = payer[:]
	}
	_, err := c.accounts.SetBudget(ctx, req)
	return wrapRPC("set the budget", err)
}

// EraseNames takes an address out of everything that the cluster keeps about receipts. It needs the
// admin role.
func (c *Client) EraseNames(ctx context.Context, who abi.Address) error {
	if _, err := c.connect(ctx, false); err != nil {
		return err
	}
	_, err := c.accounts.EraseNames(ctx, &cerberusv1.EraseNamesRequest{Address: who[:]})
	return wrapRPC("erase the address", err)
}

// BookedReceipts gives each receipt of the cluster that a request asks for to the caller, newest
// first, however many there are, until that returns an error. Admins see all, others those that
// name them. oldest is the number of the oldest receipt that the cluster still has.
func (c *Client) BookedReceipts(
	ctx context.Context, req *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
) (oldest uint64, err error) {
	if _, err := c.connect(ctx, false); err != nil {
		return 0, err
	}
	req = proto.CloneOf(req)
	for {
		resp, err := c.accounts.ListReceipts(ctx, req)
		if err != nil {
			return 0, wrapRPC("list receipts", err)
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
			return 0, fmt.Errorf("%w: the node's list of receipts does not end", ErrVerification)
		}
		req.Before = resp.Next
	}
}

// BookedReceipt returns a receipt of the cluster with what proves it. It is for those whom the
// receipt names, and for admins.
func (c *Client) BookedReceipt(
	ctx context.Context, req *cerberusv1.GetReceiptRequest,
) (*cerberusv1.GetReceiptResponse, error) {
	if _, err := c.connect(ctx, false); err != nil {
		return nil, err
	}
	resp, err := c.accounts.GetReceipt(ctx, req)
	if err != nil {
		return nil, wrapRPC("get the receipt", err)
	}
	r := resp.GetReceipt()
	return resp, isAsked(req, r.GetNumber(), r.GetTask())
}

// isAsked returns [ErrVerification] for another receipt than the one that was asked for.
func isAsked(req *cerberusv1.GetReceiptRequest, number uint64, task []byte) error {
	if len(req.GetTask()) > 0 && bytes.Equal(task, req.GetTask()) ||
		len(req.GetTask()) == 0 && number == req.GetNumber() {
		return nil
	}
	return fmt.Errorf("%w: the node sent receipt %d, which was not requested", ErrVerification, number)
}
