package protocol_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/secagg"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/internal/study/studytest"
)

func TestEveryReaderGetsTheSum(t *testing.T) {
	ofSites := sites(t, 3)
	for p, sums := range map[*studytest.Play][]int64{
		ofSites:       slices.Repeat([]int64{6}, ofSites.Study.File.Len()),
		people(t, 20): {7, 7, 6},
	} {
		r := must(p.Finish())
		if !slices.Equal(r.Sums, numbers(sums...)) || len(r.Contributors) != len(p.Log.Contributions) {
			t.Errorf("got %v of %d contributors, want %v", r.Sums, len(r.Contributors), sums)
		}
		// The order in which a node lists the aggregators' messages makes no difference.
		slices.Reverse(p.Log.Acceptances)
		slices.Reverse(p.Log.Checks)
		slices.Reverse(p.Log.Shares)
		for _, a := range p.Aggregators {
			if !bytes.Equal(must(p.Study.Result(a.Reader, &p.Log, p.Blob)).Bytes(), r.Bytes()) {
				t.Errorf("%s has another result file than the owner", a.Signer.Address())
			}
		}
		v := must(protocol.VerifyResult(r.Bytes()))
		if !slices.Equal(v.Sums, r.Sums) || !slices.Equal(v.Contributors, r.Contributors) ||
			v.Study.Digest != p.Study.Digest || !protocol.IsResult(r.Bytes()) {
			t.Errorf("the file has %+v, want %+v", v, r)
		}
		if got := len(must(p.Blob(p.Log.Shares[0].Blob))); got != protocol.ShareBytes(p.Study.File) {
			t.Errorf("a share has %d bytes, want %d", got, protocol.ShareBytes(p.Study.File))
		}
		blob := must(p.Blob(p.Log.Contributions[0].Blob))
		if most := protocol.ContributionBytesMax(p.Study.File); len(blob) > most {
			t.Errorf("a contribution has %d bytes, above %d", len(blob), most)
		}
	}
}

func TestOpeningIsBound(t *testing.T) {
	p := must(studytest.Start(sitesFile(3)))
	_, err := protocol.Load("another cluster", p.Study.Opening)
	want(t, "another cluster", err, protocol.ErrLog)
	for name, change := range map[string]func(*protocol.Opening){
		"reader key": func(o *protocol.Opening) { o.ReaderKey = protocol.NewKey().Public() },
		"nonce":      func(o *protocol.Opening) { o.Nonce = make([]byte, signed.NonceBytes) },
		"file":       func(o *protocol.Opening) { o.File = append(slices.Clone(o.File), ' ') },
		"signature":  func(o *protocol.Opening) { o.Signature = sign(person(0), &o.Opening) },
		"owner": func(o *protocol.Opening) {
			o.Owner = person(0).Address()
			o.Signature = sign(person(0), &o.Opening)
		},
	} {
		o := p.Study.Opening
		change(&o)
		_, err := protocol.Load(studytest.Cluster, o)
		want(t, "another "+name, err, protocol.ErrLog)
	}
}

// The owner signs terms for the log that are not those that the contributors read in the file.
func TestTermsDifferFromFile(t *testing.T) {
	ofSites := must(studytest.Start(sitesFile(4))).Study.Opening
	ofPeople := must(studytest.Start(peopleFile(2, 1, 50))).Study.Opening
	for _, c := range []struct {
		term    string
		opening protocol.Opening
		change  func(*signed.Terms)
	}{
		{"pay", ofSites, func(m *signed.Terms) { m.Pay-- }},
		{"end", ofSites, func(m *signed.Terms) { m.EndsMS-- }},
		{"name", ofSites, func(m *signed.Terms) { m.Name = "other" }},
		{"parties", ofSites, func(m *signed.Terms) { m.Aggregators = m.Aggregators[1:] }},
		{"parties", ofPeople, func(m *signed.Terms) { m.Issuer = abi.Address{1} }},
		{"number of people", ofPeople, func(m *signed.Terms) { m.Minimum++ }},
		{"number of people", ofPeople, func(m *signed.Terms) { m.Most-- }},
	} {
		o := c.opening
		c.change(&o.Terms)
		o.Signature = sign(studytest.Signer("owner"), &o.Opening)
		_, err := protocol.Load(studytest.Cluster, o)
		if !errors.Is(err, protocol.ErrLog) || !strings.HasSuffix(err.Error(), c.term) {
			t.Errorf("%s: %v", c.term, err)
		}
	}
}

func TestContributorsBelieveOnlySignedKeys(t *testing.T) {
	p := must(studytest.Start(sitesFile(3)))
	earlier := must(protocol.Open(p.Owner.Signer, studytest.Cluster, sitesFile(3), p.Owner.Reader))
	a := p.Aggregators[1]
	contribute := func(change func(*protocol.Acceptance)) error {
		log := clone(p.Log)
		change(&log.Acceptances[1])
		_, _, err := p.Study.Contribute(p.Aggregators[0].Signer, log, constant(p, 1))
		return err
	}
	for name, change := range map[string]func(*protocol.Acceptance){
		"a swapped key":        func(m *protocol.Acceptance) { m.Key = protocol.NewKey().Public() },
		"a swapped reader key": func(m *protocol.Acceptance) { m.ReaderKey = protocol.NewKey().Public() },
		"one aggregator twice": func(m *protocol.Acceptance) { *m = p.Log.Acceptances[0] },
		"the same file opened before": func(m *protocol.Acceptance) {
			*m = must(earlier.Accept(a.Signer, a.Key, a.Reader))
		},
		"a stranger": func(m *protocol.Acceptance) {
			m.Aggregator = person(0).Address()
			m.Signature = sign(person(0), &m.Acceptance)
		},
	} {
		want(t, name, contribute(change), protocol.ErrLog)
	}
	wantFault(t, "an invalid key", contribute(func(m *protocol.Acceptance) {
		m.Key = m.Key[1:]
		m.Signature = sign(a.Signer, &m.Acceptance)
	}), secagg.ErrKey, a.Signer.Address())
}

