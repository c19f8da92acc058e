package state

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	statement "github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// The functions of this file that take a *Study and return no effect change it. Their callers pass
// a copy of the record, and store it afterwards.

// giveShare records an aggregator's share and pays those who have earned their pay with it.
func (c *call) giveShare(m *raftlogv1.GiveShare) (effect, *Error) {
	x, i, err := c.findParty(m.GetStudy())
	if err != nil {
		return nil, err
	}
	digest, err := parseDigest("blob.digest", m.GetBlob().GetDigest())
	if err != nil {
		return nil, err
	}
	p := x.Parties[i]
	signature, err := verifyStatement(
		&statement.Share{Study: x.Study, Aggregator: c.signer, List: p.List, Blob: digest},
		m.GetSignature())
	switch {
	case err != nil:
		return nil, err
	case p.Share == digest:
		return nil, nil
	case p.Shared():
		return nil, refuse(CodeStudyConflict, "blob.digest", "%s has given another share", c.signer)
	}
	if err := c.needPhase(x, StudySharing); err != nil {
		return nil, err
	}
	blob, err := c.parseStudyBlob(x, digest, m.GetBlob(), statement.ShareBytesMax)
	if err != nil {
		return nil, err
	}
	return func() {
		c.addBlob(blob)
		c.countReference(digest, 1, 1)
		p.Share, p.ShareSignature = digest, signature
		next := x.withParty(i, &p)
		c.payForShare(next)
		if next.shares() == len(next.Parties) {
			c.finishStudy(next, StudyEnd{})
		}
		c.putStudy(next)
	}, nil
}

// payForShare pays the site that has just given its share. In a study of people the first share
// returns the pay that no one has earned, and each share pays a batch.
func (c *call) payForShare(x *Study) {
	switch {
	case x.Pay == 0:
	case !x.People():
		_, i := c.contributionOf(x, c.signer)
		c.payContributor(x, i)
	default:
		c.refundStudy(x, x.Held-c.owed(x))
		c.payPeople(x, BatchMax)
	}
}

// owed returns the cost of the people in the sum whom the pay has not reached yet.
func (s *State) owed(x *Study) uint64 {
	var amount uint64
	for _, n := range s.contributions[x.Study][x.settled:] {
		if n.counted() {
			amount += x.cost()
		}
	}
	return amount
}

// payPeople pays at most limit people, and returns their number. It stops while receipts wait.
func (c *call) payPeople(x *Study, limit int) (done int) {
	for x.Held > 0 && done < limit && len(c.network.journal.open) < ReceiptsOpenMax {
		if c.contributions[x.Study][x.settled].counted() {
			c.payContributor(x, int(x.settled))
			done++
		}
		x.settled++
	}
	return done
}

// payContributor pays for the i-th contribution. If the contributor has no account and the table
// of accounts is full, the units return to the owner.
func (c *call) payContributor(x *Study, i int) {
	n, b, held := *c.contributions[x.Study][i], &c.network.books, place{potOpen, x.Owner}
	switch who := n.Contributor; {
	case !b.hasRoom(who, c.share(who, PursesMax)):
		c.refundStudy(x, x.cost())
		return
	case c.roles[who] != 0:
		b.pay(who, x.Pay, held)
	default:
		// A record of earnings would keep the account of a one-time address in the table forever.
		b.move(x.Pay, held, place{potToday, who})
	}
	b.move(x.Fee, held, place{pot: potFund})
	x.Held, x.Paid, n.Paid = x.Held-x.cost(), x.Paid+1, true
	c.contributions[x.Study][i] = &n
	c.enter(receipt.Receipt{
		Kind: receipt.StudyPay, Module: x.Study, Statement: n.Digest(), Amount: x.cost(),
		ToMiner: x.Pay, ToFund: x.Fee,
	}, receipt.Names{Payer: x.Owner, Payee: n.Contributor, Note: x.Name})
}

func (c *call) refundStudy(x *Study, amount uint64) {
	c.payBack(x.Owner, amount, potOpen)
	x.Held -= amount
}

// finishStudy is the one way in which a study ends; end is zero if it is complete. All units
// return, except those that people have earned and are still waiting for.
func (c *call) finishStudy(x *Study, end StudyEnd) {
	x.End, x.EndedMS = end, max(c.nowMS, 1)
	if !x.owes() {
		c.refundStudy(x, x.Held)
	}
}

// endStudy ends a study at the request of a party.
func (c *call) endStudy(m *raftlogv1.EndStudy) (effect, *Error) {
	x, err := c.findStudy(m.GetStudy())
	if err != nil {
		return nil, err
	}
	end := StudyEnd{Party: c.signer, Reason: m.GetReason()}
	if len(m.GetAccused()) > 0 {
		if end.Accused, err = parseAddress("accused", m.GetAccused()); err != nil {
			return nil, err
		}
	}
	end.Signature, err = verifyStatement(&statement.Ending{
		Study: x.Study, Party: c.signer, Accused: end.Accused, Reason: end.Reason,
	}, m.GetSignature())
	switch {
	case err != nil:
		return nil, err
	case !receipt.ValidNote(end.Reason):
		return nil, refuse(CodeInvalidArgument, "reason", "the reason must be text of at most %d bytes",
			receipt.NoteBytesMax)
	case x.End.Party == c.signer && x.End.Accused == end.Accused && x.End.Reason == end.Reason:
		return nil, nil
	case x.EndedMS != 0:
		return nil, refuse(CodeStudyClosed, "study", "study %q has ended", x.Name)
	}
	if end.Cause, err = c.endCause(x, &end); err != nil {
		return nil, err
	}
	return func() {
		if !x.MayRead(c.signer) {
			c.note("end_study", "study", x.Study, "name", x.Name, "owner", x.Owner)
		}
		next := *x
		c.finishStudy(&next, end)
		c.putStudy(&next)
	}, nil
}

