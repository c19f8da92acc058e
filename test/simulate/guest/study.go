package main

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// studyPay is the pay of each contributor, and studyFee the fund's part on top of it.
	studyPay, studyFee = 50 * unit, unit
	// pollSize is how many people try to contribute, and pollLength how long they have.
	pollSize   = signed.PeopleMin + 3
	pollLength = 3 * time.Second
)

// study is a study whose parties the simulation plays. Any of their commands may be refused, since
// clocks jump and nodes leave; the tally judges the state by the commands that took effect.
type study struct {
	*run
	signed.Opening

	// lists holds the list that each aggregator has checked.
	lists [signed.AggregatorsMax]abi.Digest
}

// runStudies plays one study of people, or studies of sites until there is to be no new work.
func (r *run) runStudies(people bool) {
	for i := 0; retry.Sleep(r.busy, r.rand.Between(0, tradePause)) == nil; i++ {
		s := &study{run: r}
		s.Owner, s.Name, s.Pay = r.client(i%taskClients), fmt.Sprint("sites-", i), studyPay
		s.Aggregators = []abi.Address{r.client(0), r.meet("site").Address, r.meet("clinic").Address}
		s.EndsMS = r.story.began.Add(time.Hour).UnixMilli()
		if people {
			s.Name, s.Aggregators = fmt.Sprint("people-", i), s.Aggregators[:2]
			s.Issuer, s.Minimum, s.Most = admin, signed.PeopleMin, pollSize+1
			r.look(func(v *state.View) { s.EndsMS = v.NowMS() + pollLength.Milliseconds() })
		}
		if !s.open() {
			continue
		}
		if people {
			s.poll()
			s.finish()
			return
		}
		together(s.Aggregators, s.contribute)
		s.finish()
	}
}

// look reads the state of any node, if one is running.
func (r *run) look(read func(*state.View)) {
	if l := r.any(); l != nil {
		_ = l.node.ReadStale(func(v *state.View) error { read(v); return nil })
	}
}

// together has all parties take a step at the same time.
func together(parties []abi.Address, step func(abi.Address)) {
	var all sync.WaitGroup
	for _, who := range parties {
		all.Go(func() { step(who) })
	}
	all.Wait()
}

func (s *study) sign(m signed.Statement) []byte {
	s.mu.Lock()
	who := s.people[m.Signer()]
	s.mu.Unlock()
	signature := who.sign(m.Digest())
	return signature[:]
}

// step has a command decided, and counts it if it took effect.
func step[B state.Body](s *study, who abi.Address, done string, body B) bool {
	resp, ok := ask(s.ctx, s.run, nil, who, body)
	if ok = ok && resp.Code == state.CodeOK; ok && done != "" {
		s.count(done)
	}
	return ok
}

// open opens the study, and has its aggregators accept it.
func (s *study) open() bool {
	m := &raftlogv1.OpenStudy{
		File: []byte(s.Name), Nonce: make([]byte, signed.NonceBytes), ReaderKey: []byte("key"),
		Name: s.Name, EndsMs: s.EndsMS, Pay: s.Pay, Minimum: s.Minimum, Most: s.Most,
		MaxCost: uint64(s.Seats()) * (studyPay + studyFee),
	}
	if s.People() {
		m.Issuer = s.Issuer[:]
	}
	for _, who := range s.Aggregators {
		m.Aggregators = append(m.Aggregators, who[:])
	}
	s.Study = signed.StudyDigest(clusterID, s.Owner, m.GetReaderKey(), m.GetNonce(), m.GetFile())
	m.Signature = s.sign(&s.Opening)
	if !step(s, s.Owner, "studies opened", m) {
		return false
	}
	together(s.Aggregators, func(who abi.Address) {
		a := &signed.Acceptance{Study: s.Study, Aggregator: who, Key: who[:], ReaderKey: who[:]}
		step(s, who, "", &raftlogv1.AcceptStudy{
			Study: s.Study[:], Key: a.Key, ReaderKey: a.ReaderKey, Signature: s.sign(a),
		})
	})
	return true
}

