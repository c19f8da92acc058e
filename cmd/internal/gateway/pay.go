package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// allowanceLife is how long the list of allowances is cached.
const allowanceLife = time.Minute

// Consent is a person's agreement to the price that a front end has shown.
type Consent struct {
	// Price is in units; empty if the Brain was shown as free.
	Price string
}

// Priced is a Brain or a list, with the price of a question.
type Priced struct {
	// Price is in units; empty if questions are free.
	Name, Price string
	// Brain is nil for a list.
	Brain *client.Brain
	// Table reports that the questions are those of a table. Quota is then the remainder of the
	// client's quota for a seal, or nil if that is unknown.
	Table bool
	Quota *client.Quota
	// Controls is the number of a table's questions that are for controls, and Recorded that of
	// those that an earlier run has sent.
	Controls, Recorded int

	// seal is nil for a public Brain.
	seal *client.Seal
	// checkOnly means that nothing will be bought, so the price is not remembered as accepted.
	checkOnly bool
}

func priced(b *client.Brain) Priced {
	return Priced{Name: b.Name(), Price: b.Price(), Brain: b, seal: b.Seal()}
}

// Pay returns b with a payer and a price limit, for a caller that uses the Brain itself. It fails
// unless the budget covers the number of questions now, but reserves nothing: each task or voucher
// is taken from the budget when it is signed. consent may be nil.
func (g *Gateway) Pay(
	ctx context.Context, b *client.Brain, questions int, consent *Consent,
) (*client.Brain, error) {
	p, err := g.Payment(ctx, priced(b), questions, consent)
	if err != nil {
		return nil, err
	}
	return b.Paying(p)
}

// Payment is [Gateway.Pay] for a caller that opens the Brain or the list itself.
func (g *Gateway) Payment(
	ctx context.Context, b Priced, questions int, consent *Consent,
) (client.Payment, error) {
	p, r, err := g.payment(ctx, b, questions, consent)
	if err == nil {
		r.release()
		p.Budget = g.announce(g.budget, func() context.Context { return ctx })
	}
	return p, err
}

// reserve returns a Brain with a reservation for a number of questions, which the caller must
// release.
func (g *Gateway) reserve(
	ctx context.Context, of Priced, questions int, consent *Consent,
) (*client.Brain, *reservation, error) {
	b := of.Brain
	p, r, err := g.payment(ctx, of, max(questions, min(questions, 1)*b.QuestionsMin()), consent)
	if err != nil {
		return nil, nil, err
	}
	if b, err = b.Paying(p); err != nil {
		r.release()
		return nil, nil, err
	}
	return b, r, nil
}

// payment decides who pays and up to which price, has the front end confirm the questions, and
// reserves their price. The caller must release the reservation.
//
// The whole amount is taken from the budget before anything is signed. Concurrent calls thus
// cannot count on the same units, and a table that the budget does not cover fails before its
// first row. The returned Payment draws on the reservation first, and on the budget beyond it.
//
// The reservation is made at the present price, but an author can raise that within a table. The
// Payment's MaxPrice therefore depends on who can agree to more:
//
//   - For a sealed Brain with a price and a front end that confirms, it is the present price,
//     and a [priceWatch] decides about a higher one. The watch is made before MaxPrice is
//     lowered, so that it enforces the user's own limit. Under a limited budget and without such a
//     limit, it refuses every rise.
//   - Otherwise, under a limited budget, it is the present price too, because the cluster may
//     charge a task up to the signed limit, which the reservation would not cover.
//   - Otherwise it is the limit from [Gateway.terms], or the present price if there is none.
//
// If the price already exceeds the limit, payment reserves nothing and succeeds. The client then
// refuses the price, and that error is not hidden behind one about the budget.
func (g *Gateway) payment(
	ctx context.Context, b Priced, questions int, consent *Consent,
) (p client.Payment, _ *reservation, err error) {
	price, err := parsePrice(b.Price)
	if err != nil {
		return p, nil, fmt.Errorf("%w: the price of %s: %w", client.ErrVerification, b.Name, err)
	}
	if price > 0 {
		if p, err = g.terms(ctx, b, price, questions, consent); err != nil {
			return p, nil, err
		}
	}
	if err := g.confirm(ctx, b, questions, p); err != nil {
		return p, nil, err
	}
	watch := g.watch(ctx, b, p)
	watch.left.Store(int64(questions))
	p.MaxPrice = cmp.Or(p.MaxPrice, b.Price)
	limit, err := parsePrice(p.MaxPrice)
	switch {
	case err != nil:
		return p, nil, fmt.Errorf("%w: price limit: %w", client.ErrUsage, err)
	case price > limit:
		questions = 0 // the client refuses the price, and that is the error to report
	case price > 0 && b.Brain != nil && b.Brain.Sealed() && g.options.Confirm != nil:
		p.MaxPrice, p.Approver = b.Price, watch
	case !g.budget.unlimited:
		p.MaxPrice = b.Price // the cluster may charge up to the signed limit if the price rises
	}
	r, err := g.budget.reserve(price, questions)
	if err != nil {
		return p, nil, err
	}
	r.left = &watch.left
	p.Budget = g.announce(r, func() context.Context { return ctx })
	return p, r, nil
}

// announce returns b with a call of [Options.OnSpend] for each payment.
func (g *Gateway) announce(b client.Budget, call func() context.Context) client.Budget {
	if g.options.OnSpend == nil {
		return b
	}
	return announcing{b, func() { g.options.OnSpend(call()) }}
}

type announcing struct {
	client.Budget

	taken func()
}

// Take implements [client.Budget].
func (a announcing) Take(amount typed.Amount) error {
	err := a.Budget.Take(amount)
	if err == nil && amount > 0 {
		a.taken()
	}
	return err
}

