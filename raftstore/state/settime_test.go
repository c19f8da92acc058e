package state

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

const (
	minuteMS = 60 * 1000
	// leapMS is how far the wrong clock of these tests is ahead: about two years.
	leapMS = 730 * ledger.DayMS
)

// timeScript goes on from the language script with the remaining commands of level 5.
const timeScript = languageScript + `unban by=Alice who=N6
at ms=200000
expire-blobs by=n1
at ms=100000
set-time by=Alice forgotten=101000
`

// signedBody returns the part of a command's body that its signer signs.
func (x *script) signedBody(cmd *raftlogv1.Command) []byte {
	m := &raftlogv1.SetTime{}
	if cmd.GetType() != raftlogv1.CommandType_COMMAND_TYPE_SET_TIME ||
		proto.Unmarshal(cmd.GetBody(), m) != nil {
		return cmd.GetBody()
	}
	m.ForgottenMs = 0
	body, err := proto.Marshal(m)
	if err != nil {
		x.t.Fatal(err)
	}
	return body
}

// timeCommand makes the command of a line such as "set-time by=Alice forgotten=9000". The new time
// is the script's; seen and corrections are those of the state unless the line gives them.
func (x *script) timeCommand(f fields) (*raftlogv1.Command, error) {
	return NewCommand(x.request(f), &raftlogv1.SetTime{
		TimeMs: x.nowMS, FromMs: f.num("seen", x.s.nowMS), ForgottenMs: f.num("forgotten", 0),
		Corrections: uint32(f.num("corrections", int64(len(x.s.network.rewinds)))),
	})
}

// leap moves log time ahead, runs the lines at the wrong time, and makes the clock right again.
func (x *script) leap(lines ...string) {
	x.t.Helper()
	x.nowMS += leapMS
	for _, line := range lines {
		x.must(line)
	}
	x.nowMS -= leapMS
}

// entry encodes the command of a line without applying it.
func (x *script) entry(line string) []byte {
	x.t.Helper()
	cmd, err := x.build(parseLine(line))
	if err != nil {
		x.t.Fatal(err)
	}
	_, f := parseLine(line)
	x.signBeside(f, cmd)
	entry, err := EncodeCommand(cmd, x.nowMS)
	if err != nil {
		x.t.Fatal(err)
	}
	return entry
}

// again applies an entry with the script's time as its stamp.
func (x *script) again(entry []byte) Response {
	x.t.Helper()
	cmd := &raftlogv1.Command{}
	if err := proto.Unmarshal(entry, cmd); err != nil {
		x.t.Fatal(err)
	}
	entry, err := EncodeCommand(cmd, x.nowMS)
	if err != nil {
		x.t.Fatal(err)
	}
	x.index++
	resp, _ := x.s.Apply(x.index, entry)
	return resp
}

func newRepairable(t *testing.T) *script {
	t.Helper()
	x := newPriced(t, twoMiners, "attempts=16")
	x.must("raise by=Alice level=5")
	return x
}

// refusedUnsigned checks that a command is refused without its signer's signature.
func (x *script) refusedUnsigned(line string) {
	x.t.Helper()
	unsigned := &raftlogv1.Command{}
	if err := proto.Unmarshal(x.entry(line), unsigned); err != nil {
		x.t.Fatal(err)
	}
	unsigned.Signature = nil
	entry, _ := proto.Marshal(unsigned)
	if resp := x.again(entry); resp.Code != CodeNotSigned {
		x.t.Errorf("%s without a signature: %s", line, resp.Code)
	}
}

func TestSetTimeIsForAdminsOfLevel5(t *testing.T) {
	x := newPriced(t, twoMiners, "")
	x.leap("expire-leases by=N0")
	x.refused("set-time by=Alice", CodeRequestExpired)
	x.leap("raise by=Alice level=5")
	x.refused("role by=Alice who=Eve role=client", CodeRequestExpired)
	x.refused("set-time by=Bob", CodePermissionDenied)
	x.refused("set-time by=Alice seen=5", CodeRequestExpired)
	x.refused("set-time by=Alice forgotten=999999999999", CodeInvalidArgument)
	x.refusedUnsigned("set-time by=Alice")
	x.restore()
	x.must("set-time by=Alice")
	if x.s.nowMS != x.nowMS {
		t.Errorf("log time is %d, want %d", x.s.nowMS, x.nowMS)
	}
	x.restore()
}

// TestSetTimeLeavesNoTimeAhead searches the encoded state for times, so that it also finds those
// of records that are added later.
func TestSetTimeLeavesNoTimeAhead(t *testing.T) {
	x := newScript(t)
	x.nowMS += leapMS
	wrong := x.nowMS
	for line := range bytes.Lines([]byte(languageScript)) {
		if !bytes.HasPrefix(line, []byte("at ")) {
			x.command(string(bytes.TrimSpace(line)))
		}
	}
	if len(x.s.tasks) < 5 || len(x.s.network.licences) == 0 || len(x.s.libraries) == 0 {
		t.Fatal("the script has left too few records")
	}
	before := x.s.Freeze()
	var was, is bytes.Buffer
	if err := before.Encode(&was); err != nil {
		t.Fatal(err)
	}
	x.nowMS -= leapMS
	x.must("set-time by=Alice")
	if err := before.Encode(&is); err != nil || !bytes.Equal(was.Bytes(), is.Bytes()) {
		t.Errorf("the repair changed an earlier snapshot (%v)", err)
	}
	x.restore()

	// These are history, and keep their times.
	x.s.audit, x.s.requests, x.s.network.journal.open = auditLog{}, newRequestTable(), nil
	state := encode(t, x.s)
	for i := range len(state) - 8 {
		ms := int64(binary.BigEndian.Uint64(state[i:]))
		if ms >= wrong && ms <= wrong+StakeLockMS+ledger.DayMS && ms%1000 == 0 && ms%(1<<16) != 0 {
			t.Errorf("byte %d of the state is a time %d ms after the wrong one", i, ms-wrong)
		}
	}
	if got, want := x.s.network.books.day, ledger.Day(x.nowMS); got != want {
		t.Errorf("the books are at day %d, want %d", got, want)
	}
}

