package state

import (
	"testing"

	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

const (
	assignP = "assign by=n0 who=P task=t"
	assignQ = "assign by=n0 who=Q task=t"
	failP   = "fail by=n0 node=P task=t retryable=no"
	admitA  = "pool by=Alice who=A for=Lab roles=mj"
	byRerun = "proof=rerun"
)

func TestPoolIsPaidOnce(t *testing.T) {
	x := newPoolRun(t, twoJudges)
	x.do(outsource("t", ""), mine("t", "P", "right", "b1"))
	x.want("P", units{bond: 300, reserved: 100})
	x.do(judged("t", "", "J1", "J1"), "report-proof by=n0 who=P task=t bundle=b1")
	x.want("P", units{bond: 300, earned: 800})
	if r := x.last(); r.ToMiner != 800 || r.People.Payee != x.who("Pat") || r.Work != 5000 {
		t.Errorf("the receipt is %+v", r)
	}
	if task := x.task("t"); task.Engine != "" || len(task.Attestation.Timings) > 0 {
		t.Errorf("the task keeps a stranger's figures: %+v", task)
	}
	if miners, _ := x.s.View().Seats(1); miners > 0 || x.s.conducts[x.who("P")] != nil {
		t.Error("a bonded pool has a seat or a record of conduct")
	}
}

// A failure of a bonded pool freezes its stake, and costs the task no attempt.
func TestPoolCannotEndATask(t *testing.T) {
	const report, renew = "report by=n0 who=P task=t output=wrong", "renew by=n0 who=P"
	for name, fail := range map[string]func(poolRun){
		"failed run":   func(x poolRun) { x.do(failP) },
		"failed proof": func(x poolRun) { x.do(report, failP) },
		"silence":      func(x poolRun) { x.pass(WorkerSilenceMS+1, renew+" fence=1", expireLine) },
		"no result":    func(x poolRun) { x.pass(62_000, renew, expireLine) },
		"no proof": func(x poolRun) {
			x.do(report)
			x.pass(62_000, renew, expireLine)
		},
		"one rejection": func(x poolRun) {
			x.do(report, "report-proof by=n0 who=P task=t bundle=b1", judged("t", "proof", "J1"))
			x.deny(CodeTaskEnded, failP) // it cannot retract a proof
			x.pass(PricedLeaseMaxMS+1, expireLine)
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := newPoolRun(t, twoJudges)
			x.do("policy by=Alice open=yes copies=1 attempts=1 proof-attempts=1 queue-deadline=60000",
				outsource("t", ""), assignP)
			fail(x)
			x.do(expireLine)
			x.deny(CodeTaskNotQueued, assignP, assignQ)
			x.takeOver("t")
			x.want("P", units{bond: 300, frozen: 100})
			if x.task("t").Outputs[0].Digest != digestOf("right") || x.last().Node != x.who("M1") {
				t.Errorf("the task is %+v", x.task("t"))
			}
		})
	}
}

func TestPoolForfeits(t *testing.T) {
	for kind, bundle := range map[string]string{"": "b1", byRerun: ""} {
		x := newPoolRun(t, twoJudges)
		x.do(outsource("t", kind), mine("t", "P", "wrong", bundle), judged("t", "proof", "J1"))
		if task := x.task("t"); x.s.View().TrustedQuorum(&task) != 2 {
			t.Error("a rejection does not call for a second validator")
		}
		x.do(judged("t", "proof", "M1"))
		x.deny(CodeBondTooSmall, "pool by=Pat who=P")
		x.nowMS += OutageMS + 1 // an outage excuses no false result
		x.takeOver("t")         // M1 may run it despite its rejection
		x.want("P", units{bond: 200, frozen: 200, forfeited: 100})
		r, fund := x.last(), x.s.network.books.pots[potFund]
		if r.Kind != receipt.Forfeit || r.ToFund != 100 || r.People.Payer != x.who("Pat") || fund != 120 {
			t.Errorf("the fund has %d, and the receipt is %+v", fund, r)
		}
		x.do(outsource("u", ""))
		x.deny(CodeBondTooSmall, "pool by=Pat who=P", "pool by=Pat who=P roles=mj brain=1 bond=199",
			"assign by=n0 who=P task=u")
	}
}