// endCause returns the capacity in which the signer ends a study, or refuses it.
func (c *call) endCause(x *Study, end *StudyEnd) (StudyEndCause, *Error) {
	i, accuses := slices.Index(x.Aggregators, c.signer), !end.Accused.IsZero()
	switch accused, _ := c.contributionOf(x, end.Accused); {
	case !x.MayRead(c.signer) && !c.may(c.signer, RoleAdmin):
		return 0, refuse(CodePermissionDenied, "signer", causeNoParty+": %s", c.signer)
	case accuses && (x.People() || i < 0 || accused == nil):
		return 0, refuse(CodeInvalidArgument, "accused",
			"only a site can accuse, and only a site that has contributed")
	case !accuses && x.shares() == 0 && (c.signer == x.Owner || i < 0):
		return StudyCancelled, nil
	case i < 0:
		return 0, refuse(CodeStudyClosed, "study", "study %q has a share and cannot be cancelled", x.Name)
	case x.Parties[i].Shared():
		return 0, refuse(CodeStudyClosed, "study", "%s has already given its share", c.signer)
	}
	return StudyLeft, nil
}

// studyChore is the next piece of work that time has made due in a study.
type studyChore uint8

const (
	choreNone studyChore = iota
	choreExpire
	chorePay
	choreDropContributions
	choreDropStudy
)

func (s *State) choreOf(x *Study, nowMS int64) studyChore {
	switch {
	case x.EndedMS == 0 && x.expired(nowMS):
		return choreExpire
	case x.owes() && len(s.network.journal.open) < ReceiptsOpenMax:
		return chorePay
	case x.EndedMS == 0:
	case nowMS >= x.EndedMS+ContributionKeptMS && int(x.dropped) < x.Contributions:
		return choreDropContributions
	case nowMS >= x.EndedMS+StudyKeptMS && x.Held == 0:
		return choreDropStudy
	}
	return choreNone
}

// compareStudies orders studies by age.
func compareStudies(a, b *Study) int {
	return cmp.Or(cmp.Compare(a.OpenedMS, b.OpenedMS), bytes.Compare(a.Study[:], b.Study[:]))
}

// advanceStudies does a bounded amount of the work that is due, in the oldest study first.
func (c *call) advanceStudies(m *raftlogv1.AdvanceStudies) *Error {
	if err := c.needTrusted(); err != nil {
		return err
	}
	limit, err := parseLimit(m.GetLimit())
	if err != nil {
		return err
	}
	done := 0
	for _, x := range slices.SortedFunc(maps.Values(c.studies), compareStudies) {
		for x != nil && done < limit && c.choreOf(x, c.nowMS) != choreNone {
			done += c.doChore(*x, limit-done)
			x = c.studies[x.Study]
		}
	}
	c.resp.Count = uint32(done)
	return nil
}

// doChore does the next chore of a study, and returns the amount of work: at least 1, and at most
// limit unless the study is dropped with its shares.
func (c *call) doChore(x Study, limit int) (done int) {
	switch c.choreOf(&x, c.nowMS) {
	case choreExpire:
		c.finishStudy(&x, StudyEnd{Cause: StudyExpired})
		done = 1
	case chorePay:
		done = c.payPeople(&x, limit)
	case choreDropContributions:
		for ; done < limit && int(x.dropped) < x.Contributions; x.dropped, done = x.dropped+1, done+1 {
			if n := c.contributions[x.Study][x.dropped]; !n.Withdrawn() {
				c.dropContribution(n)
			}
		}
	case choreDropStudy:
		return c.dropStudy(&x)
	case choreNone:
	}
	c.putStudy(&x)
	return done
}

// dropStudy drops the record of a study whose contributions have no blobs any more.
func (c *call) dropStudy(x *Study) (done int) {
	blobs := x.blobs()
	for _, d := range blobs {
		c.releaseStudyBlob(d)
	}
	delete(c.studies, x.Study)
	delete(c.contributions, x.Study)
	delete(c.studyIndexes, x.Study)
	c.emit(Event{Kind: EventStudy, Blob: x.Study})
	return 1 + len(blobs)
}

// heldForStudies returns the units that all studies have set aside.
func (s *State) heldForStudies() uint64 {
	var sum uint64
	for _, x := range s.studies {
		sum += x.Held
	}
	return sum
}

// rewindStudies corrects the times of events. The end dates are signed, and stay.
func (s *State) rewindStudies(by shift) {
	for digest, old := range s.studies {
		x := *old
		by.past(&x.OpenedMS)
		by.past(&x.EndedMS)
		s.studies[digest] = &x
		for i, old := range s.contributions[digest] {
			n := *old
			by.past(&n.AtMS)
			s.contributions[digest][i] = &n
		}
	}
}
