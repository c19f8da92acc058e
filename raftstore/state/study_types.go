package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	statement "github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// Limits of studies. A study counts until its record is dropped.
const (
	// StudiesMax bounds the studies of a cluster, and StudiesPerOwnerMax those of one owner.
	StudiesMax         = 512
	StudiesPerOwnerMax = 64
	// ContributionsMax bounds the contributions to all studies, and ContributionsPerOwnerMax those
	// to the studies of one owner. An open study counts with the most that it can have.
	ContributionsMax         = 1 << 18
	ContributionsPerOwnerMax = 1 << 16
	// StudyAheadMaxMS bounds how far ahead of log time a study may end.
	StudyAheadMaxMS = 400 * ledger.DayMS
	// StudyGraceMS is how long after its end date a study waits for checks and shares.
	StudyGraceMS = 30 * ledger.DayMS
	// ContributionKeptMS is how long the blobs of contributions outlive their study, and
	// StudyKeptMS how long its record and its shares do.
	ContributionKeptMS = ledger.DayMS
	StudyKeptMS        = 30 * ledger.DayMS
)

// StudyPhase is the step that a study waits for.
type StudyPhase uint8

// The phases, in their order.
const (
	// StudyAccepting waits for the aggregators' keys, and for the issuer's endorsement.
	StudyAccepting StudyPhase = iota + 1
	// StudyCollecting takes contributions.
	StudyCollecting
	// StudyChecking waits for the aggregators' checks. Only a study of people has this phase.
	StudyChecking
	// StudySharing waits for the aggregators' shares.
	StudySharing
	// StudyComplete has all shares.
	StudyComplete
	// StudyEnded has ended without a result.
	StudyEnded
)

// StudyEndCause is the reason why a study has no result.
type StudyEndCause uint8

// The causes. Do not renumber.
const (
	// StudyCancelled means that the owner or an admin ended the study before the first share.
	StudyCancelled StudyEndCause = 1
	// StudyLeft means that an aggregator ended the study before its own share.
	StudyLeft StudyEndCause = 2
	// StudyExpired means that a step was still missing [StudyGraceMS] after the end date.
	StudyExpired StudyEndCause = 3
	// StudyTooFew means that fewer people than the minimum passed all checks.
	StudyTooFew StudyEndCause = 4
)

// Study is a sum over the data of several owners. The state keeps the parties' signatures so that
// clients can verify them. The slices of a Study are shared with the state and must not be changed.
type Study struct {
	statement.Opening

	// File is the study file, which the state machine does not parse.
	File, Nonce, ReaderKey []byte
	Signature              attest.Signature
	// EndedMS is 0 until the study is complete or has ended without a result.
	OpenedMS, EndedMS int64
	// Fee is the fund's part, which the owner pays in addition to each pay. Held is the amount that
	// is still set aside. Both are in micro-units.
	Fee, Held   uint64
	Endorsement StudyEndorsement
	// Parties has an element for each of the aggregators, in the same order.
	Parties []StudyParty
	End     StudyEnd
	// Contributions counts all contributions, of which Withdrawn were withdrawn and Paid were paid.
	Contributions, Withdrawn, Paid int

	// settled is the position of the first person whom the pay has not reached, and dropped that of
	// the first contribution whose blob is still kept.
	settled, dropped uint32
}

// StudyEndorsement is an issuer's endorsement, or zero.
type StudyEndorsement struct {
	Members   abi.Digest
	Policy    []byte
	Signature attest.Signature
}

// StudyParty holds the steps of one aggregator. The fields of a missing step are zero.
type StudyParty struct {
	Key, ReaderKey  []byte
	AcceptSignature attest.Signature
	List            abi.Digest
	Refused         statement.Bitmap
	CheckSignature  attest.Signature
	Share           abi.Digest
	ShareSignature  attest.Signature
}

// Accepted reports whether the aggregator has published its keys.
func (p *StudyParty) Accepted() bool { return p.AcceptSignature != attest.Signature{} }

// Checked reports whether the aggregator has checked the list.
func (p *StudyParty) Checked() bool { return p.CheckSignature != attest.Signature{} }

// Shared reports whether the aggregator has given its share.
func (p *StudyParty) Shared() bool { return p.ShareSignature != attest.Signature{} }

// StudyEnd describes an ending without a result. Only [StudyCancelled] and [StudyLeft] have a party
// and its signature.
type StudyEnd struct {
	Cause          StudyEndCause
	Party, Accused abi.Address
	Reason         string
	Signature      attest.Signature
}

