package state

import (
	"fmt"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// Who waits for a proof is told what those before it take, shared by the three nodes that prove;
// what nobody waits for comes later.
func TestProofWait(t *testing.T) {
	x := patientCluster(t)
	told := func(task string, want int64) {
		t.Helper()
		now, ok := x.s.View().Task(abi.TaskID(x.digest(task)))
		if got := x.s.View().ProofWait(&now); !ok || got != want {
			t.Errorf("%s waits for %d ms, not %d", task, got, want)
		}
	}
	ask := func(task, more string) {
		x.must("submit by=dora task=" + task + " module=m1 input=in-any " + more)
	}
	ask("first", "proof=yes")
	told("first", 0) // nobody knows
	x.must("lease by=n1 task=first")
	x.must("finish by=n1 task=first outputs=label:out")
	x.must("blob by=n1 owner=dora name=proof kind=bundle holders=n1")
	x.must("attest by=n1 task=first bundle=proof")
	told("first", 0) // it is there
	ask("plain", "")
	ask("later", "proof=yes later=yes")
	for i := range 7 {
		ask(fmt.Sprintf("t%d", i), "proof=yes")
	}
	x.must("lease by=n2 task=t0")
	x.must("lease by=n2 task=t1")
	x.must("finish by=n2 task=t1 outputs=label:out")
	for task, want := range map[string]int64{
		"plain": 0, "later": 0, "t0": 990, "t1": 990, "t3": 4 * 330, "t6": 7 * 330,
	} {
		told(task, want)
	}

	x.must("submit by=eve task=other module=m1 input=in-any proof=yes")
	told("other", 990) // It waits for one of Dora's, which another node makes.
}
