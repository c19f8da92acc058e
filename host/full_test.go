package host_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A task ends while the disk is full. Its outcome used to be offered to the log once and then
// forgotten, and the task went on until its lease was over.
func TestOutcomeWaitsForTheDisk(t *testing.T) {
	g := newGate()
	defer g.release()
	var fullFor atomic.Int64 // so many more questions for free space are answered with "none"
	node := hosttest.Start(t, time.Now, gated(g.wait, func(o *host.Options) {
		o.FreeBytes = func() (int64, error) {
			if fullFor.Add(-1) >= 0 {
				return 0, nil
			}
			return 1 << 40, nil
		}
	}))
	node.Install(1, hosttest.Square(t, "square"))
	c := node.Stranger()
	req, _ := submission(t, c)
	id := submit(t, c, req)
	<-g.entered
	fullFor.Store(4)
	g.release()
	soon, stop := context.WithTimeout(t.Context(), time.Minute) // a lease takes ten
	defer stop()
	task, err := c.TryAwait(soon, id)
	if err != nil {
		t.Fatalf("the task has not ended: %v", err)
	}
	wantState(t, task, cerberusv1.TaskState_TASK_STATE_DONE)
}

// A leader without space refuses work for all nodes. It used to go on leading while the others
// had space, and later while they had less than twice the floor.
func TestAFullLeaderHandsOver(t *testing.T) {
	var full [3]atomic.Bool
	c := hosttest.StartCluster(t, time.Now, len(full), func(i int, o *host.Options) {
		o.FreeBytes = func() (int64, error) {
			if full[i].Load() {
				return o.Config.DiskFloorBytes - 1, nil
			}
			return o.Config.DiskFloorBytes * 9 / 8, nil
		}
	})
	leader := c.Leader(0)
	full[leader].Store(true)
	other := (leader + 1) % c.Len()
	c.Await("another node leads", func() bool { return c.Leader(other) != leader })
	c.Node(other).Stranger().Upload(cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT, []byte("more"))
}
