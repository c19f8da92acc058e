package state

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

const (
	studyEndsMS = 900_000
	// olgasUnits is the owner's balance in micro-units. A pay of 100 units costs her 102.
	olgasUnits = 1_000_000 * ledger.Unit

	studyCluster = `bootstrap by=n1 cluster=test admin=Alice node=n1 nodes=n1/vmj,n2/vmj
raise by=Alice level=5
terms by=Alice preset=market
role by=Alice who=Olga role=client
role by=Alice who=Ida role=client
role by=Alice who=A role=client
issue by=Alice to=Olga amount=1000000000000
`
	openHeart   = "open-study by=Olga name=heart parties=A,B,C pay=100000000\n"
	acceptHeart = `accept by=A study=Olga/heart
accept by=B study=Olga/heart
accept by=C study=Olga/heart
`
	fillHeart = `contribute by=A study=Olga/heart
contribute by=B study=Olga/heart
contribute by=C study=Olga/heart
`
	// fullHeart leads to a study of sites that waits for its shares.
	fullHeart = openHeart + acceptHeart + fillHeart

	openPoll = "open-study by=Olga name=poll parties=A,B issuer=Ida minimum=20 most=24 " +
		"pay=100000000\n"
	preparePoll = `blob by=Ida name=union kind=members holders=n1,n2
endorse by=Ida study=Olga/poll members=union
accept by=A study=Olga/poll
accept by=B study=Olga/poll
`
	// closePoll leaves out P0, who withdraws, and P1 and P3, whom an aggregator refuses.
	closePoll = `withdraw by=P0 study=Olga/poll
at ms=900000
check by=A study=Olga/poll refused=0
check by=B study=Olga/poll refused=0,2
`
)

// ballots returns the contributions of the people P0 to Pn-1.
func ballots(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "contribute by=P%d study=Olga/poll nullifier=m%d\n", i, i)
	}
	return b.String()
}

// checkedPoll leads to a study of people that waits for its shares, with 20 people in the sum.
func checkedPoll() string { return openPoll + preparePoll + ballots(23) + closePoll }

// studyScript has every command of studies, and ends with studies in several phases.
func studyScript() string {
	return studyCluster + fullHeart + `share by=B study=Olga/heart
open-study by=Olga name=unfit parties=C,B,A
accept by=A study=Olga/unfit
accept by=B study=Olga/unfit
accept by=C study=Olga/unfit
contribute by=B study=Olga/unfit
end-study by=A study=Olga/unfit accused=B reason=envelope
` + checkedPoll() + "share by=A study=Olga/poll\nadvance by=n1\n"
}

// A studyRun is a script whose lines state their results.
type studyRun struct{ *script }

func newStudyRun(t testing.TB, lines string) studyRun {
	t.Helper()
	x := studyRun{newScript(t)}
	x.quick = true
	x.do(studyCluster + lines)
	return x
}

// do applies lines such as "COMMAND" or "COMMAND => RESULT", where the result is a code or
// "existing". It also requires that a dry run predicts the result, and that the state survives a
// snapshot afterwards.
func (x studyRun) do(lines string) {
	x.t.Helper()
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		line, want, stated := strings.Cut(strings.TrimSpace(line), " => ")
		predicted, dry := "", false
		if stated {
			predicted, dry = x.predict(line)
		}
		got, _, _ := strings.Cut(x.command(line), "\n")
		code, _, _ := strings.Cut(got, ":")
		if strings.HasPrefix(got, "ok") || got == "" {
			if code = "ok"; strings.HasSuffix(got, "existing") {
				code = "existing"
			}
		}
		if (stated && code != want) || (!stated && code != "ok") || (dry && predicted != code) {
			x.t.Fatalf("%s: got %s, want %s; the dry run gave %q", line, x.readable(got), want, predicted)
		}
	}
	checkDerived(x.t, x.s)
}

