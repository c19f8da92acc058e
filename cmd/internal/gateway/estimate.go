package gateway

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// The codes of a [Warning].
const (
	// WarningPriceRose means that the price is above the last one that the user accepted or was shown.
	// Values: name, old, new.
	WarningPriceRose = "price_rose"
	// WarningQuota and WarningBalance mean that a table will end early. Values: name, questions,
	// covered.
	WarningQuota   = "quota"
	WarningBalance = "balance"
	// WarningExpiry means that a seal is in its last week. Values: name, last_day.
	WarningExpiry = "expiry"
)

// A Warning describes a change or a limit that the user should know before paying.
type Warning struct {
	Code   string
	Values map[string]string
	Text   string
}

// An Estimate describes some questions before they are paid for.
type Estimate struct {
	Priced

	// Questions is their number, and Covered how many of them the quota and the balance allow.
	Questions, Covered int
	// Limited reports that the options, an allowance or the caller have set a price limit, and
	// AboveLimit that the price exceeds it.
	Limited, AboveLimit bool
	Warnings            []Warning
}

// Cost returns the price of a number of questions, in units.
func (p Priced) Cost(questions int) string {
	price, _ := parsePrice(p.Price) // The client has checked it.
	cost, ok := order.Times(uint64(questions), uint64(price))
	if !ok {
		return "more than all"
	}
	return typed.Amount(cost).String()
}

// Quota returns a seal, and the remainder of the client's quota or nil if that is unknown.
func (g *Gateway) Quota(ctx context.Context, name string) (*client.Seal, *client.Quota, error) {
	s, err := g.client.Seal(ctx, name, client.SealOptions{Author: g.options.Open.Author})
	if err != nil {
		return nil, nil, err
	}
	return s, g.client.Quota(ctx, s), nil
}

// pricedTable is [priced] for a table. It returns an error that satisfies [Outdated] if a seal's
// price has changed since b was opened. Any other failure is left to the first question.
func (g *Gateway) pricedTable(ctx context.Context, b *client.Brain) (Priced, error) {
	p := priced(b)
	if p.Table = true; !b.Sealed() || g.options.Confirm == nil {
		return p, nil
	}
	s, quota, _ := g.Quota(ctx, b.Name())
	if s == nil || s.Subject != b.Module() {
		return p, nil
	}
	if p.Quota = quota; s.Price != p.Price {
		return p, fmt.Errorf("%w: %w: the price of %s is changing; ask again", client.ErrRefused,
			client.ErrPrice, p.Name)
	}
	return p, nil
}

// confirm has the front end review some questions, and remembers a price that it accepts.
func (g *Gateway) confirm(ctx context.Context, b Priced, questions int, p client.Payment) error {
	if g.options.Confirm == nil {
		return nil
	}
	e := Estimate{Priced: b, Questions: questions, Covered: questions, Limited: p.MaxPrice != ""}
	price, _ := parsePrice(b.Price) // The caller has checked it.
	e.AboveLimit = e.Limited && !covers(p, price)
	module := ""
	if b.Brain != nil && b.Brain.Sealed() {
		module = b.Brain.Module().String()
	}
	old, err := typed.ParseAmount(g.knownPrice(b.Name, module, b.Price))
	if err == nil && price > old {
		e.Warnings = append(e.Warnings, Warning{
			Code:   WarningPriceRose,
			Values: map[string]string{"name": b.Name, "old": old.String(), "new": b.Price},
			Text: fmt.Sprintf("the price of a question to %s has risen from %s to %s units", b.Name, old,
				price),
		})
	}
	if q := b.Quota; q != nil && !q.Unlimited {
		e.limit(WarningQuota, q.Left, "your quota at the members that respond")
	}
	if b.Quota != nil && price > 0 && (p.Payer.IsZero() || p.Payer == g.client.Address()) {
		purse, err := g.client.Account(ctx, g.client.Address())
		if free, invalid := parsePrice(purse.GetFree()); err == nil && invalid == nil {
			e.limit(WarningBalance, uint64(free/price), "your balance of "+free.String()+" units")
		}
	}
	e.Warnings = append(e.Warnings, g.expiryWarnings(ctx, b.seal)...)
	e.Warnings = append(e.Warnings, g.keyWarnings(b.Brain)...)
	if err := g.options.Confirm(ctx, e); err != nil {
		return err
	}
	if price > 0 && !e.AboveLimit && !b.checkOnly {
		g.client.RememberPrice(b.Name, b.Price)
		if g.prices.Store(b.Name, b.Price); module != "" {
			g.client.RememberPrice(module, b.Price)
		}
	}
	return nil
}

