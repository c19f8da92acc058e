package state

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// commitBlob records a durable blob. The same content again keeps its first owner and its
// regions; it gains the kind, the holders and the later of the two expiries.
func (c *call) commitBlob(m *raftlogv1.CommitBlob) *Error {
	blob, err := c.parseBlob(m)
	if err != nil {
		return err
	}
	if len(blob.Holders) == 0 && (c.alone() || len(c.nodes) == 1) {
		blob.Holders = c.everyNode(blob.Regions)
	}
	old, ok := c.blobs[blob.Digest]
	if ok {
		if err := c.commitAgain(old, &blob); err != nil || !old.revoked {
			return err
		}
	}
	if !ok && len(c.blobs) >= c.share(c.signer, BlobsMax) {
		return refuse(CodeBlobTableFull, "", "%d blobs are committed", len(c.blobs))
	}
	if len(blob.Holders) == 0 && len(c.nodes) > 0 {
		if len(c.nodes) == 1 {
			return refuse(CodeWrongRegion, "regions", "the node is not in the regions %q", blob.Regions)
		}
		return refuse(CodeInvalidArgument, "holders", "no node holds the blob")
	}
	if left := c.blobBytesLeft(blob.Owner); blob.SizeBytes > left && !c.owesProof(&blob) {
		return refuse(CodeBlobQuota, "size_bytes",
			"the blob has %d bytes, but %s has %d left of a quota of %d",
			blob.SizeBytes, blob.Owner, left, c.policy.BlobBytesPerOwnerMax)
	}
	blob.CommittedMS = c.nowMS
	c.blobs[blob.Digest] = &blob
	if !ok {
		c.digests.add(blob.Digest)
	}
	c.own(&blob, 1)
	c.emit(Event{Kind: EventBlob, Blob: blob.Digest})
	return nil
}

// commitAgain merges a commit into the record of a blob. For a revoked blob it only checks the
// commit against the old record; the commit inherits the regions and then counts as the first.
//
// A blob's regions are never widened. Nor are they narrowed: copies may exist outside the new
// regions, and tasks without regions may have used the blob there.
func (c *call) commitAgain(old, blob *Blob) *Error {
	if old.SizeBytes != blob.SizeBytes {
		return refuse(CodeBlobConflict, "size_bytes", "%s has %d bytes, not %d", old.Digest,
			old.SizeBytes, blob.SizeBytes)
	}
	if !within(old.Regions, blob.Regions) {
		return refuse(CodeRegionConflict, "regions", "%s was committed for %q, not for %q",
			old.Digest, old.Regions, blob.Regions)
	}
	blob.Regions = old.Regions
	for _, who := range blob.Holders {
		if err := c.mayHold("holders", who, old.Regions); err != nil {
			return err
		}
	}
	if old.revoked {
		return nil
	}
	next := *old
	next.Kinds |= blob.Kinds
	if next.ExpiresMS != 0 && (blob.ExpiresMS == 0 || blob.ExpiresMS > next.ExpiresMS) {
		next.ExpiresMS = blob.ExpiresMS
	}
	for _, who := range blob.Holders {
		if i, has := next.holder(who); !has && len(next.Holders) < HoldersMax {
			next.Holders = slices.Insert(slices.Clone(next.Holders), i, who)
		}
	}
	c.resp.Existing = true
	if next.Kinds != old.Kinds || next.ExpiresMS != old.ExpiresMS ||
		len(next.Holders) != len(old.Holders) {
		c.blobs[old.Digest] = &next
		c.emit(Event{Kind: EventBlob, Blob: old.Digest})
	}
	return nil
}

// parseBlob reads a commit and checks that the signer may make it.
func (c *call) parseBlob(m *raftlogv1.CommitBlob) (Blob, *Error) {
	if !c.may(c.signer, RoleClient) && !c.may(c.signer, RoleAuthor) &&
		!c.may(c.signer, RoleNode) {
		return Blob{}, refuse(CodePermissionDenied, "signer", "%s has no role", c.signer)
	}
	digest, err := parseDigest("digest", m.GetDigest())
	if err != nil {
		return Blob{}, err
	}
	owner, err := parseAddress("owner", m.GetOwner())
	if err != nil {
		return Blob{}, err
	}
	if c.signer != owner && !c.trusted() && !c.worksFor(owner) && !c.prolongs(digest) {
		return Blob{}, refuse(CodePermissionDenied, "owner", "%s may not commit for %s", c.signer,
			owner)
	}
	if m.GetSizeBytes() == 0 || m.GetSizeBytes() > BlobBytesMax {
		return Blob{}, refuse(CodeInvalidArgument, "size_bytes", "%d is not between 1 and %d",
			m.GetSizeBytes(), uint64(BlobBytesMax))
	}
	if m.GetKind() < raftlogv1.BlobKind_BLOB_KIND_MODULE ||
		m.GetKind() > raftlogv1.BlobKind(newestKind(c.level)) {
		return Blob{}, refuse(CodeInvalidArgument, "kind", "kind %d is unknown", m.GetKind())
	}
	if err := c.mayCommit(BlobKind(m.GetKind())); err != nil {
		return Blob{}, err
	}
	if e := m.GetExpiresMs(); e != 0 && (e <= c.nowMS || e > timeMaxMS) {
		return Blob{}, refuse(CodeInvalidArgument, "expires_ms", "%d is not after the current time, %d",
			e, c.nowMS)
	}
	regions, err := parseRegions(m.GetRegions())
	if err != nil {
		return Blob{}, err
	}
	holders, err := c.parseHolders(m.GetHolders(), regions)
	return Blob{
		Digest: digest, SizeBytes: m.GetSizeBytes(), Kinds: 1 << m.GetKind(), Owner: owner,
		ExpiresMS: m.GetExpiresMs(), Holders: holders, Regions: regions,
	}, err
}

