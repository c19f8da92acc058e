package account

import (
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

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
		Address:     billing.AddressText(p.GetAddress()),
		Free:        billing.QuantityOf(p.GetFree()),
		Held:        billing.QuantityOf(p.GetHeld()),
		Bonded:      billing.QuantityOf(p.GetBonded()),
		Locked:      billing.QuantityOf(p.GetLocked()),
		Open:        billing.QuantityOf(p.GetOpen()),
		Earned:      billing.QuantityOf(p.GetEarned()),
		Payer:       billing.AddressText(p.GetPayer()),
		WorkUsed:    p.GetWorkUsed(),
		WorkMonthly: p.GetWorkMonthly(),
		Allowances:  []allowanceView{},
		Bonds:       []bondView{},
	}

	for _, a := range p.GetAllowances() {
		v.Allowances = append(v.Allowances, allowanceView{
			Payer:    billing.AddressText(a.GetPayer()),
			Spender:  billing.AddressText(a.GetSpender()),
			Monthly:  billing.QuantityOf(a.GetMonthly()),
			Used:     billing.QuantityOf(a.GetUsed()),
			MaxPrice: billing.QuantityOf(a.GetMaxPrice()),
			Until:    time.Unix(int64(min(a.GetUntil(), untilMax)), 0).UTC().Format(time.RFC3339),
		})
	}

	for _, b := range p.GetBonds() {
		v.Bonds = append(v.Bonds, bondView{
			Node:        billing.AddressText(b.GetNode()),
			Amount:      billing.QuantityOf(b.GetAmount()),
			Needed:      billing.QuantityOf(b.GetNeeded()),
			BarredUntil: billing.TimeText(b.GetBarredUntilMs()),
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