func TestSetTimeKeepsWhatDeadlinesHadLeft(t *testing.T) {
	x := newRepairable(t)
	x.must("token by=Alice secret=early roles=m")
	early := fmt.Sprint(x.s.tokens)
	x.nowMS += leapMS
	x.must(x.ask("t", ""))
	x.must(x.ask("u", ""))
	x.must("lease by=M1 task=t for=300000")
	x.must("lease by=M2 task=u")
	x.must("release by=N0 who=M2")
	x.nowMS -= leapMS
	x.must("set-time by=Alice")
	if left := x.task("t").Lease.DeadlineMS - x.nowMS; left != 5*minuteMS {
		t.Errorf("the lease has %d ms left", left)
	}
	if bans := x.s.View().Bans(x.nowMS); len(bans) != 1 || bans[0].UntilMS != x.nowMS+10*minuteMS {
		t.Errorf("bans %+v at %d", bans, x.nowMS)
	}
	if now := fmt.Sprint(x.s.tokens); now != early {
		t.Errorf("a token from before the leap was %s and is %s", early, now)
	}
}

func TestSetTimeReopensNoReplay(t *testing.T) {
	x := newRepairable(t)
	start := x.nowMS
	var calls CallExpiries
	calls.NowMS = start + minuteMS
	apply := func(line string) []byte {
		entry := x.entry(line)
		if resp := x.again(entry); resp.Code != CodeOK {
			t.Fatalf("%s: %v", line, resp.Err())
		}
		calls.Add(entry)
		return entry
	}
	call := apply("note by=Alice action=1 ttl=540000")
	payment := apply("send by=Dora to=M1 amount=5 ttl=3000000")
	x.nowMS += leapMS
	signedAhead := apply("send by=Dora to=M1 amount=7")

	x.nowMS = calls.NowMS
	forgotten := calls.Latest(x.s.View(), true)
	if cautious := calls.Latest(x.s.View(), false); forgotten >= cautious {
		t.Errorf("a whole log gives %d, and a part of it %d", forgotten, cautious)
	}
	repair := apply(fmt.Sprint("set-time by=Alice forgotten=", forgotten))
	x.restore()
	if resp := x.again(call); resp.Code != CodeRequestExpired {
		t.Errorf("the call again: %s", resp.Code)
	}
	if resp := x.again(payment); resp.Code != CodeRestored {
		t.Errorf("the payment again: %s", resp.Code)
	}
	x.must("note by=Alice action=1 ttl=540000")

	x.nowMS = start + leapMS
	if resp := x.again(signedAhead); !resp.Replayed {
		t.Errorf("the payment that was signed for the wrong time again: %+v", resp)
	}
	if resp := x.again(repair); resp.Code != CodeRequestExpired || x.s.nowMS != x.nowMS {
		t.Errorf("the repair again: %s, log time %d", resp.Code, x.s.nowMS)
	}
}

func TestSetTimePaysNoDayTwice(t *testing.T) {
	x := newRepairable(t)
	earn := func(task string) {
		x.must(x.ask(task, ""))
		x.proven(task, "M1", "proof-"+task)
		x.must("judge by=J1 task=" + task + " bundle=proof-" + task)
		x.must("judge by=J2 task=" + task + " bundle=proof-" + task)
	}
	earned := func() uint64 { return x.s.network.books.purses[x.who("J1")].earned }
	earn("t")
	x.leap("expire-leases by=N0")
	once := earned()
	last := x.s.network.journal.size - 1
	x.must("set-time by=Alice")
	if at := x.s.View().Rewinds().Date(last, x.s.network.journal.open[last].EndedMS); at != x.nowMS {
		t.Errorf("the receipt of the payment is dated %d, want %d", at, x.nowMS)
	}
	for _, want := range []uint64{once, 2 * once} {
		x.nowMS += ledger.DayMS
		x.must("expire-leases by=N0")
		if got := earned(); once == 0 || got != want {
			t.Fatalf("the validator has earned %d, want %d", got, want)
		}
		earn(fmt.Sprint("u", want))
	}
}

func TestForgottenCallsAfterAnEarlierRepair(t *testing.T) {
	x := newRepairable(t)
	calls := CallExpiries{NowMS: x.nowMS}
	x.nowMS += leapMS
	calls.Add(x.entry("expire-leases by=N0"))
	x.nowMS -= leapMS
	calls.Add(x.entry("set-time by=Alice"))
	calls.Add(x.entry("raise by=Alice level=5 ttl=600000"))
	calls.Add(x.entry("note by=Alice action=1 ttl=240000"))
	if got, want := calls.Latest(x.s.View(), true), x.nowMS+4*minuteMS; got != want {
		t.Errorf("calls are refused up to %d, want %d", got, want)
	}
}

func TestEmptyListOfRewindsIsRefused(t *testing.T) {
	state := encode(t, goldenStateOf(t, timeScript))
	const rewindBytes, lengthBytes = 3 * 8, 4
	state = state[:len(state)-sha256.Size-rewindBytes]
	clear(state[len(state)-lengthBytes:])
	sum := sha256.Sum256(state)
	_, err := Decode(bytes.NewReader(append(state, sum[:]...)))
	if err == nil || !strings.Contains(err.Error(), "corrections of log time is empty") {
		t.Errorf("got %v", err)
	}
}