// limit lowers the number of covered questions to left, with a warning that names the cause.
func (e *Estimate) limit(code string, left uint64, cause string) {
	if left += uint64(e.Recorded); left >= uint64(e.Covered) {
		return
	}
	if e.Covered = int(left); code == WarningQuota && e.Quota.Absent == 0 {
		cause = "your quota"
	}
	e.Warnings = append(e.Warnings, Warning{
		Code: code, Values: map[string]string{
			"name": e.Name, "questions": strconv.Itoa(e.Questions), "covered": strconv.Itoa(e.Covered),
		},
		Text: fmt.Sprintf("the table needs %d questions to %s, but %s covers only %d", e.Questions,
			e.Name, cause, e.Covered),
	})
}

// knownPrice returns the price that the user expects of a name: the last that was accepted, or else
// the first that this Gateway has seen. A sealed module keeps its price when it gets a new name.
func (g *Gateway) knownPrice(name, module, current string) string {
	known, found := g.prices.Load(name)
	if !found {
		last := cmp.Or(g.client.LastPrice(name), g.client.LastPrice(module))
		known, _ = g.prices.LoadOrStore(name, cmp.Or(last, current, "0"))
	}
	text, _ := known.(string)
	return text
}

// A priceWatch has the front end confirm each price that a sealed Brain's author raises during a
// call. It implements [client.PriceApprover]. Other blocks wait while a person decides.
type priceWatch struct {
	// confirm reviews a price for the remaining questions.
	confirm func(price typed.Amount, questions int) error
	// left is the number of questions without an answer.
	left atomic.Int64

	mu       sync.Mutex
	approved typed.Amount
	// refusal is the error of the lowest price that was refused.
	refused typed.Amount
	refusal error
}

// watch returns the priceWatch for a call. It refuses a price above the MaxPrice of p, if p has
// one.
func (g *Gateway) watch(ctx context.Context, b Priced, p client.Payment) *priceWatch {
	return &priceWatch{confirm: func(price typed.Amount, questions int) error {
		if p.MaxPrice != "" && !covers(p, price) {
			return priceRoseError(b, price, p.MaxPrice,
				"that exceeds the limit of "+p.MaxPrice+" (--max-price)")
		}
		// Without a limit, a program has agreed only to the cost that its call has reserved.
		if !g.budget.unlimited && p.MaxPrice == "" {
			return priceRoseError(b, price, b.Price, "to accept that, ask about the remaining rows again")
		}
		risen := Priced{Name: b.Name, Price: price.String(), Brain: b.Brain, Table: b.Table}
		return g.confirm(ctx, risen, questions, p)
	}}
}

func priceRoseError(b Priced, price typed.Amount, allowed, advice string) error {
	return &Error{
		Kind: KindRefused, Code: client.ProblemPrice, causes: []error{client.ErrPrice, client.ErrRefused},
		Values: map[string]string{"brain": b.Name, "price": price.String(), "allowed": allowed},
		Text: fmt.Sprintf("the price of a question to %s has risen from %s to %s units; %s", b.Name,
			b.Price, price, advice),
	}
}

// ApprovePrice implements [client.PriceApprover].
func (w *priceWatch) ApprovePrice(price typed.Amount) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if price <= w.approved {
		return nil
	}
	if w.refusal == nil || price < w.refused {
		if err := w.confirm(price, int(w.left.Load())); err != nil {
			w.refused, w.refusal = price, err
			return err
		}
		w.approved = price
		return nil
	}
	return w.refusal
}
