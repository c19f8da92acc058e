package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// checkNodes returns ErrSnapshot if an invariant about nodes, tokens, seats or challenges does
// not hold.
func (s *State) checkNodes() error {
	for who, n := range s.nodes {
		held := s.roles[who]
		if !held.Has(RoleNode) || held.Has(RoleValidator) != n.Validator {
			return broken("the roles of node %s differ from its record", who)
		}
		if (n.Endpoint != "" && !validEndpoint(n.Endpoint)) ||
			(n.Region != "" && !abi.ValidName(n.Region)) ||
			(n.Region == "") != (n.RegionSignature == [SignatureBytes]byte{}) ||
			(n.SpeedMS == 0 && n.SpeedMilli != 0) ||
			(n.AccountSinceMS == 0 && !n.Account.IsZero()) {
			return broken("node %s has invalid fields", who)
		}
	}
	for who, held := range s.roles {
		if _, ok := s.nodes[who]; held.Has(RoleNode) && !ok {
			return broken("%s is a node without a record", who)
		}
	}
	if n := s.voters(); n > VotersMax {
		return broken("%d nodes vote", n)
	}
	for client, last := range s.served {
		if _, waits := s.waiting[client]; !waits || last == 0 || last > s.index {
			return broken("%s has an invalid latest lease", client)
		}
	}
	for _, t := range s.tokens {
		if t.digest.IsZero() || t.expiresMS == 0 || (!t.voter && !t.miner && !t.validator) {
			return broken("a token has invalid fields")
		}
	}
	if err := s.checkSeats(); err != nil {
		return err
	}
	return s.checkChallenges()
}

// checkSeats verifies that every seat's holder is eligible and that no row exceeds its capacity.
func (s *State) checkSeats() error {
	for row, seats := range s.seats {
		if b, ok := s.brains[row.brain]; !ok || !b.InUse() || len(seats) > row.seats() {
			return broken("%d seats are taken at slot %d", len(seats), row.brain)
		}
		for who, used := range seats {
			n, ok := s.nodes[who]
			may := ok && n.Miner
			if row.validators {
				may = s.roles[who].Has(RoleValidator)
			}
			if !may || used == 0 || used > s.nowMS {
				return broken("%s has an invalid seat at slot %d", who, row.brain)
			}
		}
	}
	return nil
}

func (s *State) checkChallenges() error {
	type pair struct{ validator, miner abi.Address }
	asked, own := map[pair]bool{}, map[abi.Address]int{}
	for _, x := range s.challenges {
		validator, miner := s.nodes[x.Validator], s.nodes[x.Miner]
		p := pair{x.Validator, x.Miner}
		if validator == nil || !validator.Validator || miner == nil || !miner.Miner || asked[p] ||
			own[x.Validator] >= ChallengesPerValidatorMax {
			return broken("challenge %x is between invalid nodes", x.ID)
		}
		asked[p] = true
		own[x.Validator]++
		if isZero(x.ID[:]) || x.Plan.IsZero() || x.Seed.IsZero() || x.Commitment.IsZero() ||
			x.Rounds == 0 || x.Rounds > RoundsMax || x.IssuedMS == 0 || x.IssuedMS > s.nowMS ||
			x.DeadlineMS == 0 || x.Answer.IsZero() != (x.AnsweredMS == 0) ||
			(x.AnsweredMS != 0 && (x.AnsweredMS < x.IssuedMS || x.AnsweredMS > s.nowMS)) {
			return broken("challenge %x has invalid fields", x.ID)
		}
	}
	return nil
}

// checkBlob verifies that a blob is stored only in its regions, and that a revoked blob is still
// referenced.
func (s *State) checkBlob(b *Blob) error {
	if b.Digest.IsZero() || b.SizeBytes == 0 || b.SizeBytes > BlobBytesMax || b.Kinds == 0 ||
		b.Kinds&^blobKindsAll(s.level) != 0 || b.Owner.IsZero() || !validRegions(b.Regions) {
		return broken("blob %s has invalid fields", b.Digest)
	}
	for i, who := range b.Holders {
		if (i > 0 && compareAddresses(b.Holders[i-1], who) >= 0) ||
			s.mayHold("", who, b.Regions) != nil {
			return broken("blob %s has invalid holders", b.Digest)
		}
	}
	if n := s.refs[b.Digest]; b.revoked && (n.all == 0 || n.firm > 0 || len(b.Holders) > 0) {
		return broken("blob %s was revoked and has %d references and %d holders", b.Digest, n.all,
			len(b.Holders))
	}
	return nil
}

// checkPlace verifies a task's regions: its inputs are allowed wherever it may run, its outputs are
// allowed nowhere else, and its worker is a member in one of the regions or an assigned pool.
func (s *State) checkPlace(t *Task) error {
	if !validRegions(t.Regions) {
		return broken("task %s has invalid regions", t.ID)
	}
	for _, x := range t.needs() {
		if b := s.blobs[x.Digest]; len(b.Regions) > 0 && !within(t.Regions, b.Regions) {
			return broken("task %s may run in a region where its blob %s may not be stored", t.ID, x.Digest)
		}
	}
	made := slices.Concat(t.Outputs, t.Attestation.Rerun.Outputs)
	if t.Attestation.OfProof() && !t.Attestation.Bundle.IsZero() {
		made = append(made, NamedBlob{Digest: t.Attestation.Bundle})
	}
	for _, x := range made {
		if b := s.blobs[x.Digest]; !within(b.Regions, t.Regions) {
			return broken("task %s created %s, which is not bound to regions", t.ID, x.Digest)
		}
	}
	if who := t.worker(); !who.IsZero() {
		_, assigned := s.assignmentOf(t.ID, who)
		if n, ok := s.nodes[who]; !assigned && (!ok || !InRegions(t.Regions, n.Region)) {
			return broken("task %s is leased to %s, which may not run it", t.ID, who)
		}
	}
	return nil
}