// predict returns the result of a dry run, and false for a command that has none.
func (x studyRun) predict(line string) (string, bool) {
	x.t.Helper()
	cmd, err := x.build(parseLine(line))
	if err != nil {
		x.t.Fatal(err)
	}
	before := encode(x.t, x.s)
	repeated, err := x.s.View().CheckStudyCommand(cmd, x.nowMS)
	if !bytes.Equal(before, encode(x.t, x.s)) {
		x.t.Fatalf("%s: the dry run changed the state", line)
	}
	refusal, refused := errors.AsType[*Error](err)
	switch {
	case refused:
		return refusal.Code.String(), refusal.Code != CodeUnsupported
	case repeated:
		return "existing", true
	}
	return "ok", !strings.Contains(line, "holders=")
}

func (x studyRun) study(name string) Study {
	x.t.Helper()
	found, ok := x.s.View().Study(x.studyDigest(name))
	if !ok {
		x.t.Fatalf("there is no study %s", name)
	}
	return found
}

func (x studyRun) who(name string) abi.Address { return abi.Address(x.address(name)) }

// wantPaid requires that exactly these contributors have 100 units each, that the fund has 2 for
// each of them, and that Olga can spend all other units.
func (x studyRun) wantPaid(names ...string) {
	x.t.Helper()
	v, n := x.s.View(), uint64(len(names))
	for _, name := range names {
		if p := v.Purse(x.who(name)); p.Free+p.Held != 100*ledger.Unit {
			x.t.Errorf("%s has %+v, want 100 units", name, p)
		}
	}
	b, olga := v.Books(), v.Purse(x.who("Olga"))
	if b.Open != 0 || b.Fund != n*2*ledger.Unit || olga.Free != olgasUnits-n*102*ledger.Unit ||
		b.Free+b.Held+b.Fund != olgasUnits {
		x.t.Errorf("after %d payments the books are %+v, and Olga has %+v", n, b, olga)
	}
	receipts := uint64(0)
	for _, e := range v.OpenReceipts() {
		if e.Kind == receipt.StudyPay && e.Amount == 102*ledger.Unit && e.ToMiner == 100*ledger.Unit &&
			e.ToFund == 2*ledger.Unit && e.People.Payer == x.who("Olga") &&
			v.Purse(e.People.Payee).Free+v.Purse(e.People.Payee).Held == e.ToMiner {
			receipts++
		}
	}
	if receipts != n {
		x.t.Errorf("%d receipts for %d payments", receipts, n)
	}
}

func people(from, to int) []string {
	var names []string
	for i := from; i < to; i++ {
		names = append(names, fmt.Sprint("P", i))
	}
	return names
}

func at(ms int64) string { return fmt.Sprintf("at ms=%d\n", ms) }

