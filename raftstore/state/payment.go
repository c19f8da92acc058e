package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// Charge holds a task's price and the parties to its payment. The zero value is that of a task that
// costs nothing.
type Charge struct {
	// Price is in micro-units. It is held in escrow while the task is open, and then distributed or
	// refunded in full.
	Price uint64
	// Payer is the account that pays.
	Payer abi.Address
	// PaidOn is the condition for payment.
	PaidOn ledger.PaidOn
	// Operator receives the miner's share. It is the operator of the task's current or last node.
	// If results are paid, it stays the operator of the node that produced the result.
	Operator abi.Address
	// Against are the operators whose validators rejected a proof of the task, sorted. They do not get
	// to run it themselves.
	Against []abi.Address
}

// payment records how a task's price was distributed or refunded.
type payment struct {
	refund receipt.Refund
	// amount is the total paid, in micro-units; the others are its shares.
	amount, miner, validators, owner, fund uint64
	// from paid, payee is the miner's account, and ownedBy that of the Brain's owner.
	from, payee, ownedBy abi.Address
	// If halved is set, a bonded validator gets half of the miner's share. That is rerun, which counts
	// among the validators' share.
	halved bool
	rerun  uint64
}

// charge reserves the price of a run from the payer before a new task is queued.
func (c *call) charge(t *Task, m *raftlogv1.SubmitTask) *Error {
	price := c.priceOf(t.Brain)
	if price == 0 {
		return nil
	}
	payer := t.Client
	if len(m.GetPayer()) > 0 {
		var err *Error
		if payer, err = parseAddress("payer", m.GetPayer()); err != nil {
			return err
		}
	}
	paidOn := c.network.terms.PaidOn
	switch {
	case price > m.GetMaxPrice():
		return refuse(CodePriceRose, "max_price", "a run costs %s units, the order allows %s",
			typed.Amount(price), typed.Amount(m.GetMaxPrice()))
	case c.signer != t.Client:
		return refuse(CodePermissionDenied, "client",
			"only %s itself may order its tasks that have a price", t.Client)
	case paidOn == ledger.PaidOnProof && !t.Attestation.Asked():
		return refuse(CodeInvalidArgument, "attestation",
			"this cluster pays for a run once its proof is accepted: request a proof, for example with "+
				"`--attest later`")
	case paidOn == ledger.PaidOnProof && !c.canBeJudged(t.Regions):
		return refuse(CodeNoValidator, "",
			"too few operators validate proofs%s besides the one whose nodes run the task",
			inWords(t.Regions))
	}
	if err := c.checkOrder(m); err != nil {
		return err
	}
	if c.network.books.has(place{potFree, payer}) < price {
		return c.tooFew(payer, price)
	}
	if payer != t.Client {
		if err := c.useAllowance(payer, t.Client, price); err != nil {
			return err
		}
	}
	t.Charge = Charge{Price: price, Payer: payer, PaidOn: paidOn}
	return c.spend(payer, price, potOpen)
}

// takenBy records in a copied task the operator of the node that leases it.
func (c *call) takenBy(t *Task, node abi.Address) {
	if t.Charge.Price > 0 && (t.State == TaskQueued || t.Charge.PaidOn == ledger.PaidOnProof) {
		t.Charge.Operator = c.operatorOf(node)
	}
}

// credited returns the node whose result counts, or whose proof of it was accepted.
func (t *Task) credited() abi.Address {
	if t.Attestation.State == AttestSettled && t.Charge.PaidOn != ledger.PaidOnResult {
		return t.Attestation.Lease.Node
	}
	return t.Lease.Node
}

// earned reports whether a task that is closed meets its condition for payment.
func (t *Task) earned() bool {
	if t.Charge.PaidOn == ledger.PaidOnProof {
		return t.Attestation.State == AttestSettled
	}
	return t.State == TaskDone && t.Attestation.State != AttestRejected && !t.Attestation.refuted()
}

