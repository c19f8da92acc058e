package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// send gives units of the signer to another account.
func (c *call) send(m *raftlogv1.Send) *Error {
	to, err := parseAddress("to", m.GetTo())
	if err != nil {
		return err
	}
	if err := c.checkTransfer(m.GetAmount(), m.GetNote()); err != nil {
		return err
	}
	b := &c.network.books
	_, there := b.purses[to]
	switch {
	case !c.network.terms.Transfers:
		return refuse(CodeNoUnits, "", "transfers between accounts are disabled in this cluster")
	case to == c.signer:
		return refuse(CodeInvalidArgument, "to", causeOwnAccount)
	case len(c.network.journal.open) >= ReceiptsOpenMax:
		return c.receiptsWait()
	case !there && m.GetAmount() < ledger.Unit:
		// Otherwise dust would fill the table.
		return refuse(CodeInvalidArgument, "amount", causeNoAccount+", and opening one takes a unit")
	case !b.hasRoom(to, c.share(c.signer, PursesMax)):
		return refuse(CodePurseTableFull, "to", "%d accounts have units", len(b.purses))
	case !b.move(m.GetAmount(), place{potFree, c.signer}, place{potFree, to}):
		return c.tooFew(c.signer, m.GetAmount())
	}
	c.book(receipt.Receipt{Kind: receipt.Send, Amount: m.GetAmount()},
		receipt.Names{Payer: c.signer, Payee: to, Note: m.GetNote()})
	return nil
}

// Allowance permits a key to spend from another account. Amounts are in micro-units.
type Allowance struct {
	Spender abi.Address
	// Monthly is the limit per calendar month, and MaxPrice the limit per task.
	Monthly, MaxPrice uint64
	// Until is the expiry, in seconds since 1970.
	Until uint64
	// Used is how much was spent in Month.
	Used  uint64
	Month uint32
}

// usedIn returns how much of it was spent in a month.
func (a *Allowance) usedIn(month uint32) uint64 {
	if a.Month != month {
		return 0
	}
	return a.Used
}

func findAllowance(list []Allowance, spender abi.Address) (int, bool) {
	return slices.BinarySearchFunc(list, spender, func(a Allowance, who abi.Address) int {
		return compareAddresses(a.Spender, who)
	})
}

// allow lets another key spend from the signer's account.
func (c *call) allow(m *raftlogv1.Allow) *Error {
	spender, err := parseAddress("spender", m.GetSpender())
	if err != nil {
		return err
	}
	b := &c.network.books
	_, there := b.purses[c.signer]
	old := b.allowances[c.signer]
	i, known := findAllowance(old, spender)
	switch {
	case c.network.terms.Free():
		return refuse(CodeNoUnits, "", "this cluster has no units")
	case spender == c.signer:
		return refuse(CodeInvalidArgument, "spender", causeOwnAccount)
	case !there && !known: // an empty account can still end an existing allowance
		return c.tooFew(c.signer, 1)
	}
	if m.GetMonthly() == 0 {
		if c.resp.Existing = !known; known {
			c.network.books.setAllowances(c.signer, slices.Delete(slices.Clone(old), i, i+1))
		}
		return nil
	}
	next := Allowance{
		Spender: spender, Monthly: m.GetMonthly(), MaxPrice: m.GetMaxPrice(), Until: m.GetUntil(),
	}
	if !next.valid() || next.Until <= uint64(c.nowMS/ledger.SecondMS) {
		return refuse(CodeInvalidArgument, "max_price", causeAllowance)
	}
	if !known && (len(old) >= AllowancesPerPayerMax ||
		b.countAllowances() >= c.share(c.signer, AllowancesMax)) {
		return refuse(CodePurseTableFull, "spender", "too many allowances: %d from %s, %d in total",
			len(old), c.signer, b.countAllowances())
	}
	list := slices.Clone(old)
	if known {
		next.Used, next.Month = old[i].Used, old[i].Month
		list[i] = next
	} else {
		list = slices.Insert(list, i, next)
	}
	b.setAllowances(c.signer, list)
	return nil
}

func (a *Allowance) valid() bool {
	return !a.Spender.IsZero() && a.Monthly > 0 && a.MaxPrice > 0 &&
		a.Until <= timeMaxMS/ledger.SecondMS
}

func (b *books) setAllowances(payer abi.Address, list []Allowance) {
	if len(list) == 0 {
		delete(b.allowances, payer)
		return
	}
	b.allowances[payer] = list
}

func (b *books) countAllowances() int {
	n := 0
	for _, list := range b.allowances {
		n += len(list)
	}
	return n
}

// useAllowance charges a price to a spender's allowance for this month.
func (c *call) useAllowance(payer, spender abi.Address, price uint64) *Error {
	old := c.network.books.allowances[payer]
	i, known := findAllowance(old, spender)
	if !known {
		return refuse(CodeAllowanceSpent, "payer", "%s has no allowance from %s", spender, payer)
	}
	a, month := old[i], ledger.Month(c.nowMS)
	used := a.usedIn(month)
	switch {
	case a.Until <= uint64(c.nowMS/ledger.SecondMS):
		return refuse(CodeAllowanceSpent, "payer", "the allowance of %s has expired", spender)
	case price > a.MaxPrice:
		return refuse(CodeAllowanceSpent, "payer",
			"the task costs %s, but the allowance permits %s per task",
			typed.Amount(price), typed.Amount(a.MaxPrice))
	case price > a.Monthly || used > a.Monthly-price:
		return refuse(CodeAllowanceSpent, "payer",
			"%s of %s units are already spent this month, and %s more are needed",
			typed.Amount(used), typed.Amount(a.Monthly), typed.Amount(price))
	}
	c.network.books.setUsed(payer, i, month, used+price)
	return nil
}

// returnAllowance gives a price back that was taken from an allowance, if the month is the same.
func (c *call) returnAllowance(payer, spender abi.Address, price uint64, takenMS int64) {
	i, known := findAllowance(c.network.books.allowances[payer], spender)
	month := ledger.Month(c.nowMS)
	if known && month == ledger.Month(takenMS) {
		used := c.network.books.allowances[payer][i].usedIn(month)
		c.network.books.setUsed(payer, i, month, used-min(used, price))
	}
}

func (b *books) setUsed(payer abi.Address, i int, month uint32, used uint64) {
	list := slices.Clone(b.allowances[payer])
	list[i].Month, list[i].Used = month, used
	b.allowances[payer] = list
}

func (s *State) checkAllowances() error {
	b := &s.network.books
	for payer, list := range b.allowances {
		for i := range list {
			if !list[i].valid() || payer.IsZero() || len(list) > AllowancesPerPayerMax ||
				(i > 0 && compareAddresses(list[i-1].Spender, list[i].Spender) >= 0) {
				return broken("%s has invalid allowances", payer)
			}
		}
	}
	if n := b.countAllowances(); n > AllowancesMax {
		return broken("there are %d allowances", n)
	}
	return nil
}

func codeAllowances(c *coder, payer *abi.Address, l *[]Allowance) {
	c.fixed(payer[:])
	list(c, l, AllowancesPerPayerMax, func(c *coder, a *Allowance) {
		c.fixed(a.Spender[:])
		c.u64(&a.Monthly)
		c.u64(&a.MaxPrice)
		c.u64(&a.Until)
		c.u64(&a.Used)
		c.u32(&a.Month)
	})
}