func TestEveryEndingOfAStudyConservesUnits(t *testing.T) {
	t.Parallel()
	const shareAB = "share by=A study=Olga/heart\nshare by=B study=Olga/heart\n"
	expire := at(studyEndsMS+StudyGraceMS) + "advance by=n1\n"
	counted := append(people(4, 23), "P2")
	for _, c := range []struct {
		name, lines, study string
		cause              StudyEndCause
		paid               []string
	}{
		{
			"complete", fullHeart + shareAB + "share by=C study=Olga/heart", "heart", 0,
			[]string{"A", "B", "C"},
		},
		{"cancelled", fullHeart + "end-study by=Olga study=Olga/heart", "heart", StudyCancelled, nil},
		{"by an admin", openHeart + "end-study by=Alice study=Olga/heart", "heart", StudyCancelled, nil},
		{"accused", fullHeart + "end-study by=A study=Olga/heart accused=B", "heart", StudyLeft, nil},
		{
			"left", fullHeart + shareAB + "end-study by=C study=Olga/heart", "heart", StudyLeft,
			[]string{"A", "B"},
		},
		{"never answered", openHeart + expire, "heart", StudyExpired, nil},
		{"withheld", fullHeart + shareAB + expire, "heart", StudyExpired, []string{"A", "B"}},
		{
			"people complete", checkedPoll() + "share by=B study=Olga/poll\nshare by=A study=Olga/poll",
			"poll", 0, counted,
		},
		{
			"people withheld", checkedPoll() + "share by=B study=Olga/poll\n" + expire, "poll",
			StudyExpired, counted,
		},
		{"people without a share", checkedPoll() + expire, "poll", StudyExpired, nil},
		{
			"people cancelled", checkedPoll() + "end-study by=Olga study=Olga/poll", "poll",
			StudyCancelled, nil,
		},
		{
			"too few", openPoll + preparePoll + ballots(22) + closePoll +
				"share by=A study=Olga/poll => study_closed", "poll", StudyTooFew, nil,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			x := newStudyRun(t, c.lines)
			if got := x.study("Olga/" + c.study); got.End.Cause != c.cause || got.EndedMS == 0 ||
				got.Paid != len(c.paid) {
				t.Errorf("it ended at %d with %+v and %d payments", got.EndedMS, got.End, got.Paid)
			}
			x.wantPaid(c.paid...)
			x.do(at(x.nowMS+StudyKeptMS) + "advance by=n1")
			x.wantPaid(c.paid...)
			if v := x.s.View(); len(v.Studies()) != 0 || v.OwnedBytes(x.who("Olga")) != 0 {
				t.Errorf("%d studies and %d bytes remain", len(v.Studies()), v.OwnedBytes(x.who("Olga")))
			}
		})
	}
}

// Before each step of the script, the same step is tried with another key and for another study.
func TestStudyStepsNeedTheirSignatures(t *testing.T) {
	t.Parallel()
	x, tried := newStudyRun(t, ""), map[string]bool{"blob": true, "at": true, "advance": true}
	for line := range strings.Lines(strings.TrimPrefix(studyScript(), studyCluster)) {
		line = strings.TrimSpace(line)
		if verb, _ := parseLine(line); !tried[verb] {
			tried[verb] = true
			x.do(line + " forged-by=Eve => not_signed\n" + line + " signed-for=Olga/other => not_signed\n" +
				line + " => ok\n" + line + " => existing")
			continue
		}
		x.command(line)
	}
	if len(tried) != 3+8 {
		t.Errorf("only these were tried: %v", tried)
	}
}

func TestOpeningOfAStudy(t *testing.T) {
	t.Parallel()
	const open = "open-study by=Olga name=heart parties=A,B,C "
	x := newStudyRun(t, "")
	x.do(`open-study by=Eve name=heart parties=A,B,C => permission_denied
open-study by=Olga name=heart parties=A,B => invalid_argument
open-study by=Olga name=heart parties=A,B,A => invalid_argument
open-study by=Olga name=poll parties=A issuer=Ida minimum=20 most=20 => invalid_argument
open-study by=Olga name=poll parties=A,B issuer=Ida minimum=19 most=20 => invalid_argument
open-study by=Olga name=poll parties=A,B issuer=Ida minimum=21 most=20 => invalid_argument
open-study by=Olga name=poll parties=A,B issuer=Ida minimum=20 most=16385 => invalid_argument
` + open + `minimum=3 most=3 => invalid_argument
` + open + `ends=1000 => invalid_argument
` + open + `ends=40000000000 => invalid_argument
` + open + `pay=999999 => invalid_argument
` + open + `pay=6100000000000000000 => invalid_argument
` + open + `pay=400000000000 => too_few_units
` + open + `pay=1000000 signed-pay=100000000 => not_signed
` + open + `pay=100000000 signed-by=no => not_signed
` + open + `pay=100000000 signed-by=Eve => not_signed
` + open + `pay=100000000 cluster=other => not_signed
` + open + `pay=100000000 max-cost=305999999 => price_rose
terms by=Alice preset=shared
` + open + `pay=100000000 => no_units
terms by=Alice preset=market
` + open + `pay=100000000 max-cost=306000000 => ok
` + open + `pay=100000000 => existing
` + open + `pay=200000000 => study_conflict
terms by=Alice preset=shared => invalid_argument`)
	heart := x.study("Olga/heart")
	cost, err := x.s.View().StudyCost(&heart.Terms)
	if held := x.s.View().Purse(x.who("Olga")).Open; err != nil || cost != held || held != 306e6 {
		t.Errorf("%d are held, and the cost is %d, %v", held, cost, err)
	}
	x.do("end-study by=Olga study=Olga/heart\nterms by=Alice preset=shared")
}

