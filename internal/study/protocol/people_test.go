package protocol_test

import (
	"slices"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/secagg"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/internal/study/studytest"
)

func checkAt(p *studytest.Play, log *protocol.Log, now time.Time) (protocol.Check, error) {
	a := p.Aggregators[0]
	return p.Study.Check(a.Signer, a.Key, log, p.Blob, studytest.Credentials, now)
}

// refuse makes an aggregator sign a check that also refuses the first n people.
func refuse(p *studytest.Play, log *protocol.Log, aggregator, n int) {
	k := &log.Checks[aggregator]
	k.Refused = slices.Clone(k.Refused)
	for i := range n {
		k.Refused.Set(i)
	}
	k.Signature = sign(p.Aggregators[aggregator].Signer, &k.Check)
}

func TestOnlyEndorsedStudies(t *testing.T) {
	p, other := people(t, 0), people(t, 0)
	issuer := studytest.Signer("issuer")
	for name, change := range map[string]func(*protocol.Log){
		"none":          func(l *protocol.Log) { l.Endorsement = nil },
		"another study": func(l *protocol.Log) { l.Endorsement = other.Log.Endorsement },
		"forged":        func(l *protocol.Log) { l.Endorsement.Policy = []byte{1} },
		"another list": func(l *protocol.Log) {
			l.Endorsement.Members = abi.Digest{1}
			l.Endorsement.Signature = sign(issuer, &l.Endorsement.Endorsement)
		},
		"another issuer": func(l *protocol.Log) {
			l.Endorsement.Issuer = p.Owner.Signer.Address()
			l.Endorsement.Signature = sign(p.Owner.Signer, &l.Endorsement.Endorsement)
		},
	} {
		log := clone(p.Log)
		change(log)
		_, _, err := p.Study.Ballot(person(0), log, []int{0}, protocol.Credential{})
		want(t, "a ballot with "+name, err, protocol.ErrNotEndorsed)
		_, err = checkAt(p, log, p.Study.File.Ends)
		want(t, "a check with "+name, err, protocol.ErrNotEndorsed)
	}
}

func TestBallotHasOneChoiceInEachTable(t *testing.T) {
	p := people(t, 0)
	for _, choices := range [][]int{nil, {-1}, {3}, {0, 0}} {
		want(t, "invalid choices", p.Vote(0, choices), protocol.ErrFormat)
	}
	long := protocol.Credential{Proof: make([]byte, protocol.CredentialBytesMax+1)}
	_, _, err := p.Study.Ballot(person(0), &p.Log, []int{0}, long)
	want(t, "a long credential", err, protocol.ErrFormat)
}

func TestSkippedQuestionsCount(t *testing.T) {
	p := people(t, 19)
	check(t, p.Vote(19, must(p.Study.File.Choices(nil))))
	if r := must(p.Finish()); r.Refused != 0 || !slices.Equal(r.Sums, numbers(7, 6, 7)) {
		t.Errorf("got %v, and %d refused", r.Sums, r.Refused)
	}
}

// stuffed returns a ballot of 500 and -499 votes, with honest masks and commitments.
func stuffed(p *studytest.Play, i int) protocol.Contribution {
	c := p.Log.Contributions[i]
	var keys []secagg.PublicKey
	for _, a := range p.Log.Acceptances {
		keys = append(keys, must(secagg.ParsePublicKey(a.Key)))
	}
	shape := secagg.Shape{Aggregators: p.Study.File.Aggregators, Length: 3, Tables: []int{3}}
	m := must(secagg.New(p.Study.Digest, shape).Mask(c.Contributor, keys, numbers(500, -499, 0)))
	c.Commitments = m.Commitments
	rewrite(p, &c, person(i), func(b []byte) { copy(b[len(b)-len(m.Data):], m.Data) })
	return c
}

