package client

import (
	"bytes"
	"cmp"
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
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

// costAt converts the cost of questions that a wallet has paid to members.
func costAt(w *voucher.Wallet, paid members.Cost) Cost {
	cost := Cost{Receipt: paid.Receipt, Lost: paid.Lost}
	if paid.Amount > 0 {
		payer := cmp.Or(w.Payer, w.Env.Identity.Address())
		cost.Price = paid.Amount.String()
		cost.Payer = fmt.Sprintf("0x%x", payer[:])
	}
	return cost
}

// newMeter returns a meter for the calls of a language Brain to one node. If the node's address is
// zero, the meter asks the node for it.
func (b *Brain) newMeter(node transport.Node) *voucher.Meter {
	tariff := &voucher.Tariff{
		Wallet: b.wallet, Cluster: b.cluster, Brain: b.number, Name: b.name, Subject: b.module,
		Price: b.price, Work: order.LanguageWork(uint64(b.manifest.Model.Size())),
	}

	return voucher.NewMeter(tariff, node.URL, func(ctx context.Context) (voucher.Payee, error) {
		conn, err := b.client.conn.Transport.Dial(node.URL, b.cluster, transport.WithRetries)
		if err != nil {
			return voucher.Payee{}, err
		}

		payee := voucher.Payee{URL: node.URL, Address: node.Address}
		payee.Calls = cerberusv1connect.NewVoucherServiceClient(conn.HTTP, conn.URL, conn.Options)
		if payee.Address.IsZero() {
			payee.Address, err = conn.Address(ctx, "ask "+conn.URL+" for its status")
		}
		return payee, err
	})
}
