package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// setNetwork changes the rules for units. Open tasks keep the payment condition under which they
// were submitted, but use the shares in force when they end.
func (c *call) setNetwork(m *raftlogv1.SetNetwork) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	if err := c.needSignedAlways(); err != nil {
		return err
	}
	terms, err := parseTerms(m.GetTerms())
	if err != nil {
		return err
	}
	if err := c.mayUse(terms); err != nil {
		return err
	}
	if terms == c.network.terms {
		c.resp.Existing = true
		return nil
	}
	c.note("set_network", "terms", terms.PresetName(), "paid_on", terms.PaidOn,
		"miner_share", terms.Miner, "validator_share", terms.Validators, "owner_share", terms.Owner,
		"fund_share", terms.Fund, "bond_prices", terms.BondPrices, "licences", terms.Licences,
		"transfers", terms.Transfers)
	c.network.terms = terms
	c.useLicences(terms.Licences)
	c.emit(Event{Kind: EventAccess})
	return nil
}

// bondPricesMax bounds how many prices a bond may have to cover.
const bondPricesMax = 1000

func parseTerms(m *raftlogv1.Terms) (ledger.Terms, *Error) {
	t := ledger.Terms{
		PaidOn: ledger.PaidOn(m.GetPaidOn()), Miner: m.GetMinerShare(),
		Validators: m.GetValidatorShare(), Owner: m.GetOwnerShare(), Fund: m.GetFundShare(),
		BondPrices: m.GetBondPrices(), Licences: m.GetLicences(), Transfers: m.GetTransfers(),
	}
	if m.GetPaidOn() < 0 || m.GetPaidOn() > raftlogv1.PaidOn_PAID_ON_PROOF {
		return t, refuse(CodeInvalidArgument, "terms.paid_on", "%d is unknown", m.GetPaidOn())
	}
	sum, want := uint64(0), uint64(100)
	for _, share := range t.Shares() {
		sum += uint64(share)
	}
	if t.PaidOn == ledger.PaidOnNothing {
		want = 0
	}
	if sum != want {
		return t, refuse(CodeInvalidArgument, "terms", "the shares of a price add up to %d, not to %d",
			sum, want)
	}
	if t.BondPrices > bondPricesMax || (t.BondPrices > 0 && t.PaidOn == ledger.PaidOnNothing) {
		return t, refuse(CodeInvalidArgument, "terms.bond_prices",
			"a bond of %d prices; the limit is %d, or 0 if nothing has a price", t.BondPrices, bondPricesMax)
	}
	return t, nil
}

// mayUse refuses terms that would leave existing units inaccessible to their owners.
func (c *call) mayUse(t ledger.Terms) *Error {
	b := &c.network.books
	owned := uint64(0)
	for _, n := range b.pots[:ownPots] {
		owned += n
	}
	switch held := c.heldForStudies(); {
	case !t.Transfers && held > 0:
		return refuse(CodeInvalidArgument, "terms.transfers",
			causeStudiesHold+" of %s units, which contributors could not collect", typed.Amount(held))
	case t.Free() && owned+b.pots[potValidators] > 0:
		return refuse(CodeInvalidArgument, "terms",
			causeUnitsOwned+", but accounts hold %s", typed.Amount(owned+b.pots[potValidators]))
	case t.PaidOn == ledger.PaidOnNothing && b.pots[potOpen] > held:
		return refuse(CodeInvalidArgument, "terms.paid_on", causePricedTasks)
	case !t.Licences && b.pots[potLocked] > 0:
		return refuse(CodeInvalidArgument, "terms.licences",
			causeStaked+" with %s units, which other terms could not return",
			typed.Amount(b.pots[potLocked]))
	}
	return nil
}

// issueUnits makes units, or pays them from the fund.
func (c *call) issueUnits(m *raftlogv1.IssueUnits) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	if err := c.needSignedAlways(); err != nil {
		return err
	}
	to, err := parseAddress("to", m.GetTo())
	if err != nil {
		return err
	}
	if err := c.checkTransfer(m.GetAmount(), m.GetNote()); err != nil {
		return err
	}
	b := &c.network.books
	switch {
	case !b.hasRoom(to, PursesMax):
		return refuse(CodePurseTableFull, "to", "%d accounts have units", len(b.purses))
	case m.GetFromFund():
		if !b.move(m.GetAmount(), place{pot: potFund}, place{potFree, to}) {
			return refuse(CodeTooFewUnits, "amount", causeFund+": it has %s units",
				typed.Amount(b.pots[potFund]))
		}
	case m.GetAmount() > UnitsMax-b.issued:
		return refuse(CodeInvalidArgument, "amount", causeSupply+": %s of %s units are issued",
			typed.Amount(b.issued), typed.Amount(UnitsMax))
	default:
		b.issued += m.GetAmount()
		b.add(place{potFree, to}, m.GetAmount())
	}
	c.note("issue_units", "to", to, "amount", typed.Amount(m.GetAmount()), "from_fund",
		m.GetFromFund(), "note", m.GetNote())
	c.book(receipt.Receipt{Kind: receipt.Issue, Amount: m.GetAmount()},
		receipt.Names{Payee: to, Note: m.GetNote()})
	return nil
}

