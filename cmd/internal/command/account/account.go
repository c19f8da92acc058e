package account

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const accountLong = `Account shows the balance of an address, by default your own. To see another
account, you must have an allowance from it or be an admin.

The cluster records every question against an account: the work that it took
and, if it had a price, the units that it cost. Use "cerberus account export"
for a month's usage as CSV, and "cerberus account statement" for an account's
income and spending. Months and days are in UTC.`

func New(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "account [ADDRESS]", Short: "Show balances, send units and export usage",
		Example: "  cerberus account\n" +
			"  cerberus account statement --month 2026-12",
		Long: accountLong, Args: cobra.MaximumNArgs(1), SuggestionsMinimumDistance: 2,
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		var who abi.Address
		if len(args) > 0 {
			var err error
			who, err = abi.ParseAddress(args[0])
			if err != nil {
				return noAddress(c, args[0], err)
			}
		}
		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			p, err := conn.Account(ctx, who)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			v := newPurseView(p)
			if env.JSON {
				return env.PrintJSON(v)
			}
			return v.print(env)
		})(c, nil)
	}

	env.AddWait(c)
	env.AddStale(c)
	c.AddCommand(newAccountList(env), newAccountSend(env), newAccountBond(env), newAccountAllow(env),
		newAccountAct(env), newAccountStatement(env), newAccountExport(env), newAccountReceipt(env),
		newAccountBudget(env), newAccountForget(env), newAccountCorrect(env))
	return c
}

// noAddress is the error of a word that is no address, and perhaps a command.
func noAddress(c *cobra.Command, word string, err error) error {
	hint := ""
	if near := c.SuggestionsFor(word); len(near) > 0 {
		hint = fmt.Sprintf("; did you mean %q?", near[0])
	}
	return usage.Errorf("%w; it is not a subcommand of `%s` either%s", err, c.CommandPath(), hint)
}

// purseView is what an address has, as JSON.
type purseView struct {
	Address string           `json:"address"`
	Free    billing.Quantity `json:"free"`
	Held    billing.Quantity `json:"held"`
	Bonded  billing.Quantity `json:"bonded"`
	Locked  billing.Quantity `json:"locked"`
	Open    billing.Quantity `json:"open"`
	Earned  billing.Quantity `json:"earned"`
	// Payer is on whose account its questions are booked; empty for its own.
	Payer string `json:"payer"`
	// WorkUsed was booked on it this month, of WorkMonthly. Both are 0 for an account without a
	// limit.
	WorkUsed    uint64          `json:"work_used"`
	WorkMonthly uint64          `json:"work_monthly"`
	Allowances  []allowanceView `json:"allowances"`
	Bonds       []bondView      `json:"bonds"`
}

type allowanceView struct {
	Payer    string           `json:"payer"`
	Spender  string           `json:"spender"`
	Monthly  billing.Quantity `json:"monthly"`
	Used     billing.Quantity `json:"used"`
	MaxPrice billing.Quantity `json:"max_price"`
	Until    string           `json:"until"`
}

type bondView struct {
	Node        string           `json:"node"`
	Amount      billing.Quantity `json:"amount"`
	Needed      billing.Quantity `json:"needed"`
	BarredUntil string           `json:"barred_until,omitempty"`
}