func TestStepsOfSites(t *testing.T) {
	t.Parallel()
	x := newStudyRun(t, openHeart)
	x.do(`accept by=A study=Olga/other => unknown_study
accept by=Eve study=Olga/heart => permission_denied
endorse by=Ida study=Olga/heart members=union => permission_denied
contribute by=A study=Olga/heart => study_phase
` + acceptHeart + `accept by=A study=Olga/heart key=swapped => study_conflict
contribute by=Eve study=Olga/heart => permission_denied
contribute by=A study=Olga/heart nullifier=m => invalid_argument
contribute by=A study=Olga/heart size=1048577 => invalid_argument
contribute by=A study=Olga/heart holders=n1 => too_few_copies
blob by=Ida name=secret kind=ciphertext holders=n1,n2
contribute by=A study=Olga/heart blob=secret => study_conflict
blob by=Ida name=early kind=study holders=n1,n2 => permission_denied
contribute by=A study=Olga/heart
contribute by=A study=Olga/heart blob=second => study_conflict
contribute by=B study=Olga/heart blob=contribute-A-Olga/heart => study_conflict
contribute by=B study=Olga/heart
withdraw by=B study=Olga/heart => invalid_argument
share by=A study=Olga/heart => study_phase
end-study by=A study=Olga/heart accused=C => invalid_argument
end-study by=Olga study=Olga/heart accused=B => invalid_argument
contribute by=C study=Olga/heart
check by=A study=Olga/heart => invalid_argument
share by=Eve study=Olga/heart => permission_denied
end-study by=Eve study=Olga/heart => permission_denied
share by=A study=Olga/heart
share by=A study=Olga/heart => existing
share by=A study=Olga/heart blob=second => study_conflict
share by=B study=Olga/heart blob=share-A-Olga/heart => study_conflict
end-study by=A study=Olga/heart => study_closed
end-study by=Olga study=Olga/heart => study_closed
end-study by=Alice study=Olga/heart => study_closed
advance by=Olga => permission_denied
` + at(studyEndsMS+StudyGraceMS-1) + `advance by=n1
share by=B study=Olga/heart => ok
` + at(studyEndsMS+StudyGraceMS) + `share by=C study=Olga/heart => study_closed
advance by=n1
end-study by=C study=Olga/heart => study_closed
contribute by=C study=Olga/heart => existing`)
	x.wantPaid("A", "B")
	if a, b := x.s.View().Purse(x.who("A")), x.s.View().Purse(x.who("B")); a.Earned != 100e6 ||
		b.Earned != 0 {
		t.Errorf("the site with a role has %+v, and the one without %+v", a, b)
	}
	newStudyRun(t, openHeart+acceptHeart+at(studyEndsMS)+
		"contribute by=A study=Olga/heart => study_closed")
}