// checkTransfer refuses an amount or a note that no transfer can have.
func (c *call) checkTransfer(amount uint64, note string) *Error {
	switch {
	case c.network.terms.Free():
		return refuse(CodeNoUnits, "", "this cluster has no units")
	case amount == 0:
		return refuse(CodeInvalidArgument, "amount", "the amount is zero")
	case !receipt.ValidNote(note):
		return refuse(CodeInvalidArgument, "note", "the note must be text of at most %d bytes",
			receipt.NoteBytesMax)
	}
	return nil
}

// book writes the receipt of a command that moves units, and answers with its number.
func (c *call) book(r receipt.Receipt, people receipt.Names) {
	c.resp.Fence = Index(c.enter(r, people) + 1)
}

// correctUnits undoes a payment that is still held, or an issue.
func (c *call) correctUnits(m *raftlogv1.CorrectUnits) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	if err := c.needSignedAlways(); err != nil {
		return err
	}
	if m.GetReversal() != nil {
		return c.reverseIssue(m)
	}
	to, err := parseAddress("to", m.GetTo())
	if err != nil {
		return err
	}
	b := &c.network.books
	i, done := slices.BinarySearch(b.corrected, m.GetReceipt())
	switch {
	case done:
		return refuse(CodeNotHeld, "receipt", causeCorrectedOnce)
	case m.GetReceipt() < b.firstBefore || m.GetReceipt() >= c.network.journal.size:
		return refuse(CodeNotHeld, "receipt", "receipt %d is not from today or yesterday",
			m.GetReceipt())
	case len(b.corrected) >= CorrectionsMax:
		return refuse(CodeNotHeld, "receipt",
			"the cluster cannot record more than %d corrections", CorrectionsMax)
	case !b.hasRoom(to, PursesMax):
		return refuse(CodePurseTableFull, "to", "%d accounts have units", len(b.purses))
	}
	takings, err := c.parseTakings(m)
	if err != nil {
		return err
	}
	for _, x := range takings {
		b.take(x, to)
		c.book(c.correction(m.GetReceipt(), x.amount),
			receipt.Names{Payer: x.from.who, Payee: to, Note: m.GetNote()})
	}
	b.corrected = slices.Insert(slices.Clone(b.corrected), i, m.GetReceipt())
	c.note("correct_units", "receipt", m.GetReceipt(), "to", to, "note", m.GetNote())
	return nil
}

// taking is a part of a correction.
type taking struct {
	from   place
	amount uint64
}

// take moves one account's earnings to the free balance of another.
func (b *books) take(x taking, to abi.Address) {
	p := b.purses[x.from.who]
	p.earned -= min(p.earned, x.amount) // the pay of a study may not count as earned
	b.put(x.from.who, p)
	b.move(x.amount, x.from, place{potFree, to})
}

// parseTakings reads the amount to take from each account's earnings on the day of the receipt.
func (c *call) parseTakings(m *raftlogv1.CorrectUnits) ([]taking, *Error) {
	if n := len(m.GetTakings()); n == 0 || n > TakingsMax {
		return nil, refuse(CodeInvalidArgument, "takings", "%d entries, expected 1 to %d", n,
			TakingsMax)
	}
	day := potBefore
	if m.GetReceipt() >= c.network.books.firstToday {
		day = potToday
	}
	var takings []taking
	for i, x := range m.GetTakings() {
		from, err := parseAddress("takings.from", x.GetFrom())
		if err != nil {
			return nil, err
		}
		if i > 0 && compareAddresses(takings[i-1].from.who, from) >= 0 {
			return nil, refuse(CodeInvalidArgument, "takings", "the list is not sorted or has duplicates")
		}
		if err := c.checkTransfer(x.GetAmount(), m.GetNote()); err != nil {
			return nil, err
		}
		next := taking{place{day, from}, x.GetAmount()}
		if held := c.network.books.has(next.from); held < next.amount {
			return nil, refuse(CodeNotHeld, "takings",
				"%s units of %s are held from that day, not %s", typed.Amount(held), from,
				typed.Amount(next.amount))
		}
		takings = append(takings, next)
	}
	return takings, nil
}
