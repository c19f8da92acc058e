package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// endDay does what is due when a day of log time is over: what was earned before it can be spent,
// and validators get their part. The first entry of the next day brings it about, also one that is
// refused, so that nobody can hold it back.
func (c *call) endDay() {
	b := &c.network.books
	today := ledger.Day(c.nowMS)
	if today <= b.day {
		return
	}
	b.release(today == b.day+1)
	c.thaw(today == b.day+1)
	b.firstBefore = b.firstToday
	if today > b.day+1 {
		b.firstBefore = c.network.journal.size
	}
	b.firstToday, b.day = c.network.journal.size, today
	b.corrected = slices.DeleteFunc(slices.Clone(b.corrected), func(n uint64) bool {
		return n < b.firstBefore
	})
	b.dropAllowances(uint64(c.nowMS / ledger.SecondMS))
	c.payValidators()
}

// release makes free what was earned before the day that is over, or, if more than one is, all of
// it.
func (b *books) release(oneDay bool) {
	// A move may take an account out of the table and put it back, where it would be met once more.
	for who, x := range maps.Clone(b.purses) {
		if x.has[potBefore]+x.has[potToday] == 0 {
			continue
		}
		before, today := place{potBefore, who}, place{potToday, who}
		b.move(x.has[potBefore], before, place{potFree, who})
		if oneDay {
			b.move(x.has[potToday], today, before)
		} else {
			b.move(x.has[potToday], today, place{potFree, who})
		}
	}
}

// dropAllowances drops those that ended.
func (b *books) dropAllowances(nowSeconds uint64) {
	for payer, list := range b.allowances {
		b.setAllowances(payer, slices.DeleteFunc(slices.Clone(list), func(a Allowance) bool {
			return a.Until <= nowSeconds
		}))
	}
}

// payValidators shares the validators' part of prices alike among the operators of those whom the
// admins let judge. If there is nobody it stays.
func (c *call) payValidators() {
	b, pot := &c.network.books, place{pot: potValidators}
	if b.has(pot) == 0 {
		return
	}
	var operators []abi.Address
	for who := range c.judges {
		operators = append(operators, c.operatorOf(who))
	}
	slices.SortFunc(operators, compareAddresses)
	operators = slices.Compact(operators)
	alike := make([]uint32, len(operators))
	for i := range alike {
		alike[i] = 1
	}
	for i, part := range ledger.Split(b.has(pot), alike) {
		r, people := receipt.Receipt{Kind: receipt.Validating, Amount: part}, receipt.Names{}
		switch {
		case part == 0:
			continue
		case b.pay(operators[i], part, pot):
			r.ToValidators, people.Payee = part, operators[i]
		default:
			r.ToFund = part
		}
		c.enter(r, people)
	}
}
