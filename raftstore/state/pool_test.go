package state

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

func TestPoolPermissions(t *testing.T) {
	const join = "pool by=Pat who=R roles=m brain=1 bond=100"
	x := newPoolRun(t, twoJudges)
	x.deny(CodeNotSigned, join+" consent-by=Pat", join+" consent-to=Quin", join+" consent-in=other",
		join+" signed-by=R", admitA+" signed-by=no", "pool by=Pat who=P signed-by=no",
		"stake by=Alice amount=1 signed-by=no", "members by=Bob close=yes signed-by=no")
	x.deny(CodeNotOperator, join+" for=Quin", join+" who=Q")
	x.deny(CodeInvalidArgument, join+" who=Pat", join+" who=J1", join+" who=Bob", admitA+" who=P",
		admitA+" bond=1", "pool by=Alice who=R", "role by=Alice who=P role=validator",
		"members by=Bob open=yes close=yes", "stake by=Alice amount=-1")
	x.deny(CodeBondTooSmall, join+" bond=99")
	x.deny(CodeTooFewUnits, join+" bond=701")
	x.deny(CodeUnknownBrain, join+" brain=2", join+" brain=65536")
	x.do(join, admitA, "token by=Alice secret=s roles=m", outsource("t", ""))
	x.deny(CodeNodeConflict, "join by=P roles=m secret=s", "join by=A roles=m secret=s")
	x.deny(CodePermissionDenied, "pool by=Pat who=B roles=m", "pool by=Quin who=P", "pool by=P",
		"pool by=Lab who=A", "stake by=Bob amount=1", "members by=Pat close=yes", assignP+" by=M1",
		assignP+" by=P", assignP+" who=Unknown", "lease by=P task=t", "renew by=M1 who=P")
	x.do(assignP)
	x.deny(CodePermissionDenied, failP+" by=M1", failP+" by=Q")

	before := x.s.audit.latest
	x.do("pool by=Pat who=R", join, "pool by=Alice who=R")
	if n := x.s.audit.latest - before; n != 1 {
		t.Errorf("the audit log has %d new records, want only the admin's", n)
	}
}

func TestPoolNeedsAnOpenCluster(t *testing.T) {
	for line, code := range map[string]Code{
		"stake by=Alice amount=0":           CodePermissionDenied,
		"stake by=Alice amount=301":         CodeBondTooSmall,
		"members by=Bob close=yes add=Quin": CodePermissionDenied,
		"members by=Bob roles=j remove=Pat": CodePermissionDenied,
		"terms by=Alice preset=shared":      CodeNoUnits,
		"leave by=J1":                       CodeNoValidator,
	} {
		x := newPoolRun(t, twoJudges)
		x.do(outsource("t", ""), line)
		x.deny(code, assignP, "pool by=Pat who=R roles=mj brain=1 bond=100")
		if code == CodeNoUnits || code == CodeNoValidator {
			x.deny(code, "stake by=Alice amount=5")
		}
		if p, _ := x.s.View().Pool(x.who("P")); x.s.View().Obstacle(p) == "" {
			t.Errorf("%s: the pool is not told why it gets no work", line)
		}
	}
}

func TestStakeNamesTheMissingRole(t *testing.T) {
	for node, want := range map[string]string{"J1": causePoolJudges, "M1": causePoolMiner} {
		x := newPoolRun(t, "M1/m,J1/j,J2/j")
		x.do("leave by=" + node)
		if got := x.try("stake by=Alice amount=5"); !strings.Contains(got, want) {
			t.Errorf("without %s: got %q, want %q", node, got, want)
		}
	}
}

func TestPoolGetsOnlyOutsourcedTasks(t *testing.T) {
	x := newPoolRun(t, twoJudges)
	x.do("blob by=n0 owner=Dora name=eu kind=ciphertext holders=M2 regions=eu",
		"register by=Bob brain=2 name=c module=m1 work=1", "activate by=Bob brain=2 module=m1",
		"price by=Bob brain=2 price=1000", "members by=Bob brain=2 open=yes",
		outsource("released", "outsource=no"), outsource("later", "later=yes"),
		outsource("detached", "detached=yes"), outsource("regional", "input=eu"),
		"blob by=n0 owner=Dora name=keys kind=key-set holders=n0", outsource("unused", "keyset=keys"),
		"blob by=n0 owner=Eve name=eve kind=ciphertext holders=n0", outsource("foreign", "input=eve"),
		outsource("other", "brain=2"), outsource("t", ""))
	x.deny(CodeInvalidArgument, outsource("unchecked", "proof=no"))
	x.do("price by=Bob price=0", outsource("free", ""), outsource("unchecked", "proof=no"),
		"terms by=Alice preset=shared", "price by=Bob price=1000", outsource("shared", ""),
		"terms by=Alice preset=market", admitA)
	const tasks = "released,later,detached,regional,unused,foreign,other,free,unchecked,shared"
	for _, task := range words(tasks) {
		x.deny(CodeTaskNotQueued, assignP+" task="+task)
	}
	x.deny(CodeWrongRegion, "assign by=n0 who=A task=regional")
	list := x.s.View().OutsourcedTasks(false, func(t *Task) bool { return t.Brain == 1 }, 9)
	if len(list) != 1 || list[0].ID != x.task("t").ID {
		t.Errorf("the outsourced tasks are %+v", list)
	}
}

