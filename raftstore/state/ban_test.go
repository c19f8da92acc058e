package state

import (
	"strings"
	"testing"
)

// crash has a miner lose the lease of a task and come back.
func (x *script) crash(miner, task string) {
	x.t.Helper()
	x.must("lease by=" + miner + " task=" + task)
	x.nowMS += 2 * minuteMS
	x.must("expire-leases by=N0")
}

func (x *script) whyQueued(task string) string {
	t := x.task(task)
	return x.s.View().WhyQueued(&t)
}

func TestBanSparesTheLastMiner(t *testing.T) {
	x := newPriced(t, twoMiners, "attempts=16")
	x.must(x.ask("t", ""))
	x.crash("M1", "t")
	if why := x.whyQueued("t"); why != "" {
		t.Errorf("M2 can take the task, but %s", why)
	}
	x.crash("M2", "t")
	x.refused("lease by=M1 task=t", CodeNodeLapsed)
	if why := x.whyQueued("t"); !strings.Contains(why, "is banned for another") {
		t.Errorf("below level 5 the task waits because %q", why)
	}
	x.must("raise by=Alice level=5")
	if list := x.s.View().LeasableTasks(LeaseFilter{Node: x.who("M1")}, 9); len(list) != 1 {
		t.Errorf("with all miners banned, one is offered %d tasks", len(list))
	}
	x.must("lease by=M1 task=t")
}

func TestBanHoldsWhileAnotherMinerCanRun(t *testing.T) {
	for _, out := range []string{"release by=N0 who=M2", "bond by=M2 node=M2 amount=0"} {
		x := newRepairable(t)
		x.must(x.ask("t", ""))
		x.crash("M1", "t")
		x.refused("lease by=M1 task=t", CodeNodeLapsed)
		x.must(out)
		x.must("lease by=M1 task=t")
	}
}

func TestLiftBan(t *testing.T) {
	x := newRepairable(t)
	x.must(x.ask("t", ""))
	x.crash("M1", "t")
	x.refused("unban by=M1 who=M1", CodePermissionDenied)
	x.refused("unban by=Alice who=Eve", CodeUnknownNode)
	x.refusedUnsigned("unban by=Alice who=M1")
	x.must("unban by=Alice who=M1")
	x.restore()
	x.must("lease by=M1 task=t")
}