func TestStepsOfPeople(t *testing.T) {
	t.Parallel()
	x := newStudyRun(t, openPoll)
	x.do(`accept by=A study=Olga/poll
accept by=B study=Olga/poll
contribute by=P0 study=Olga/poll nullifier=m0 => study_phase
endorse by=Ida study=Olga/poll members=union => unknown_blob
blob by=Ida name=union kind=members holders=n1,n2
endorse by=Olga study=Olga/poll members=union => permission_denied
endorse by=Ida study=Olga/poll members=union
endorse by=Ida study=Olga/poll members=union policy=wider => study_conflict
forget by=Ida name=union => blob_in_use
` + ballots(23) + `contribute by=Eve study=Olga/poll => invalid_argument
contribute by=Eve study=Olga/poll nullifier=m5 => study_conflict
contribute by=P5 study=Olga/poll nullifier=new => study_conflict
contribute by=Eve study=Olga/poll nullifier=new size=131073 => invalid_argument
withdraw by=Eve study=Olga/poll => permission_denied
withdraw by=P0 study=Olga/poll
contribute by=P0 study=Olga/poll nullifier=m0 => study_conflict
contribute by=Eve study=Olga/poll nullifier=m0 => study_conflict
check by=A study=Olga/poll => study_phase
` + at(studyEndsMS) + `contribute by=Eve study=Olga/poll nullifier=new => study_closed
withdraw by=P5 study=Olga/poll => study_closed
check by=Olga study=Olga/poll => permission_denied
check by=A study=Olga/poll withdrawn=included => study_conflict
check by=A study=Olga/poll list=other => study_conflict
check by=A study=Olga/poll length=32 => invalid_argument
check by=A study=Olga/poll refused=22 => invalid_argument
check by=A study=Olga/poll refused=0
check by=A study=Olga/poll refused=0,1 => study_conflict
share by=A study=Olga/poll => study_phase
check by=B study=Olga/poll refused=2
share by=A study=Olga/poll list=other => not_signed
share by=A study=Olga/poll
end-study by=Olga study=Olga/poll => study_closed
end-study by=B study=Olga/poll`)
	x.wantPaid(append(people(4, 23), "P2")...)
	// Collecting the pay leaves no account behind.
	x.do(at(2*ledger.DayMS) + "send by=P2 to=Ida amount=100000000")
	if x.s.View().HasSomething(x.who("P2")) {
		t.Error("the one-time address keeps its account")
	}
	newStudyRun(t, openPoll+preparePoll+ballots(24)+
		"contribute by=Eve study=Olga/poll nullifier=new => study_closed")
}

// A correction of log time must not open a list that an aggregator has checked.
func TestACheckClosesTheList(t *testing.T) {
	t.Parallel()
	x := newStudyRun(t, openPoll+preparePoll+ballots(20)+at(studyEndsMS)+"check by=A study=Olga/poll")
	x.s.rewind(500)
	x.s.network.rewinds = Rewinds{{ToMS: 500}}
	x.do(at(500) + `withdraw by=P5 study=Olga/poll => study_closed
contribute by=Eve study=Olga/poll nullifier=new => study_closed`)
}

func TestPeopleArePaidInBatches(t *testing.T) {
	t.Parallel()
	const n = BatchMax + 10
	x := newStudyRun(t, strings.Replace(openPoll, "most=24", "most=2000", 1)+preparePoll+
		ballots(n)+closePoll+"share by=A study=Olga/poll\nend-study by=B study=Olga/poll")
	for _, want := range []int{BatchMax, BatchMax + 4, n - 3} {
		poll, due := x.study("Olga/poll"), x.s.View().StudiesDue(0)
		left := n - 3 - want
		if poll.Paid != want || poll.Held != uint64(left)*102e6 || due != (left > 0) {
			t.Fatalf("%d are paid and %d held, want %d paid; due: %t", poll.Paid, poll.Held, want, due)
		}
		x.do("advance by=n1 limit=4")
	}
	x.wantPaid(append(people(4, n), "P2")...)
}

func TestPayReturnsWithoutRoomForAnAccount(t *testing.T) {
	t.Parallel()
	x := newStudyRun(t, fullHeart)
	b := &x.s.network.books
	for i := range PursesMax / 2 {
		b.purses[abi.Address{1, byte(i), byte(i >> 8), byte(i >> 16)}] = purse{earned: 1}
	}
	for _, site := range []string{"A", "B", "C"} {
		x.command("share study=Olga/heart by=" + site)
	}
	if err := x.s.Check(); err != nil {
		t.Error(err)
	}
	x.wantPaid("A") // only A has a role, for which half of the table is kept
}

