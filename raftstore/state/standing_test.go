package state

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// buildStanding makes the command of a line about exams or idle licences:
//
//	score by=Dora exam=e file=f rows=10 name=first module=m1 right=7
//	end-exam by=Dora exam=e who=Dora salt=s
//	reclaim by=Dora brain=1 checkpoint=MS signers=N1,N2
func (x *script) buildStanding(verb string, f fields, r Request) (*raftlogv1.Command, error) {
	switch exam := cmp.Or(f["exam"], "e"); verb {
	case "score":
		return NewCommand(r, &raftlogv1.RecordScore{
			Exam: exam, Commitment: x.digest(cmp.Or(f["file"], "f")), Rows: uint32(f.num("rows", 10)),
			Brain: cmp.Or(f["name"], "first"), Module: x.digest(cmp.Or(f["module"], "m1")),
			Right: uint32(f.num("right", 7)),
		})
	case "end-exam":
		return NewCommand(r, &raftlogv1.EndExam{
			Exam: exam, Examiner: x.address(cmp.Or(f["who"], f["by"])), Salt: x.digest(f["salt"]),
		})
	}
	m := x.releaseOf(f)
	return NewCommand(r, &raftlogv1.ReclaimBrain{
		Brain: m.GetBrain(), Checkpoint: string(m.GetCheckpoint()), Signatures: m.GetSignatures(),
	})
}

// oneBrain is a cluster of level 3 in which Eve has staked for a Brain.
const oneBrain = communityScript + `role by=Alice who=Eve role=author
role by=Alice who=Dora role=client
blob by=N1 name=program kind=program holders=N1,N2
blob by=N1 name=plan kind=plan holders=N1,N2
blob by=Eve name=m1 kind=module holders=N1,N2
blob by=Eve name=m2 kind=module holders=N1,N2
blob by=Eve name=m3 kind=module holders=N1,N2
blob by=Dora name=in kind=ciphertext holders=N1,N2
mint by=Eve route=stake max-cost=100000000000
register by=Eve name=first module=m1
register by=Eve name=first module=m2
activate by=Eve module=m1
`

// standingScript has every command and record of a standing.
const standingScript = oneBrain + raiseTo6 + `score by=Dora
score by=Dora exam=open
score by=Dora exam=open module=m2 right=9
end-exam by=Dora exam=open salt=s
reclaim by=Dora checkpoint=1 signers=N1,N2
`

const sealInSlot2 = `mint by=Eve route=stake max-cost=100000000000
blob by=Eve name=e1 kind=envelope holders=N1,N2
put-seal by=Eve name=secret subject=m3 envelope=e1 brain=2
`

func TestExams(t *testing.T) {
	x := runScript(t, oneBrain+raiseTo6)
	for _, step := range [][2]string{
		{"permission_denied", "score by=Mallory"},
		{"invalid_argument: right", "score by=Dora right=11"},
		{"invalid_argument: right", "score by=Dora rows=0 right=0"},
		{"unknown_module", "score by=Dora module=m3"},
		{"unknown_module", "score by=Dora name=other"},
		{"ok", "score by=Dora"},
		{"ok", "score by=Dora"},
		{"invalid_argument: module", "score by=Dora right=8"},
		{"invalid_argument: commitment", "score by=Dora module=m2 file=other"},
		{"invalid_argument: commitment", "score by=Dora module=m2 rows=9"},
		{"ok", "score by=Alice file=other"},
		{"permission_denied", "end-exam by=Alice who=Dora salt=s"},
		{"permission_denied", "end-exam by=Eve who=Dora"},
		{"ok", "end-exam by=Dora salt=s"},
		{"ok", "register by=Eve name=first module=m3"},
		{"ok", "end-exam by=Dora salt=later"},
		{"permission_denied: module", "score by=Dora module=m3"},
		{"ok", "blob by=Eve name=e1 kind=envelope holders=N1,N2"},
		{"ok", "put-seal by=Eve name=secret subject=m3 envelope=e1"},
		{"permission_denied: module", "score by=Dora name=secret module=m3"},
		{"ok", "score by=Alice file=other name=secret module=m3"},
		{"ok", "score by=Dora module=m2"},
	} {
		x.nowMS++
		x.expect(step[0], step[1])
	}
	x.restore()
	for i := range ScoresPerExaminerMax - 2 {
		x.expect("ok", fmt.Sprint("score by=Dora exam=e", i))
	}
	x.expect("client_quota", "score by=Dora exam=more")
	x.expect("ok", "end-exam by=Alice who=Dora")
	x.expect("ok", "score by=Dora exam=more")

	x.quick = true
	x.s.standing.exams[ExamID{Name: "others"}] = Exam{Scores: make([]Score, ScoresMax)}
	x.expect("client_quota", "score by=Alice exam=more")
}

