package state

import (
	"bytes"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	statement "github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// contribute adds a contribution. Its cost does not depend on the number of earlier ones.
func (c *call) contribute(m *raftlogv1.Contribute) (effect, *Error) {
	x, err := c.findStudy(m.GetStudy())
	if err != nil {
		return nil, err
	}
	n, err := c.parseContribution(x, m)
	if err != nil {
		return nil, err
	}
	switch old, _ := c.contributionOf(x, c.signer); {
	case old == nil:
	case old.Withdrawn():
		return nil, refuse(CodeStudyConflict, "signer", "%s has withdrawn from the study", c.signer)
	case old.Digest() == n.Digest():
		return nil, nil
	default:
		return nil, refuse(CodeStudyConflict, "signer", "%s has made another contribution", c.signer)
	}
	if err := c.needPhase(x, StudyCollecting); err != nil {
		return nil, err
	}
	limit := uint64(statement.ContributionBytesMax)
	if x.People() {
		limit = statement.BallotBytesMax
	}
	switch {
	case c.studyIndexes[x.Study].nullifiers[n.Nullifier]:
		return nil, refuse(CodeStudyConflict, "nullifier", "the member has already contributed")
	case x.Contributions >= x.Seats():
		return nil, refuse(CodeStudyClosed, "study", "study %q is full with %d contributions", x.Name,
			x.Contributions)
	case len(c.network.journal.open) >= ReceiptsOpenMax:
		return nil, c.receiptsWait()
	}
	blob, err := c.parseStudyBlob(x, n.Blob, m.GetBlob(), limit)
	if err != nil {
		return nil, err
	}
	return func() {
		c.addBlob(blob)
		c.contributions[x.Study] = append(c.contributions[x.Study], n)
		c.indexContribution(x, x.Contributions, n)
		next := *x
		next.Contributions++
		c.putStudy(&next)
		c.enterContribution(x, n, 0)
	}, nil
}

// parseContribution reads a contribution and verifies its signature.
func (c *call) parseContribution(x *Study, m *raftlogv1.Contribute) (*Contribution, *Error) {
	if !x.People() && !slices.Contains(x.Aggregators, c.signer) {
		return nil, refuse(CodePermissionDenied, "signer", causeNoParty+": %s", c.signer)
	}
	n := &Contribution{AtMS: c.nowMS, Contribution: statement.Contribution{
		Study: x.Study, Contributor: c.signer, Commitments: bytes.Clone(m.GetCommitments()),
	}}
	var err *Error
	if n.Blob, err = parseDigest("blob.digest", m.GetBlob().GetDigest()); err != nil {
		return nil, err
	}
	if err := checkLength("commitments", n.Commitments, x.commitmentBytesMax()); err != nil {
		return nil, err
	}
	if x.People() {
		if n.Nullifier, err = parseDigest("nullifier", m.GetNullifier()); err != nil {
			return nil, err
		}
	} else if len(m.GetNullifier()) > 0 {
		return nil, refuse(CodeInvalidArgument, "nullifier", "a site has no nullifier")
	}
	n.Signature, err = verifyStatement(&n.Contribution, m.GetSignature())
	return n, err
}

func (x *Study) commitmentBytesMax() int {
	return (1 + len(x.Aggregators)) * statement.CommitmentBytesMax
}

// enterContribution writes the receipt of a contribution, or of its withdrawal.
func (c *call) enterContribution(x *Study, n *Contribution, refund receipt.Refund) {
	c.book(receipt.Receipt{
		Kind: receipt.Contribution, Refund: refund, Module: x.Study, Statement: n.Digest(),
	}, receipt.Names{Client: n.Contributor, Note: x.Name})
}

// parseStudyBlob returns the record of the blob that a contribution or a share encloses. The blob
// must be new: otherwise naming a digest would let the study's readers read any blob.
func (c *call) parseStudyBlob(
	x *Study, digest abi.Digest, m *raftlogv1.CommitBlob, limit uint64,
) (*Blob, *Error) {
	size := m.GetSizeBytes()
	switch left := c.blobBytesLeft(x.Owner); {
	case m.GetKind() != raftlogv1.BlobKind_BLOB_KIND_STUDY || len(m.GetRegions()) > 0:
		return nil, refuse(CodeInvalidArgument, "blob", "it must be a study's blob without regions")
	case size == 0 || size > limit:
		return nil, refuse(CodeInvalidArgument, "blob.size_bytes", "%d is not between 1 and %d", size,
			limit)
	case c.blobs[digest] != nil:
		return nil, refuse(CodeStudyConflict, "blob.digest", "%s is a copy of another blob", digest)
	case len(c.blobs) >= c.share(x.Owner, BlobsMax):
		return nil, refuse(CodeBlobTableFull, "", "%d blobs are committed", len(c.blobs))
	case size > left:
		return nil, refuse(CodeBlobQuota, "blob.size_bytes",
			"the blob has %d bytes, but the study's owner has %d left of a quota of %d", size, left,
			c.policy.BlobBytesPerOwnerMax)
	}
	holders, err := c.parseHolders(m.GetHolders(), nil)
	if err != nil {
		return nil, err
	}
	if len(holders) == 0 && (c.alone() || len(c.nodes) == 1) {
		holders = c.everyNode(nil)
	}
	if want := c.copiesWanted(nil); len(holders) < want && !c.dryRun {
		return nil, refuse(CodeTooFewCopies, "blob.holders", "%d nodes hold %s, but %d must",
			len(holders), digest, want)
	}
	return &Blob{
		Digest: digest, SizeBytes: size, Kinds: 1 << BlobStudy, Owner: x.Owner, Holders: holders,
		CommittedMS: c.nowMS, ExpiresMS: x.EndsMS + StudyGraceMS,
	}, nil
}

// addBlob records a blob whose digest is not in the table.
func (c *call) addBlob(b *Blob) {
	c.blobs[b.Digest] = b
	c.digests.add(b.Digest)
	c.own(b, 1)
	c.emit(Event{Kind: EventBlob, Blob: b.Digest})
}

// releaseStudyBlob removes a study's reference to a blob. A contribution or a share is dropped at
// once; a list of members stays until it expires.
func (c *call) releaseStudyBlob(d abi.Digest) {
	c.countReference(d, -1, -1)
	if b := c.blobs[d]; b != nil && b.Kinds == 1<<BlobStudy && c.refs[d].all == 0 {
		c.dropBlob(b)
	}
}

// dropContribution releases the blob of a contribution. Its record stays.
func (c *call) dropContribution(n *Contribution) {
	delete(c.studyIndexes[n.Study].blobs, n.Blob)
	c.releaseStudyBlob(n.Blob)
}

// withdraw takes a person's contribution out of the list, and drops its blob.
func (c *call) withdraw(m *raftlogv1.Withdraw) (effect, *Error) {
	x, err := c.findStudy(m.GetStudy())
	if err != nil {
		return nil, err
	}
	signature, err := verifyStatement(&statement.Withdrawal{Study: x.Study, Contributor: c.signer},
		m.GetSignature())
	n, i := c.contributionOf(x, c.signer)
	switch {
	case err != nil:
		return nil, err
	case !x.People():
		return nil, refuse(CodeInvalidArgument, "study", "a site cannot withdraw, only end the study")
	case n == nil:
		return nil, refuse(CodePermissionDenied, "signer", causeNoParty+": %s has not contributed",
			c.signer)
	case n.Withdrawn():
		return nil, nil
	}
	if err := c.needPhase(x, StudyCollecting); err != nil {
		return nil, err
	}
	return func() {
		withdrawn, next := *n, *x
		withdrawn.WithdrawSignature = signature
		next.Withdrawn++
		c.contributions[x.Study][i] = &withdrawn
		c.dropContribution(n)
		c.putStudy(&next)
		c.enterContribution(x, n, receipt.Cancelled)
	}, nil
}

// checkStudy records which people an aggregator refuses. All checks are of the same list, because
// the list cannot change once a check is possible.
func (c *call) checkStudy(m *raftlogv1.CheckStudy) (effect, *Error) {
	x, i, err := c.findParty(m.GetStudy())
	if err != nil {
		return nil, err
	}
	list, err := parseDigest("list_digest", m.GetListDigest())
	if err != nil {
		return nil, err
	}
	p := x.Parties[i]
	signature, err := verifyStatement(&statement.Check{
		Study: x.Study, Aggregator: c.signer, List: list, Refused: m.GetRefused(),
	}, m.GetSignature())
	switch {
	case err != nil:
		return nil, err
	case !x.People():
		return nil, refuse(CodeInvalidArgument, "study", "a study of sites has no checks")
	case p.List == list && bytes.Equal(p.Refused, m.GetRefused()):
		return nil, nil
	case p.Checked():
		return nil, refuse(CodeStudyConflict, "refused", "%s has made another check", c.signer)
	}
	if err := c.needPhase(x, StudyChecking); err != nil {
		return nil, err
	}
	p.List, p.Refused, p.CheckSignature = list, append([]byte(nil), m.GetRefused()...), signature
	switch listed := x.Contributions - x.Withdrawn; {
	case list != c.listDigest(x):
		return nil, refuse(CodeStudyConflict, "list_digest",
			"the check is of another list than the %d contributions in the log", listed)
	case !p.Refused.Fits(listed):
		return nil, refuse(CodeInvalidArgument, "refused", "it is not a bitmap of %d positions", listed)
	}
	return func() {
		next := x.withParty(i, &p)
		if next.Phase(c.nowMS) == StudySharing && c.markRefused(next) < int(x.Minimum) {
			c.finishStudy(next, StudyEnd{Cause: StudyTooFew})
		}
		c.putStudy(next)
	}, nil
}

func (s *State) listDigest(x *Study) abi.Digest {
	list := make([]abi.Digest, 0, x.Contributions)
	for _, n := range s.contributions[x.Study] {
		if !n.Withdrawn() {
			list = append(list, n.Digest())
		}
	}
	return statement.ListDigest(x.Study, list)
}

// refuses reports whether any aggregator has refused a position in the list.
func (x *Study) refuses(position int) bool {
	return x.count(func(p *StudyParty) bool { return p.Refused.Has(position) }) > 0
}

// markRefused marks the contributions that any aggregator refused, and returns how many remain.
func (c *call) markRefused(x *Study) (remaining int) {
	all, position := c.contributions[x.Study], 0
	for i, n := range all {
		if n.Withdrawn() {
			continue
		}
		if x.refuses(position) {
			refused := *n
			refused.Refused = true
			all[i] = &refused
		} else {
			remaining++
		}
		position++
	}
	return remaining
}
