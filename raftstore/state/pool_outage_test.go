package state

import "testing"

const raiseTo7 = "raise by=Alice level=7"

// threeVoters are twoJudges and two more voters.
const threeVoters = twoJudges + ",n1/v,n2/v"

func TestVoterOutage(t *testing.T) {
	const release = "release by=n0 who=n1"
	for _, test := range []struct {
		name, before, fault string
		excused             bool
	}{
		{"unready", raiseTo7, "renew by=n1 outage=yes", true},
		{"silent", raiseTo7, release, true},
		{"removed", raiseTo7, "leave by=Alice who=n1", true},
		{"silent again", raiseTo7 + "\n" + release, release, true},
		{"silent at level 6", "", release, false},
		{"silent miner", raiseTo7, "release by=n0 who=M2", false},
		{"other voter, silent for long", raiseTo7 + "\nrelease by=n0 who=n2", "release by=n0 who=n2", false},
	} {
		t.Run(test.name, func(t *testing.T) {
			x := newPoolRun(t, threeVoters)
			x.do(test.before, admitA, outsource("t", ""), outsource("u", ""), outsource("v", ""),
				"assign by=n1 who=P task=t", "assign by=n1 who=A task=u", "assign by=n1 who=Q task=v",
				"fail by=n1 node=Q task=v", test.fault)
			x.pass(WorkerSilenceMS+1, expireLine)
			frozen, attempts := uint64(100), uint32(1)
			if test.excused {
				frozen, attempts = 0, 0
			}
			if u := x.task("u"); u.State != TaskQueued || u.Attempts != attempts {
				t.Errorf("the admitted pool's task is %s after %d attempts", u.State, u.Attempts)
			}
			x.takeOver("t")
			x.takeOver("v")
			x.want("P", units{bond: 300, frozen: frozen})
			x.want("Q", units{bond: 300, frozen: 100}) // it had failed before
		})
	}
}

func TestWorkerCannotClaimAnOutage(t *testing.T) {
	x := newPoolRun(t, threeVoters)
	x.deny(CodeUnsupported, "renew by=n0 outage=yes")
	x.do(raiseTo7, "renew by=n1 outage=yes", outsource("t", ""), assignP)
	x.deny(CodePermissionDenied, "renew by=P outage=yes", "renew by=Pat outage=yes",
		"renew by=M1 outage=yes")
	x.pass(WorkerSilenceMS+1, expireLine)
	x.takeOver("t")
	x.want("P", units{bond: 300, frozen: 100})

	// An outage excuses no false result.
	x.do(outsource("u", ""), mine("u", "Q", "wrong", "b1"), "renew by=n1 outage=yes",
		judged("u", "proof", "J1", "M1"))
	x.takeOver("u")
	x.want("Q", units{bond: 200, frozen: 200, forfeited: 100})
}