func TestPoolNeverJudgesAStranger(t *testing.T) {
	x := newPoolRun(t, fourJudges)
	x.do(outsource("stranger", byRerun), mine("stranger", "Q", "right", ""),
		outsource("proof", ""), mine("proof", "M1", "right", "b1"),
		outsource("miner", byRerun), mine("miner", "M2", "right", ""),
		outsource("again", byRerun), mine("again", "M2", "wrong", ""),
		judged("again", "outputs", "J1", "J2"))
	x.deny(CodeTaskNotQueued, assignP+" task=again")
	x.do(mine("again", "M1", "right", ""),
		admitA, outsource("admitted", byRerun), mine("admitted", "A", "right", ""),
		outsource("t", byRerun), assignP, failP, mine("t", "M1", "right", ""))
	for _, task := range words("stranger,proof,miner,again,admitted,t") {
		x.deny(CodeTaskNotQueued, assignP+" roles=j task="+task, assignQ+" roles=j task="+task)
		x.deny(CodePermissionDenied, "verdict by=P output=right task="+task)
	}
	x.do(outsource("u", byRerun), "assign by=n0 who=P task=u")
	x.deny(CodeAttestationEnded, "verdict by=n0 who=P task=u output=right")

	// An operator has one verdict, and none on its own run.
	x.do("change by=M1 roles=mj for=Pat since=1", "pool by=Alice who=B for=Quin roles=j",
		outsource("v", byRerun), mine("v", "M1", "right", ""))
	x.do("pool by=Quin who=R roles=m brain=1 bond=100")
	x.deny(CodePermissionDenied, "assign by=n0 who=R task=v roles=j")
	x.deny(CodeOwnProof, assignP+" roles=j task=v")
	x.do(assignQ+" roles=j task=v", "assign by=n0 who=B task=v roles=j", "verdict by=n0 who=B task=v",
		"verdict by=n0 who=Q task=v output=right")
	x.wantState("v", AttestProved)
}

func TestPoolAdmitted(t *testing.T) {
	x := newPoolRun(t, twoJudges)
	x.do(admitA, outsource("t", "outsource=no"), mine("t", "A", "right", "b1"), judged("t", "", "J1"))
	x.want("A", units{earned: 800})
	x.do("price by=Bob price=0", outsource("later", "later=yes"), mine("later", "M1", "right", ""),
		"assign by=n0 who=A task=later", "report-proof by=n0 who=A task=later bundle=b1",
		outsource("cancelled", ""), "assign by=n0 who=A task=cancelled", "cancel by=Dora task=cancelled",
		outsource("run", ""), "assign by=n0 who=A task=run",
		outsource("proof", ""), mine("proof", "A", "right", ""),
		outsource("u", ""), mine("u", "M1", "right", "b1"), "assign by=n0 who=A task=u roles=j",
		"role by=Alice who=A role=validator grant=no")
	x.deny(CodePermissionDenied, "verdict by=n0 who=A task=u")
	x.do(admitA, "pool by=Alice who=A")
	if v := x.s.View(); v.HasAssignments() || v.Roles(x.who("A")) != 0 {
		t.Error("a removed pool keeps its assignments or its role")
	}
	x.takeOver("run")
	x.takeOver("proof")
}

