package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

// checkStudies returns ErrSnapshot if a study breaks an invariant. It verifies no signatures, which
// would delay the start of a node by seconds for each large study.
func (s *State) checkStudies() error {
	for _, x := range s.studies {
		for _, check := range []func(*Study) error{
			s.checkStudyRecord, s.checkStudySteps, s.checkContributions, s.checkStudyPay,
		} {
			if err := check(x); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *State) checkStudyRecord(x *Study) error {
	all, withdrawn, paid := countContributions(s.contributions[x.Study])
	if x.checkOpening() != nil || x.Study.IsZero() || x.Owner.IsZero() ||
		slices.Contains(x.Aggregators, abi.Address{}) || len(x.Parties) != len(x.Aggregators) ||
		x.OpenedMS > s.nowMS || x.EndedMS > max(s.nowMS, 1) || x.Fee > x.Pay || x.Pay > UnitsMax {
		return broken("study %s has invalid fields", x.Study)
	}
	if all != x.Contributions || withdrawn != x.Withdrawn || paid != x.Paid ||
		int(x.settled) > all || int(x.dropped) > all || (x.dropped > 0 && x.EndedMS == 0) {
		return broken("study %s has invalid counts", x.Study)
	}
	complete, byParty := x.shares() == len(x.Parties), !x.End.Party.IsZero()
	if x.End.Cause > StudyTooFew || (complete && x.End.Cause != 0) ||
		(x.EndedMS != 0) != (complete || x.End.Cause != 0) || !receipt.ValidNote(x.End.Reason) ||
		byParty != (x.End.Cause == StudyCancelled || x.End.Cause == StudyLeft) {
		return broken("study %s has an invalid ending", x.Study)
	}
	for _, d := range x.blobs() {
		if b, ok := s.blobs[d]; !ok || b.Kinds&(1<<BlobStudy|1<<BlobMembers) == 0 {
			return broken("study %s is missing blob %s", x.Study, d)
		}
	}
	return nil
}

// checkStudySteps verifies that no step precedes those that it depends on.
func (s *State) checkStudySteps(x *Study) error {
	ready := x.count((*StudyParty).Accepted) == len(x.Parties) && x.People() == x.endorsed()
	closed := x.Contributions == len(x.Parties)
	if x.People() {
		closed = x.count((*StudyParty).Checked) == len(x.Parties)
	}
	if (x.Contributions > 0 && !ready) || (x.endorsed() && !x.People()) {
		return broken("study %s has steps out of order", x.Study)
	}
	for i := range x.Parties {
		p := &x.Parties[i]
		if p.Accepted() != (len(p.Key) > 0) || p.Accepted() != (len(p.ReaderKey) > 0) ||
			p.Checked() == p.List.IsZero() || p.Shared() == p.Share.IsZero() || (p.Shared() && !closed) ||
			(p.Checked() && (!ready || !x.People() || !p.Refused.Fits(x.Contributions-x.Withdrawn))) {
			return broken("study %s has invalid steps of %s", x.Study, x.Aggregators[i])
		}
	}
	return nil
}

func (s *State) checkContributions(x *Study) error {
	index := s.studyIndexes[x.Study]
	if len(index.positions) != x.Contributions ||
		(x.People() && len(index.nullifiers) != x.Contributions) {
		return broken("study %s has a contributor or a nullifier twice", x.Study)
	}
	checked, position := x.count((*StudyParty).Checked) == len(x.Parties), 0
	for i, n := range s.contributions[x.Study] {
		if n.Contributor.IsZero() || n.AtMS > s.nowMS || len(n.Commitments) == 0 ||
			x.People() == isZero(n.Nullifier[:]) ||
			(!x.People() && (n.Withdrawn() || !slices.Contains(x.Aggregators, n.Contributor))) ||
			n.Refused != (checked && !n.Withdrawn() && x.refuses(position)) {
			return broken("study %s has an invalid contribution of %s", x.Study, n.Contributor)
		}
		if n.Withdrawn() {
			continue
		}
		position++
		if b, ok := s.blobs[n.Blob]; i >= int(x.dropped) && (!ok || !b.Kinds.Has(BlobStudy)) {
			return broken("study %s is missing blob %s", x.Study, n.Blob)
		}
	}
	return nil
}

// checkStudyPay verifies that only earned pay was paid, and that the study holds exactly the pay
// that can still be earned or is owed.
func (s *State) checkStudyPay(x *Study) error {
	for i, n := range s.contributions[x.Study] {
		earned := n.counted() && i < int(x.settled)
		if !x.People() {
			earned = x.Parties[slices.Index(x.Aggregators, n.Contributor)].Shared()
		}
		if n.Paid && !earned {
			return broken("study %s has paid %s, who has not earned it", x.Study, n.Contributor)
		}
	}
	var want uint64
	switch shares := x.shares(); {
	case x.People() && shares > 0:
		want = s.owed(x)
	case x.settled > 0:
		return broken("study %s has paid people without a share", x.Study)
	case x.EndedMS == 0:
		want = uint64(x.Seats()-shares) * x.cost()
	}
	if x.Held != want || (want > 0 && x.cost() > UnitsMax/uint64(x.Seats())) {
		return broken("study %s holds %d micro-units instead of %d", x.Study, x.Held, want)
	}
	return nil
}
