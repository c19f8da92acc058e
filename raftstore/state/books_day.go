package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// endDay closes a day of log time: it releases the earnings from before that day and pays the
// validators. The first entry of the next day triggers it, even a refused one, so no party can
// delay it.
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

// release frees the earnings from before the day that has ended, or all earnings if more than one
// day has passed.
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

// dropAllowances drops expired allowances.
func (b *books) dropAllowances(nowSeconds uint64) {
	for payer, list := range b.allowances {
		b.setAllowances(payer, slices.DeleteFunc(slices.Clone(list), func(a Allowance) bool {
			return a.Until <= nowSeconds
		}))
	}
}

// payValidators divides the validators' share equally among the operators of all addresses with the
// validator role. If there are none, the share stays in its pot.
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
