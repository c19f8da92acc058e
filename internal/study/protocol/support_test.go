package protocol_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/internal/study/studytest"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

func addresses(n int) []byte { return must(json.Marshal(studytest.Addresses(n))) }

// sitesFile is a study of n sites.
func sitesFile(n int) []byte {
	return fmt.Appendf(nil, `{"study": 1, "name": "heart", "purpose": "A test", "sites": %s,
"ends": "2027-03-01", "pay": "100",
"columns": [{"name": "ill", "values": ["no", "yes"]}], "analyses": [{"count": ["ill"]}]}`,
		addresses(n))
}

// peopleFile is a study with a minimum of 20 people. Each question is a table of three cells.
func peopleFile(aggregators, questions, most int) []byte {
	var columns, analyses []any
	for i := range questions {
		name := fmt.Sprint("q", i)
		columns = append(columns, map[string]any{"name": name, "values": []string{"no", "yes"}})
		analyses = append(analyses, map[string]any{"count": []string{name}})
	}
	return fmt.Appendf(nil, `{"study": 1, "name": "poll", "purpose": "A test", "ends": "2027-03-01",
"issuer": %q, "members": %q, "aggregators": %s, "minimum": 20, "most": %d,
"columns": %s, "analyses": %s}`,
		studytest.Signer("issuer").Address(), abi.SumDigest([]byte("members")), addresses(aggregators),
		most, must(json.Marshal(columns)), must(json.Marshal(analyses)))
}

// sites returns a study in which site i has contributed i+1 for every number.
func sites(t testing.TB, n int) *studytest.Play {
	t.Helper()
	p := must(studytest.Start(sitesFile(n)))
	for i := range n {
		check(t, p.Contribute(i, constant(p, int64(i+1))))
	}
	return p
}

// people returns a study with two aggregators, in which person i has chosen cell i%3.
func people(t testing.TB, n int) *studytest.Play {
	t.Helper()
	p := must(studytest.Start(peopleFile(2, 1, 50)))
	for i := range n {
		check(t, p.Vote(i, []int{i % 3}))
	}
	return p
}

func constant(p *studytest.Play, x int64) fr.Vector {
	return numbers(slices.Repeat([]int64{x}, p.Study.File.Len())...)
}

func numbers(values ...int64) fr.Vector {
	v := make(fr.Vector, len(values))
	for i, x := range values {
		v[i].SetInt64(x)
	}
	return v
}

func person(i int) protocol.Signer { return studytest.Signer(fmt.Sprint("person ", i)) }

func sign(by protocol.Signer, m signed.Statement) attest.Signature {
	return attest.Signature(by.Sign(m.Digest()))
}

// clone returns a copy of a log that a test may change.
func clone(log protocol.Log) *protocol.Log {
	if log.Endorsement != nil {
		log.Endorsement = new(*log.Endorsement)
	}
	log.Acceptances, log.Contributions = slices.Clone(log.Acceptances), slices.Clone(log.Contributions)
	log.Checks, log.Shares = slices.Clone(log.Checks), slices.Clone(log.Shares)
	return &log
}

// rewrite lets a contributor change its blob and sign it.
func rewrite(p *studytest.Play, c *protocol.Contribution, by protocol.Signer, change func([]byte)) {
	blob := slices.Clone(must(p.Blob(c.Blob)))
	change(blob)
	c.Blob = p.Store(blob)
	c.Signature = sign(by, &c.Contribution)
}

func share(p *studytest.Play, aggregator int, log *protocol.Log) error {
	a := p.Aggregators[aggregator]
	_, _, err := p.Study.Share(a.Signer, a.Key, log, p.Blob)
	return err
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func want(t *testing.T, name string, got, target error) {
	t.Helper()
	if !errors.Is(got, target) {
		t.Errorf("%s: got %v, want %v", name, got, target)
	}
}

func wantFault(t *testing.T, name string, got, target error, party abi.Address) {
	t.Helper()
	f, ok := errors.AsType[*protocol.FaultError](got)
	if !ok || f.Party != party || !errors.Is(f, target) {
		t.Errorf("%s: got %v, want %s: %v", name, got, party, target)
	}
}
