package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// copiesWanted returns the replica count for a blob bound to regions: the policy's, capped at the
// number of eligible nodes.
func (s *State) copiesWanted(regions []string) int {
	possible := uint32(len(s.nodes))
	if len(regions) > 0 {
		possible = 0
		for _, r := range regions {
			possible += s.places[r]
		}
	}
	return int(min(s.policy.BlobCopies, possible))
}

// parseHolders reads the nodes that have a blob and refuses those that may not. An empty list
// stands for the one node of a cluster that has no other.
func (c *call) parseHolders(list [][]byte, regions []string) ([]abi.Address, *Error) {
	if len(list) > HoldersMax {
		return nil, refuse(CodeInvalidArgument, "holders", "%d holders, the limit is %d", len(list),
			HoldersMax)
	}
	var out []abi.Address
	for i, b := range list {
		who, err := parseAddress("holders", b)
		if err != nil {
			return nil, err
		}
		if i > 0 && compareAddresses(out[i-1], who) >= 0 {
			return nil, refuse(CodeInvalidArgument, "holders", "the list is not sorted or has duplicates")
		}
		if err := c.mayHold("holders", who, regions); err != nil {
			return nil, err
		}
		out = append(out, who)
	}
	return out, nil
}

// mayHold refuses a holder that is not a member or is outside the regions.
func (s *State) mayHold(field string, who abi.Address, regions []string) *Error {
	n, ok := s.nodes[who]
	if !ok {
		return refuse(CodeUnknownNode, field, "%s is not a member", who)
	}
	if !InRegions(regions, n.Region) {
		return refuse(CodeWrongRegion, field, "%s is in region %q, but the blob is bound to %q", who,
			n.Region, regions)
	}
	return nil
}

// everyNode returns the nodes that may hold a blob, the first [HoldersMax] by address.
func (s *State) everyNode(regions []string) []abi.Address {
	var out []abi.Address
	for who, n := range s.nodes {
		if InRegions(regions, n.Region) {
			out = append(out, who)
		}
	}
	slices.SortFunc(out, compareAddresses)
	return slices.Clip(out[:min(len(out), HoldersMax)])
}

// holdBlobs records which copies the signer has, or has no longer.
func (c *call) holdBlobs(m *raftlogv1.HoldBlobs) *Error {
	who, err := parseAddress("node", m.GetNode())
	if err != nil {
		return err
	}
	if c.signer != who {
		return refuse(CodePermissionDenied, "node", "%s may not act on behalf of %s", c.signer, who)
	}
	if _, ok := c.nodes[who]; !ok {
		return refuse(CodeUnknownNode, "node", "%s is not a member", who)
	}
	if n := len(m.GetDigests()); n == 0 || n > HoldingsMax {
		return refuse(CodeInvalidArgument, "digests", "%d blobs, expected 1 to %d", n, HoldingsMax)
	}
	var changed []*Blob
	var last abi.Digest
	for _, b := range m.GetDigests() {
		d, err := parseDigest("digests", b)
		if err != nil {
			return err
		}
		if compareDigests(last, d) >= 0 {
			return refuse(CodeInvalidArgument, "digests", "the list is not sorted or has duplicates")
		}
		last = d
		next, err := c.heldBy(who, d, m.GetHeld())
		if err != nil {
			return err
		}
		if next != nil {
			changed = append(changed, next)
		}
	}
	for _, b := range changed {
		c.blobs[b.Digest] = b
	}
	c.resp.Count = uint32(len(changed))
	c.resp.Existing = len(changed) == 0
	if len(changed) > 0 {
		c.emit(Event{Kind: EventCopies, Node: who})
	}
	return nil
}

// heldBy returns the record of a blob with or without a holder, nil if it does not change.
func (c *call) heldBy(who abi.Address, d abi.Digest, held bool) (*Blob, *Error) {
	old, ok := c.blobs[d]
	if !ok || old.revoked {
		return nil, nil
	}
	i, has := old.holder(who)
	if has == held {
		return nil, nil
	}
	next := *old
	if !held {
		next.Holders = slices.Delete(slices.Clone(old.Holders), i, i+1)
		return &next, nil
	}
	if err := c.mayHold("digests", who, old.Regions); err != nil {
		return nil, err
	}
	if len(old.Holders) >= HoldersMax {
		return nil, refuse(CodeHolderLimit, "digests", "%d nodes hold %s", len(old.Holders), d)
	}
	next.Holders = slices.Insert(slices.Clone(old.Holders), i, who)
	return &next, nil
}

// dropCopies takes a node from the holders of the blobs that match.
func (c *call) dropCopies(who abi.Address, match func(*Blob) bool) {
	dropped := false
	for d, b := range c.blobs {
		if i, has := b.holder(who); has && match(b) {
			next := *b
			next.Holders = slices.Delete(slices.Clone(b.Holders), i, i+1)
			c.blobs[d] = &next
			dropped = true
		}
	}
	if dropped {
		c.emit(Event{Kind: EventCopies, Node: who})
	}
}

// takeCopies makes a node a holder of every blob: before there was a table of nodes, every node
// held all blobs.
func (c *call) takeCopies(who abi.Address) {
	for d, b := range c.blobs {
		i, has := b.holder(who)
		if has || b.revoked || len(b.Regions) > 0 || len(b.Holders) >= HoldersMax {
			continue
		}
		next := *b
		next.Holders = slices.Insert(slices.Clone(b.Holders), i, who)
		c.blobs[d] = &next
	}
}

// revokeBlob has every holder delete a key set or ciphertext. As long as tasks that ended name
// it, the record stays and says that it is gone.
func (c *call) revokeBlob(m *raftlogv1.RevokeBlob) *Error {
	digest, err := parseDigest("digest", m.GetDigest())
	if err != nil {
		return err
	}
	blob, ok := c.blobs[digest]
	if !ok {
		return refuse(CodeUnknownBlob, "digest", "no blob has digest %s", digest)
	}
	if err := c.needSelfOrAdmin(blob.Owner); err != nil {
		return err
	}
	c.noteFor(blob.Owner, "revoke_blob", "digest", digest)
	n := c.refs[digest]
	switch {
	case blob.revoked:
		c.resp.Existing = true
		return nil
	case !blob.Kinds.Has(BlobKeySet) && !blob.Kinds.Has(BlobCiphertext):
		return refuse(CodeInvalidArgument, "digest", "%s is neither a key set nor a ciphertext", digest)
	case n.firm > 0 && !c.breakPromises(digest, n.firm):
		return refuse(CodeBlobInUse, "digest", "%d references still need %s", n.firm, digest)
	case n.all == 0:
		c.dropBlob(blob)
		return nil
	}
	next := *blob
	next.revoked, next.Holders = true, nil
	c.blobs[digest] = &next
	c.own(blob, -1)
	c.emit(Event{Kind: EventBlobForgotten, Blob: digest})
	return nil
}
