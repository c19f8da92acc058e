package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// FuzzApply applies arbitrary entries to a state with records: no panic, no broken
// invariant, and two replicas that agree.
func FuzzApply(f *testing.F) {
	x := newScript(f)
	for line := range strings.Lines(goldenScript + attestedScript + clusterScript + levelScript +
		libraryScript + networkScript + promiseScript + sealCommands) {
		verb, fl := parseLine(strings.TrimSpace(line))
		cmd, err := x.build(verb, fl)
		if err != nil {
			f.Fatal(err)
		}
		b, err := EncodeCommand(cmd, 1000)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	for _, cmd := range poolSeeds(f) {
		b, err := EncodeCommand(cmd, 1000)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	f.Add([]byte{})
	f.Add([]byte{0xff})
	bases := fuzzBases(f)
	f.Fuzz(func(t *testing.T, entry []byte) {
		for _, base := range bases {
			applyTwice(t, base, entry)
		}
	})
}

// fuzzBases are states with a record in every table: of one node, of several, of levels 1 to 6.
func fuzzBases(f *testing.F) [][]byte {
	f.Helper()
	return [][]byte{
		encode(f, attestedState(f)), encode(f, clusterState(f)), encode(f, levelState(f)),
		encode(f, libraryState(f)), encode(f, networkState(f)), encode(f, promiseState(f)),
		encode(f, goldenStateOf(f, sealScript)), encode(f, goldenStateOf(f, studyScript())),
		encode(f, goldenStateOf(f, poolScript())), encode(f, goldenStateOf(f, standingScript)),
	}
}

// applyTwice applies an entry and its repetition to two replicas.
func applyTwice(t *testing.T, base, entry []byte) {
	t.Helper()
	a, b := decode(t, base), decode(t, base)
	for i := range Index(2) {
		ra, ea := a.Apply(1000+i, entry)
		rb, eb := b.Apply(1000+i, bytes.Clone(entry))
		if ra != rb || !slices.Equal(ea, eb) {
			t.Fatalf("replicas answer %+v and %+v", ra, rb)
		}
		if !ra.Code.Valid() {
			t.Fatalf("answer %+v", ra)
		}
	}
	if err := a.Check(); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(encode(t, a), encode(t, b)) {
		t.Fatal("replicas differ")
	}
}

// FuzzBodies applies arbitrary bodies of every type by signers that may do something.
func FuzzBodies(f *testing.F) {
	x := newScript(f)
	for _, who := range []string{"alice", "bob", "dora", "n1"} {
		r := x.request(fields{"by": who})
		f.Add(r.Signer[:], uint8(1), []byte{8, 1})
		f.Add(r.Signer[:], uint8(30), []byte{10, 1, 2})
	}
	addBodies(f, x)
	for _, cmd := range poolSeeds(f) {
		f.Add(cmd.GetRequest().GetSigner(), uint8(cmd.GetType()), cmd.GetBody())
	}
	bases := fuzzBases(f)
	f.Fuzz(func(t *testing.T, signer []byte, kind uint8, body []byte) {
		entry, err := EncodeCommand(&raftlogv1.Command{
			Type: raftlogv1.CommandType(kind), Body: body,
			Request: &raftlogv1.Request{
				Signer: signer, Nonce: []byte("0123456789abcdeX"), ExpiryMs: 2000,
			},
		}, 1500)
		if err != nil {
			t.Skip()
		}
		for _, base := range bases {
			s := decode(t, base)
			s.Apply(1000, entry)
			if err := s.Check(); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// addBodies adds bodies that go on with what the states hold.
func addBodies(f *testing.F, x *script) {
	f.Helper()
	for _, line := range []string{
		"judge by=val2 task=a3 bundle=p3 reason=proof",
		"judge by=val2 task=a3 bundle=p3",
		"attest by=n1 task=a1 bundle=p1 fence=48",
		"setup by=alice digest=other kind=ceremony key=vk",
		"lease by=n2 task=a5",
		"join by=n6 roles=j secret=s5",
		"change by=n2 roles=m region=us",
		"leave by=alice who=n2",
		"release by=n1 who=n2",
		"hold by=n2 names=anywhere",
		"revoke by=dora name=keys",
		"remove by=dora task=t1",
		"answer by=n2 id=c2 answer=b",
		"settle by=n2 id=c3 answer=b",
		"submit by=dora task=new module=m1 input=in regions=eu",
		"terms by=Alice preset=shared",
		"issue by=Alice to=Dora amount=5 fund=yes",
		"correct by=Alice receipt=6 to=Eve takings=Dora:1,bob:1",
		"budget by=Alice who=Ward work=7",
		"seal by=n1 page=0 receipts=page names=page",
		"erase by=Alice who=Eve",
		"erase by=n1 who=dora done=9",
		"rename by=n1 page=0 old=page new=proof",
		"send by=Dora to=Carl amount=7",
		"mint by=Dora route=stake max-cost=100000000000",
		"transfer by=Eve brain=3 to=Dora",
		"release by=Eve brain=3",
		"price by=Alice brain=1 price=0",
		"open-study by=Olga name=new parties=A,B,C ends=2000000",
		"accept by=A study=Olga/heart",
		"contribute by=Eve study=Olga/poll nullifier=new",
		"check by=A study=Olga/poll",
		"share by=A study=Olga/heart",
		"end-study by=B study=Olga/poll",
		"advance by=n1",
	} {
		verb, fl := parseLine(line)
		cmd, err := x.build(verb, fl)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(cmd.GetRequest().GetSigner(), uint8(cmd.GetType()), cmd.GetBody())
	}
}

// FuzzDecode reads arbitrary snapshots: what is accepted has one encoding.
func FuzzDecode(f *testing.F) {
	f.Add(encode(f, New()))
	f.Add(encode(f, attestedState(f)))
	f.Add(encode(f, clusterState(f)))
	f.Add(encode(f, levelState(f)))
	f.Add(encode(f, libraryState(f)))
	f.Add(encode(f, networkState(f)))
	f.Add(encode(f, promiseState(f)))
	f.Add(encode(f, goldenStateOf(f, sealScript)))
	f.Add(encode(f, goldenStateOf(f, studyScript())))
	f.Add(encode(f, goldenStateOf(f, poolScript())))
	f.Add(encode(f, goldenStateOf(f, standingScript)))
	f.Add(encodeAs(f, goldenState(f), 1))
	f.Add(encodeAs(f, attestedState(f), 2))
	f.Fuzz(func(t *testing.T, b []byte) {
		// With the right checksum the fuzzer gets past it.
		for _, in := range [][]byte{b, resum(b)} {
			s, err := Decode(bytes.NewReader(in))
			if err != nil {
				if !errors.Is(err, ErrSnapshot) {
					t.Fatal(err)
				}
				continue
			}
			if !bytes.Equal(encodeAs(t, s, binary.BigEndian.Uint16(in[len(snapshotMagic):])), in) {
				t.Fatal("accepted, and encodes to other bytes")
			}
		}
	})
}
