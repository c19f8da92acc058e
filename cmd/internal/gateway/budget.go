package gateway

import (
	"cmp"
	"math"
	"sync"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// Unlimited is the budget of a front end at which a person agrees to each price.
const Unlimited = "unlimited"

// Budget is the state of a Gateway's budget, in units. Spent includes the reservations of calls in
// progress. Limit and Left can be [Unlimited].
type Budget struct {
	Limit string `json:"limit"`
	Spent string `json:"spent"`
	Left  string `json:"left"`
}

// Budget returns the state of the budget.
func (g *Gateway) Budget() Budget {
	b := g.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.unlimited {
		return Budget{Limit: Unlimited, Spent: b.spent.String(), Left: Unlimited}
	}
	return Budget{Limit: b.limit.String(), Spent: b.spent.String(), Left: (b.limit - b.spent).String()}
}

// budget implements [client.Budget] for all calls of a Gateway.
type budget struct {
	limit     typed.Amount
	unlimited bool

	mu    sync.Mutex
	spent typed.Amount
}

func newBudget(limit string) (*budget, error) {
	if limit == Unlimited {
		return &budget{limit: math.MaxUint64, unlimited: true}, nil
	}
	amount, err := billing.ReadAmount(cmp.Or(limit, "0"))
	return &budget{limit: amount}, err
}

// Take implements [client.Budget].
func (b *budget) Take(amount typed.Amount) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if left := b.limit - b.spent; amount > left {
		return budgetError(amount, left, b.limit)
	}
	b.spent += amount
	return nil
}

// Return implements [client.Budget].
func (b *budget) Return(amount typed.Amount) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.spent -= min(amount, b.spent)
}

// reserve sets aside the price of a number of questions.
func (b *budget) reserve(price typed.Amount, questions int) (*reservation, error) {
	total := price * typed.Amount(questions)
	if price > 0 && total/price != typed.Amount(questions) {
		return nil, budgetError(math.MaxUint64, 0, b.limit)
	}
	if err := b.Take(total); err != nil {
		return nil, err
	}
	return &reservation{budget: b, unused: total}, nil
}

// A reservation implements [client.Budget] for one call. Beyond the reserved amount it draws on the
// budget, because the number of a language Brain's blocks is not known in advance.
type reservation struct {
	budget *budget
	// left is the number of the call's questions without an answer, for its [priceWatch].
	left *atomic.Int64

	mu           sync.Mutex
	unused, paid typed.Amount
	// signed reports that a payment was signed. A node can submit it even if it claims to refuse it.
	signed bool
}

// Take implements [client.Budget].
func (r *reservation) Take(amount typed.Amount) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	covered := min(amount, r.unused)
	if err := r.budget.Take(amount - covered); err != nil {
		return err
	}
	r.unused -= covered
	r.paid += amount
	r.signed = r.signed || amount > 0
	return nil
}

// Return implements [client.Budget]. It returns no more than this call has paid.
func (r *reservation) Return(amount typed.Amount) {
	r.mu.Lock()
	defer r.mu.Unlock()
	amount = min(amount, r.paid)
	r.paid -= amount
	r.unused += amount
}

// absorb takes over the unused amount of another reservation.
func (r *reservation) absorb(other *reservation) {
	other.mu.Lock()
	amount := other.unused
	other.unused = 0
	other.mu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unused += amount
}

// release returns the unused amount to the budget. It returns the amount that stays spent, and
// reports whether a payment was signed.
func (r *reservation) release() (paid typed.Amount, signed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.budget.Return(r.unused)
	r.unused = 0
	return r.paid, r.signed
}
