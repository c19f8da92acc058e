package protocol_test

import (
	"bytes"
	"encoding"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/internal/study/studytest"
)

type message interface {
	encoding.BinaryMarshaler
	encoding.BinaryUnmarshaler
	signed.Statement
}

func newMessages() map[string]message {
	return map[string]message{
		"opening": new(protocol.Opening), "endorsement": new(protocol.Endorsement),
		"acceptance": new(protocol.Acceptance), "contribution": new(protocol.Contribution),
		"withdrawal": new(protocol.Withdrawal), "check": new(protocol.Check),
		"share": new(protocol.Share), "ending": new(protocol.Ending),
	}
}

// A recording is a study in version 1 of all formats, with the secrets of its made-up parties.
type recording struct {
	Messages     map[string][][]byte
	Blobs        map[abi.Digest][]byte
	Reader, Key0 []byte
}

// record keeps a finished study. It keeps the blobs of three contributions, to stay small.
func record(p *studytest.Play) []byte {
	r := recording{
		Messages: map[string][][]byte{}, Blobs: map[abi.Digest][]byte{},
		Reader: p.Owner.Reader[:], Key0: p.Aggregators[0].Key[:],
	}
	add := func(kind string, m message) {
		r.Messages[kind] = append(r.Messages[kind], must(m.MarshalBinary()))
	}
	add("opening", &p.Study.Opening)
	add("ending", new(must(p.Study.End(p.Owner.Signer, "a reason", abi.Address{}))))
	for i := range p.Aggregators {
		add("acceptance", &p.Log.Acceptances[i])
		add("share", &p.Log.Shares[i])
		r.Blobs[p.Log.Shares[i].Blob] = must(p.Blob(p.Log.Shares[i].Blob))
	}
	for _, c := range p.Log.Contributions[:3] {
		add("contribution", &c)
		r.Blobs[c.Blob] = must(p.Blob(c.Blob))
	}
	if p.Study.File.People() {
		add("endorsement", p.Log.Endorsement)
		add("withdrawal", new(p.Study.Withdraw(person(20))))
		add("check", &p.Log.Checks[0])
	}
	return append(must(json.MarshalIndent(r, "", " ")), '\n') //nolint:musttag // the sample's names
}

// sample returns a file of testdata. With -update it writes the files if there are none.
func sample(t testing.TB, name string) []byte {
	t.Helper()
	if goldentest.Missing(filepath.Join("testdata", name)) {
		check(t, os.MkdirAll("testdata", 0o750))
		for kind, p := range map[string]*studytest.Play{"sites": sites(t, 3), "people": people(t, 20)} {
			check(t, os.WriteFile("testdata/"+kind+".result", must(p.Finish()).Bytes(), 0o600))
			check(t, os.WriteFile("testdata/"+kind+".json", record(p), 0o600))
		}
	}
	return must(os.ReadFile(filepath.Join("testdata", name)))
}

func recorded(t testing.TB, kind string) *recording {
	t.Helper()
	r := new(recording)
	check(t, json.Unmarshal(sample(t, kind+".json"), r)) //nolint:musttag // the sample's names
	return r
}

func decodeAll[M any, P interface {
	*M
	message
}](t *testing.T, encoded [][]byte) []M {
	t.Helper()
	all := make([]M, len(encoded))
	for i, b := range encoded {
		check(t, P(&all[i]).UnmarshalBinary(b))
	}
	return all
}

func (r *recording) load(t *testing.T) (*protocol.Study, *protocol.Log) {
	t.Helper()
	opening := decodeAll[protocol.Opening](t, r.Messages["opening"])[0]
	return must(protocol.Load(studytest.Cluster, opening)), &protocol.Log{
		Acceptances:   decodeAll[protocol.Acceptance](t, r.Messages["acceptance"]),
		Contributions: decodeAll[protocol.Contribution](t, r.Messages["contribution"]),
		Shares:        decodeAll[protocol.Share](t, r.Messages["share"]),
	}
}

func (r *recording) blob(d abi.Digest) ([]byte, error) { return r.Blobs[d], nil }

