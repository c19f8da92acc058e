package state

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// The golden files are states as versions 1 to 8 wrote them. They stay, and stay readable.
const (
	goldenFile1 = "testdata/formats/v1/state.bin"
	goldenFile2 = "testdata/formats/v2/state.bin"
	goldenFile3 = "testdata/formats/v3/state.bin"
	goldenFile4 = "testdata/formats/v4/state.bin"
	goldenFile5 = "testdata/formats/v5/state.bin"
	goldenFile6 = "testdata/formats/v6/state.bin"
	goldenFile7 = "testdata/formats/v7/state.bin"
	goldenFile8 = "testdata/formats/v8/state.bin"
)

// goldenScript makes the state of the golden file: every table has a record.
const goldenScript = setup + `role by=alice who=n2 role=node
policy by=alice live=77 attempts=2 open=yes
blob by=bob name=w1 kind=model
blob by=n1 name=consts kind=constants
blob by=dora name=keys kind=key-set expires=5000
register by=bob brain=7 name=sentiment module=m1 model=w1 constants=consts variants=exam:a;exam:b version=1.0
activate by=bob brain=7 module=m1
submit by=dora task=t1 brain=7 module=m1 args=exam:a input=in key=k1
submit by=eve task=t2 brain=7 module=m1 args=exam:b input=in
submit by=dora task=t3 brain=7 module=m1 args=exam:b input=in keyset=keys
submit by=dora task=t4 brain=7 module=m1 args=exam:b input=in
lease by=n1 task=t1
finish by=n1 task=t1 outputs=label:out
lease by=n2 task=t2
fail by=n2 task=t2 message=engine
lease by=n2 task=t3
cancel by=dora task=t4
register by=bob brain=7 name=sentiment module=m2 keys=yes
activate by=bob brain=7 module=m2
register by=bob brain=9 name=heart module=m2
retire by=bob brain=9
forget by=dora name=unknown
`

// attestedScript goes on from the golden script: an attestation in every state.
const attestedScript = `role by=alice who=val role=validator
role by=alice who=val2 role=validator
policy by=alice live=77 attempts=2 open=yes quorum=2 proof-attempts=2 proof-deadline=500
blob by=alice name=vk kind=setup
blob by=n1 name=p1 kind=bundle
blob by=n1 name=p2 kind=bundle
blob by=n1 name=p3 kind=bundle
blob by=n1 name=out2 kind=ciphertext
setup by=alice digest=setup kind=development key=vk
activate by=bob brain=7 module=m1
submit by=dora task=a1 brain=7 module=m1 args=exam:a input=in proof=yes setup=setup
submit by=dora task=a2 brain=7 module=m1 args=exam:a input=in proof=yes
submit by=dora task=a3 brain=7 module=m1 args=exam:a input=in proof=yes
submit by=dora task=a4 brain=7 module=m1 args=exam:a input=in proof=yes
submit by=dora task=a5 brain=7 module=m1 args=exam:a input=in proof=yes
submit by=dora task=a6 brain=7 module=m1 args=exam:a input=in proof=yes
lease by=n1 task=a1
finish by=n1 task=a1 outputs=label:out
lease by=n1 task=a2
finish by=n1 task=a2 outputs=label:out
attest by=n1 task=a2 bundle=p1
judge by=val task=a2 bundle=p1
judge by=val2 task=a2 bundle=p1
lease by=n1 task=a3
finish by=n1 task=a3 outputs=label:out
attest by=n1 task=a3 bundle=p2
judge by=val task=a3 bundle=p2 reason=proof
judge by=val2 task=a3 bundle=p2 reason=proof
lease by=n2 task=a3
finish by=n2 task=a3 outputs=label:out2
attest by=n2 task=a3 bundle=p3
judge by=val task=a3 bundle=p3 reason=statement
lease by=n1 task=a4
finish by=n1 task=a4 outputs=label:out
fail by=n1 task=a4 message=bound retryable=no
lease by=n1 task=a5
finish by=n1 task=a5 outputs=label:out
fail by=n1 task=a5 message=memory
judge by=val task=a5 bundle=p1
`