// blob returns a new blob that all members claim to hold.
func (s *study) blob(label string, who abi.Address) (abi.Digest, *raftlogv1.CommitBlob) {
	d := abi.LabelledDigest(label, s.Study[:], who[:])
	m := &raftlogv1.CommitBlob{Digest: d[:], SizeBytes: 1, Kind: raftlogv1.BlobKind_BLOB_KIND_STUDY}
	s.look(func(v *state.View) {
		for _, n := range v.Nodes() {
			m.Holders = append(m.Holders, n.Address[:])
		}
	})
	return d, m
}

func (s *study) contribute(who abi.Address) {
	digest, blob := s.blob("contribution", who)
	n := &signed.Contribution{Study: s.Study, Contributor: who, Blob: digest, Commitments: who[:]}
	m := &raftlogv1.Contribute{Study: s.Study[:], Blob: blob, Commitments: n.Commitments}
	if s.People() {
		n.Nullifier = abi.SumDigest(who[:])
		m.Nullifier = n.Nullifier[:]
	}
	m.Signature = s.sign(n)
	step(s, who, "contributions to studies", m)
}

// poll plays a study of people up to its checks. One withdrawal races with the end date.
func (s *study) poll() {
	members, list := s.blob("members", admin)
	list.Kind, list.Owner = raftlogv1.BlobKind_BLOB_KIND_MEMBERS, admin[:]
	e := &signed.Endorsement{Study: s.Study, Issuer: admin, Members: members, Policy: members[:]}
	step(s, admin, "", list)
	step(s, admin, "", &raftlogv1.EndorseStudy{
		Study: s.Study[:], MembersDigest: members[:], Policy: e.Policy, Signature: s.sign(e),
	})
	people := make([]abi.Address, pollSize)
	for i := range people {
		people[i] = s.meet(fmt.Sprint("member ", i)).Address
	}
	together(people, s.contribute)
	s.work.Go(func() {
		_ = retry.Sleep(s.ctx, s.rand.Between(0, pollLength+time.Second))
		step(s, people[0], "withdrawals from studies", &raftlogv1.Withdraw{
			Study: s.Study[:], Signature: s.sign(&signed.Withdrawal{Study: s.Study, Contributor: people[0]}),
		})
	})
	_ = retry.Sleep(s.ctx, pollLength)
	together(s.Aggregators, s.check)
}

// check has an aggregator refuse up to three people of the list that some node shows it.
func (s *study) check(who abi.Address) {
	var list []abi.Digest
	s.look(func(v *state.View) {
		for _, n := range v.Contributions(s.Study, 0, pollSize) {
			if !n.Withdrawn() {
				list = append(list, n.Digest())
			}
		}
	})
	k := &signed.Check{
		Study: s.Study, Aggregator: who, List: signed.ListDigest(s.Study, list),
		Refused: signed.NewBitmap(len(list)),
	}
	for range min(len(list), s.rand.IntN(4)) {
		k.Refused.Set(s.rand.IntN(len(list)))
	}
	if step(s, who, "checks of studies", &raftlogv1.CheckStudy{
		Study: s.Study[:], ListDigest: k.List[:], Refused: k.Refused, Signature: s.sign(k),
	}) {
		s.lists[slices.Index(s.Aggregators, who)] = k.List
	}
}

// finish has each aggregator give its share, withhold it or leave, while the owner may cancel.
func (s *study) finish() {
	end := func(who abi.Address, done string) {
		step(s, who, done, &raftlogv1.EndStudy{
			Study: s.Study[:], Signature: s.sign(&signed.Ending{Study: s.Study, Party: who}),
		})
	}
	if s.rand.Chance(250) {
		s.work.Go(func() { end(s.Owner, "studies cancelled") })
	}
	together(s.Aggregators, func(who abi.Address) {
		_ = retry.Sleep(s.ctx, s.rand.Between(0, tradePause/4))
		switch s.rand.IntN(8) {
		case 0:
			s.count("shares withheld")
		case 1:
			end(who, "studies left")
		default:
			s.share(who)
		}
	})
	step(s, admin, "", &raftlogv1.AdvanceStudies{Limit: state.BatchMax})
}

func (s *study) share(who abi.Address) {
	digest, blob := s.blob("share", who)
	m := &signed.Share{
		Study: s.Study, Aggregator: who, List: s.lists[slices.Index(s.Aggregators, who)], Blob: digest,
	}
	step(s, who, "shares given", &raftlogv1.GiveShare{
		Study: s.Study[:], Blob: blob, Signature: s.sign(m),
	})
}