// crowded returns a cluster in which all numbers are taken, and a function that reclaims one with a
// checkpoint of some day. Log time is at day 0.
func crowded(t *testing.T) (x *script, reclaim func(want string, day int64, more string)) {
	t.Helper()
	x = runScript(t, oneBrain+at(300*ledger.DayMS)+raiseTo6+sealInSlot2)
	start := x.nowMS
	reclaim = func(want string, day int64, more string) {
		t.Helper()
		x.expect(want, fmt.Sprint("reclaim by=Mallory signers=N1,N2 checkpoint=", start+day*ledger.DayMS,
			" ", more))
	}
	reclaim("licence_locked: brain: "+causeNumberFree, 999, "")
	for id := abi.BrainID(3); id <= abi.BrainsMax; id++ {
		x.s.network.licences[id] = Licence{Owner: x.who("Dora"), Route: RouteGranted, SinceMS: x.nowMS}
	}
	return x, reclaim
}

func TestReclaim(t *testing.T) {
	for _, id := range []abi.BrainID{1, 2} { // a Brain from before the level, and a seal
		x, reclaim := crowded(t)
		brain := fmt.Sprint("brain=", id)
		reclaim("licence_locked: brain: "+causeLicenceUsed, 179, brain)
		x.nowMS += 200 * ledger.DayMS
		reclaim("ok", 180, brain) // an old checkpoint
		x.restore()
		x.nowMS += 999 * ledger.DayMS // the leader's clock alone
		reclaim("ok", 229, brain)
		reclaim("licence_locked: checkpoint", 230, brain+" signers=N1")
		reclaim("licence_locked: checkpoint", 230, brain+" of=other")
		if x.s.freeNumber() != 0 || x.free("Eve") != 0 {
			t.Fatalf("licence %d ended before its notice", id)
		}
		reclaim("ok", 230, brain)
		if x.s.freeNumber() != id || x.s.occupied(id) || x.free("Eve") != ledger.StakePrice {
			t.Errorf("slot %d was not freed, or its stake not returned", id)
		}
		x.expect("ok "+brain, "mint by=Eve route=stake max-cost=100000000000")
		reclaim("licence_locked: brain: "+causeLicenceUsed, 1200, brain)
	}
}

func TestUseCancelsNotice(t *testing.T) {
	for use, brain := range map[string]string{
		"submit by=Dora task=t module=m1 input=in":                            "brain=1",
		"activate by=Eve module=m1":                                           "brain=1",
		"activate by=Eve module=m2":                                           "brain=1",
		"redeem by=N1 client=Dora brain=2 subject=Eve/secret session=s":       "brain=2",
		"put-seal by=Eve name=secret subject=m3 envelope=e1 brain=2 serial=2": "brain=2",
		"transfer by=Dora brain=3 to=Eve":                                     "brain=3",
	} {
		x, reclaim := crowded(t)
		x.nowMS += 180 * ledger.DayMS
		reclaim("ok", 180, brain)
		x.expect("ok", fmt.Sprint(use, " expires=", x.nowMS/millisPerSecond+60))
		reclaim("licence_locked: brain: "+causeLicenceUsed, 359, brain)
	}
}