// clusterScript begins a cluster of several nodes: every table has a record, every command that
// came with it is there.
const clusterScript = `bootstrap by=n1 cluster=test admin=alice node=n1 nodes=n1/vmj/eu,n2/vmj/eu
token by=alice secret=s3 roles=m
token by=alice secret=s4 roles=vmj for=5000
token by=alice secret=s5 roles=j for=5000
join by=n3 roles=m secret=s3 region=us
join by=n4 roles=vm secret=s4
change by=n3 roles=m region=us endpoint=n3.example:7411
role by=alice who=bob role=author
role by=alice who=dora role=client
blob by=n1 name=program kind=program holders=n1,n2
blob by=n1 name=plan kind=plan holders=n1,n2
blob by=bob name=m1 kind=module holders=n1,n2
blob by=dora name=keys kind=key-set holders=n1,n2 regions=eu
blob by=dora name=in kind=ciphertext holders=n1 regions=eu
blob by=dora name=anywhere kind=ciphertext holders=n1,n4
hold by=n2 names=in
register by=bob name=sentiment module=m1
activate by=bob module=m1
quorum by=bob quorum=2
submit by=dora task=t1 module=m1 input=in keyset=keys regions=eu
submit by=dora task=t2 module=m1 input=in
submit by=dora task=t3 module=m1 input=anywhere
submit by=dora task=t4 module=m1 input=anywhere
lease by=n1 task=t1
lease by=n2 task=t1 or=t2,t3
blob by=n1 name=out kind=ciphertext holders=n1 regions=eu owner=dora
finish by=n1 task=t1 outputs=label:out
revoke by=dora name=keys
lease by=n4 task=t3
release by=n1 who=n4
cancel by=dora task=t4
remove by=dora task=t4
challenge by=n1 id=c1 miner=n2 answer=a rounds=50
answer by=n2 id=c1 answer=a
settle by=n1 id=c1 answer=a
challenge by=n1 id=c2 miner=n2 answer=b
challenge by=n2 id=c3 miner=n3 answer=b
answer by=n3 id=c3 answer=b
token by=alice secret=s6 roles=m
join by=n5 roles=m secret=s6
leave by=n5
`

// levelScript goes on from the cluster script: what came with level 1.
const levelScript = `raise by=alice level=1
submit by=dora task=t5 module=m1 input=anywhere proofs=2
policy by=alice attempts=5 changed=3
note by=alice action=2 backup=old through=n1 from=192.0.2.1:77
`

// libraryScript goes on from the level script: what came with level 2.
const libraryScript = `raise by=alice level=2
blob by=bob name=h1 kind=library holders=n1,n2
blob by=bob name=h2 kind=library holders=n1,n2
blob by=bob name=v1 kind=library holders=n1,n2
blob by=bob name=t1 kind=library holders=n1,n2 expires=99000
publish by=bob name=handbook serial=3 header=h1 parts=t1,v1
publish by=bob name=handbook serial=4 header=h2 parts=t1,v1
publish by=bob name=leaflets serial=1 header=t1 parts=v1
unpublish by=alice name=leaflets
`