func TestCheatsAreLeftOut(t *testing.T) {
	p := people(t, 26)
	list := p.Log.Contributions
	list[0] = stuffed(p, 0)
	rewrite(p, &list[3], person(3), func(b []byte) { b[3] ^= 1 })    // the credential
	rewrite(p, &list[6], person(6), func(b []byte) { b[2000] ^= 1 }) // the second envelope
	rewrite(p, &list[9], person(9), func(b []byte) { b[1] = 0xff })  // the credential's length
	list[12].Commitments = nil
	list[12].Signature = sign(person(12), &list[12].Contribution)
	r := must(protocol.VerifyResult(must(p.Finish()).Bytes()))
	if r.Refused != 5 || !slices.Equal(r.Sums, numbers(4, 9, 8)) ||
		slices.Contains(r.Contributors, person(6).Address()) {
		t.Errorf("got %v, and %d refused", r.Sums, r.Refused)
	}
	if p.Log.Checks[0].Refused.Has(6) || !p.Log.Checks[1].Refused.Has(6) {
		t.Error("a wrong envelope must be refused by its aggregator alone")
	}
	if p.Log.Shares[0].List != p.Log.Checks[0].List {
		t.Error("the share does not name the list that was checked")
	}
}

func TestEarlyClose(t *testing.T) {
	p := people(t, 1)
	_, err := checkAt(p, &p.Log, p.Study.File.Ends.Add(-time.Millisecond))
	want(t, "before the end", err, protocol.ErrEarly)
}

func TestForgedList(t *testing.T) {
	p := must(studytest.Start(peopleFile(2, 1, 20)))
	for i := range 21 {
		check(t, p.Vote(i, []int{0}))
	}
	all := p.Log.Contributions
	sameNullifier, sameAddress, unsigned := all[1], all[0], all[1]
	sameNullifier.Nullifier = all[0].Nullifier
	sameNullifier.Signature = sign(person(1), &sameNullifier.Contribution)
	sameAddress.Nullifier[0]++
	sameAddress.Signature = sign(person(0), &sameAddress.Contribution)
	unsigned.Signature = all[0].Signature
	for name, list := range map[string][]protocol.Contribution{
		"a duplicate":         {all[0], all[0]},
		"a nullifier twice":   {all[0], sameNullifier},
		"an address twice":    {all[0], sameAddress},
		"a forged signature":  {all[0], unsigned},
		"another study's":     people(t, 1).Log.Contributions,
		"more than the limit": all,
	} {
		p.Log.Contributions = list
		_, err := checkAt(p, &p.Log, p.Study.File.Ends)
		want(t, name, err, protocol.ErrLog)
	}
}

func TestTooFew(t *testing.T) {
	p := people(t, 19)
	check(t, p.Check())
	want(t, "19 people", share(p, 0, &p.Log), protocol.ErrTooFew)
	want(t, "a result of 19 people", result(p, &p.Log), protocol.ErrTooFew)
	check(t, p.Vote(19, []int{0}))
	check(t, p.Check())
	check(t, share(p, 0, &p.Log))
	refuse(p, &p.Log, 1, 1)
	want(t, "20 people less one", share(p, 0, &p.Log), protocol.ErrTooFew)
}

// One aggregator tries to cut the sum down to a victim and its accomplices.
func TestFalseRefusals(t *testing.T) {
	p := people(t, 40)
	check(t, p.Check())
	refuse(p, &p.Log, 1, 2)
	check(t, share(p, 0, &p.Log))
	refuse(p, &p.Log, 1, 3)
	want(t, "3 of 40", share(p, 0, &p.Log), protocol.ErrRefusals)
	// People whom the aggregator refused itself do not raise the allowance.
	refuse(p, &p.Log, 0, 1)
	want(t, "2 of 39", share(p, 0, &p.Log), protocol.ErrRefusals)
}

func TestSharesAreOverOneList(t *testing.T) {
	p := people(t, 22)
	check(t, p.Check())
	// The node shows the list with and without a person who has just withdrawn.
	shorter := clone(p.Log)
	shorter.Contributions = shorter.Contributions[1:]
	want(t, "a list that no aggregator checked", share(p, 0, shorter), protocol.ErrLog)
	shorter.Checks[0] = must(checkAt(p, shorter, p.Study.File.Ends))
	want(t, "two lists", share(p, 0, shorter), protocol.ErrLog)

	log := clone(p.Log)
	log.Checks = log.Checks[:1]
	want(t, "one check", share(p, 0, log), protocol.ErrWaiting)

	log = clone(p.Log)
	log.Checks[1].Refused = signed.Bitmap{1, 0, 0}
	want(t, "a forged check", share(p, 0, log), protocol.ErrLog)

	log.Checks[1].Refused = signed.Bitmap{0}
	refuse(p, log, 1, 0)
	want(t, "a short bitmap", share(p, 0, log), protocol.ErrLog)
}
