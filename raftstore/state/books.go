package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// pot is a category of balance.
type pot uint8

const (
	potFree pot = iota
	// potToday and potBefore hold today's and yesterday's earnings, which cannot be spent yet.
	potToday
	potBefore
	// potBonds holds the bonds of nodes and pools.
	potBonds
	// potLocked holds the stakes for licences.
	potLocked
	// potOpen holds the prices of open tasks, and the pay reserved by studies.
	potOpen
	// potValidators holds the validators' share until the end of the day.
	potValidators
	potFund
	potBurnt
	pots
)

// ownPots is the number of pots that each account has; the others are the cluster's.
const ownPots = potValidators

// purse holds an account's balances. It exists while any of them is nonzero, so a refund never
// needs a new row.
type purse struct {
	has [ownPots]uint64
	// earned is the total pay for work since the cluster began.
	earned uint64
}

// books is the ledger of all units.
type books struct {
	// issued is the sum of all pots.
	issued uint64
	// pots holds the total of each pot over all accounts.
	pots   [pots]uint64
	purses map[abi.Address]purse
	// allowances are sorted by spender, for each payer.
	allowances map[abi.Address][]Allowance
	// backings are by node.
	backings map[abi.Address]Backing

	// day is the latest one that an entry was applied in. firstToday and firstBefore are the numbers
	// of the first receipts of that day and of the day before.
	day                     uint32
	firstToday, firstBefore uint64
	// corrected are the receipts of these two days that were corrected, and all reversed issues
	// (see reversedBit), sorted.
	corrected []uint64
}

func newBooks() books {
	return books{
		purses: map[abi.Address]purse{}, allowances: map[abi.Address][]Allowance{},
		backings: map[abi.Address]Backing{},
	}
}

func (b *books) clone() books {
	c := *b
	c.purses, c.backings = maps.Clone(b.purses), maps.Clone(b.backings)
	c.allowances = maps.Clone(b.allowances)
	return c
}

// place identifies a pot of an account or of the cluster. For the latter, who is ignored.
type place struct {
	pot pot
	who abi.Address
}

// has returns how much is in a place.
func (b *books) has(p place) uint64 {
	if p.pot < ownPots {
		return b.purses[p.who].has[p.pot]
	}
	return b.pots[p.pot]
}

// move takes units from one place to another. Nothing else moves any, so that none can be lost or
// made on the way. It does nothing and returns false if there are too few.
func (b *books) move(amount uint64, from, to place) bool {
	if b.has(from) < amount {
		return false
	}
	b.add(from, -amount)
	b.add(to, amount)
	return true
}

// add changes the balance of a place. To subtract, pass the negated amount, which wraps around.
func (b *books) add(p place, amount uint64) {
	b.pots[p.pot] += amount
	if p.pot < ownPots {
		x := b.purses[p.who]
		x.has[p.pot] += amount
		b.put(p.who, x)
	}
}

// put stores an account's purse, or deletes it if it is empty.
func (b *books) put(who abi.Address, x purse) {
	if x == (purse{}) {
		delete(b.purses, who)
		return
	}
	b.purses[who] = x
}

// hasRoom reports whether an address has an account or can get one, in a table of at most limit.
func (b *books) hasRoom(who abi.Address, limit int) bool {
	_, there := b.purses[who]
	return there || len(b.purses) < limit
}

// pay credits earnings to an account, which can spend them after the next day ends. If there is no
// room for another account the amount goes to the fund, and pay returns false.
func (b *books) pay(who abi.Address, amount uint64, from place) bool {
	if !b.hasRoom(who, PursesMax) {
		b.move(amount, from, place{pot: potFund})
		return false
	}
	if b.move(amount, from, place{potToday, who}) && amount > 0 {
		x := b.purses[who]
		x.earned += amount
		b.put(who, x)
	}
	return true
}

// spend takes free units of an account into a pot: its own, or one of the cluster's.
func (c *call) spend(from abi.Address, amount uint64, into pot) *Error {
	if !c.network.books.move(amount, place{potFree, from}, place{into, from}) {
		return c.tooFew(from, amount)
	}
	return nil
}

func (s *State) tooFew(who abi.Address, need uint64) *Error {
	return refuse(CodeTooFewUnits, "", "%s has %s units to spend but needs %s", who,
		typed.Amount(s.network.books.has(place{potFree, who})), typed.Amount(need))
}

// payBack moves units from another pot of an account to its free balance.
func (c *call) payBack(to abi.Address, amount uint64, out pot) {
	c.network.books.move(amount, place{out, to}, place{potFree, to})
}

func (s *State) checkBooks() error {
	b := &s.network.books
	var sums [pots]uint64
	copy(sums[ownPots:], b.pots[ownPots:])
	for who, x := range b.purses {
		if who.IsZero() || x == (purse{}) {
			return broken("an account is empty or has no address")
		}
		for i, n := range x.has {
			sums[i] += n
		}
	}
	total := uint64(0)
	for _, n := range sums {
		total += n
	}
	if sums != b.pots || total != b.issued || total > UnitsMax {
		return broken("%d micro-units were issued, but the balances total %d: %v instead of %v", b.issued,
			total, sums, b.pots)
	}
	if b.firstBefore > b.firstToday || b.firstToday > s.network.journal.size ||
		!slices.IsSorted(b.corrected) {
		return broken("the ledger has invalid day boundaries")
	}
	if err := s.checkAllowances(); err != nil {
		return err
	}
	return s.checkPayments()
}

func (b *books) code(c *coder) {
	c.u64(&b.issued)
	for i := range b.pots {
		c.u64(&b.pots[i])
	}
	codeTable(c, "accounts with units", &b.purses, PursesMax, codePurse, compareAddresses)
	codeTable(c, "allowances", &b.allowances, AllowancesMax, codeAllowances, compareAddresses)
	codeTable(c, "backings", &b.backings, NodesMax, codeBacking, compareAddresses)
	c.u32(&b.day)
	c.u64(&b.firstToday)
	c.u64(&b.firstBefore)
	list(c, &b.corrected, CorrectionsMax, (*coder).u64)
}

func codePurse(c *coder, who *abi.Address, x *purse) {
	c.fixed(who[:])
	for i := range x.has {
		c.u64(&x.has[i])
	}
	c.u64(&x.earned)
}