// networkScript goes on from the library script: what came with level 3. Nobody can seal a page
// here: it takes too many receipts.
const networkScript = `raise by=alice level=3
role by=alice who=Alice role=admin
token by=alice secret=s7 roles=m
token by=alice secret=s8 roles=j
join by=N6 roles=m secret=s7 for=Dora since=7
join by=J7 roles=j secret=s8
token by=alice secret=s9 roles=j
join by=J8 roles=j secret=s9
role by=Alice who=Eve role=client
blob by=n1 name=vk kind=setup holders=n1,n2
setup by=Alice digest=setup kind=development key=vk
submit by=dora task=t6 module=m1 input=anywhere
cancel by=dora task=t6
terms by=Alice preset=community
issue by=Alice to=Dora amount=900000000000 note=start
issue by=Alice to=Eve amount=5000000 note=start
budget by=Alice who=dora payer=Ward work=0
budget by=Alice who=Ward work=1000000
send by=Dora to=Eve amount=2500000 note=rent
allow by=Dora spender=Eve monthly=5000000 max-price=2000 until=2000000000
mint by=Dora route=stake max-cost=100000000000
mint by=Dora route=burn max-cost=1000000000
transfer by=Dora brain=3 to=Eve
price by=Alice brain=1 price=1001
bond by=Dora node=N6 amount=90000
blob by=n1 owner=Eve name=text kind=ciphertext holders=n1,N6
submit by=Eve task=p1 module=m1 input=text proof=yes max-price=2000 payer=Dora
submit by=Eve task=p2 module=m1 input=text proof=yes max-price=2000
submit by=Eve task=p3 module=m1 input=text proof=yes max-price=2000
submit by=Eve task=p4 module=m1 input=text proof=yes max-price=1000
lease by=N6 task=p1
lease by=N6 task=p2
blob by=N6 name=sum kind=ciphertext holders=N6 owner=Eve
finish by=N6 task=p1 outputs=label:sum
blob by=N6 name=proof kind=bundle holders=N6
attest by=N6 task=p1 bundle=proof
judge by=J7 task=p1 bundle=proof
judge by=J8 task=p1 bundle=proof
correct by=Alice receipt=6 to=Eve takings=Dora:100 note=late
blob by=n1 name=page kind=receipts holders=n1,n2
seal by=n1 page=0 receipts=page names=page
rename by=n1 page=0 old=page new=page
erase by=Alice who=dora
`

// promiseScript goes on from the network script: what came with level 4.
const (
	promiseScript = `raise by=alice level=4
price by=Alice brain=1 price=0
` + promisedTasks
	promisedTasks = `submit by=dora task=l1 module=m1 input=anywhere proof=yes later=yes
submit by=dora task=l2 module=m1 input=anywhere proof=yes later=yes detached=yes
submit by=dora task=l3 module=m1 input=anywhere detached=yes
submit by=dora task=l4 module=m1 input=anywhere proof=yes later=yes
submit by=dora task=l5 module=m1 input=anywhere detached=yes
blob by=n1 owner=dora name=said kind=ciphertext holders=n1,n2
lease by=n1 task=l1
finish by=n1 task=l1 outputs=label:said
lease by=n1 task=l2
finish by=n1 task=l2 outputs=label:said
lease by=n2 task=l2 promise=yes
cancel by=dora task=l3
cancel by=dora task=l5
confirm by=dora tasks=l2,l3,l4
prune by=n1 before=2 scope=2
`
)

func promiseState(t testing.TB) *State {
	return goldenStateOf(t, clusterScript+levelScript+libraryScript+networkScript+promiseScript)
}

func networkState(t testing.TB) *State {
	return goldenStateOf(t, clusterScript+levelScript+libraryScript+networkScript)
}

func libraryState(t testing.TB) *State {
	return goldenStateOf(t, clusterScript+levelScript+libraryScript)
}

func levelState(t testing.TB) *State { return goldenStateOf(t, clusterScript+levelScript) }

func clusterState(t testing.TB) *State { return goldenStateOf(t, clusterScript) }

func goldenState(t testing.TB) *State { return goldenStateOf(t, goldenScript) }

func attestedState(t testing.TB) *State { return goldenStateOf(t, goldenScript+attestedScript) }

func goldenStateOf(t testing.TB, text string) *State { return runScript(t, text).s }

func runScript(t testing.TB, text string) *script {
	x := newScript(t)
	for line := range strings.Lines(text) {
		x.command(strings.TrimSpace(line))
	}
	return x
}

