package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

const (
	// ReceiptDaysMS is how long the receipts of a page are kept; its root is kept forever.
	ReceiptDaysMS = 400 * 24 * 60 * 60 * 1000
	// ReceiptsOpenMax is how many receipts may wait for their pages before tasks and sends are
	// refused.
	ReceiptsOpenMax = 16 * receipt.PageLength
	// pagesMax bounds the sealed pages.
	pagesMax = receipt.SizeMax / receipt.PageLength
	// erasuresMax bounds the names that are being taken out of sealed pages.
	erasuresMax = 4096
)

// journal is the append-only log of receipts.
type journal struct {
	// size is the number of receipts ever written.
	size uint64
	// roots are those of the sealed pages, pages the newest of these that have blobs still.
	roots []abi.Digest
	pages []Page
	// open are the receipts after the sealed pages.
	open []*receipt.Entry
	// erased maps each address to be erased from sealed pages to the number of receipts at the time
	// of the request.
	erased map[abi.Address]uint64
	// budgets are by client and account.
	budgets map[abi.Address]Budget
}

// Page is a sealed page of receipts whose blobs are still stored.
type Page struct {
	// Receipts and Names are the digests of its blobs.
	Receipts, Names abi.Digest
	// EndedMS is the log time of its last receipt.
	EndedMS int64
}

func (p *Page) blobs() []abi.Digest { return []abi.Digest{p.Receipts, p.Names} }

func newJournal() journal {
	return journal{erased: map[abi.Address]uint64{}, budgets: map[abi.Address]Budget{}}
}

// clone returns a snapshot that later entries do not change: lists only grow at their end, or are
// made anew.
func (j *journal) clone() journal {
	c := *j
	c.erased, c.budgets = maps.Clone(j.erased), maps.Clone(j.budgets)
	return c
}

// sealed is how many receipts the sealed pages have.
func (j *journal) sealed() uint64 { return uint64(len(j.roots)) * receipt.PageLength }

func (j *journal) code(c *coder) {
	list(c, &j.roots, pagesMax, func(c *coder, d *abi.Digest) { c.fixed(d[:]) })
	list(c, &j.pages, pagesMax, func(c *coder, p *Page) {
		c.fixed(p.Receipts[:])
		c.fixed(p.Names[:])
		c.time(&p.EndedMS)
	})
	list(c, &j.open, pagesMax, pointer(codeEntry))
	if c.reading {
		j.size = j.sealed() + uint64(len(j.open))
	}
	codeTable(c, "erased names", &j.erased, erasuresMax, func(c *coder, a *abi.Address, n *uint64) {
		c.fixed(a[:])
		c.u64(n)
	}, compareAddresses)
	codeTable(c, "budgets", &j.budgets, BudgetsMax, codeBudget, compareAddresses)
}

func codeEntry(c *coder, e *receipt.Entry) {
	leaf := make([]byte, receipt.Bytes)
	names := ""
	if !c.reading {
		leaf, names = e.Append(leaf[:0]), string(e.People.Append(nil))
	}
	c.fixed(leaf)
	c.str(&names, receipt.NamesBytesMax)
	if !c.reading || c.err != nil {
		return
	}
	var err error
	if e.Receipt, err = receipt.Parse(leaf); err == nil {
		e.People, err = receipt.ParseNames([]byte(names))
	}
	if err != nil {
		c.failf("%w", err)
	}
	if e.Kind == receipt.Calls && c.version < snapshotVouchers {
		c.failf("a receipt of calls is newer than the state")
	}
	if e.Kind == receipt.Forfeit && c.version < snapshotPools {
		c.failf("a receipt of a forfeit is newer than the state")
	}
	if e.Kind >= receipt.Contribution && c.version < snapshotStudies {
		c.failf("a receipt of a study is newer than the state")
	}
}

func (s *State) checkJournal() error {
	j := &s.network.journal
	if j.size != j.sealed()+uint64(len(j.open)) || len(j.pages) > len(j.roots) {
		return broken("there are %d receipts, %d of them open, in %d pages", j.size, len(j.open),
			len(j.roots))
	}
	for i := range j.pages {
		for _, d := range j.pages[i].blobs() {
			if _, ok := s.blobs[d]; !ok {
				return broken("a page of receipts is missing blob %s", d)
			}
		}
	}
	for who, before := range j.erased {
		if who.IsZero() || before > j.size {
			return broken("%s is erased from receipts that do not exist", who)
		}
	}
	return s.checkBudgets()
}