func TestStoredMessages(t *testing.T) {
	r := recorded(t, "people")
	for kind, m := range newMessages() {
		stored := r.Messages[kind][0]
		check(t, m.UnmarshalBinary(stored))
		if !bytes.Equal(must(m.MarshalBinary()), stored) {
			t.Errorf("the %s is encoded differently", kind)
		}
		if err := signed.Verify(m, stored[len(stored)-65:]); err != nil {
			t.Errorf("the %s: %v", kind, err)
		}
		for _, invalid := range [][]byte{
			stored[:len(stored)-1], stored[:40], append(slices.Clone(stored), 0),
			bytes.Replace(stored, []byte(" 1\n"), []byte(" 2\n"), 1),
		} {
			want(t, "an invalid "+kind, m.UnmarshalBinary(invalid), protocol.ErrFormat)
		}
	}
}

// A study that began under an earlier release can be finished.
func TestStoredStudyOfSites(t *testing.T) {
	r := recorded(t, "sites")
	s, log := r.load(t)
	m, blob, err := s.Share(studytest.Signer("aggregator 0"), protocol.Key(r.Key0), log, r.blob)
	check(t, err)
	log.Shares[0], r.Blobs[m.Blob] = m, blob
	got := must(s.Result(protocol.Key(r.Reader), log, r.blob))
	if !bytes.Equal(got.Bytes(), sample(t, "sites.result")) {
		t.Error("the result file has changed")
	}
}

func TestStoredBallots(t *testing.T) {
	r := recorded(t, "people")
	s, log := r.load(t)
	log.Endorsement = &decodeAll[protocol.Endorsement](t, r.Messages["endorsement"])[0]
	k := must(s.Check(studytest.Signer("aggregator 0"), protocol.Key(r.Key0), log, r.blob,
		studytest.Credentials, s.File.Ends))
	if !bytes.Equal(k.Refused, []byte{0}) {
		t.Errorf("refused: %08b", k.Refused)
	}
}

func TestStoredResults(t *testing.T) {
	for name, sums := range map[string][]int64{"sites.result": {6, 6}, "people.result": {7, 7, 6}} {
		r := must(protocol.VerifyResult(sample(t, name)))
		if !slices.Equal(r.Sums[len(r.Sums)-len(sums):], numbers(sums...)) {
			t.Errorf("%s: got %v, want %v", name, r.Sums, sums)
		}
	}
}

func FuzzMessages(f *testing.F) {
	for _, encoded := range recorded(f, "people").Messages {
		f.Add(encoded[0])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for kind, m := range newMessages() {
			if m.UnmarshalBinary(data) != nil {
				if !reflect.ValueOf(m).Elem().IsZero() {
					t.Errorf("an error left a partial %s", kind)
				}
			} else if !bytes.Equal(must(m.MarshalBinary()), data) {
				t.Errorf("the %s has two encodings", kind)
			}
		}
	})
}

func FuzzVerifyResult(f *testing.F) {
	originals := map[abi.Digest]*protocol.Result{}
	for _, name := range []string{"sites.result", "people.result"} {
		r := must(protocol.VerifyResult(sample(f, name)))
		originals[r.Study.Digest] = r
		f.Add(r.Bytes())
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		r, err := protocol.VerifyResult(file)
		if errors.Is(err, protocol.ErrResult) {
			return
		}
		check(t, err)
		if o := originals[r.Study.Digest]; o == nil || !slices.Equal(o.Sums, r.Sums) {
			t.Errorf("a forged file has the sums %v", r.Sums)
		}
	})
}

func FuzzCredentialOf(f *testing.F) {
	f.Add([]byte{1, 0, 2, 7, 8, 9})
	f.Add([]byte{1, 0, 2, 7})
	f.Add(append([]byte{1, 4, 1}, make([]byte, 2000)...))
	f.Fuzz(func(t *testing.T, blob []byte) {
		proof, err := protocol.CredentialOf(blob)
		if err == nil && (len(proof) > protocol.CredentialBytesMax || !bytes.HasPrefix(blob[3:], proof)) {
			t.Errorf("got %x", proof)
		}
	})
}