// worksFor reports whether the signer runs a task of a client, or owes its proof: its outputs
// are the client's.
func (c *call) worksFor(client abi.Address) bool { return c.leasesFor(client) > 0 }

// leasesFor counts the tasks of a client that the signer runs or has yet to prove.
func (c *call) leasesFor(client abi.Address) (count uint64) {
	for _, r := range c.leases[c.signer] {
		if c.tasks[r.id].Client == client {
			count++
		}
	}
	return count
}

// overshootBytesMax is how far one lease lets a node exceed its client's quota. It covers the
// largest bundle and its key commitments.
const overshootBytesMax = 1 << 30

// owesProof reports whether a blob can belong to a proof that the signer makes for its owner. It
// may exceed the quota, which had room for it when the task was admitted.
func (c *call) owesProof(b *Blob) bool {
	if c.level < level.BoundedStorage || b.Kinds != 1<<BlobBundle || b.ExpiresMS == 0 ||
		c.signer == b.Owner {
		return false
	}

	total := c.owned[b.Owner] + b.SizeBytes
	overshoot := total - min(total, c.policy.BlobBytesPerOwnerMax)
	return overshoot <= c.leasesFor(b.Owner)*overshootBytesMax
}

// prolongs reports whether the signer is a node and the blob already exists. The blob then keeps
// its owner, regardless of the owner in the command.
func (c *call) prolongs(d abi.Digest) bool {
	b, ok := c.blobs[d]
	return ok && !b.revoked && c.may(c.signer, RoleNode)
}

// mayCommit refuses a blob kind that is reserved for roles that the signer lacks.
func (c *call) mayCommit(kind BlobKind) *Error {
	node := c.may(c.signer, RoleNode)
	if kind == BlobEnvelope && !node && !c.may(c.signer, RoleAuthor) {
		return refuse(CodePermissionDenied, "kind", "%s may not commit an envelope", c.signer)
	}
	if kind == BlobStudy && !node {
		return refuse(CodePermissionDenied, "kind", "only the commands of a study commit its blobs")
	}
	if kind == BlobLibrary && !node && !c.may(c.signer, RoleAuthor) {
		return refuse(CodePermissionDenied, "kind", "%s may not commit a %s", c.signer, kind)
	}
	if (kind == BlobBundle && !node) || ((kind == BlobSetup || kind == BlobBackup ||
		kind == BlobReceipts) && !node && !c.may(c.signer, RoleAdmin)) {
		return refuse(CodePermissionDenied, "kind", "%s may not commit a %s", c.signer, kind)
	}
	return nil
}

// blobBytesLeft returns an owner's remaining quota. Voters store the cluster's own blobs and have
// no quota.
func (s *State) blobBytesLeft(owner abi.Address) uint64 {
	if n, ok := s.nodes[owner]; ok && n.Voter {
		return BlobBytesMax
	}
	used := s.owned[owner]
	if used >= s.policy.BlobBytesPerOwnerMax {
		return 0
	}
	return s.policy.BlobBytesPerOwnerMax - used
}

// forgetBlob drops a blob that nothing refers to.
func (c *call) forgetBlob(m *raftlogv1.ForgetBlob) *Error {
	digest, err := parseDigest("digest", m.GetDigest())
	if err != nil {
		return err
	}
	blob, ok := c.blobs[digest]
	if !ok {
		return refuse(CodeUnknownBlob, "digest", "no blob has digest %s", digest)
	}
	if c.signer != blob.Owner {
		if err := c.needTrusted(); err != nil {
			return err
		}
	}
	if n := c.refs[digest].all; n > 0 {
		return refuse(CodeBlobInUse, "digest", "%d references to %s remain", n, digest)
	}
	c.dropBlob(blob)
	return nil
}

// dropBlob drops a blob that nothing refers to.
func (c *call) dropBlob(blob *Blob) {
	delete(c.blobs, blob.Digest)
	c.digests.remove(blob.Digest)
	c.own(blob, -1)
	c.emit(Event{Kind: EventBlobForgotten, Blob: blob.Digest})
}

// own adds a blob's size to its owner's usage, or subtracts it.
func (s *State) own(blob *Blob, sign int64) {
	left := int64(s.owned[blob.Owner]) + sign*int64(blob.SizeBytes)
	if left == 0 {
		delete(s.owned, blob.Owner)
		return
	}
	s.owned[blob.Owner] = uint64(left)
}

// expireBlobs forgets expired blobs, the longest expired first.
func (c *call) expireBlobs(m *raftlogv1.ExpireBlobs) *Error {
	if err := c.needTrusted(); err != nil {
		return err
	}
	limit, err := parseLimit(m.GetLimit())
	if err != nil {
		return err
	}
	c.endEditions()
	c.endPages()
	var due []*Blob
	for _, b := range c.blobs {
		if b.ExpiresMS != 0 && b.ExpiresMS <= c.nowMS && c.refs[b.Digest].all == 0 {
			due = append(due, b)
		}
	}
	slices.SortFunc(due, func(a, b *Blob) int {
		return cmp.Or(cmp.Compare(a.ExpiresMS, b.ExpiresMS),
			bytes.Compare(a.Digest[:], b.Digest[:]))
	})
	due = due[:min(len(due), limit)]
	for _, b := range due {
		c.dropBlob(b)
	}
	c.resp.Count = uint32(len(due))
	return nil
}
