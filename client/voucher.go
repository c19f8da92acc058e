package client

import (
	"bytes"
	"context"

	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// newWallet returns a wallet for p that has signed nothing yet.
func (c *Client) newWallet(p Payment) *voucher.Wallet {
	balance := func(ctx context.Context) (typed.Amount, bool) {
		// The balance of an account says nothing if another one pays for it.
		account, err := c.conn.Account(ctx, p.Payer)
		funds := voucher.Amount(account.GetFree())

		self := c.Address()
		for _, a := range account.GetAllowances() {
			if bytes.Equal(a.GetPayer(), p.Payer[:]) && bytes.Equal(a.GetSpender(), self[:]) {
				monthly := voucher.Amount(a.GetMonthly())
				funds = min(funds, monthly-min(monthly, voucher.Amount(a.GetUsed())))
			}
		}
		return funds, err == nil && account.GetPayer() == nil
	}
	return &voucher.Wallet{Limits: p.limits(), Env: &c.conn.Env, Balance: balance}
}