// tree computes the hashes of the tree.
func (j *journal) tree() *receipt.Tree {
	t := &receipt.Tree{}
	for _, root := range j.roots {
		t.AddSealed(root)
	}
	leaf := make([]byte, 0, receipt.Bytes)
	for _, e := range j.open {
		t.Add(e.Append(leaf))
	}
	return t
}

// rebuildReceipts recomputes the receipt tree and the pages' blob references.
func (s *State) rebuildReceipts() {
	s.tree = s.network.journal.tree()
	for i := range s.network.journal.pages {
		s.refer(s.network.journal.pages[i].blobs(), 1)
	}
}

// enter appends a receipt with its people and returns its number. The salt of the names is set
// here. A note that a receipt cannot have is left out.
func (c *call) enter(r receipt.Receipt, people receipt.Names) uint64 {
	return c.appendReceipt(r, people, c.cmd.key.nonce())
}

// appendReceipt appends a receipt. The receipt does not reveal the secret.
func (s *State) appendReceipt(r receipt.Receipt, people receipt.Names, secret []byte) uint64 {
	j := &s.network.journal
	number := j.size
	if !receipt.ValidNote(people.Note) {
		people.Note = ""
	}
	people.Salt = receipt.Salt(secret, number)
	r.EndedMS, r.Names = s.nowMS, people.Digest()
	e := &receipt.Entry{Receipt: r, People: people}
	j.open = append(j.open, e)
	j.size++
	s.tree.Add(e.Append(make([]byte, 0, receipt.Bytes)))
	return number
}

// receiptsWait refuses a command that would add a receipt while the full pages cannot leave the
// state.
func (s *State) receiptsWait() *Error {
	return refuse(CodeReceiptsWait, "",
		"%d receipts are waiting for nodes to store their pages as blobs", len(s.network.journal.open))
}

// enterTask appends the receipt of a task that is closed.
func (c *call) enterTask(t *Task, p payment) {
	if p.amount == 0 && p.refund == 0 && !t.Booking.Payer.IsZero() {
		p.from = t.Booking.Payer
	}
	c.settleBooking(t)
	a, answered := &t.Attestation, int64(0)
	if t.State == TaskDone {
		answered = t.EndedMS
	}
	c.enter(receipt.Receipt{
		Kind: receipt.Task, Refund: p.refund, Done: t.State == TaskDone, AnsweredMS: answered,
		Proven: a.State == AttestSettled && !a.ByRerun, Brain: t.Brain, AskedMS: t.SubmittedMS,
		Task: t.ID, Module: t.Module, Statement: a.Statement, Node: t.credited(),
		Work: t.work(), Amount: p.amount, ToMiner: p.miner, ToValidators: p.validators,
		ToOwner: p.owner, ToFund: p.fund,
	}, receipt.Names{Client: t.Client, Payer: p.from, Payee: p.payee, Owner: p.ownedBy})
}

// Restored marks s as a backup that replaces the state from at time atMS. Log time does not go
// back, because an earlier leader's clock may have been ahead. A receipt that names the replaced
// tree is appended to the backup's tree, which makes the restore publicly visible.
func (s *State) Restored(atMS int64, from *Frozen) {
	if s.level < level.Network {
		return
	}
	s.nowMS = max(s.nowMS, atMS, from.nowMS)
	s.network.restoredMS = s.nowMS
	s.useAllLicences()
	s.keepRewinds(from)
	s.excuseAssignments(shift{s.nowMS, s.nowMS})
	s.requests.forget(s.nowMS)
	before := &from.network.journal
	root, err := before.tree().Root(before.size)
	if err != nil {
		return // it has every hash that this needs
	}
	s.appendReceipt(receipt.Receipt{
		Kind: receipt.Restore, Statement: root, Work: before.size,
	}, receipt.Names{}, nil)
}

// endPages drops the blobs of expired pages.
func (c *call) endPages() {
	j := &c.network.journal
	for len(j.pages) > 0 && j.pages[0].EndedMS < c.nowMS-ReceiptDaysMS {
		old := j.pages[0]
		j.pages = slices.Clone(j.pages[1:])
		c.dropPage(old.blobs())
	}
}

// dropPage drops blobs of a page that nothing else refers to.
func (c *call) dropPage(blobs []abi.Digest) {
	c.refer(blobs, -1)
	for _, d := range blobs {
		if b, ok := c.blobs[d]; ok && c.refs[d].all == 0 {
			c.dropBlob(b)
		}
	}
}
