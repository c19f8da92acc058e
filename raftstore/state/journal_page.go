package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// sealPage takes the oldest full page out of the state, once enough nodes have its blobs. It checks
// their digests against the receipts in the state.
func (c *call) sealPage(m *raftlogv1.SealPage) *Error {
	if err := c.needTrusted(); err != nil {
		return err
	}
	j := &c.network.journal
	number := uint64(len(j.roots))
	if m.GetPage() != number || len(j.open) < receipt.PageLength {
		return refuse(CodePageMismatch, "page", "the next page is %d, and it has %d of %d receipts",
			number, len(j.open), receipt.PageLength)
	}
	page := Page{EndedMS: c.network.rewinds.Date(j.sealed()+receipt.PageLength-1,
		j.open[receipt.PageLength-1].EndedMS)}
	var err *Error
	if page.Receipts, err = c.holdPage("receipts_digest", m.GetReceiptsDigest()); err != nil {
		return err
	}
	if page.Names, err = c.holdPage("names_digest", m.GetNamesDigest()); err != nil {
		return err
	}
	entries := j.open[:receipt.PageLength]
	receipts := abi.SumDigest(receipt.AppendPage(nil, number, entries))
	names := abi.SumDigest(receipt.AppendPageNames(nil, number, entries))
	if receipts != page.Receipts || names != page.Names {
		return refuse(CodePageMismatch, "", "page %d is %s with names %s", number, receipts, names)
	}
	j.roots = append(j.roots, c.tree.Seal())
	j.pages = append(j.pages, page)
	j.open = slices.Clone(j.open[receipt.PageLength:])
	c.refer(page.blobs(), 1)
	return nil
}

// holdPage returns the digest of a page's blob, which must have enough holders.
func (c *call) holdPage(field string, digest []byte) (abi.Digest, *Error) {
	d, err := parseDigest(field, digest)
	if err != nil {
		return d, err
	}
	if err := c.hold(field, d, BlobReceipts); err != nil {
		return d, err
	}
	b := c.blobs[d]
	if want := c.copiesWanted(b.Regions); len(b.Holders) < want {
		return d, refuse(CodeTooFewCopies, field, "%d nodes hold %s, but %d are required", len(b.Holders),
			d, want)
	}
	return d, nil
}

// eraseNames takes an address out of the receipts that the state has, and marks it until the sealed
// pages are without it, too.
func (c *call) eraseNames(m *raftlogv1.EraseNames) *Error {
	who, err := parseAddress("address", m.GetAddress())
	if err != nil {
		return err
	}
	j := &c.network.journal
	if before := m.GetDoneBefore(); before > 0 {
		if err := c.needTrusted(); err != nil {
			return err
		}
		if j.erased[who] == before {
			delete(j.erased, who)
		}
		return nil
	}
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	if err := c.needSigned(); err != nil { // names prove who was paid, and are gone for ever
		return err
	}
	if _, marked := j.erased[who]; !marked && len(j.erased) >= erasuresMax {
		return refuse(CodeAccountTableFull, "", "%d names are being erased: try again later",
			erasuresMax)
	}
	c.note("erase_names") // the audit log must not keep the address
	j.open = slices.Clone(j.open)
	for i, e := range j.open {
		if e.People.Has(who) {
			j.open[i] = &receipt.Entry{Receipt: e.Receipt, People: e.People.Erase(who)}
			c.resp.Count++
		}
	}
	if len(j.pages) > 0 {
		j.erased[who] = j.size
	}
	return nil
}

// replaceNames replaces a page's blob of names after an address in it was erased.
func (c *call) replaceNames(m *raftlogv1.ReplaceNames) *Error {
	if err := c.needTrusted(); err != nil {
		return err
	}
	j := &c.network.journal
	first := uint64(len(j.roots) - len(j.pages))
	if m.GetPage() < first || m.GetPage() >= uint64(len(j.roots)) {
		return refuse(CodePageMismatch, "page", "only the pages from %d to %d have names", first,
			len(j.roots))
	}
	old, err := parseDigest("old_digest", m.GetOldDigest())
	if err != nil {
		return err
	}
	i := m.GetPage() - first
	if j.pages[i].Names != old {
		return refuse(CodePageMismatch, "old_digest", "the names of page %d are %s", m.GetPage(),
			j.pages[i].Names)
	}
	next, err := c.holdPage("new_digest", m.GetNewDigest())
	if err != nil {
		return err
	}
	if next == old {
		c.resp.Existing = true
		return nil
	}
	j.pages = slices.Clone(j.pages)
	j.pages[i].Names = next
	c.refer([]abi.Digest{next}, 1)
	c.dropPage([]abi.Digest{old})
	return nil
}