// smallStates are the states of one node and of several when all requests but one have been
// forgotten, so that what is done to each of their bytes is done to fewer.
func smallStates(t testing.TB) [][]byte {
	var list [][]byte
	for _, text := range []string{
		goldenScript + attestedScript,
		languageScript,
	} {
		x := runScript(t, text)
		x.nowMS += RequestTTLMaxMS
		x.command("forget by=alice name=nothing")
		if n := x.s.View().Counts().Requests; n != 1 {
			t.Fatalf("%d requests are remembered", n)
		}
		list = append(list, encode(t, x.s))
	}
	return list
}

// encodeAs encodes a state as the version that wrote a sample.
func encodeAs(t testing.TB, s *State, version uint16) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := s.Freeze().encodeAs(&b, version); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestGoldenSnapshots(t *testing.T) {
	for _, g := range []struct {
		file    string
		version uint16
		state   *State
		counts  Counts
	}{
		{goldenFile1, 1, goldenState(t), Counts{
			Accounts: 5, Blobs: 9, Brains: 1, Tasks: 4, Queued: 1, Running: 1, Requests: 31,
			Nodes: 2,
		}},
		{goldenFile2, 2, attestedState(t), Counts{
			Accounts: 7, Blobs: 14, Brains: 1, Tasks: 10, Queued: 3, Running: 1, Requests: 70,
			Proving: 1, Proved: 1, Conducts: 3, Nodes: 2,
		}},
		{goldenFile3, 3, clusterState(t), Counts{
			Accounts: 7, Blobs: 7, Brains: 1, Tasks: 3, Queued: 1, Running: 1, Requests: 41,
			Nodes: 4, Tokens: 1, Seats: 3, Challenges: 2,
		}},
		{goldenFile4, 4, levelState(t), Counts{
			Accounts: 7, Blobs: 7, Brains: 1, Tasks: 4, Queued: 2, Running: 1, Requests: 45,
			Nodes: 4, Tokens: 1, Seats: 3, Challenges: 2,
		}},
		{goldenFile5, 5, libraryState(t), Counts{
			Accounts: 7, Blobs: 11, Brains: 1, Tasks: 4, Queued: 2, Running: 1, Requests: 54,
			Nodes: 4, Tokens: 1, Seats: 3, Challenges: 2,
		}},
		{goldenFile6, 6, networkState(t), Counts{
			Accounts: 12, Blobs: 16, Brains: 1, Tasks: 8, Queued: 3, Running: 2, Requests: 97,
			Conducts: 3, Nodes: 7, Tokens: 1, Seats: 6, Challenges: 2,
		}},
		{goldenFile7, 7, promiseState(t), Counts{
			Accounts: 12, Blobs: 17, Brains: 1, Tasks: 13, Queued: 4, Running: 2, Requests: 114,
			Proving: 1, Conducts: 3, Nodes: 7, Tokens: 1, Seats: 6, Challenges: 2,
		}},
		{goldenFile8, 8, goldenStateOf(t, languageScript), Counts{
			Accounts: 13, Blobs: 20, Brains: 2, Tasks: 13, Queued: 4, Running: 2, Requests: 124,
			Proving: 1, Conducts: 3, Nodes: 7, Tokens: 1, Seats: 6, Challenges: 2,
		}},
		{"testdata/formats/v8/rewound.bin", 8, goldenStateOf(t, timeScript), Counts{
			Accounts: 13, Blobs: 20, Brains: 2, Tasks: 13, Queued: 4, Running: 2, Requests: 4,
			Proving: 1, Conducts: 3, Nodes: 7, Tokens: 1, Seats: 6, Challenges: 2,
		}},
		{"testdata/formats/v8/seals.bin", 8, goldenStateOf(t, sealScript), Counts{
			Accounts: 13, Blobs: 24, Brains: 1, Tasks: 13, Queued: 4, Running: 2, Requests: 135,
			Proving: 1, Conducts: 3, Nodes: 7, Tokens: 1, Seats: 6, Challenges: 2,
		}},
		{"testdata/formats/v8/studies.bin", 8, goldenStateOf(t, studyScript()), Counts{
			Accounts: 6, Blobs: 29, Requests: 4, Nodes: 2,
		}},
		{"testdata/formats/v9/state.bin", 9, goldenStateOf(t, studyScript()+raiseTo6), Counts{
			Accounts: 6, Blobs: 29, Requests: 5, Nodes: 2,
		}},
		{"testdata/formats/v10/state.bin", 10, goldenStateOf(t, studyScript()+"raise by=Alice level=7\n"), Counts{
			Accounts: 6, Blobs: 29, Requests: 5, Nodes: 2,
		}},
		{"testdata/formats/v11/state.bin", 11, goldenStateOf(t, studyScript()+"raise by=Alice level=8\n"), Counts{
			Accounts: 6, Blobs: 29, Requests: 5, Nodes: 2,
		}},
		{"testdata/formats/v12/state.bin", 12, goldenStateOf(t, studyScript()+"raise by=Alice level=9\n"), Counts{
			Accounts: 6, Blobs: 29, Requests: 5, Nodes: 2,
		}},
		{"testdata/formats/v11/kept.bin", 11, goldenStateOf(t, keptScript), Counts{
			Accounts: 4, Blobs: 6, Brains: 1, Tasks: 1, Queued: 1, Requests: 18, Nodes: 1,
		}},
		{"testdata/formats/v9/standing.bin", 9, goldenStateOf(t, standingScript), Counts{
			Accounts: 7, Blobs: 6, Brains: 1, Requests: 23, Nodes: 4,
		}},
		{"testdata/formats/v9/pools.bin", 9, goldenStateOf(t, poolScript()), Counts{
			Accounts: 7, Blobs: 9, Brains: 1, Tasks: 7, Queued: 2, Running: 1, Requests: 62,
			Proving: 1, Proved: 1, Conducts: 3, Nodes: 4, Seats: 3,
		}},
	} {
		b := readGoldenSnapshot(t, g.file, encodeAs(t, g.state, g.version))
		checkGoldenSnapshot(t, g.file, b, g.version, g.counts)
	}
}