// denyForged requires that a report is refused with any claim but its own.
func (x poolRun) denyForged(line string, more ...string) {
	x.t.Helper()
	for _, forgery := range append(more, "input=other", "keys=other", "plan=other", "setup=other",
		"fence=1", "cluster=other", "by=Q", "by=none") {
		x.deny(CodeNotSigned, line+" claim-"+forgery)
	}
	x.deny(CodePermissionDenied, line+" by=M1") // only voters relay
	x.do(line)
}

func TestPoolClaims(t *testing.T) {
	x := newPoolRun(t, twoJudges)
	x.do(admitA, outsource("t", ""), assignP)
	x.denyForged("report by=n0 who=P task=t output=right", "output=wrong")
	x.do("blob by=n0 owner=Dora name=own kind=bundle holders=n0")
	x.deny(CodePermissionDenied, "report-proof by=n0 who=P task=t bundle=own")
	x.denyForged("report-proof by=n0 who=P task=t bundle=b1", "output=wrong", "bundle=b2",
		"statement=other")
	x.deny(CodeAttestationEnded, "verdict by=n0 who=A task=t claim-fence=0")
	x.do("assign by=n0 who=A task=t roles=j")
	x.denyForged("verdict by=n0 who=A task=t reason=proof", "output=wrong", "run=1", "reason=other")
	x.deny(CodePermissionDenied, "verdict by=n0 who=J1 task=t")

	x.do(outsource("u", byRerun), mine("u", "M1", "right", ""), "assign by=n0 who=P task=u roles=j")
	x.denyForged("verdict by=n0 who=P task=u output=right")
}

func TestPoolSurvivesOneLyingOperator(t *testing.T) {
	for kind, bundle := range map[string]string{"": "b1", byRerun: ""} {
		x := newPoolRun(t, twoJudges)
		x.do(outsource("t", kind), mine("t", "P", "right", bundle), judged("t", "lie", "J1"))
		x.wantState("t", AttestProved)
		x.do("pool by=Alice who=A for=J1 roles=j")
		x.deny(CodeAttestationEnded, "assign by=n0 who=A task=t roles=j")
		x.do("pool by=Alice who=A", judged("t", "", "M1"))
		x.want("P", units{bond: 300, earned: 800})
	}

	// The operator of n0 and J1 forges a result of the admitted pool A, and accepts it.
	x := newPoolRun(t, twoJudges)
	x.do(admitA, outsource("t", byRerun), mine("t", "P", "right", ""), judged("t", "lie", "J1"))
	x.pass(PricedLeaseMaxMS+1, expireLine)
	x.do(mine("t", "A", "wrong", ""), judged("t", "", "J1"))
	x.want("P", units{bond: 300, frozen: 100})

	// As the leader, it forges a result of the member M1.
	x.do("pool by=Alice who=A", outsource("u", byRerun), mine("u", "M1", "wrong", ""),
		"assign by=n0 who=Q task=u roles=j",
		"verdict by=n0 who=Q task=u output=right", judged("u", "", "J1"))
	x.want("Q", units{bond: 300, frozen: 100})
}

func TestPoolKeepsItsStake(t *testing.T) {
	// With a client's malformed keys no machine succeeds, and the task is refunded.
	x := newPoolRun(t, twoJudges)
	x.do(outsource("t", ""), assignP, failP, "lease by=M1 task=t", "fail by=M1 task=t retryable=no")
	x.want("P", units{bond: 300})
	x.do(outsource("v", ""), mine("v", "Q", "wrong", "b1"), judged("v", "proof", "J1", "M1"),
		"lease by=M1 task=v", "fail by=M1 task=v retryable=no")
	x.want("Q", units{bond: 300, frozen: 100})

	// Trusted machines arrive at the outputs that they had rejected.
	x.do(outsource("u", byRerun), mine("u", "P", "right", ""), judged("u", "outputs", "J1", "M1"))
	x.takeOver("u")
	x.want("P", units{bond: 300})
}

