package state

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// snapshotVouchers is the first snapshot version with receipts of calls.
const snapshotVouchers = snapshotClustered + level.Vouchers

// redeem books the calls of a session. Its request is the session, so [State.Apply] has already
// refused a voucher that is expired or booked. The work is done by now, so a payer who cannot cover
// it is no reason for a refusal.
func (c *call) redeem(m *raftlogv1.Redeem) *Error {
	client, v, err := parseVoucher(m, c.signer)
	if err != nil {
		return err
	}
	if _, member := c.nodes[c.signer]; !member {
		return refuse(CodeUnknownNode, "signer", "%s is not a member", c.signer)
	}
	signed := &command{key: newRequestKey(client, c.cmd.key.nonce()), expiryMS: c.cmd.expiryMS}
	if err := verifySigned(c.clusterID, signed, v, m.GetSignature(), typed.NonceBytes); err != nil {
		return err
	}
	if err := c.checkRestored(c.cmd.expiryMS, actPauseMS); err != nil {
		return err
	}
	id, work := abi.BrainID(v.Brain), order.Prorate(v.Work, m.GetUsed(), v.Count)
	account := c.bookCalls(client, work)
	p := payment{from: account}
	if full := c.fullPrice(v); full > 0 {
		p = c.payCalls(client, v, full/v.Count, order.Prorate(full, m.GetUsed(), v.Count))
	}
	c.useLicence(id)
	c.resp.Brain = id
	c.book(receipt.Receipt{
		Kind: receipt.Calls, Refund: p.refund, Brain: id, Module: v.Subject, Node: c.signer, Work: work,
		Amount: p.amount, ToMiner: p.miner, ToOwner: p.owner, ToFund: p.fund,
	}, receipt.Names{Client: client, Payer: p.from, Payee: p.payee, Owner: p.ownedBy})
	return nil
}

// parseVoucher returns the client and the typed data of a voucher that is addressed to node.
func parseVoucher(m *raftlogv1.Redeem, node abi.Address) (abi.Address, *typed.Voucher, *Error) {
	v := &typed.Voucher{
		Node: node, Brain: uint64(m.GetBrain()), Count: m.GetCount(), Work: m.GetWork(),
		Amount: typed.Amount(m.GetAmount()),
	}
	client, err := parseAddress("client", m.GetClient())
	if err != nil {
		return client, nil, err
	}
	if v.Payer, err = parseAddress("payer", m.GetPayer()); err != nil {
		return client, nil, err
	}
	if v.Subject, err = parseDigest("subject_digest", m.GetSubjectDigest()); err != nil {
		return client, nil, err
	}
	switch {
	case v.Brain == 0 || v.Brain > abi.BrainsMax:
		err = refuse(CodeUnknownBrain, "brain", "%d is not a valid slot", v.Brain)
	case v.Count == 0 || v.Count > order.CountMax:
		err = refuse(CodeInvalidArgument, "count", "%d is outside 1 to %d", v.Count,
			uint64(order.CountMax))
	case m.GetUsed() == 0 || m.GetUsed() > v.Count*order.Unit:
		err = refuse(CodeInvalidArgument, "used", "the work is zero or more than %d units", v.Count)
	case v.Work >= workMax:
		err = refuse(CodeInvalidArgument, "work", "%d exceeds the limit of a month", v.Work)
	}
	return client, v, err
}

// fullPrice returns the price of all units of a voucher: the signed amount or the current price,
// whichever is less. Units cost nothing if the slot has since gone to another Brain or seal.
func (s *State) fullPrice(v *typed.Voucher) uint64 {
	id := abi.BrainID(v.Brain)
	if x, sealed := s.sealAt(id); sealed {
		if x.voucherSubject() != v.Subject {
			return 0
		}
	} else if b, ok := s.brains[id]; !ok || b.version(v.Subject) < 0 {
		return 0
	}
	current, ok := order.Times(v.Count, s.priceOf(id))
	if !ok {
		current = UnitsMax
	}
	return min(current, uint64(v.Amount))
}

// bookCalls adds work to the monthly budget of a client, and returns the budget's account.
func (c *call) bookCalls(client abi.Address, work uint64) abi.Address {
	account := c.budgetAccount(client)
	if b, ok := c.network.journal.budgets[account]; ok {
		b = b.at(c.nowMS)
		b.Used = min(b.Used+work, workMax-1)
		c.network.journal.budgets[account] = b
	}
	return account
}

// budgetAccount returns the account whose monthly budget counts the work of a client.
func (s *State) budgetAccount(client abi.Address) abi.Address {
	own := s.network.journal.budgets[client]
	return own.payer(client)
}

// payCalls shares as much of the amount due as the payer's free units and the client's allowance
// cover. price is that of one unit of work.
func (c *call) payCalls(client abi.Address, v *typed.Voucher, price, due uint64) payment {
	b := &c.network.books
	from := place{potFree, v.Payer}
	p := payment{amount: min(due, b.has(from)), from: v.Payer}
	if v.Payer != client {
		left, err := c.allowanceLeft(v.Payer, client, price)
		if p.amount = min(p.amount, left); err != nil {
			p.from = client // an account that has not agreed to pay stays out of the receipt
		} else {
			i, _ := findAllowance(b.allowances[v.Payer], client)
			month := ledger.Month(c.nowMS)
			b.setUsed(v.Payer, i, month, b.allowances[v.Payer][i].usedIn(month)+p.amount)
		}
	}
	if p.amount < due {
		p.refund = receipt.NotCovered
	}
	if p.amount > 0 {
		p.payee = c.operatorOf(c.signer)
		_, p.ownedBy, _ = c.occupant(abi.BrainID(v.Brain))
		// Validators have no part in these calls, so their share goes to the fund.
		terms := c.network.terms
		terms.Validators, terms.Fund = 0, terms.Fund+terms.Validators
		b.share(&p, terms, from)
	}
	return p
}

// allowanceLeft returns how much a spender may still spend of a payer's account in this month, on
// units of work with the given price.
func (s *State) allowanceLeft(payer, spender abi.Address, price uint64) (uint64, *Error) {
	list := s.network.books.allowances[payer]
	i, known := findAllowance(list, spender)
	if !known {
		return 0, refuse(CodeAllowanceSpent, "payer", "%s has no allowance from %s", spender, payer)
	}
	a := &list[i]
	switch {
	case a.Until <= uint64(s.nowMS/ledger.SecondMS):
		return 0, refuse(CodeAllowanceSpent, "payer", "the allowance of %s has expired", spender)
	case price > a.MaxPrice:
		return 0, refuse(CodeAllowanceSpent, "payer",
			"a unit of work costs %s, but the allowance permits %s", typed.Amount(price),
			typed.Amount(a.MaxPrice))
	}
	return a.Monthly - min(a.Monthly, a.usedIn(ledger.Month(s.nowMS))), nil
}