// readGoldenSnapshot returns a sample, which must equal want.
func readGoldenSnapshot(t *testing.T, file string, want []byte) []byte {
	t.Helper()
	if goldentest.Missing(file) {
		if err := os.WriteFile(file, want, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(b, want) {
		t.Errorf("the same commands give another state than when %s was written", file)
	}
	return b
}

// raiseTo6 ends a script at level 6, without the optional section of pools.
const raiseTo6 = "raise by=Alice level=6\n"

func checkGoldenSnapshot(t *testing.T, file string, b []byte, version uint16, counts Counts) {
	t.Helper()
	s := decode(t, b)
	if !bytes.Equal(encodeAs(t, s, version), b) {
		t.Errorf("%s changes when it is decoded and encoded again", file)
	}
	if c := s.View().Counts(); c != counts {
		t.Errorf("%s holds %+v", file, c)
	}
}

// A state that was read from an older version is the one that the same commands give now: what
// the version does not have has its default. A node that joins may get the log from its
// beginning, while others have read a snapshot of before.
func TestOlderVersionsAreReadWithDefaults(t *testing.T) {
	for file, want := range map[string]*State{
		goldenFile1: goldenState(t), goldenFile2: attestedState(t),
	} {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(encode(t, decode(t, b)), encode(t, want)) {
			t.Errorf("the state read from %s is another one", file)
		}
	}
}

// Flipped bytes and cuts are refused.
func TestDamagedSnapshots(t *testing.T) {
	slowtest.Heavy(t)
	t.Parallel()
	for _, b := range smallStates(t) {
		damage(t, b)
	}
}

// stride is from one spoilt byte of a snapshot to the next: most of what is large are digests. It
// is odd, so that every bit has its turn.
func stride(b []byte) int { return len(b)/spoiltMax() | 1 }

func damage(t *testing.T, b []byte) {
	t.Helper()
	step := stride(b)
	for i := 0; i < len(b); i += step {
		flipped := bytes.Clone(b)
		flipped[i] ^= 1 << (i % 8)
		if _, err := Decode(bytes.NewReader(flipped)); !errors.Is(err, ErrSnapshot) {
			t.Fatalf("byte %d flipped: %v", i, err)
		}
	}
	for i := 0; i < len(b); i += 5 * step {
		if _, err := Decode(bytes.NewReader(b[:i])); !errors.Is(err, ErrSnapshot) {
			t.Fatalf("cut at %d: %v", i, err)
		}
	}
	if _, err := Decode(bytes.NewReader(append(bytes.Clone(b), 0))); !errors.Is(err, ErrSnapshot) {
		t.Fatalf("a trailing byte: %v", err)
	}
}

// resum puts the right checksum at the end.
func resum(b []byte) []byte {
	if len(b) < sha256.Size {
		return b
	}
	body := b[:len(b)-sha256.Size]
	sum := sha256.Sum256(body)
	return append(bytes.Clone(body), sum[:]...)
}

// A wrong state with a right checksum is refused as well, or is a state that holds every
// invariant and has no other encoding.
func TestForgedSnapshots(t *testing.T) {
	slowtest.Heavy(t)
	t.Parallel()
	for _, b := range smallStates(t) {
		forge(t, b)
	}
}

func forge(t *testing.T, b []byte) {
	t.Helper()
	accepted := 0
	for i := 0; i < len(b)-sha256.Size; i += stride(b) {
		forged := bytes.Clone(b)
		forged[i] ^= 1 << (i % 8)
		forged = resum(forged)
		s, err := Decode(bytes.NewReader(forged))
		if err != nil {
			if !errors.Is(err, ErrSnapshot) {
				t.Fatalf("byte %d: %v", i, err)
			}
			continue
		}
		accepted++
		if !bytes.Equal(encode(t, s), forged) {
			t.Fatalf("byte %d: accepted, and encodes to other bytes", i)
		}
	}
	if accepted == 0 {
		t.Error("no forged state was accepted: the test changes nothing")
	}
}

func TestReadAndWriteErrors(t *testing.T) {
	broken := errors.New("broken disk")
	s := goldenState(t)
	b := encode(t, s)
	r := io.MultiReader(bytes.NewReader(b[:100]), iotest.ErrReader(broken))
	if _, err := Decode(r); !errors.Is(err, broken) || errors.Is(err, ErrSnapshot) {
		t.Errorf("a read error: %v", err)
	}
	if err := s.Freeze().Encode(failingWriter{broken}); !errors.Is(err, broken) {
		t.Errorf("a write error: %v", err)
	}
}

type failingWriter struct{ err error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.err }

// fullDisk takes a number of bytes and no more.
type fullDisk int

func (d *fullDisk) Write(b []byte) (int, error) {
	if *d -= fullDisk(len(b)); *d < 0 {
		return 0, io.ErrShortWrite
	}
	return len(b), nil
}

// A picture of the state shares its records with the state itself: whatever goes wrong while
// it is written must not change them.
func TestFailedWriteLeavesTheState(t *testing.T) {
	s := clusterState(t)
	before := encode(t, s)
	for room := 0; room < len(before); room += 37 {
		disk := fullDisk(room)
		c := newEncoder(&disk, snapshotNewest)
		c.w = bufio.NewWriterSize(&disk, 16)
		s.Freeze().image().code(c)
		if err := c.finish(); !errors.Is(err, io.ErrShortWrite) {
			t.Fatalf("with room for %d bytes: %v", room, err)
		}
		if !bytes.Equal(encode(t, s), before) {
			t.Fatalf("after a failure at byte %d the state is another one", room)
		}
	}
}
