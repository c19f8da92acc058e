package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

const (
	// BudgetsMax bounds the addresses that have a [Budget].
	BudgetsMax = 1 << 16
	// CounterWork is the name of the counter with which a run reports its work: the gas of its module
	// and of the steps that this recorded. It is the same number on every machine, however well the
	// Plan is squeezed.
	CounterWork = "gas"
)

// Budget names the account to which an address's questions are booked, and limits the work that may
// be booked to the address's own account in a month, by any client.
type Budget struct {
	// Payer is zero if the address uses its own account.
	Payer abi.Address
	// MonthlyWork is 0 for no limit.
	MonthlyWork uint64
	// Used is the work booked in Month; see [ledger.Month].
	Month uint32
	Used  uint64
}

// Booking is the work that an open task has reserved in a budget.
type Booking struct {
	// Payer is the budget's account. It is zero for tasks that predate bookings.
	Payer abi.Address
	// Work is the work recorded for the task's Plan, or 0 if it is unknown; see [Variant.Work].
	Work uint64
}

// setBudget sets the payer and the monthly work limit of an address.
func (c *call) setBudget(m *raftlogv1.SetBudget) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	if err := c.needSigned(); err != nil {
		return err
	}
	who, err := parseAddress("address", m.GetAddress())
	if err != nil {
		return err
	}
	b, there := c.network.journal.budgets[who]
	next := Budget{MonthlyWork: m.GetMonthlyWork(), Month: b.Month, Used: b.Used}
	if len(m.GetPayer()) > 0 {
		if next.Payer, err = parseAddress("payer", m.GetPayer()); err != nil {
			return err
		}
	}
	if next.Payer == who {
		next.Payer = abi.Address{}
	}
	switch {
	case !there && len(c.network.journal.budgets) >= BudgetsMax:
		return refuse(CodeAccountTableFull, "", "%d addresses have a budget", BudgetsMax)
	case next == b:
		c.resp.Existing = true
		return nil
	}
	c.note("set_budget", "address", who, "payer", next.payer(who), "monthly_work", next.MonthlyWork)
	if next.Payer.IsZero() && next.MonthlyWork == 0 {
		delete(c.network.journal.budgets, who)
		return nil
	}
	c.network.journal.budgets[who] = next
	return nil
}

// payer returns on whose account the questions of the budget's address are booked.
func (b *Budget) payer(of abi.Address) abi.Address {
	if b.Payer.IsZero() {
		return of
	}
	return b.Payer
}

// at returns the budget in the month of a log time.
func (b Budget) at(nowMS int64) Budget {
	if month := ledger.Month(nowMS); b.Month != month {
		b.Month, b.Used = month, 0
	}
	return b
}

// checkBudget refuses a new task that would exceed its budget, and sets the task's booking.
func (c *call) checkBudget(t *Task) *Error {
	if c.level < level.Network {
		return nil
	}
	own := c.network.journal.budgets[t.Client]
	t.Booking.Payer = own.payer(t.Client)
	if v := c.variantOf(t); v != nil {
		t.Booking.Work = v.Work
	}
	b := c.network.journal.budgets[t.Booking.Payer].at(c.nowMS)
	if b.MonthlyWork > 0 && (b.Used >= b.MonthlyWork || t.Booking.Work > b.MonthlyWork-b.Used) {
		return refuse(CodeBudgetSpent, "",
			"%s has a monthly work budget of %d: %d is used, and the question needs %d", t.Booking.Payer,
			b.MonthlyWork, b.Used, t.Booking.Work)
	}
	return nil
}

// bookWork counts the expected work of a new task.
func (c *call) bookWork(t *Task) {
	c.changeUsed(t, func(used uint64) uint64 { return used + t.Booking.Work })
}

// settleBooking replaces a task's expected work by its actual work. A task submitted in an earlier
// month stays booked to that month.
func (c *call) settleBooking(t *Task) {
	c.changeUsed(t, func(used uint64) uint64 {
		return used - min(used, t.Booking.Work) + t.work()
	})
}

func (c *call) changeUsed(t *Task, change func(uint64) uint64) {
	b, ok := c.network.journal.budgets[t.Booking.Payer]
	if !ok || ledger.Month(t.SubmittedMS) != ledger.Month(c.nowMS) {
		return
	}
	b = b.at(c.nowMS)
	if used := change(b.Used); used < workMax {
		b.Used = used
	}
	c.network.journal.budgets[t.Booking.Payer] = b
}

// workMax bounds the reported work of a run, and the monthly total.
const workMax = 1 << 62

// work returns the work that a task reported; 0 without a result.
func (t *Task) work() uint64 {
	if t.State != TaskDone {
		return 0
	}
	for _, x := range t.Counters {
		if x.Name == CounterWork {
			return min(x.Value, workMax)
		}
	}
	return 0
}

// trustsWork reports whether a task's miner may set the work of its Plan.
func (s *State) trustsWork(t *Task) bool {
	miner := s.nodes[t.Current().Node]
	return s.level < level.RegisteredWork || miner != nil && miner.Voter
}

// correctWork replaces the work in the result of any miner but a voter by that of the Plan, if it
// is known. A false figure would use up the budgets of the Plan's clients.
func (s *State) correctWork(t *Task, r *Result) {
	v := s.variantOf(t)
	if v == nil || v.Work == 0 || s.trustsWork(t) {
		return
	}
	if known := (Counter{CounterWork, v.Work}); !slices.Contains(r.Counters, known) {
		r.Counters = []Counter{known}
	}
}

// learnWork records the work of a run, so that the next task of the same Plan books as much before
// it begins.
func (c *call) learnWork(t *Task) {
	work := (&Task{State: TaskDone, Result: t.Result}).work()
	v := c.variantOf(t)
	if c.level < level.Network || v == nil || work == 0 || work == v.Work || !c.trustsWork(t) {
		return
	}
	b := c.brains[t.Brain].clone()
	version := &b.Versions[b.version(t.Module)]
	for i := range version.Variants {
		if x := &version.Variants[i]; x.Plan == t.Plan && x.Args.Equal(t.Args) {
			x.Work = work
		}
	}
	c.brains[b.ID] = &b
}

// variantOf returns the variant that a task runs; nil if its version is gone.
func (s *State) variantOf(t *Task) *Variant {
	b, ok := s.brains[t.Brain]
	if !ok {
		return nil
	}
	i := b.version(t.Module)
	if i < 0 {
		return nil
	}
	for j := range b.Versions[i].Variants {
		if v := &b.Versions[i].Variants[j]; v.Plan == t.Plan && v.Args.Equal(t.Args) {
			return v
		}
	}
	return nil
}

func (s *State) checkBudgets() error {
	for who, b := range s.network.journal.budgets {
		if who.IsZero() || b.Payer == who || (b.Payer.IsZero() && b.MonthlyWork == 0) {
			return broken("%s has an invalid budget", who)
		}
	}
	return nil
}

func codeBudget(c *coder, who *abi.Address, b *Budget) {
	c.fixed(who[:])
	c.fixed(b.Payer[:])
	c.u64(&b.MonthlyWork)
	c.u32(&b.Month)
	c.u64(&b.Used)
}

func codeBooking(c *coder, b *Booking) {
	c.fixed(b.Payer[:])
	c.u64(&b.Work)
}
