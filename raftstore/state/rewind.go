package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// shift maps the times in the state from a wrong log time to the true one.
type shift struct{ fromMS, toMS int64 }

// past corrects the time of an event: nothing has happened later than now.
func (s shift) past(ms *int64) { *ms = min(*ms, s.toMS) }

// deadline corrects a short deadline, which keeps the time that it had left.
func (s shift) deadline(ms *int64) { *ms = min(*ms, s.toMS+max(0, *ms-s.fromMS)) }

// period corrects a period. One that began at a wrong time begins now and keeps its length.
func (s shift) period(startMS, endMS *int64) {
	if *startMS > s.toMS && *endMS != 0 {
		*endMS = max(*endMS-(*startMS-s.toMS), s.toMS)
	}
	s.past(startMS)
}

// expiry corrects the end of a period of at most lifeMS whose beginning is unknown.
func (s shift) expiry(ms *int64, lifeMS int64) {
	if *ms > s.toMS+lifeMS {
		s.deadline(ms)
	}
}

// rewind sets log time back. Records are replaced, not changed, because snapshots share them. The
// audit log, the receipts and the times that accounts signed stay as they are.
func (s *State) rewind(toMS int64) {
	by := shift{s.nowMS, toMS}
	s.nowMS = toMS
	s.rewindRequests()
	s.rewindTasks(by)
	s.excuseAssignments(by)
	s.rewindNodes(by)
	s.rewindContent(by)
	s.rewindStudies(by)
	s.rewindBooks(by)
	s.rewindStanding(by)
}

// rewindRequests keeps the requests that were signed for the wrong time, which would become valid
// again when that time comes. Only the routine commands of members are dropped.
func (s *State) rewindRequests() {
	kept := newRequestTable()
	all := s.requests.all()
	slices.SortFunc(all, compareRequests)
	for i := range all {
		r := &all[i]
		routine := s.nodes[r.key.signer] != nil && r.key.nonceBytes == NonceBytesMin
		if !routine || r.expiryMS <= s.nowMS+RequestTTLMaxMS {
			kept.add(r)
		}
	}
	s.requests = kept
}

func (s *State) rewindTasks(by shift) {
	for id, old := range s.tasks {
		t := *old
		a := &t.Attestation
		for _, ms := range []*int64{&t.SubmittedMS, &t.LeasedMS, &t.EndedMS, &a.ProvedMS, &a.EndedMS} {
			by.past(ms)
		}
		by.past(&t.ConfirmedMS)
		by.deadline(&t.Lease.DeadlineMS)
		by.deadline(&a.Lease.DeadlineMS)
		a.Verdicts = by.verdicts(a.Verdicts)
		s.tasks[id] = &t
	}
	for who, old := range s.conducts {
		k := *old
		k.Marks = slices.Clone(k.Marks)
		for i := range k.Marks {
			by.past(&k.Marks[i].AtMS)
			k.Marks[i].Verdicts = by.verdicts(k.Marks[i].Verdicts)
		}
		s.conducts[who] = &k
	}
}

func (s shift) verdicts(list []Verdict) []Verdict {
	list = slices.Clone(list)
	for i := range list {
		s.past(&list[i].AtMS)
	}
	return list
}

func (s *State) rewindNodes(by shift) {
	for who, old := range s.nodes {
		n := *old
		by.past(&n.JoinedMS)
		by.past(&n.SpeedMS)
		s.nodes[who] = &n
	}
	for digest, t := range s.tokens {
		by.expiry(&t.expiresMS, TokenLifeMaxMS)
		s.tokens[digest] = t
	}
	for _, row := range s.seats {
		for who, usedMS := range row {
			row[who] = min(usedMS, by.toMS)
		}
	}
	for id, old := range s.challenges {
		x := *old
		// The time that an answer took is the miner's speed, and must not shrink.
		if x.AnsweredMS > by.toMS {
			x.IssuedMS = max(1, by.toMS-(x.AnsweredMS-x.IssuedMS))
		}
		by.past(&x.IssuedMS)
		by.past(&x.AnsweredMS)
		by.deadline(&x.DeadlineMS)
		s.challenges[id] = &x
	}
}

// blobLifeMS is the longest life that a correction assumes of a blob that was committed again at
// an unknown time.
const blobLifeMS = 90 * ledger.DayMS

func (s *State) rewindContent(by shift) {
	for digest, old := range s.blobs {
		b := *old
		if b.CommittedMS <= by.toMS && b.ExpiresMS > by.fromMS && by.fromMS > by.toMS+blobLifeMS {
			by.deadline(&b.ExpiresMS)
		}
		by.period(&b.CommittedMS, &b.ExpiresMS)
		s.blobs[digest] = &b
	}
	for id, old := range s.brains {
		b := old.clone()
		for i := range b.Versions {
			by.past(&b.Versions[i].RegisteredMS)
		}
		s.brains[id] = &b
	}
	for name, old := range s.libraries {
		l := *old
		l.Editions = slices.Clone(l.Editions)
		for i := range l.Editions {
			by.past(&l.Editions[i].PublishedMS)
		}
		s.libraries[name] = &l
	}
	for name, old := range s.seals {
		x := *old
		by.past(&x.PublishedMS)
		s.seals[name] = &x
	}
}

// rewindBooks makes today the current day of the books. That pays nothing: the end of a day only
// moves the units that are in its pots at that moment.
func (s *State) rewindBooks(by shift) {
	n, month := &s.network, ledger.Month(by.toMS)
	n.books.day = min(n.books.day, ledger.Day(by.toMS))
	for node, x := range n.books.backings {
		by.deadline(&x.BarredMS)
		n.books.backings[node] = x
	}
	for payer, list := range n.books.allowances {
		list = slices.Clone(list)
		for i := range list {
			list[i].Month = min(list[i].Month, month)
		}
		n.books.allowances[payer] = list
	}
	for who, b := range n.journal.budgets {
		b.Month = min(b.Month, month)
		n.journal.budgets[who] = b
	}
	for id, l := range n.licences {
		by.period(&l.SinceMS, &l.LockedUntilMS)
		n.licences[id] = l
	}
	n.journal.pages = slices.Clone(n.journal.pages)
	for i := range n.journal.pages {
		by.past(&n.journal.pages[i].EndedMS)
	}
}