func TestPoolOrMemberReportsFalseWork(t *testing.T) {
	x := newPoolRun(t, twoJudges)
	lie := func(task, who string) string {
		return strings.TrimSpace(mine(task, who, "right", "")) + fmt.Sprintf(" work=%d", int64(1)<<61)
	}
	x.do("pool by=Alice who=A for=Lab roles=m", "budget by=Alice who=Dora work=100000")
	for _, who := range words("P,A,M2") {
		if x.do(outsource(who, byRerun), lie(who, who), judged(who, "", "J1")); x.last().Work != 5000 {
			t.Errorf("after a run of %s the receipt is %+v", who, x.last())
		}
	}

	// This module is registered as below level 6, without its work.
	const register = "register by=Bob brain=1 name=b module=m2"
	x.do("blob by=n0 name=m2 kind=module holders=n0", register, "activate by=Bob module=m2",
		outsource("u", "module=m2"), lie("u", "M2"), outsource("t", "module=m2"))
	x.deny(CodeTaskNotQueued, assignP)
	x.do(register+" work=7", assignP)
}

func TestPoolMembersEndWithOwnership(t *testing.T) {
	for _, line := range words("transfer by=Bob to=Eve,release by=Bob brain=1,retire by=Bob") {
		x := newPoolRun(t, twoJudges)
		x.do("terms by=Alice preset=community", line, "pool by=Pat who=P")
		if v := x.s.View(); !v.Members(1, false).empty() || !v.Members(1, true).empty() {
			t.Errorf("%s keeps the members", line)
		}
	}
}

func TestPoolLimits(t *testing.T) {
	const miner = "pool by=Pat who=R roles=m brain=1 bond=100"
	for _, c := range []struct {
		room        int
		filler      Pool
		full, other string
	}{
		{AdmittedPoolsMax, Pool{Miner: true}, admitA, miner},
		{PoolsMax - AdmittedPoolsMax - 2, Pool{Miner: true, Brain: 2}, miner, admitA},
		{MinersPerBrainMax - 2, Pool{Miner: true, Brain: 1}, miner, miner + " roles=j"},
		{ValidatorsPerBrainMax - 2, Pool{Validator: true, Brain: 1}, miner + " roles=j", miner},
	} {
		x := newPoolRun(t, twoJudges)
		for i := range c.room - 1 {
			p := c.filler
			p.Address, p.Account = abi.Address{1, byte(i), byte(i >> 8)}, abi.Address{2}
			x.s.outside.pools[p.Address] = p
		}
		x.mustRun(c.full+" who=Last", c.full+" who=Last")
		x.refused(c.full, CodeSeatLimit)
		x.do(c.other)
	}
	x := newPoolRun(t, twoJudges)
	for role, room := range map[string]int{"m": MinersPerBrainMax, "j": ValidatorsPerBrainMax - 2} {
		names := make([]string, room)
		for i := range names {
			names[i] = fmt.Sprint("a", i)
		}
		add := "members by=Bob roles=" + role + " add="
		x.must(add + strings.Join(names, ","))
		x.deny(CodeSeatLimit, add+"more")
		x.do(add + "more remove=a0")
	}
	for _, m := range []*raftlogv1.RenewWork{
		{TaskIds: make([][]byte, 1)},
		{TaskIds: make([][]byte, BatchMax+1), Fences: make([]uint64, BatchMax+1)},
	} {
		if code := propose(x.script, "n0", m); code != CodeInvalidArgument {
			t.Errorf("%d heartbeats: %s", len(m.GetTaskIds()), code)
		}
	}
}

func TestPoolsNeedLevel6(t *testing.T) {
	x := poolRun{newRepairable(t)}
	x.do(x.askRerun("t"))
	x.deny(CodeUnsupported, admitA, "stake by=Alice amount=1", "members by=Bob open=yes",
		assignP+" by=N0", "renew by=N0", x.ask("u", "outsource=yes"),
		"register by=Bob brain=2 name=c module=m1 work=1")
	for i, code := range []Code{
		propose(x.script, "M1", &raftlogv1.FinishTask{Claim: []byte{1}}),
		propose(x.script, "M1", &raftlogv1.AttestTask{Claim: []byte{1}}),
		propose(x.script, "J1", &raftlogv1.JudgeTask{Claim: []byte{1}}),
	} {
		if code != CodeUnsupported {
			t.Errorf("claim %d: %s", i, code)
		}
	}

	// Any member's figure of work counts, and changes no deadline.
	x.do("lease by=M1 task=t", "report by=M1 task=t output=in-t work=7200000000000",
		x.ask("u", ""), "lease by=M1 task=u for=80000000")
	if u := x.task("u"); x.s.variantOf(&u).Work != 7200000000000 ||
		u.Lease.DeadlineMS != x.nowMS+PricedLeaseMaxMS {
		t.Errorf("the next task is %+v", u)
	}
}
