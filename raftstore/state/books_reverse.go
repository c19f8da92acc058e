package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

const (
	// reversedBit marks the number of a reversed issue in books.corrected. It puts the entry above
	// every receipt number, so that the end of a day never drops it.
	reversedBit = 1 << 63
	// reversalsMax bounds the reversed issues, and leaves the rest of books.corrected to payments.
	reversalsMax = CorrectionsMax / 2
)

// reverseIssue takes issued units back from the free units of their recipient. An issue of any age
// can be reversed, once, in full or in part.
func (c *call) reverseIssue(m *raftlogv1.CorrectUnits) *Error {
	issue, err := c.provenIssue(m.GetReceipt(), m.GetReversal())
	if err != nil {
		return err
	}
	from, takings := issue.People.Payee, m.GetTakings()
	if len(m.GetTo()) > 0 || len(takings) != 1 || string(takings[0].GetFrom()) != string(from[:]) ||
		takings[0].GetAmount() > issue.Amount {
		return refuse(CodeInvalidArgument, "takings",
			"receipt %d allows taking at most %s units from %s, and giving them to no account",
			m.GetReceipt(), typed.Amount(issue.Amount), from)
	}
	amount, toFund := takings[0].GetAmount(), m.GetReversal().GetToFund()
	if err := c.checkTransfer(amount, m.GetNote()); err != nil {
		return err
	}
	b, free := &c.network.books, place{potFree, from}
	first, _ := slices.BinarySearch(b.corrected, reversedBit)
	i, done := slices.BinarySearch(b.corrected, reversedBit|m.GetReceipt())
	switch {
	case done:
		return refuse(CodeNotHeld, "receipt", causeReversed)
	case len(b.corrected)-first >= reversalsMax || len(b.corrected) >= CorrectionsMax:
		return refuse(CodeNotHeld, "receipt", "the cluster cannot record more corrections")
	case b.has(free) < amount:
		return c.tooFew(from, amount)
	}
	r := c.correction(m.GetReceipt(), amount)
	if toFund {
		b.move(amount, free, place{pot: potFund})
		r.ToFund = amount
	} else {
		b.add(free, -amount)
		b.issued -= amount
	}
	b.corrected = slices.Insert(slices.Clone(b.corrected), i, reversedBit|m.GetReceipt())
	c.note("reverse_issue", "receipt", m.GetReceipt(), "from", from, "amount", typed.Amount(amount),
		"to_fund", toFund, "note", m.GetNote())
	c.book(r, receipt.Names{Payer: from, Note: m.GetNote()})
	return nil
}

// provenIssue returns the receipt in m, if it records an issue and has that number in the tree.
func (c *call) provenIssue(number uint64, m *raftlogv1.Reversal) (*receipt.Entry, *Error) {
	path := make([]abi.Digest, 0, len(m.GetPath()))
	for _, hash := range m.GetPath() {
		d, err := abi.DigestFromBytes(hash)
		if err != nil {
			return nil, refuse(CodeInvalidArgument, "reversal", "invalid hash of %d bytes", len(hash))
		}
		path = append(path, d)
	}
	if c.tree.Check(number, m.GetTreeSize(), m.GetReceipt(), path) != nil {
		return nil, refuse(CodeInvalidArgument, "reversal", causeStaleProof)
	}
	r, err := receipt.Parse(m.GetReceipt())
	if err != nil || r.Kind != receipt.Issue {
		return nil, refuse(CodeInvalidArgument, "receipt", "receipt %d is not an issue of units", number)
	}
	people, err := receipt.ParseNames(m.GetNames())
	if err != nil || people.Digest() != r.Names {
		return nil, refuse(CodeInvalidArgument, "reversal", "the names do not match receipt %d", number)
	}
	return &receipt.Entry{Receipt: r, People: people}, nil
}

// correction returns the receipt for taking back an amount that the numbered receipt had booked.
func (c *call) correction(number, amount uint64) receipt.Receipt {
	r := receipt.Receipt{Kind: receipt.Correction, Amount: amount}
	if c.level >= level.Reversals {
		r.Work = number + 1
	}
	return r
}
