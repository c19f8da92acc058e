package state

import (
	"fmt"
	"testing"

	"github.com/cerberus-host/cerberus/internal/level"
)

// cancellingCluster is at a level, and has a task t of Dora's whose proof n1 owes.
func cancellingCluster(t *testing.T, clusterLevel int, flags string) *script {
	t.Helper()
	x := patientCluster(t)
	x.must(fmt.Sprint("raise by=alice level=", clusterLevel))
	x.must("blob by=n1 owner=dora name=proof kind=bundle holders=n1")

	x.must("submit by=dora task=t module=m1 input=in-any proof=yes " + flags)
	x.must("lease by=n1 task=t")
	x.must("finish by=n1 task=t outputs=label:out")
	return x
}

// A cancelled proof is over in each of its steps, and is held against no node.
func TestCancelProof(t *testing.T) {
	const retry = "fail by=n1 task=t retryable=yes"

	for name, lines := range map[string][]string{
		"owed": nil, "waiting for another run": {retry}, "running again": {retry, "lease by=n2 task=t"},
	} {
		x := cancellingCluster(t, level.CancelledProofs, "")
		for _, line := range lines {
			x.must(line)
		}

		x.refused("cancel by=eve task=t", CodePermissionDenied)
		x.must("cancel by=dora task=t")
		x.must("cancel by=dora task=t")

		x.nowMS += 2 * ProofDeadlineDefaultMS
		x.must("expire-leases by=n1")
		x.restore()

		task, v := x.task("t"), x.s.View()
		if !task.Cancelled() || task.Open() || task.State != TaskDone || len(task.Outputs) == 0 {
			t.Errorf("%s: %+v", name, task)
		}
		if len(x.s.leases)+len(x.s.queue)+len(x.s.conducts) > 0 || v.Totals() != (Totals{}) {
			t.Errorf("%s: leases %v, records %v, totals %+v", name, x.s.leases, x.s.conducts, v.Totals())
		}

		x.must("remove by=dora task=t")
	}
}

func TestCancelledProofIsNotRecorded(t *testing.T) {
	x := cancellingCluster(t, level.CancelledProofs, "")
	x.must("cancel by=dora task=t")

	x.refused("attest by=n1 task=t bundle=proof", CodeAttestationEnded)
	x.refused("fail by=n1 task=t retryable=yes", CodeTaskEnded)
}

func TestCollectableProofsStay(t *testing.T) {
	proved := cancellingCluster(t, level.CancelledProofs, "")
	proved.must("attest by=n1 task=t bundle=proof")

	// The client would have the result, and get its price back.
	priced := newPriced(t, twoMiners, "")
	priced.must(fmt.Sprint("raise by=Alice level=", level.CancelledProofs))
	priced.must(priced.ask("t", ""))
	priced.result("t", "M1")
	priced.refused("cancel by=Dora task=t", CodeTaskEnded)

	for _, x := range []*script{
		proved,
		cancellingCluster(t, level.CancelledProofs-1, ""),
		cancellingCluster(t, level.CancelledProofs, "detached=yes"),
		cancellingCluster(t, level.CancelledProofs, "later=yes"),
	} {
		x.refused("cancel by=dora task=t", CodeTaskEnded)
	}
}

// A worker stops when its assignment is gone.
func TestCancelEndsTheAssignmentOfAProof(t *testing.T) {
	x := newPoolRun(t, twoJudges)
	x.do(fmt.Sprint("raise by=Alice level=", level.CancelledProofs), admitA, "price by=Bob price=0",
		outsource("t", ""), mine("t", "A", "right", ""))
	if !x.s.View().HasAssignments() {
		t.Fatal("the pool does not owe the proof")
	}

	x.do("cancel by=Dora task=t")
	if x.s.View().HasAssignments() {
		t.Error("the pool still owes the proof")
	}
}

// A node that takes no more proofs still takes one task of each client that has none under way.
func TestNewcomersPassAFullBacklog(t *testing.T) {
	x := cancellingCluster(t, level.CancelledProofs, "")
	for _, line := range []string{"dora task=a", "eve task=b", "eve task=c"} {
		x.must("submit module=m1 input=in-any proof=yes by=" + line)
	}

	full := LeaseFilter{Node: addressOf("n1"), NoProofs: true, Newcomers: true}
	if got := x.s.View().LeasableTasks(full, 9); len(got) != 1 || got[0].ID != x.task("b").ID {
		t.Errorf("%d tasks are offered, want only b", len(got))
	}
}
