package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// Blob returns a committed blob. One that was revoked is not there.
func (v *View) Blob(d abi.Digest) (Blob, bool) {
	if b, ok := v.s.blobs[d]; ok && !b.revoked {
		return b.clone(), true
	}
	return Blob{}, false
}

// Holds reports whether a node is recorded as a holder of a blob. It does not copy the record,
// because a node calls it for every local blob to find those that it may delete.
func (v *View) Holds(node abi.Address, d abi.Digest) bool {
	b, ok := v.s.blobs[d]
	if !ok {
		return false
	}
	_, has := b.holder(node)
	return has
}

// BlobReferences counts the versions and tasks that refer to a blob; one that names it
// twice counts twice. A blob with references cannot be forgotten.
func (v *View) BlobReferences(d abi.Digest) uint32 { return v.s.refs[d].all }

// Blobs returns at most limit blobs with a digest greater than after, sorted by digest.
func (v *View) Blobs(after abi.Digest, limit int) []Blob {
	var list []Blob
	for d := range v.s.digests.after(after) {
		if len(list) >= limit {
			break
		}
		if b := v.s.blobs[d]; !b.revoked {
			list = append(list, b.clone())
		}
	}
	return list
}

// OwnedBytes returns the bytes of the blobs that an address has committed.
func (v *View) OwnedBytes(owner abi.Address) uint64 { return v.s.owned[owner] }

// CopiesWanted returns the replica count for a blob bound to regions: the policy's, capped at the
// number of eligible nodes. An empty list means any region.
func (v *View) CopiesWanted(regions []string) int { return v.s.copiesWanted(regions) }

// ScarceBlobs scans at most looked blobs after a digest. It returns the under-replicated ones and
// the cursor for the next call, which is zero at the end of the table. Blobs that are about to be
// forgotten are skipped. A blob without holders is lost, unless a node finds that it still has it.
func (v *View) ScarceBlobs(after abi.Digest, looked int) (list []Blob, next abi.Digest) {
	return v.scan(after, looked, func(b *Blob) bool {
		dying := b.ExpiresMS != 0 && b.ExpiresMS <= v.s.nowMS && v.s.refs[b.Digest].all == 0
		return !dying && len(b.Holders) < v.s.copiesWanted(b.Regions)
	})
}

func (v *View) scan(
	after abi.Digest, looked int, match func(*Blob) bool,
) (list []Blob, next abi.Digest) {
	for d := range v.s.digests.after(after) {
		if looked <= 0 {
			return list, next
		}
		looked--
		next = d
		if b := v.s.blobs[d]; !b.revoked && match(b) {
			list = append(list, b.clone())
		}
	}
	return list, abi.Digest{}
}

// BlobBytesLeft returns how many bytes of blobs an owner may still commit.
func (v *View) BlobBytesLeft(owner abi.Address) uint64 { return v.s.blobBytesLeft(owner) }

// MadeFor reports whether a blob is an output of a client's task, or belongs to the proof of a
// priced one. Such a proof is its node's, and two clients that share inputs and keys get the same
// outputs, which the first of them owns.
func (v *View) MadeFor(client abi.Address, b *Blob) bool {
	if !b.Kinds.Has(BlobCiphertext) && !b.Kinds.Has(BlobBundle) {
		return false
	}

	isOutput := func(o NamedBlob) bool { return o.Digest == b.Digest }
	for _, r := range slices.Backward(v.s.order) {
		t := v.s.tasks[r.id]
		if t.Client != client || t.State != TaskDone {
			continue
		}

		a := &t.Attestation
		ofProof := b.Kinds == 1<<BlobBundle && b.Owner == a.Lease.Node ||
			a.OfProof() && b.Digest == a.Bundle
		if t.Charge.Price > 0 && ofProof || slices.ContainsFunc(t.Outputs, isOutput) {
			return true
		}
	}
	return false
}