// settlePrice shares the price of a task that is closed, or gives it back. It cannot fail: the
// price was set aside, and a part that finds no room goes to the fund.
func (c *call) settlePrice(t *Task) payment {
	x := t.Charge
	if x.Price == 0 {
		return payment{from: t.Client}
	}
	if !t.earned() {
		c.payBack(x.Payer, x.Price, potOpen)
		if x.Payer != t.Client {
			c.returnAllowance(x.Payer, t.Client, x.Price, t.SubmittedMS)
		}
		return payment{refund: t.refund(), from: x.Payer}
	}
	p := payment{
		amount: x.Price, from: x.Payer, payee: x.Operator,
		ownedBy: c.ownerOf(c.brains[t.Brain]),
	}
	if a, ok := c.staked(t.ID); ok {
		p.halved = t.Attestation.verdict(a.Pool) >= 0
	}
	b := &c.network.books
	b.share(&p, c.network.terms, place{potOpen, x.Payer})
	if backing := b.backings[t.credited()]; backing.Lapses > 0 {
		backing.Lapses = 0
		b.setBacking(t.credited(), backing)
	}
	return p
}

// share moves the amount of a payment from a place to its recipients, and records their parts.
func (b *books) share(p *payment, terms ledger.Terms, from place) {
	parts := ledger.Split(p.amount, terms.Shares())
	p.miner, p.validators, p.owner, p.fund = parts[0], parts[1], parts[2], parts[3]
	if p.halved {
		p.rerun = p.miner / 2
		p.miner, p.validators = p.miner-p.rerun, p.validators+p.rerun
	}
	if !b.pay(p.payee, p.miner, from) {
		p.miner, p.fund = 0, p.fund+p.miner
	}
	if !b.pay(p.ownedBy, p.owner, from) {
		p.owner, p.fund = 0, p.fund+p.owner
	}
	b.move(p.validators, from, place{pot: potValidators})
	b.move(parts[3], from, place{pot: potFund})
}

// refund says why a task was not paid.
func (t *Task) refund() receipt.Refund {
	a := &t.Attestation
	switch {
	case t.State == TaskCancelled:
		return receipt.Cancelled
	case a.refuted():
		return receipt.ProofRejected
	case t.State == TaskFailed && t.Failure.Code == FailureNotTaken,
		a.State == AttestFailed && a.Failure.Code == FailureNotTaken:
		return receipt.NobodyTookIt
	case t.State == TaskFailed:
		return receipt.RunFailed
	case a.State == AttestRejected:
		return receipt.ProofRejected
	case !a.Bundle.IsZero():
		return receipt.NoVerdicts
	}
	return receipt.ProofLate
}

// checkPayments compares the units that are set aside with the open tasks and the studies, and
// bonds with their nodes.
func (s *State) checkPayments() error {
	b := &s.network.books
	open, bonds := map[abi.Address]uint64{}, map[abi.Address]uint64{}
	for _, t := range s.tasks {
		x := &t.Charge
		if (x.Price == 0) != (x.PaidOn == ledger.PaidOnNothing) || x.PaidOn > ledger.PaidOnProof ||
			(x.Price == 0) != x.Payer.IsZero() ||
			(x.Price > 0 && !t.Current().Node.IsZero() && x.Operator.IsZero()) ||
			!slices.IsSortedFunc(x.Against, compareAddresses) {
			return broken("task %s has an invalid price", t.ID)
		}
		if t.Open() {
			open[x.Payer] += x.Price
		}
	}
	for _, x := range s.studies {
		open[x.Owner] += x.Held
	}
	for node, x := range b.backings {
		if _, there := s.nodes[node]; !there || x == (Backing{}) || (x.Bond > 0) != !x.Owner.IsZero() {
			return broken("node %s has an invalid bond", node)
		}
		bonds[x.Owner] += x.Bond
	}
	for _, p := range s.outside.pools {
		bonds[p.Account] += p.Bond
	}
	for who, x := range b.purses {
		if x.has[potOpen] != open[who] || x.has[potBonds] != bonds[who] {
			return broken("%s has %d in open tasks and %d in bonds, not %d and %d", who,
				x.has[potOpen], x.has[potBonds], open[who], bonds[who])
		}
	}
	for who, amount := range open {
		if _, there := b.purses[who]; !there && amount > 0 {
			return broken("%s has %d set aside, but no account", who, amount)
		}
	}
	return nil
}

func codeCharge(c *coder, x *Charge) {
	c.u64(&x.Price)
	if x.Price == 0 {
		return
	}
	c.fixed(x.Payer[:])
	c.u8((*uint8)(&x.PaidOn))
	c.fixed(x.Operator[:])
	list(c, &x.Against, ProofAttemptsCeiling*VerdictsMax, codeAddress)
}