func TestCorrectionOfAStudysPay(t *testing.T) {
	t.Parallel()
	x := newStudyRun(t, fullHeart+"share by=B study=Olga/heart\n"+
		"correct by=Alice receipt=4 to=Olga takings=B:100000000")
	if x.s.View().HasSomething(x.who("B")) {
		t.Errorf("B has %+v", x.s.View().Purse(x.who("B")))
	}
}

func TestBlobsOfAStudy(t *testing.T) {
	t.Parallel()
	x := newStudyRun(t, fullHeart+checkedPoll()+"share by=A study=Olga/heart\n"+
		"end-study by=B study=Olga/heart\n"+
		"forget by=Olga name=contribute-A-Olga/heart => blob_in_use")
	const contribution, share = "contribute-A-Olga/heart", "share-A-Olga/heart"
	want := func(who, study, blob string, may bool) {
		t.Helper()
		v, d := x.s.View(), abi.Digest(x.digest(blob))
		if _, there := v.Blob(d); v.MayReadStudyBlob(x.who(who), x.studyDigest(study), d) != may ||
			(may && !there) {
			t.Errorf("%s reads %s of %s: want %t; committed: %t", who, blob, study, may, there)
		}
	}
	want("Olga", "Olga/heart", share, true)
	want("C", "Olga/heart", contribution, true)
	want("Alice", "Olga/heart", share, false)
	want("P2", "Olga/poll", "contribute-P1-Olga/poll", false)
	want("C", "Olga/heart", "contribute-P1-Olga/poll", false)
	want("B", "Olga/poll", "contribute-P1-Olga/poll", true)
	want("B", "Olga/poll", "contribute-P0-Olga/poll", false)
	for _, step := range []struct {
		after int64
		blobs uint64
	}{
		{ContributionKeptMS - 1, 26}, {ContributionKeptMS, 23}, {StudyKeptMS - 1, 23}, {StudyKeptMS, 22},
	} {
		x.do(at(studyEndsMS+step.after) + "advance by=n1 limit=2\nadvance by=n1 limit=2")
		if got := x.s.View().OwnedBytes(x.who("Olga")); got != 10*step.blobs {
			t.Errorf("after %d ms Olga owns %d bytes, want %d", step.after, got, 10*step.blobs)
		}
		want("C", "Olga/heart", contribution, step.after < ContributionKeptMS)
		want("C", "Olga/heart", share, step.after < StudyKeptMS)
	}
	x = newStudyRun(t, openPoll+preparePoll)
	x.s.policy.BlobBytesPerOwnerMax = 25
	x.do(ballots(2) + "contribute by=Eve study=Olga/poll nullifier=new => blob_quota")
}

func TestReceiptsOfContributions(t *testing.T) {
	t.Parallel()
	x := newStudyRun(t, openPoll+preparePoll+ballots(3)+"withdraw by=P1 study=Olga/poll")
	v, poll := x.s.View(), x.studyDigest("Olga/poll")
	n, _ := v.Contribution(poll, x.who("P1"))
	for number, refund := range map[int]receipt.Refund{2: 0, 4: receipt.Cancelled} {
		if e := v.OpenReceipts()[number]; e.Kind != receipt.Contribution || e.Refund != refund ||
			e.Module != poll || e.Statement != n.Digest() || e.People.Client != n.Contributor ||
			e.People.Note != "poll" {
			t.Errorf("receipt %d is %+v", number, e)
		}
	}
	if page := v.Contributions(poll, 1, 5); len(page) != 2 || !page[0].Withdrawn() ||
		len(v.Contributions(poll, 0, 1)) != 1 || !v.NullifierUsed(poll, n.Nullifier) {
		t.Errorf("the second page is %+v", page)
	}
	for _, kind := range []raftlogv1.CommandType{
		raftlogv1.CommandType_COMMAND_TYPE_CONTRIBUTE, raftlogv1.CommandType_COMMAND_TYPE_WITHDRAW,
	} {
		if Audited(kind) {
			t.Errorf("%s puts a person's network address into the log", kind)
		}
	}
}

