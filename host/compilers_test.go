package host_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// withoutCompiler gives a node a compiler that makes none of the registered Plans, as an old node
// has beside newer ones.
func withoutCompiler(o *host.Options) { o.Compilers = []squeeze.Version{"cerberus-squeeze/0"} }

// TestForeignPlans: a node that cannot make the registered Plan leaves its tasks to the others.
func TestForeignPlans(t *testing.T) {
	t.Parallel() // it waits for most of its time
	testLeavesTasks(t, hosttest.Square(t, "square"), withoutCompiler)
}

// TestBootstrappingIsLeftToLargerNodes: so does a node that lacks the memory.
func TestBootstrappingIsLeftToLargerNodes(t *testing.T) {
	t.Parallel()
	m := hosttest.SquareManifest("deep")
	m.Params, m.CheckedBy = "insecure-10b", abi.CheckRerun
	testLeavesTasks(t, hosttest.Attach(t, hosttest.SquareCode(), m),
		func(o *host.Options) { o.Config.MemoryBytes = 1 << 17 })
}

func testLeavesTasks(t *testing.T, module []byte, limit func(*host.Options)) {
	t.Helper()
	const lacks = 1
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		if i == lacks {
			limit(o)
		}
	})
	admin := c.Node(lacks).Admin
	version := c.Node(0).Admin.Install(1, module)
	q := admin.Encrypt(admin.Plan(version), []float64{1, 2, 3, 4})
	request := admin.Submission(1, version, q)
	var tasks [][]byte
	for i := range 24 { // so many that all nodes look for some
		request.IdempotencyKey = fmt.Appendf(nil, "question %7d", i)
		resp, err := admin.Tasks.SubmitTask(t.Context(), request)
		if err != nil {
			t.Fatal(err)
		}
		tasks = append(tasks, resp.GetTask().GetId())
	}
	for _, id := range tasks {
		task := admin.Await(id)
		if got := admin.Decrypt(q, task); got[1] < 3.9 || got[1] > 4.1 {
			t.Errorf("the square of 2 is %v", got[1])
		}
		if c.Index(task.GetNode()) == lacks {
			t.Error("a task ran on the node that cannot make its Plan")
		}
	}
}

// TestOnlyForeignPlans: where nobody else could run a task, it ends with the reason.
func TestOnlyForeignPlans(t *testing.T) {
	n := hosttest.Start(t, time.Now, nil)
	version := n.Admin.Install(1, hosttest.Square(t, "square"))
	n = n.Restart(withoutCompiler)
	q := n.Admin.Encrypt(n.Admin.Plan(version), []float64{1, 2, 3, 4})
	resp, err := n.Admin.Tasks.SubmitTask(t.Context(), n.Admin.Submission(1, version, q))
	if err != nil {
		t.Fatal(err)
	}
	task := n.Admin.Await(resp.GetTask().GetId())
	if task.GetState() != cerberusv1.TaskState_TASK_STATE_FAILED ||
		!strings.Contains(task.GetFailureMessage(), "install the release") {
		t.Errorf("the task is %s: %s", task.GetState(), task.GetFailureMessage())
	}
}

// TestPlanForManyQuestions: a Brain from before the level has one when it is registered again, and
// its first Plan stays the first.
func TestPlanForManyQuestions(t *testing.T) {
	const before = 2
	n := hosttest.Start(t, time.Now, func(o *host.Options) { o.LevelsBehind = state.Level - before })
	module := hosttest.Square(t, "square")
	old := n.Install(1, module)
	n = n.Restart(current)
	if _, err := raise(t.Context(), n.Admin, 0); err != nil {
		t.Fatal(err)
	}
	now := n.Install(1, module)
	if len(now.GetPlans()) <= len(old.GetPlans()) ||
		!bytes.Equal(now.GetPlans()[0].GetPlanDigest(), old.GetPlans()[0].GetPlanDigest()) {
		t.Errorf("%d Plans became %d, or their order changed", len(old.GetPlans()), len(now.GetPlans()))
	}
}
