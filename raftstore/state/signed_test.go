package state

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// forgeries are ways to have no signature of Alice's over a line.
func forgeries() []string {
	return []string{
		"signed-by=no", "signed-by=Eve", "cluster=other", "wrong=expires", "wrong=nonce", "wrong=from",
	}
}

// TestAdministering: where there are units, whoever administers could spend those of others. So no
// leader can make up what an admin did, nor that those who judge and vote beside it have left.
func TestAdministering(t *testing.T) {
	for _, line := range []string{
		"role by=Alice who=bob role=author",
		"policy by=Alice open=yes",
		"token by=Alice secret=s roles=v",
		"setup by=Alice digest=other kind=ceremony key=key",
		"change by=Alice who=N2 roles=mj",
		"leave by=Alice who=N2",
		"quorum by=Alice quorum=2",
		"activate by=Alice module=m1",
		"retire by=Alice",
		"budget by=Alice who=bob work=5",
		"erase by=Alice who=bob",
		"change by=N1 roles=v",
		"change by=N1 roles=vm region=eu",
		"leave by=N2",
	} {
		x := administered(t)
		if out := x.command(line + " signed-by=no"); !strings.HasPrefix(out, "ok") {
			t.Errorf("%s, unsigned, where there are no units: %s", line, out)
		}
		x = administered(t)
		x.s.network.terms.Transfers = true
		// A longer nonce with the same typed data is another request.
		for _, forgery := range append(forgeries(), "nonce=00000000000000000000000000000000") {
			if out := x.command(line + " " + forgery); !strings.HasPrefix(out, "not_signed") {
				t.Errorf("%s %s: %s", line, forgery, out)
			}
		}
		if out := x.command(line); !strings.HasPrefix(out, "ok") || strings.Contains(out, "existing") {
			t.Errorf("%s: %s", line, out)
		}
	}
}

// administered returns a cluster in which there is something to administer.
func administered(t *testing.T) *script {
	t.Helper()
	x := newScript(t)
	out := x.run(`bootstrap by=N1 cluster=test admin=Alice node=N1 nodes=N1/vm,N2/m
raise by=Alice level=3
blob by=Alice name=m1 kind=module holders=N1,N2
blob by=Alice name=program kind=program holders=N1,N2
blob by=Alice name=plan kind=plan holders=N1,N2
blob by=Alice name=key kind=setup holders=N1,N2
setup by=N1 digest=first kind=development key=key
register by=Alice name=x module=m1
----
`)
	if strings.Count(out, "\nok") != 8 {
		t.Fatal(out)
	}
	return x
}

// TestEveryFieldOfAnActIsSigned changes each of them after it was signed.
func TestEveryFieldOfAnActIsSigned(t *testing.T) {
	for _, line := range []string{
		"send by=Dora to=Bob amount=5 note=rent",
		"bond by=Dora node=N1 amount=5",
		"allow by=Dora spender=Bob monthly=5 max-price=1 until=2000",
		"mint by=Dora route=burn max-cost=5",
		"transfer by=Dora brain=1 to=Bob",
		"release by=Dora brain=1",
		"price by=Dora brain=1 price=5",
	} {
		x := administered(t)
		verb, f := parseLine(line)
		cmd, err := x.build(verb, f)
		if err != nil {
			t.Fatal(err)
		}
		act := &raftlogv1.Act{}
		if err := proto.Unmarshal(cmd.GetBody(), act); err != nil {
			t.Fatal(err)
		}
		of, whole := act.ProtoReflect(), cmd.GetBody()
		what := of.Get(of.WhichOneof(of.Descriptor().Oneofs().Get(0))).Message()
		changeEach(what, func(field string) {
			if field == "checkpoint" {
				return // whoever signed that is checked elsewhere
			}
			if cmd.Body, err = proto.Marshal(act); err != nil {
				t.Fatal(err)
			}
			if resp := x.hand(cmd); resp.Code != CodeNotSigned {
				t.Errorf("%s with another %s: %v", line, field, resp.Err())
			}
		})
		// Nobody else can use up the nonce.
		cmd.Body = whole
		if resp := x.hand(cmd); resp.Code == CodeNotSigned || resp.Code == CodeNonceReused {
			t.Errorf("%s: %v", line, resp.Err())
		}
		for _, forgery := range append(forgeries(), "nonce=0000000000000000") {
			if out := x.command(line + " " + forgery); !strings.HasPrefix(out, "not_signed") {
				t.Errorf("%s %s: %s", line, forgery, out)
			}
		}
	}
}

// hand has a command applied as it is.
func (x *script) hand(cmd *raftlogv1.Command) Response {
	b, err := EncodeCommand(cmd, x.nowMS)
	if err != nil {
		x.t.Fatal(err)
	}
	x.index++
	resp, _ := x.s.Apply(x.index, b)
	return resp
}