// terms returns the payer and the price limit, if there is one, for questions with a price.
func (g *Gateway) terms(
	ctx context.Context, b Priced, price typed.Amount, questions int, consent *Consent,
) (client.Payment, error) {
	p := g.options.Open.Payment
	if p.MaxPrice == "" || g.options.AllowanceOnly {
		need := typed.Amount(0)
		if consent != nil { // the key's own account pays if the allowance is used up
			need = price * typed.Amount(max(questions, 1))
		}
		found, err := g.payers.allowances(ctx, g.client, p.Payer, need)
		switch {
		case err != nil:
			return p, err
		case len(found) == 0 && g.options.AllowanceOnly:
			return p, errNoAllowance(b.Name, b.Price, g.client.Address())
		case consent != nil && !g.options.AllowanceOnly:
			if len(found) == 1 && covers(found[0], price) {
				p.Payer = found[0].Payer
			}
			p.MaxPrice = cmp.Or(consent.Price, "0")
		case len(found) > 1:
			return p, errPayers()
		case len(found) == 1:
			own, _ := parsePrice(p.MaxPrice) // New has checked it
			if p.Payer = found[0].Payer; p.MaxPrice == "" || !covers(found[0], own) {
				p.MaxPrice = found[0].MaxPrice
			}
		}
	}
	return p, nil
}

func covers(allowance client.Payment, price typed.Amount) bool {
	limit, err := parsePrice(allowance.MaxPrice)
	return err == nil && price <= limit
}

// parsePrice reads a price, which is empty if it is zero.
func parsePrice(text string) (typed.Amount, error) { return typed.ParseAmount(cmp.Or(text, "0")) }

// settle returns a task's price to a reservation if the cluster has refunded it.
func settle(r *reservation, b *client.Brain, result *client.Result) {
	if result != nil && result.Refund != "" {
		price, _ := parsePrice(b.Price()) // the reservation was made with it
		r.Return(price)
	}
}

// An accountReader is a [client.Client].
type accountReader interface {
	Address() abi.Address
	Account(ctx context.Context, who abi.Address) (*cerberusv1.Purse, error)
}

// payers caches the allowances of the client's key, so that a question needs no call for them.
type payers struct {
	mu   sync.Mutex
	list []*cerberusv1.Allowance
	// expires is zero unless the list has been read.
	expires time.Time
	// refreshing means that [payers.keepFresh] runs, so that calls may use an expired list.
	refreshing bool
}

// allowances returns the payments that other accounts allow the key, or only payer if that is not
// zero. payer must be the same in every call. If need is not zero, it reads the current list
// and omits allowances of which less is left.
func (p *payers) allowances(
	ctx context.Context, c accountReader, payer abi.Address, need typed.Amount,
) ([]client.Payment, error) {
	now := clock.System()
	p.mu.Lock()
	list := p.list
	usable := now.Before(p.expires) || p.refreshing && !p.expires.IsZero()
	p.mu.Unlock()

	if !usable || need > 0 {
		var err error
		if list, err = p.read(ctx, c, payer); err != nil {
			return nil, err
		}
	}

	if need > 0 {
		list = slices.DeleteFunc(slices.Clone(list), func(a *cerberusv1.Allowance) bool {
			monthly, _ := parsePrice(a.GetMonthly())
			used, err := parsePrice(a.GetUsed())
			return err != nil || monthly-min(used, monthly) < need
		})
	}
	return fromAllowances(list, c.Address(), payer, now), nil
}

// read fetches and caches the list.
func (p *payers) read(
	ctx context.Context, c accountReader, payer abi.Address,
) ([]*cerberusv1.Allowance, error) {
	account, err := c.Account(ctx, payer)
	if err != nil {
		return nil, err
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.list = account.GetAllowances()
	p.expires = clock.System().Add(allowanceLife)
	return p.list, nil
}

// keepFresh reads the list again before it expires, until ctx ends. If that fails, calls use the
// old list, which is safe because the cluster enforces the allowances.
func (p *payers) keepFresh(ctx context.Context, c accountReader, payer abi.Address) {
	const interval = allowanceLife / 2
	p.mu.Lock()
	p.refreshing = true
	p.mu.Unlock()

	for ticks := time.Tick(interval); ; {
		select {
		case <-ctx.Done():
			return
		case <-ticks:
		}

		p.mu.Lock()
		inUse := !p.expires.IsZero()
		p.mu.Unlock()
		if inUse {
			call, cancel := context.WithTimeout(ctx, interval)
			_, _ = p.read(call, c, payer)
			cancel()
		}
	}
}

// forgetAfter clears the cache after an error that a new allowance would fix.
func (p *payers) forgetAfter(err error) {
	if errors.Is(err, client.ErrPrice) || refusedFor(err, "allowance_spent", "too_few_units") {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.expires = time.Time{}
	}
}

// fromAllowances returns the payments that the key self may make, from the account of if that is
// not zero. It ignores an allowance from the key's own account: a node could invent one to make the
// key agree to any price.
func fromAllowances(
	list []*cerberusv1.Allowance, self, of abi.Address, now time.Time,
) []client.Payment {
	var found []client.Payment
	for _, a := range list {
		if string(a.GetSpender()) != string(self[:]) || len(a.GetPayer()) != len(self) ||
			int64(a.GetUntil()) <= now.Unix() {
			continue
		}
		payer := abi.Address(a.GetPayer())
		if payer != self && (of.IsZero() || of == payer) {
			found = append(found, client.Payment{MaxPrice: a.GetMaxPrice(), Payer: payer})
		}
	}
	return found
}
