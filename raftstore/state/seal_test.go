package state

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/order"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// sealCommands need a cluster of level 5 with prices, in which Dora is an author and slot 2 is
// hers.
const sealCommands = `blob by=Dora name=list kind=library holders=n1,n2
blob by=Dora name=rows kind=library holders=n1,n2
blob by=Dora name=hint kind=library holders=n1,n2
blob by=Dora name=e1 kind=envelope holders=n1,n2
retire by=Dora brain=2
put-seal by=Dora name=watch serial=3 subject=list envelope=e1 parts=rows,hint brain=2
put-seal by=Dora name=risk subject=talk envelope=e1
put-seal by=Dora name=old serial=5 subject=talk envelope=e1
remove-seal by=Dora name=old
`

// sealScript ends with a priced list, a sealed Brain and a removed seal.
const sealScript = languageScript + sealCommands + `price by=Dora brain=2 price=700
redeem by=n1 client=Dora brain=2 subject=Dora/watch session=s3 amount=700
`

// buildSeal makes the command of a put-seal or remove-seal line.
func (x *script) buildSeal(verb string, f fields, r Request) (*raftlogv1.Command, error) {
	if verb == "remove-seal" {
		return NewCommand(r, &raftlogv1.RemoveSeal{Name: f["name"]})
	}
	parts, serial := x.digests(f["parts"]), f.num("serial", 1)
	slices.SortFunc(parts, bytes.Compare)
	return NewCommand(r, &raftlogv1.PublishSeal{
		Name: f["name"], Serial: uint64(serial), Record: []byte(cmp.Or(f["record"], fmt.Sprint("r", serial))),
		SubjectDigest: x.digest(f["subject"]), EnvelopeDigest: x.digest(f["envelope"]),
		PartDigests: parts, Brain: uint32(f.num("brain", 0)), AnyBrain: f["any"] == "yes",
	})
}

// voucherSubject returns the digest of a word, or the subject of the seal AUTHOR/NAME.
func (x *script) voucherSubject(word string) abi.Digest {
	author, name, sealed := strings.Cut(word, "/")
	if !sealed {
		return abi.Digest(x.digest(word))
	}
	d := order.SealSubject(abi.Address(x.address(author)), name)
	x.names[d.String()] = word
	return d
}

func (x *script) showSeals(f fields) string {
	var b strings.Builder
	v := x.s.View()
	for _, s := range v.Seals() {
		fmt.Fprintf(&b, "%s by %s serial=%d %s list=%t slot=%d price=%d\n", s.Name, s.Author, s.Serial,
			s.Subject, s.IsList(), s.Brain, v.Price(s.Brain))
	}
	for _, record := range v.RemovedSeals(f["removed"]) {
		fmt.Fprintf(&b, "removed %s\n", record)
	}
	return cmp.Or(b.String(), "no seals\n")
}

func TestImpossibleSeals(t *testing.T) {
	image := encode(t, goldenStateOf(t, sealScript))
	for name, change := range map[string]func(*State, *Seal){
		"name of a Brain":   func(s *State, _ *Seal) { renameSeal(s, "risk", "sentiment") },
		"name of a library": func(s *State, _ *Seal) { renameSeal(s, "risk", "handbook") },
		"author":            func(s *State, _ *Seal) { s.seals["risk"].Author = abi.Address{} },
		"serial":            func(_ *State, x *Seal) { x.Serial = 0 },
		"record":            func(_ *State, x *Seal) { x.Record = nil },
		"time":              func(_ *State, x *Seal) { x.PublishedMS = 1 << 40 },
		"envelope":          func(_ *State, x *Seal) { x.Envelope = x.Subject },
		"missing part":      func(_ *State, x *Seal) { x.Parts = []abi.Digest{digestOf("nothing")} },
		"unsorted parts":    func(_ *State, x *Seal) { slices.Reverse(x.Parts) },
		"slot of a Brain":   func(s *State, _ *Seal) { s.seals["risk"].Brain = 1 },
		"slot twice":        func(s *State, x *Seal) { s.seals["risk"].Brain = x.Brain },
		"price of no slot":  func(_ *State, x *Seal) { x.Brain = 0 },
		"removed twice":     func(s *State, _ *Seal) { s.removedSeals = slices.Repeat(s.removedSeals, 2) },
		"removed and there": func(s *State, x *Seal) { s.removedSeals[0].name = x.Name },
	} {
		s := decode(t, image)
		change(s, s.seals["watch"])
		if _, err := Decode(bytes.NewReader(encode(t, s))); !errors.Is(err, ErrSnapshot) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func renameSeal(s *State, from, to string) {
	x := s.seals[from]
	delete(s.seals, from)
	x.Name, s.seals[to] = to, x
}

// A state without seals has one encoding: the one without the section.
func TestEmptySectionOfSealsIsRefused(t *testing.T) {
	b := encode(t, goldenStateOf(t, languageScript))
	b = append(b[:len(b)-sha256.Size], make([]byte, 8)...)
	sum := sha256.Sum256(b)
	if _, err := Decode(bytes.NewReader(append(b, sum[:]...))); !errors.Is(err, ErrSnapshot) {
		t.Error(err)
	}
}

func TestSealsSurviveTheLossOfTheirCluster(t *testing.T) {
	lost := goldenStateOf(t, sealScript)
	young := runScript(t, "bootstrap by=n9 cluster=young admin=zoe node=n9\n")
	if err := lost.Succeed(young.s.Freeze()); err != nil {
		t.Fatal(err)
	}
	v := decode(t, encode(t, lost)).View()
	x, ok := v.Seal("watch")
	envelope, _ := v.Blob(x.Envelope)
	if !ok || v.Price(x.Brain) != 700 || len(envelope.Holders) != 0 ||
		len(v.RemovedSeals("old")) != 1 {
		t.Errorf("%+v costs %d, and has the envelope %+v", x, v.Price(x.Brain), envelope)
	}
}

func TestRateOfASeal(t *testing.T) {
	v := goldenStateOf(t, sealScript).View()
	x, _ := v.Seal("watch")
	want := Rate{Price: 700, Work: order.SealWork, Sealed: true}
	if rate, err := v.Rate(x.Brain, x.voucherSubject()); err != nil || rate != want {
		t.Errorf("%+v, %v", rate, err)
	}
	if _, err := v.Rate(x.Brain, x.Subject); err == nil {
		t.Error("another subject has a rate")
	}
	if slices.Contains(v.EmptySlots(), x.Brain) {
		t.Error("the seal's slot is listed as empty")
	}
}

func TestSealsAreBounded(t *testing.T) {
	x := runScript(t, "bootstrap by=n1 cluster=test admin=alice node=n1\nraise by=alice level=5\n"+
		"blob by=alice name=m kind=module\nblob by=alice name=e kind=envelope\n")
	x.quick = true
	put := func(i int) string {
		return x.command(fmt.Sprintf("put-seal by=alice name=s%d subject=m envelope=e", i))
	}
	for i := range SealsMax {
		put(i)
	}
	if got := put(SealsMax); !strings.HasPrefix(got, "seal_limit") {
		t.Errorf("one seal too many: %s", got)
	}
	for i := range RemovedSealsMax + 1 {
		x.command(fmt.Sprintf("remove-seal by=alice name=s%d", i))
		put(SealsMax + i)
	}
	v := decode(t, encode(t, x.s)).View()
	if len(v.RemovedSeals("s0")) != 0 || len(v.RemovedSeals("s1")) != 1 {
		t.Error("the oldest removed seal is not the one that was forgotten")
	}
}