// Contribution is the record of a site's or a person's contribution. Its commitments are shared
// with the state and must not be changed.
type Contribution struct {
	statement.Contribution

	Signature, WithdrawSignature attest.Signature
	AtMS                         int64
	// Refused is set with the last check if any aggregator refused the contribution.
	Refused bool
	Paid    bool
}

// Withdrawn reports whether the contributor has withdrawn. The blob is then gone.
func (n *Contribution) Withdrawn() bool { return n.WithdrawSignature != attest.Signature{} }

// counted reports whether the contribution is part of the sum.
func (n *Contribution) counted() bool { return !n.Withdrawn() && !n.Refused }

// Phase returns the phase of the study at a log time.
func (x *Study) Phase(nowMS int64) StudyPhase {
	all, checks := len(x.Parties), x.count((*StudyParty).Checked)
	switch {
	case x.End.Cause != 0:
		return StudyEnded
	case x.EndedMS != 0:
		return StudyComplete
	case x.count((*StudyParty).Accepted) < all || (x.People() && !x.endorsed()):
		return StudyAccepting
	case checks == all || (!x.People() && x.Contributions == all):
		return StudySharing
	case checks > 0 || (x.People() && nowMS >= x.EndsMS):
		// A check closes the list for good, even if log time is set back.
		return StudyChecking
	}
	return StudyCollecting
}

// MayRead reports whether an address is a reader: the owner or an aggregator.
func (x *Study) MayRead(who abi.Address) bool {
	return who == x.Owner || slices.Contains(x.Aggregators, who)
}

func (x *Study) endorsed() bool { return !x.Endorsement.Members.IsZero() }

// count returns how many aggregators have done a step.
func (x *Study) count(done func(*StudyParty) bool) int {
	n := 0
	for i := range x.Parties {
		if done(&x.Parties[i]) {
			n++
		}
	}
	return n
}

func (x *Study) shares() int { return x.count((*StudyParty).Shared) }

// cost returns the amount that the owner spends on one contributor.
func (x *Study) cost() uint64 { return x.Pay + x.Fee }

// owes reports whether people have earned pay that has not reached them yet.
func (x *Study) owes() bool { return x.People() && x.Held > 0 && x.shares() > 0 }

// expired reports whether the time for all steps is over.
func (x *Study) expired(nowMS int64) bool { return nowMS >= x.EndsMS+StudyGraceMS }

// blobs lists the blobs that the study keeps alive, other than those of contributions.
func (x *Study) blobs() []abi.Digest {
	var list []abi.Digest
	if x.endorsed() {
		list = append(list, x.Endorsement.Members)
	}
	for i := range x.Parties {
		if x.Parties[i].Shared() {
			list = append(list, x.Parties[i].Share)
		}
	}
	return list
}

// withParty returns a copy of the study in which the i-th aggregator has the given steps.
func (x *Study) withParty(i int, p *StudyParty) *Study {
	next := *x
	next.Parties = slices.Clone(x.Parties)
	next.Parties[i] = *p
	return &next
}

// studyIndex finds the contributions of one study in constant time.
type studyIndex struct {
	// positions maps a contributor to its position in the order of the log.
	positions  map[abi.Address]int
	nullifiers map[[32]byte]bool
	// blobs has the contributions whose blobs are kept.
	blobs map[abi.Digest]bool
}

// indexStudy adds a study and its contributions to the derived tables.
func (s *State) indexStudy(x *Study) {
	s.refer(x.blobs(), 1)
	s.studyIndexes[x.Study] = &studyIndex{
		positions: map[abi.Address]int{}, nullifiers: map[[32]byte]bool{}, blobs: map[abi.Digest]bool{},
	}
	for i, n := range s.contributions[x.Study] {
		s.indexContribution(x, i, n)
	}
}

func (s *State) indexContribution(x *Study, position int, n *Contribution) {
	index := s.studyIndexes[x.Study]
	index.positions[n.Contributor] = position
	if x.People() {
		index.nullifiers[n.Nullifier] = true
	}
	if position >= int(x.dropped) && !n.Withdrawn() {
		index.blobs[n.Blob] = true
		s.countReference(n.Blob, 1, 1)
	}
}

// contributionOf returns the contribution of an address and its position, or nil.
func (s *State) contributionOf(x *Study, who abi.Address) (*Contribution, int) {
	i, ok := s.studyIndexes[x.Study].positions[who]
	if !ok {
		return nil, 0
	}
	return s.contributions[x.Study][i], i
}

// cloneContributions copies the lists, whose elements later entries replace.
func cloneContributions(all map[abi.Digest][]*Contribution) map[abi.Digest][]*Contribution {
	c := make(map[abi.Digest][]*Contribution, len(all))
	for study, list := range all {
		c[study] = slices.Clone(list)
	}
	return c
}