// TestEveryFieldOfAnOrderIsSigned: what is not in the typed data a leader could change.
func TestEveryFieldOfAnOrderIsSigned(t *testing.T) {
	x := newScript(t)
	_, f := parseLine("submit by=Dora task=t1 module=m1 input=in keyset=keys plan=plan setup=setup " +
		"args=exam:a regions=eu proofs=2 proof=yes key=once max-price=5 payer=Bob")
	m := x.submission(f)
	x.order(f, Request{}, m)
	digest := func() any {
		d := typed.Data{What: order.Ask(m)}
		return d.Digest()
	}
	whole := digest()
	// A task with a price is no promise, and how long it is kept costs nobody anything.
	// Outsourcing changes no price: package mandate compares it with the client's signed call.
	free := []string{"order_signature", "proof_later", "detached", "outsource"}
	changeEach(m.ProtoReflect(), func(field string) {
		if (digest() == whole) != slices.Contains(free, field) {
			t.Errorf("another %s changes nothing in what is signed", field)
		}
	})
}

// changeEach changes one field of a message after the other, those of its messages too, and has a
// look at it.
func changeEach(m protoreflect.Message, look func(field string)) {
	for i := range m.Descriptor().Fields().Len() {
		field := m.Descriptor().Fields().Get(i)
		name, old := string(field.Name()), m.Get(field)
		if field.IsList() {
			list := m.Mutable(field).List()
			if list.Len() == 0 {
				continue
			}
			if field.Message() != nil {
				changeEach(list.Get(0).Message(), func(inner string) { look(name + "." + inner) })
			} else {
				first := list.Get(0)
				list.Set(0, changed(field, first))
				look(name)
				list.Set(0, first)
			}
			list.Append(list.Get(0))
			look(name)
			list.Truncate(list.Len() - 1)
			continue
		}
		m.Set(field, changed(field, old))
		look(name)
		m.Set(field, old)
	}
}

func changed(field protoreflect.FieldDescriptor, v protoreflect.Value) protoreflect.Value {
	switch field.Kind() {
	case protoreflect.BytesKind:
		b := append([]byte(nil), v.Bytes()...)
		if len(b) == 0 {
			return protoreflect.ValueOfBytes([]byte{1})
		}
		b[0] ^= 1
		return protoreflect.ValueOfBytes(b)
	case protoreflect.StringKind:
		return protoreflect.ValueOfString(v.String() + "x")
	case protoreflect.EnumKind:
		return protoreflect.ValueOfEnum(v.Enum()%2 + 1)
	case protoreflect.BoolKind:
		return protoreflect.ValueOfBool(!v.Bool())
	case protoreflect.Uint32Kind:
		return protoreflect.ValueOfUint32(uint32(v.Uint()) + 1)
	default:
		return protoreflect.ValueOfUint64(v.Uint() + 1)
	}
}

// TestOldBackup: a backup is restored days after it was made, when the requests that it remembers
// have expired, and what was signed before the restore counts no longer, whoever's clock is right.
func TestOldBackup(t *testing.T) {
	x := administered(t)
	x.s.network.terms.Transfers = true
	backup := encode(t, x.s)
	x.nowMS += 5 * ledger.DayMS
	x.must("role by=Alice who=bob role=author")
	now := x.s.Freeze()
	for _, behind := range []int64{0, 3_600_000} {
		x.s = decode(t, backup)
		x.s.Restored(x.nowMS-behind, now)
		x.restore()
		if out := x.command("role by=Alice who=bob role=author ttl=60000"); !strings.HasPrefix(out,
			"restored") {
			t.Errorf("restored by a clock %d ms behind: %s", behind, out)
		}
	}
}

// TestNothingComesBackWithABackup: a backup does not know which requests came after it. Who has
// them could have everything done once more.
func TestNothingComesBackWithABackup(t *testing.T) {
	x := administered(t)
	x.s.network.terms.Transfers = true
	x.s.Restored(x.nowMS, x.s.Freeze())
	x.restore() // it is a part of the snapshot
	for _, c := range []struct {
		line string
		late bool
	}{
		{"role by=Alice who=bob role=author ttl=60000", true},
		{"role by=Alice who=bob role=author ttl=600000", true},
		{"role by=Alice who=bob role=author ttl=601000", false},
		{"send by=Dora to=Bob amount=5 ttl=3600000", true},
		{"at ms=2000", false},
		{"send by=Dora to=Bob amount=5 ttl=3600000", false},
	} {
		if out := x.command(c.line); strings.HasPrefix(out, "restored") != c.late {
			t.Errorf("%s: %s", c.line, out)
		}
	}
}