// Without verdicts trusted machines take over. That excuses a pool unless its result proves wrong.
func TestPoolGetsNoVerdict(t *testing.T) {
	x := newPoolRun(t, twoJudges)
	x.do(outsource("t", ""), mine("t", "P", "right", "b1"),
		outsource("u", byRerun), mine("u", "Q", "wrong", ""))
	x.pass(PricedLeaseMaxMS+1, expireLine)
	x.takeOver("t")
	x.takeOver("u")
	x.want("P", units{bond: 300})
	x.want("Q", units{bond: 300, frozen: 100})
}

// A bonded validator's other result raises the quorum to two, which must not give free refunds.
func TestPoolContestsAResult(t *testing.T) {
	x := newPoolRun(t, twoJudges+",J2/j")
	for _, who := range words("P,Q") {
		job := " by=n0 task=" + who + " who=" + who
		x.do(outsource(who, byRerun), mine(who, "M1", "right", ""), "assign roles=j"+job)
		if len(x.s.View().TasksToJudge(x.who("J1"), 9)) > 0 {
			t.Error("a trusted validator repeats the run of a bonded one")
		}
		x.do("verdict output=wrong"+job, judged(who, "", "J1"))
		x.wantState(who, AttestProved)
	}
	x.do(judged("P", "", "J2"))
	x.want("P", units{bond: 200, frozen: 200, forfeited: 100})
	x.nowMS += 2 * VerdictDeadlineDefaultMS
	x.do(expireLine)
	x.want("Q", units{bond: 300, frozen: 100})
}

func TestPoolIsExcused(t *testing.T) {
	for name, fault := range map[string]func(poolRun){
		"outage": func(x poolRun) { x.nowMS += 40_000 },
		"restore": func(x poolRun) {
			x.nowMS += 40_000
			x.s.Restored(x.nowMS, x.s.Freeze())
		},
		"time repair": func(x poolRun) {
			x.nowMS -= leapMS
			x.do("set-time by=Alice")
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := newPoolRun(t, twoJudges)
			x.nowMS += leapMS
			x.do(outsource("u", ""), "assign by=n0 who=Q task=u", "fail by=n0 node=Q task=u",
				outsource("t", ""), assignP)
			fault(x)
			x.do(expireLine)
			list := x.s.View().Assignments(x.who("P"))
			if len(list) != 1 || list[0].deadlineMS != x.task("t").Lease.DeadlineMS {
				t.Fatalf("the assignments are %+v", list)
			}
			x.pass(WorkerSilenceMS+1, expireLine)
			x.takeOver("t")
			x.takeOver("u")
			x.want("P", units{bond: 300})
			x.want("Q", units{bond: 300, frozen: 100}) // it had failed before
		})
	}
}

func TestPoolsTaskExpiresDespiteOutages(t *testing.T) {
	x := newPoolRun(t, twoJudges)
	x.do(outsource("t", ""), assignP, failP)
	x.nowMS += QueueDeadlineDefaultMS + 1
	x.do(expireLine)
	x.want("P", units{bond: 300})
}

func TestPoolLongRun(t *testing.T) {
	x := newPoolRun(t, twoJudges)
	x.do("blob by=n0 name=m2 kind=module holders=n0",
		"register by=Bob brain=1 name=b module=m2 work=7200000000000", // 30 minutes
		"activate by=Bob module=m2", "pool by=Alice who=A for=Lab roles=m")
	tasks := []string{"t", "u", "v"}
	for _, task := range tasks {
		x.do(outsource(task, "module=m2 "+byRerun))
	}
	x.do(assignP, "assign by=n0 who=A task=u", "lease by=M1 task=v for=80000000")
	x.pass(30*minuteMS, "renew by=n0 who=P,A", expireLine)
	x.do("report by=n0 who=P task=t output=right", "report by=n0 who=A task=u output=right",
		"report by=M1 task=v output=right")
	x.nowMS += 2 * VerdictDeadlineDefaultMS
	for _, task := range tasks {
		x.do(expireLine, judged(task, "", "J1"))
		x.wantState(task, AttestSettled)
	}
	x.want("P", units{bond: 300, earned: 800})
}