func TestStudiesAreBounded(t *testing.T) {
	t.Parallel()
	open := func(owner string, from, to int, terms string) string {
		var b strings.Builder
		for i := from; i < to; i++ {
			fmt.Fprintf(&b, "open-study by=%s name=s%d %s\n", owner, i, terms)
		}
		return b.String()
	}
	const sites, crowd = "parties=A,B,C", "parties=A,B issuer=Ida minimum=20 most=16384"
	const refused = " => study_limit"
	// Owners without a role may fill half of each table.
	const strangers = "policy by=Alice open=yes\n"
	x := newStudyRun(t, strangers+open("V", 0, 64, sites)+open("V", 64, 65, sites+refused))
	x.do(open("W", 0, 64, sites) + open("X", 0, 64, sites) + open("Y", 0, 64, sites) +
		open("Z", 0, 1, sites+refused) + open("Olga", 0, 1, sites))
	newStudyRun(t, strangers+open("V", 0, 4, crowd)+open("V", 4, 5, crowd+refused)+
		open("W", 0, 4, crowd)+open("X", 0, 1, sites+refused)+"end-study by=V study=V/s0\n"+
		open("V", 4, 5, crowd))
}

func TestMalformedStudyCommands(t *testing.T) {
	t.Parallel()
	x, tried := newStudyRun(t, ""), map[string]bool{"blob": true, "at": true, "advance": true}
	for line := range strings.Lines(strings.TrimPrefix(studyScript(), studyCluster)) {
		if verb, f := parseLine(line); !tried[verb] {
			tried[verb] = true
			cmd, err := x.build(verb, f)
			if err != nil {
				t.Fatal(err)
			}
			body := bodyOf(t, cmd)
			malform(body.ProtoReflect(), Level, verb+" ", func(what string) {
				if strings.Contains(what, "blob.owner") || strings.Contains(what, "blob.expires_ms") {
					return // the study decides these
				}
				if cmd.Body, err = proto.Marshal(body); err != nil {
					t.Fatal(err)
				}
				if _, err := x.s.View().CheckStudyCommand(cmd, x.nowMS); err == nil {
					t.Errorf("%s: accepted", what)
				}
			})
		}
		x.command(line)
	}
}

// BenchmarkContribute applies the contributions of the largest study, and reports the mean time of
// the first and the last thousand.
func BenchmarkContribute(b *testing.B) {
	const n, part = 16384, 1000
	x := newStudyRun(b, "open-study by=Olga name=poll parties=A,B issuer=Ida minimum=20 most=16384\n"+
		preparePoll)
	var entries [][]byte
	for line := range strings.Lines(ballots(n)) {
		entries = append(entries, x.entry(line))
	}
	image := encode(b, x.s)
	var first, last float64
	for b.Loop() {
		s := decode(b, image)
		timed := func(entries [][]byte) float64 {
			before := b.Elapsed()
			for _, entry := range entries {
				s.network.journal.open = nil // as if every page were sealed at once
				if resp, _ := s.Apply(s.Index()+1, entry); resp.Code != CodeOK {
					b.Fatal(resp.Err())
				}
			}
			return float64((b.Elapsed() - before).Microseconds()) / float64(len(entries))
		}
		first, _, last = timed(entries[:part]), timed(entries[part:n-part]), timed(entries[n-part:])
	}
	b.ReportMetric(first, "µs/first")
	b.ReportMetric(last, "µs/last")
}