func newPurseView(p *cerberusv1.Purse) *purseView {
	v := &purseView{
		Address: billing.AddressText(p.GetAddress()), Free: billing.QuantityOf(p.GetFree()),
		Held: billing.QuantityOf(p.GetHeld()), Bonded: billing.QuantityOf(p.GetBonded()),
		Locked: billing.QuantityOf(p.GetLocked()), Open: billing.QuantityOf(p.GetOpen()),
		Earned: billing.QuantityOf(p.GetEarned()), Payer: billing.AddressText(p.GetPayer()),
		WorkUsed:    p.GetWorkUsed(),
		WorkMonthly: p.GetWorkMonthly(), Allowances: []allowanceView{}, Bonds: []bondView{},
	}

	for _, a := range p.GetAllowances() {
		v.Allowances = append(v.Allowances, allowanceView{
			billing.AddressText(a.GetPayer()), billing.AddressText(a.GetSpender()),
			billing.QuantityOf(a.GetMonthly()),
			billing.QuantityOf(a.GetUsed()), billing.QuantityOf(a.GetMaxPrice()),
			time.Unix(int64(min(a.GetUntil(), untilMax)), 0).UTC().Format(time.RFC3339),
		})
	}

	for _, b := range p.GetBonds() {
		v.Bonds = append(v.Bonds, bondView{
			billing.AddressText(b.GetNode()), billing.QuantityOf(b.GetAmount()),
			billing.QuantityOf(b.GetNeeded()), billing.TimeText(b.GetBarredUntilMs()),
		})
	}

	return v
}

// untilMax is the last second that has four digits for its year.
const untilMax = 253402300799

func (v *purseView) print(env *cli.Env) error {
	lines := []struct {
		what   string
		amount billing.Quantity
		note   string
	}{
		{"to spend", v.Free, ""},
		{"held", v.Held, "earned lately: it is yours the day after tomorrow at the latest"},
		{"bonds", v.Bonded, "behind nodes and pools"},
		{"locked", v.Locked, "staked for Brains"},
		{"open", v.Open, "set aside for questions and studies that have not ended"},
		{"earned", v.Earned, "since the cluster began"},
	}

	if err := env.Printf("%s\n", v.Address); err != nil {
		return err
	}

	for i, l := range lines {
		if i > 0 && l.amount == "0" {
			continue
		}
		amount := display.Plain(string(l.amount))
		if err := env.Printf("  %-9s %s%s\n", l.what, amount, bracketed(l.note)); err != nil {
			return err
		}
	}

	if v.WorkMonthly > 0 {
		err := env.Printf("  %-9s %d of %d this month\n", "work", v.WorkUsed, v.WorkMonthly)
		if err != nil {
			return err
		}
	}

	if v.Payer != "" {
		if err := env.Printf("  %-9s booked on %s\n", "questions", v.Payer); err != nil {
			return err
		}
	}
	return v.printLists(env)
}

func bracketed(text string) string {
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}

func (v *purseView) printLists(env *cli.Env) error {
	if len(v.Allowances) > 0 {
		t := cli.NewTable("may spend", "of", "a month", "used", "a question", "until")
		for _, a := range v.Allowances {
			t.Row(a.Spender, a.Payer, a.Monthly, a.Used, a.MaxPrice, a.Until)
		}
		if err := t.Print(env); err != nil {
			return err
		}
	}

	if len(v.Bonds) == 0 {
		return nil
	}

	t := cli.NewTable("node", "bond", "needed now", "gets no priced questions until")
	for _, b := range v.Bonds {
		t.Row(b.Node, b.Amount, b.Needed, b.BarredUntil)
	}

	return t.Print(env)
}

func newAccountList(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Short: "List accounts that have units or a budget (admins)",
		Example: "  cerberus account list",
		Args:    cobra.NoArgs,
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			purses, err := conn.Accounts(ctx)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			rows := make([]*purseView, 0, len(purses))
			for _, p := range purses {
				rows = append(rows, newPurseView(p))
			}

			if env.JSON {
				return env.PrintJSON(rows)
			}

			t := cli.NewTable("account", "to spend", "held", "bonds", "locked", "open", "work this month",
				"of", "booked on")
			for _, v := range rows {
				of := "no limit"
				if v.WorkMonthly > 0 {
					of = fmt.Sprint(v.WorkMonthly)
				}
				t.Row(v.Address, v.Free, v.Held, v.Bonded, v.Locked, v.Open, v.WorkUsed, of, v.Payer)
			}

			return t.Print(env)
		}),
	}

	env.AddWait(c)
	env.AddStale(c)
	return c
}