func TestPoolValidatesBlind(t *testing.T) {
	const verdict, renew = "verdict by=n0 who=P task=t output=", "renew by=n0 who=P"
	for name, c := range map[string]struct {
		play func(poolRun)
		want units
	}{
		"match": {func(x poolRun) { x.do(verdict + "right") }, units{bond: 300, earned: 400}},
		"guess": {func(x poolRun) {
			x.do(verdict + "wrong signed-for=miner")
			x.deny(CodeAttestationEnded, verdict+"right")
		}, units{bond: 200, frozen: 200, forfeited: 100}},
		"rejection": {func(x poolRun) {
			x.deny(CodeAttestationEnded, verdict+"right reason=outputs")
		}, units{bond: 300}},
		"altered signature": {func(x poolRun) { x.do(verdict + "right signed-by=Q") }, units{bond: 300}},
		"failure":           {func(x poolRun) { x.do(failP) }, units{bond: 300, frozen: 100}},
		"expired": {func(x poolRun) {
			x.pass(61_000, renew, expireLine)
			x.deny(CodeAttestationEnded, verdict+"right")
		}, units{bond: 300, frozen: 100}},
		"late": {func(x poolRun) { x.pass(61_000, renew) }, units{bond: 300, frozen: 100}},
	} {
		t.Run(name, func(t *testing.T) {
			x := newPoolRun(t, fourJudges)
			x.do(outsource("t", byRerun), mine("t", "M1", "right", ""))
			x.deny(CodeAttestationEnded, verdict+"right")
			x.do(assignP + " roles=j")
			c.play(x)
			x.deny(CodeTaskNotQueued, assignP+" roles=j", assignQ+" roles=j")
			if x.do(judged("t", "", "J1")); c.want.earned == 0 {
				x.do(judged("t", "", "J2"))
			}
			x.want("P", c.want)
			v := x.s.View()
			miner, validator := v.Purse(x.who("M1")).Earned, v.Purse(x.who("Pat")).Earned
			if validator != c.want.earned || miner+validator != 800 {
				t.Errorf("the miner earned %d and the validator %d", miner, validator)
			}
		})
	}
}

// A validator that turns its key into a bonded pool after its verdict gets no pay for a rerun.
func TestPoolOfAFormerValidator(t *testing.T) {
	x := newPoolRun(t, fourJudges)
	x.do(outsource("t", byRerun), mine("t", "M1", "right", ""), judged("t", "", "J2"), "leave by=J2",
		"pool by=Quin who=J2 roles=j brain=1 bond=100", assignP+" roles=j",
		"verdict by=n0 who=P task=t output=right")
	x.want("J2", units{bond: 100})
	x.want("P", units{bond: 300, earned: 400})
}

func TestPoolWithdrawalAndThaw(t *testing.T) {
	const bond = "pool by=Pat who=P roles=mj brain=1 bond="
	x := newPoolRun(t, twoJudges)
	x.do(outsource("t", ""), assignP, failP, outsource("u", ""), mine("u", "P", "right", "b1"))
	x.takeOver("t")
	x.want("P", units{bond: 300, reserved: 100, frozen: 100})
	x.deny(CodeBondTooSmall, bond+"199", "pool by=Pat who=P", "pool by=Alice who=P")
	x.do("members by=Bob close=yes")
	x.deny(CodePermissionDenied, bond+"301")
	x.deny(CodeUnknownBrain, bond+"200 brain=2")
	x.do(bond+"200", "members by=Bob open=yes", outsource("v", ""))
	x.deny(CodeBondTooSmall, "assign by=n0 who=P task=v")
	x.do(judged("u", "", "J1"))

	idle := poolRun{newScript(t)}
	idle.s, idle.index, idle.nowMS = decode(t, encode(t, x.s)), x.index, 2*ledger.DayMS
	idle.do(expireLine)
	idle.want("P", units{bond: 200, earned: 800})

	x.nowMS = 2*ledger.DayMS - 1
	x.deny(CodeBondTooSmall, "pool by=Pat who=P")
	x.nowMS++
	if x.do("pool by=Pat who=P"); x.free("Pat") != 1800 || x.s.isPool(x.who("P")) {
		t.Errorf("after the removal Pat has %d", x.free("Pat"))
	}
}