func TestRoles(t *testing.T) {
	p, poll := sites(t, 3), people(t, 0)
	stranger, site := person(0), p.Aggregators[0]
	_, err := p.Study.Accept(stranger, protocol.NewKey(), protocol.NewKey())
	want(t, "a stranger accepts", err, protocol.ErrRole)
	_, err = p.Study.Accept(site.Signer, site.Key, site.Key)
	want(t, "one key for both purposes", err, protocol.ErrFormat)
	_, _, err = p.Study.Contribute(stranger, &p.Log, constant(p, 1))
	want(t, "a stranger contributes", err, protocol.ErrRole)
	_, _, err = poll.Study.Contribute(site.Signer, &poll.Log, constant(poll, 1))
	want(t, "an aggregator of people contributes sums", err, protocol.ErrRole)
	_, err = poll.Study.Endorse(stranger, nil)
	want(t, "a stranger endorses", err, protocol.ErrRole)
	_, _, err = p.Study.Share(site.Signer, protocol.NewKey(), &p.Log, p.Blob)
	want(t, "a share with another key", err, protocol.ErrKey)
}

func TestEnding(t *testing.T) {
	p := must(studytest.Start(sitesFile(3)))
	site, accused := p.Aggregators[0].Signer, p.Aggregators[1].Signer.Address()
	for _, reason := range []error{protocol.ErrUnfit, protocol.ErrTooFew, protocol.ErrRefusals} {
		check(t, p.Study.VerifyEnding(must(p.Study.End(site, reason.Error(), accused))))
	}
	e := must(p.Study.End(p.Owner.Signer, "", abi.Address{}))
	e.Party = site.Address()
	want(t, "a forged ending", p.Study.VerifyEnding(e), protocol.ErrLog)
	_, err := p.Study.End(person(0), "", abi.Address{})
	want(t, "a stranger ends", err, protocol.ErrRole)
	_, err = p.Study.End(p.Owner.Signer, "", accused)
	want(t, "the owner accuses", err, protocol.ErrRole)
	_, err = p.Study.End(site, strings.Repeat("x", 101), abi.Address{})
	want(t, "a long reason", err, protocol.ErrFormat)
}

func TestAllSitesOrNothing(t *testing.T) {
	p := sites(t, 4)
	log := clone(p.Log)
	log.Contributions = log.Contributions[:3]
	w, ok := errors.AsType[*protocol.WaitingError](share(p, 0, log))
	if !ok || w.For != "contribution" || !slices.Equal(w.Parties, studytest.Addresses(4)[3:]) {
		t.Errorf("a list without one site: %v", w)
	}
	log.Contributions = append(log.Contributions, log.Contributions[0])
	want(t, "one site twice", share(p, 0, log), protocol.ErrLog)

	// The node knows the zeros that it contributes in a site's name.
	zeros, blob, err := p.Study.Contribute(p.Aggregators[3].Signer, &p.Log, constant(p, 0))
	check(t, err)
	p.Store(blob)
	zeros.Signature = p.Log.Contributions[3].Signature
	log.Contributions[3] = zeros
	want(t, "a contribution that the site did not sign", share(p, 0, log), protocol.ErrLog)
}

func TestUnfitContributionNamesItsSender(t *testing.T) {
	p := sites(t, 3)
	sender := p.Aggregators[2].Signer
	for name, change := range map[string]func([]byte){
		"a wrong envelope":      func(b []byte) { b[10] ^= 1 },
		"an uncommitted vector": func(b []byte) { b[len(b)-1] ^= 1 },
		"another version":       func(b []byte) { b[0]++ },
	} {
		log := clone(p.Log)
		rewrite(p, &log.Contributions[2], sender, change)
		wantFault(t, name, share(p, 0, log), protocol.ErrUnfit, sender.Address())
	}
	log := clone(p.Log)
	c := &log.Contributions[2]
	c.Blob, c.Commitments = log.Contributions[1].Blob, log.Contributions[1].Commitments
	c.Signature = sign(sender, &c.Contribution)
	wantFault(t, "a copy", share(p, 0, log), protocol.ErrUnfit, sender.Address())
}

func TestNodeCannotFrameAContributor(t *testing.T) {
	p := sites(t, 3)
	a := p.Aggregators[0]
	_, _, err := p.Study.Share(a.Signer, a.Key, &p.Log,
		func(abi.Digest) ([]byte, error) { return []byte("other"), nil })
	want(t, "a changed blob", err, protocol.ErrLog)
	down := errors.New("the node is down")
	_, _, err = p.Study.Share(a.Signer, a.Key, &p.Log,
		func(abi.Digest) ([]byte, error) { return nil, down })
	if !errors.Is(err, down) || errors.Is(err, protocol.ErrUnfit) {
		t.Errorf("a missing blob: %v", err)
	}
}
