package protocol_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/secagg"
	"github.com/cerberus-host/cerberus/internal/study/studytest"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

// shareHeader is the length of the version and the tally's signature in a share's blob.
const shareHeader = 1 + attest.SignatureBytes

func result(p *studytest.Play, log *protocol.Log) error {
	_, err := p.Study.Result(p.Owner.Reader, log, p.Blob)
	return err
}

func TestNonReader(t *testing.T) {
	p := sites(t, 3)
	check(t, p.Share())
	for _, key := range []protocol.Key{protocol.NewKey(), p.Aggregators[0].Key} {
		_, err := p.Study.Result(key, &p.Log, p.Blob)
		want(t, "another key", err, protocol.ErrNotReader)
	}
}

func TestWrongShareNamesItsAggregator(t *testing.T) {
	p := sites(t, 3)
	check(t, p.Share())
	scheme := secagg.New(p.Study.Digest,
		secagg.Shape{Aggregators: p.Study.File.Aggregators, Length: p.Study.File.Len()})
	owner := must(secagg.ParsePublicKey(p.Owner.Reader.Public()))
	readers := slices.Repeat([]secagg.PublicKey{owner}, 4)
	for i, a := range p.Aggregators {
		blob := must(p.Blob(p.Log.Shares[i].Blob))
		numbers := must(scheme.Unseal(i, 0, 4, p.Owner.Reader, blob[shareHeader:]))
		numbers[1].Double(&numbers[1])
		for name, wrong := range map[string][]byte{
			"changed numbers": slices.Concat(blob[:shareHeader], must(scheme.Seal(i, readers, numbers))),
			"truncated":       blob[:len(blob)-1],
			"empty":           nil,
		} {
			log := clone(p.Log)
			m := &log.Shares[i]
			m.Blob = p.Store(wrong)
			want(t, name+" by the node", result(p, log), protocol.ErrLog)
			m.Signature = sign(a.Signer, &m.Share)
			wantFault(t, name, result(p, log), protocol.ErrShare, a.Signer.Address())
		}
	}
	p.Log.Shares = p.Log.Shares[1:]
	want(t, "a withheld share", result(p, &p.Log), protocol.ErrWaiting)
}

// A site signs a second contribution. The honest sites' shares are not wrong for that.
func TestSecondContributionFramesNoAggregator(t *testing.T) {
	p := sites(t, 3)
	check(t, p.Share())
	p.Log.Contributions = p.Log.Contributions[:2]
	check(t, p.Contribute(2, constant(p, 9)))
	err := result(p, &p.Log)
	if !errors.Is(err, protocol.ErrLog) || errors.Is(err, protocol.ErrShare) {
		t.Errorf("got %v", err)
	}
}

// Every byte of a result file is signed or committed to. The test changes a sample of them.
func TestChangedResultFile(t *testing.T) {
	for name, step := range map[string]int{"sites.result": 19, "people.result": 61} {
		file := sample(t, name)
		for i := len(file) - 1; i >= 0; i -= step {
			changed := slices.Clone(file)
			changed[i] ^= 1
			if _, err := protocol.VerifyResult(changed); !errors.Is(err, protocol.ErrResult) {
				t.Errorf("%s, byte %d of %d: %v", name, i, len(file), err)
			}
		}
		for _, changed := range [][]byte{nil, file[:len(file)-1], append(slices.Clone(file), 0)} {
			_, err := protocol.VerifyResult(changed)
			want(t, "another length", err, protocol.ErrResult)
		}
	}
}

func TestSizes(t *testing.T) {
	largest := secagg.Shape{Aggregators: make([]abi.Address, study.SitesMax), Length: study.NumbersMax}
	if n := max(largest.ContributionBytes(), largest.SealedBytes(1+study.SitesMax)); n+shareHeader >
		protocol.BlobBytesMax {
		t.Errorf("the largest blob has %d bytes", n)
	}
	p := must(studytest.Start(peopleFile(3, 5, 50)))
	check(t, p.Vote(0, make([]int, 5)))
	c := p.Log.Contributions[0]
	if n := len(must(c.MarshalBinary())) + len(must(p.Blob(c.Blob))); n > 7000 {
		t.Errorf("a ballot of five questions has %d bytes", n)
	}
}

func TestMostSites(t *testing.T) {
	slowtest.Only(t)
	p := sites(t, study.SitesMax)
	r := must(protocol.VerifyResult(must(p.Finish()).Bytes()))
	if !slices.Equal(r.Sums, constant(p, study.SitesMax*(study.SitesMax+1)/2)) {
		t.Errorf("got %v", r.Sums)
	}
}

// The cheats are on both sides of the boundary between two batches.
func TestSeveralBatches(t *testing.T) {
	p := must(studytest.Start(peopleFile(2, 1, 200)))
	for i := range 132 {
		check(t, p.Vote(i, []int{i % 3}))
	}
	p.Log.Contributions[127], p.Log.Contributions[130] = stuffed(p, 127), stuffed(p, 130)
	if r := must(p.Finish()); !slices.Equal(r.Sums, numbers(44, 42, 44)) {
		t.Errorf("got %v", r.Sums)
	}
}

// BenchmarkPeople measures the steps for 10,000 ballots of five questions and three aggregators,
// without credentials. Ten ballots have a false proof. Run it with -benchtime 1x -cpu 1.
func BenchmarkPeople(b *testing.B) {
	const n = 10_000
	p := must(studytest.Start(peopleFile(3, 5, n)))
	for i := range n {
		check(b, p.Vote(i, []int{i % 3, 0, 1, 2, i % 2}))
		if i%1000 == 0 {
			rewrite(p, &p.Log.Contributions[i], person(i), func(blob []byte) { blob[len(blob)-1] ^= 1 })
		}
	}
	file := must(p.Finish()).Bytes()
	b.Run("check", func(b *testing.B) {
		for b.Loop() {
			must(checkAt(p, &p.Log, p.Study.File.Ends))
		}
		c := p.Log.Contributions[1]
		b.ReportMetric(float64(len(must(c.MarshalBinary()))+len(must(p.Blob(c.Blob)))), "B/person")
	})
	b.Run("share", func(b *testing.B) {
		for b.Loop() {
			check(b, share(p, 0, &p.Log))
		}
	})
	b.Run("verify", func(b *testing.B) {
		for b.Loop() {
			must(protocol.VerifyResult(file))
		}
		b.ReportMetric(float64(len(file)), "B/file")
	})
}
