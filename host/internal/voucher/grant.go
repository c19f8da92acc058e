package voucher

import (
	"math"
	"slices"
	"sort"
	"time"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// AccountSessionsMax bounds the sessions of one payer.
	AccountSessionsMax = 32
	// RoleSessionsMax replaces it for a payer with a role, until the node's table is 3/4 full.
	RoleSessionsMax = 512
	// SessionsMax bounds the sessions of a node.
	SessionsMax = 4096
	// sessionCountMin and sessionCountMax bound the highest count that a session is promised.
	sessionCountMin = 4
	sessionCountMax = 1 << 16
	// creditShare is the fraction of an account's remaining credit that a new session reserves, so
	// that its successor and concurrent sessions find some, too.
	creditShare = 4
	// fundsShare is the fraction of a balance or allowance that lasting sessions are promised beyond
	// their first calls. A seal has up to seven members, and each sees only its own sessions.
	fundsShare = 7
)

// A waiter is the session that has waited longest for a payer's credit.
//
// A block of a table can need the whole credit, while the lasting sessions of a server overlap and
// never return all of theirs. So that neither kind starves the other, new sessions of the other
// kind leave the waiter's amount free.
type waiter struct {
	session sessionID
	lasting bool
	amount  uint64
	// expiry ends the wait, unless the client repeats its voucher.
	expiry time.Time
}

// waiterTimeout exceeds the pause between a client's attempts.
const waiterTimeout = 3 * time.Second

// A grant is the node's promise to a session.
type grant struct {
	// countMax is the highest count that the node accepts. Its price is reserved from the credit.
	countMax uint64
	// ahead is the part of a lasting session's countMax that exceeds its first voucher.
	ahead uint64
}

// grant returns the promise to a new session. If the payer lacks sessions or credit, it ends the
// idle sessions that hold them, so that a retry can succeed. b.mu must be held.
func (b *Book) grant(view *state.View, v *voucher, lasting bool) (grant, error) {
	// In an open cluster addresses cost nothing, so those without a role get half of the table.
	if n := len(b.sessions); n >= SessionsMax || (n >= SessionsMax/2 && view.Roles(v.client) == 0) {
		return grant{}, api.Refuse(api.Busy, "", "%d sessions are open", n)
	}

	open := len(b.payers[v.Payer])
	if open >= b.sessionsMax(view, v) {
		b.reclaim(v, func(*session) bool { return true })
		return grant{}, api.Refuse(api.SessionLimit, "", "%s has %d sessions at this node", v.Payer, open)
	}

	var g grant
	if lasting {
		g = b.grantLasting(view, v)
	} else {
		g = b.grantOrdinary(v)
	}
	if g.countMax > 0 {
		if b.waiters[v.Payer].session == v.session {
			delete(b.waiters, v.Payer)
		}
		return g, nil
	}

	b.wait(v, lasting)
	b.reclaim(v, func(s *session) bool { return s.reserved() > 0 })
	return grant{}, api.Refuse(api.SessionLimit, "",
		"the %d sessions of %s have used up its credit of %s units at this node", open, v.Payer,
		typed.Amount(b.credit(v.price())))
}

// wait makes a refused session its payer's [waiter], unless another one is. b.mu must be held.
func (b *Book) wait(v *voucher, lasting bool) {
	if w, found := b.waiters[v.Payer]; found && w.session != v.session {
		return
	}

	count := min(max(v.Count, sessionCountMin), b.CountMax(v.price()))
	b.waiters[v.Payer] = waiter{
		session: v.session, lasting: lasting, amount: count * v.price(),
		expiry: b.cfg.Now().Add(waiterTimeout),
	}
}

// sessionsMax returns the bound on the sessions of a voucher's payer. b.mu must be held.
func (b *Book) sessionsMax(view *state.View, v *voucher) int {
	hasRole := view.Roles(v.Payer) != 0 || view.Roles(v.client) != 0
	if hasRole && len(b.sessions) < SessionsMax*3/4 {
		return RoleSessionsMax
	}
	return AccountSessionsMax
}

// grantOrdinary returns the zero grant if the session must wait for credit. b.mu must be held.
func (b *Book) grantOrdinary(v *voucher) grant {
	units := b.unitsLeft(v, false)
	fitsLater := v.Count <= min(v.wanted, b.CountMax(v.price()))
	if units < sessionCountMin || units < v.Count && fitsLater {
		return grant{}
	}

	count := max(units/creditShare, min(v.wanted, units), sessionCountMin)
	return grant{countMax: min(count, sessionCountMax)}
}

// grantLasting is [Book.grantOrdinary] for a lasting session.
func (b *Book) grantLasting(view *state.View, v *voucher) grant {
	// No wait helps a voucher beyond the whole credit. It is refused for exceeding its grant.
	first := min(v.Count, b.CountMax(v.price()))
	least := max(first, sessionCountMin)

	units := b.unitsLeft(v, true)
	if units < least {
		return grant{}
	}

	most := max(least, min(v.wanted, units/creditShare))
	count := max(least, first+b.fundedAhead(view, v, most-first))
	return grant{countMax: count, ahead: count - first}
}

// unitsLeft returns the units of work that the rest of a payer's credit covers at the price of its
// voucher. b.mu must be held.
func (b *Book) unitsLeft(v *voucher, lasting bool) uint64 {
	if v.price() == 0 {
		return math.MaxUint64
	}

	left := b.credit(v.price())
	for _, s := range b.payers[v.Payer] {
		left -= min(left, s.reserved())
	}
	if w := b.waiters[v.Payer]; w.lasting != lasting {
		left -= min(left, w.amount)
	}
	return left / v.price()
}

// fundedAhead returns how many of the wanted units a new lasting session can be promised within
// the [fundsShare]. It searches for the largest promise that balance and allowance would cover if
// every member had made the same promises as this node. b.mu must be held.
func (b *Book) fundedAhead(view *state.View, v *voucher, wanted uint64) uint64 {
	if v.price() == 0 {
		return wanted
	}

	var others []state.Claim
	for _, s := range b.payers[v.Payer] {
		others = append(others, s.voucher.claimOfAllMembers(s.ahead))
	}

	return uint64(sort.Search(int(wanted), func(funded int) bool {
		claim := v.claimOfAllMembers(uint64(funded) + 1)
		return view.CheckClaim(b.cfg.Self, claim, slices.Values(others)) != nil
	}))
}

// claimOfAllMembers returns a claim for [fundsShare] times the price of count units.
func (v *voucher) claimOfAllMembers(count uint64) state.Claim {
	amount, ok := order.Times(fundsShare*count, v.price())
	if !ok {
		amount = math.MaxUint64
	}

	claim := v.claim(0)
	claim.Amount = amount
	return claim
}

// credit returns the bound on an account's unredeemed vouchers, at a price for one unit of work.
func (b *Book) credit(price uint64) uint64 {
	credit, ok := order.Times(creditShare*sessionCountMin, price)
	if !ok {
		credit = state.UnitsMax
	}
	return max(credit, uint64(b.cfg.Credit))
}

// CountMax returns the most units of work that one session can have at a price.
func (b *Book) CountMax(price uint64) uint64 {
	if price == 0 {
		return sessionCountMax
	}
	return min(b.credit(price)/price, sessionCountMax)
}
