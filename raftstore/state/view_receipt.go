package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

// Receipts describes how a cluster's receipts are stored.
type Receipts struct {
	// Size is the number of receipts ever written. The first Sealed of them are in pages.
	Size, Sealed uint64
	// Pages are the newest sealed pages, those whose blobs are kept; the number of the first is
	// FirstPage. The caller must not change them.
	Pages     []Page
	FirstPage uint64
	// Erased maps each erased address to the receipt number below which it must be hidden, although
	// pages may still contain it.
	Erased map[abi.Address]uint64
}

// Receipts returns the size and the pages of the receipt log.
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

// ProveReceipt returns the inclusion proof of a receipt in the tree of the given size. If the
// receipt's page is sealed, page must hold its hashes.
func (v *View) ProveReceipt(number, size uint64, page *receipt.Leaves) ([]abi.Digest, error) {
	return v.s.tree.Prove(number, size, page)
}

// ProveReceipts returns the consistency proof between the trees of sizes earlier and size. If the
// earlier tree ends in a sealed page, page must hold its hashes.
func (v *View) ProveReceipts(earlier, size uint64, page *receipt.Leaves) ([]abi.Digest, error) {
	return v.s.tree.ProveGrowth(earlier, size, page)
}

// Budget returns the budget of an address with its usage in the current month of log time.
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
