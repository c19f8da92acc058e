package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

// Receipts are where the receipts of a cluster are.
type Receipts struct {
	// Size counts all that there ever were. The first Sealed of them are in pages.
	Size, Sealed uint64
	// Pages are the newest sealed pages, those whose blobs are kept; the number of the first is
	// FirstPage. The caller must not change them.
	Pages     []Page
	FirstPage uint64
	// Erased are the names that are not to be shown of receipts with lower numbers, although pages
	// may have them still.
	Erased map[abi.Address]uint64
}

// Receipts returns where the receipts are.
func (v *View) Receipts() Receipts {
	j := &v.s.network.journal
	return Receipts{
		Size: j.size, Sealed: j.sealed(), Pages: slices.Clip(j.pages),
		FirstPage: uint64(len(j.roots) - len(j.pages)), Erased: maps.Clone(j.erased),
	}
}

// PageRoots returns the roots of all sealed pages. The caller must not change them.
func (v *View) PageRoots() []abi.Digest { return slices.Clip(v.s.network.journal.roots) }

// OpenReceipts returns the receipts that are in no sealed page, the first of which has the number
// [Receipts.Sealed]. The caller must not change them.
func (v *View) OpenReceipts() []*receipt.Entry { return slices.Clip(v.s.network.journal.open) }

// ReceiptRoot returns the root that the tree had at a size after the last sealed page.
func (v *View) ReceiptRoot(size uint64) (abi.Digest, error) { return v.s.tree.Root(size) }

// ProveReceipt returns the hashes from a receipt to the root of a tree of a size; page has those of
// its page if that is sealed.
func (v *View) ProveReceipt(number, size uint64, page *receipt.Leaves) ([]abi.Digest, error) {
	return v.s.tree.Prove(number, size, page)
}

// ProveReceipts returns what proves that the tree of a size continues an earlier one; page has the
// hashes of the page in which that ends, if it is sealed.
func (v *View) ProveReceipts(earlier, size uint64, page *receipt.Leaves) ([]abi.Digest, error) {
	return v.s.tree.ProveGrowth(earlier, size, page)
}

// Budget returns the budget of an address in a month of log time, with what is booked by now.
func (v *View) Budget(who abi.Address) (Budget, bool) {
	b, ok := v.s.network.journal.budgets[who]
	return b.at(v.s.nowMS), ok
}

// Budgets returns the addresses that have a budget, sorted.
func (v *View) Budgets() []abi.Address {
	list := make([]abi.Address, 0, len(v.s.network.journal.budgets))
	for who := range v.s.network.journal.budgets {
		list = append(list, who)
	}
	slices.SortFunc(list, compareAddresses)
	return list
}
