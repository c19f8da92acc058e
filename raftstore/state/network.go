package state

import (
	"maps"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

const (
	// snapshotNetwork is the first snapshot version with receipts, units and licences.
	snapshotNetwork = snapshotClustered + level.Network
)

// network holds the state that [level.Network] adds.
type network struct {
	terms    ledger.Terms
	journal  journal
	books    books
	licences map[abi.BrainID]Licence
	// prices holds the price of each Brain's run, in micro-units. Free Brains have no entry.
	prices map[abi.BrainID]uint64
	// restoredMS is the log time at which a backup was last restored, or log time was last set back;
	// 0 for never.
	restoredMS int64
	rewinds    Rewinds
}

func newNetwork() network {
	return network{
		journal: newJournal(), books: newBooks(),
		licences: map[abi.BrainID]Licence{}, prices: map[abi.BrainID]uint64{},
	}
}

// clone returns a snapshot that later entries do not change.
func (n *network) clone() network {
	return network{
		n.terms, n.journal.clone(), n.books.clone(), maps.Clone(n.licences), maps.Clone(n.prices),
		n.restoredMS, n.rewinds,
	}
}

func (n *network) code(c *coder) {
	if c.version < snapshotNetwork {
		return
	}
	codeTerms(c, &n.terms)
	n.journal.code(c)
	n.books.code(c)
	codeTable(c, "licences", &n.licences, abi.BrainsMax, codeLicence, compareBrainIDs)
	codeTable(c, "prices", &n.prices, abi.BrainsMax, codePrice, compareBrainIDs)
	n.codeRewinds(c)
}

// checkNetwork returns ErrSnapshot if an invariant about receipts, units or licences does not hold.
func (s *State) checkNetwork() error {
	if err := s.checkJournal(); err != nil {
		return err
	}
	if err := s.checkBooks(); err != nil {
		return err
	}
	if err := s.checkLicences(); err != nil {
		return err
	}
	return s.checkPrices()
}

func codeTerms(c *coder, t *ledger.Terms) {
	c.u8((*uint8)(&t.PaidOn))
	c.u32(&t.Miner)
	c.u32(&t.Validators)
	c.u32(&t.Owner)
	c.u32(&t.Fund)
	c.u32(&t.BondPrices)
	c.boolean(&t.Licences)
	c.boolean(&t.Transfers)
}
