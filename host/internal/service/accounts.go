package service

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/receipts"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// accountsListedDefault is how many accounts a list has when the caller does not say.
const accountsListedDefault = 1000

// Accounts answers AccountService.
type Accounts struct {
	*base

	receipts *receipts.Store
	tasks    *Tasks
}

var _ cerberusv1connect.AccountServiceHandler = (*Accounts)(nil)

// GetAccount implements AccountService.
func (b *Accounts) GetAccount(
	ctx context.Context, req *cerberusv1.GetAccountRequest,
) (*cerberusv1.GetAccountResponse, error) {
	caller := api.CallerFrom(ctx)
	who, err := addressOr("address", req.GetAddress(), caller.Address)
	if err == nil {
		err = b.once(caller)
	}
	if err == nil && req.GetRoom() != nil {
		err = b.tasks.probeRoom(ctx, caller, req.GetRoom())
	}
	if err != nil {
		return nil, err
	}
	out := &cerberusv1.GetAccountResponse{}
	err = b.read(ctx, func(v *state.View) error {
		allowances := v.Allowances(who)
		if who != caller.Address && !v.May(caller.Address, state.RoleAdmin) {
			// Who may spend from an account need not know who else does.
			allowances = slices.DeleteFunc(allowances, func(a state.PayerAllowance) bool {
				return a.Payer != who || a.Spender != caller.Address
			})
			if len(allowances) == 0 {
				return api.Refuse(api.PermissionDenied, "address", "the account does not belong to the caller")
			}
		}
		if req.GetWithStorage() {
			out.Storage = storageUses(v, caller.Address)
		}
		out.Purse = protoPurse(v, v.Purse(who))
		for i := range allowances {
			out.Purse.Allowances = append(out.Purse.Allowances, protoAllowance(&allowances[i]))
		}
		for _, x := range v.Backings(who) {
			bond := &cerberusv1.Bond{
				Node: x.Node[:], Amount: units(x.Bond), Needed: units(x.Needed),
			}
			if x.BarredMS > v.NowMS() {
				bond.BarredUntilMs = x.BarredMS
			}
			out.Purse.Bonds = append(out.Purse.Bonds, bond)
		}
		return nil
	})
	return out, err
}

// addressOr reads an address that may be left out.
func addressOr(field string, b []byte, otherwise abi.Address) (abi.Address, error) {
	switch len(b) {
	case 0:
		return otherwise, nil
	case abi.AddressBytes:
		return abi.Address(b), nil
	}
	return abi.Address{}, api.Refuse(api.InvalidArgument, field, "%d bytes are not an address", len(b))
}

func protoPurse(v *state.View, p state.Purse) *cerberusv1.Purse {
	budget, _ := v.Budget(p.Address)
	return &cerberusv1.Purse{
		Address: p.Address[:], Free: units(p.Free), Held: units(p.Held), Bonded: units(p.Bonded),
		Locked: units(p.Locked), Open: units(p.Open), Earned: units(p.Earned),
		WorkUsed: budget.Used, WorkMonthly: budget.MonthlyWork, Payer: unlessZero(budget.Payer[:]),
	}
}

func protoAllowance(a *state.PayerAllowance) *cerberusv1.Allowance {
	return &cerberusv1.Allowance{
		Payer: a.Payer[:], Spender: a.Spender[:], Monthly: units(a.Monthly), Used: units(a.Used),
		MaxPrice: units(a.MaxPrice), Until: a.Until,
	}
}

// ListAccounts implements AccountService.
func (b *Accounts) ListAccounts(
	ctx context.Context, req *cerberusv1.ListAccountsRequest,
) (*cerberusv1.ListAccountsResponse, error) {
	caller := api.CallerFrom(ctx)
	after, err := addressOr("after", req.GetAfter(), abi.Address{})
	if err == nil {
		err = b.once(caller)
	}
	if err != nil {
		return nil, err
	}
	limit := int(req.GetLimit())
	if limit == 0 {
		limit = accountsListedDefault
	}
	out := &cerberusv1.ListAccountsResponse{}
	err = b.read(ctx, func(v *state.View) error {
		if err := need(v, caller, state.RoleAdmin); err != nil {
			return err
		}
		list := v.Purses(after, limit+1)
		if len(list) > limit {
			list = list[:limit]
			out.Next = list[limit-1].Address[:]
		}
		for _, p := range list {
			out.Purses = append(out.Purses, protoPurse(v, p))
		}
		return nil
	})
	return out, err
}
