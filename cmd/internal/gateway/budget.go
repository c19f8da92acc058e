package gateway

import (
	"cmp"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// Unlimited is the budget of a front end that has other means to limit its spending.
const Unlimited = "unlimited"

// Budget is the state of a Gateway's budget, in units. Spent includes the reservations of calls in
// progress. Limit and Left can be [Unlimited]. With a period, they describe the current one.
type Budget struct {
	Limit string `json:"limit"`
	Spent string `json:"spent"`
	Left  string `json:"left"`
}

// Budget returns the state of the budget.
func (g *Gateway) Budget() Budget {
	b := g.budget
	b.lock()
	defer b.mu.Unlock()
	if b.unlimited {
		return Budget{Limit: Unlimited, Spent: b.spent.String(), Left: Unlimited}
	}
	return Budget{Limit: b.limit.String(), Spent: b.spent.String(), Left: (b.limit - b.spent).String()}
}

// budget implements [client.Budget] for all calls of a Gateway.
//
// A payment counts in the period in which it is signed. Unused reservations therefore carry over
// into a new period, and the refund of an earlier period's payment adds nothing to it.
type budget struct {
	limit     typed.Amount
	unlimited bool
	// period is zero if the budget is never renewed.
	period time.Duration

	mu sync.Mutex
	// renewal is the end of the current period.
	renewal time.Time
	// spent includes reserved, which is the unused amount of all reservations.
	spent, reserved typed.Amount
}

func newBudget(limit string, period time.Duration) (*budget, error) {
	if limit == Unlimited {
		return &budget{limit: math.MaxUint64, unlimited: true}, nil
	}
	amount, err := billing.ReadAmount(cmp.Or(limit, "0"))
	return &budget{limit: amount, period: period, renewal: clock.System().Add(period)}, err
}

// lock locks b.mu, and begins a new period if one is due.
func (b *budget) lock() {
	b.mu.Lock()
	if b.period <= 0 {
		return
	}
	if late := clock.System().Sub(b.renewal); late >= 0 {
		b.renewal = b.renewal.Add(late.Truncate(b.period) + b.period)
		b.spent = b.reserved
	}
}

// check returns an error unless an amount is left. b.mu must be held.
func (b *budget) check(amount typed.Amount) error {
	left := b.limit - b.spent
	if amount <= left && amount < math.MaxUint64 {
		return nil
	}

	e := Explain(budgetError(amount, left, b.limit))
	if b.period > 0 && amount <= b.limit {
		e.Text += fmt.Sprintf("; the budget is renewed at %s", b.renewal.UTC().Format(time.RFC3339))
	}
	return e
}

// Take implements [client.Budget].
func (b *budget) Take(amount typed.Amount) error {
	b.lock()
	defer b.mu.Unlock()
	if err := b.check(amount); err != nil {
		return err
	}
	b.spent += amount
	return nil
}

// Return implements [client.Budget]. Only a reservation knows the period of its payments, so this
// has no effect on a budget with periods.
func (b *budget) Return(amount typed.Amount) {
	b.lock()
	defer b.mu.Unlock()
	if b.period <= 0 {
		b.spent -= min(amount, b.spent-b.reserved)
	}
}

// totalPrice returns the price of some questions. An overflow gives an amount beyond every budget.
func totalPrice(price typed.Amount, questions int) typed.Amount {
	total, ok := order.Times(uint64(questions), uint64(price))
	if !ok {
		return math.MaxUint64
	}
	return typed.Amount(total)
}

// reserve sets aside the price of a number of questions.
func (b *budget) reserve(price typed.Amount, questions int) (*reservation, error) {
	total := totalPrice(price, questions)

	b.lock()
	defer b.mu.Unlock()
	if err := b.check(total); err != nil {
		return nil, err
	}
	b.spent += total
	b.reserved += total
	return &reservation{budget: b, unused: total}, nil
}

// A reservation implements [client.Budget] for one call. Beyond the reserved amount it draws on the
// budget, because the number of a language Brain's blocks is not known in advance.
type reservation struct {
	budget *budget
	// left is the number of the call's questions without an answer, for its [priceWatch].
	left *atomic.Int64

	// The budget's mutex guards the rest.
	unused, paid typed.Amount
	// renewal is the end of the period of the first payment.
	renewal time.Time
	// signed reports that a payment was signed. A node can submit it even if it claims to refuse it.
	signed bool
}

// Take implements [client.Budget].
func (r *reservation) Take(amount typed.Amount) error {
	b := r.budget
	b.lock()
	defer b.mu.Unlock()

	covered := min(amount, r.unused)
	if err := b.check(amount - covered); err != nil {
		return err
	}
	b.spent += amount - covered
	b.reserved -= covered

	if r.paid == 0 {
		r.renewal = b.renewal
	}
	r.unused -= covered
	r.paid += amount
	r.signed = r.signed || amount > 0
	return nil
}

// Return implements [client.Budget]. It returns no more than this call has paid.
func (r *reservation) Return(amount typed.Amount) {
	b := r.budget
	b.lock()
	defer b.mu.Unlock()

	amount = min(amount, r.paid)
	r.paid -= amount
	if r.renewal.Equal(b.renewal) {
		r.unused += amount
		b.reserved += amount
	}
}

// absorb takes over the unused amount of another reservation.
func (r *reservation) absorb(other *reservation) {
	r.budget.lock()
	defer r.budget.mu.Unlock()

	amount := other.unused
	other.unused = 0
	r.unused += amount
}

// release returns the unused amount to the budget. It returns the amount that stays spent, and
// reports whether a payment was signed.
func (r *reservation) release() (paid typed.Amount, signed bool) {
	b := r.budget
	b.lock()
	defer b.mu.Unlock()

	b.spent -= min(r.unused, b.spent)
	b.reserved -= r.unused
	r.unused = 0
	return r.paid, r.signed
}
