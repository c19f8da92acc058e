package host_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// The disks stay just above their floors, where refused blobs leave them.
func TestFullNodesInACluster(t *testing.T) {
	t.Parallel()
	var full [3]atomic.Bool
	c := hosttest.StartCluster(t, time.Now, len(full), func(i int, o *host.Options) {
		o.FreeBytes = func() (int64, error) {
			if full[i].Load() {
				return o.Config.DiskFloorBytes + 1, nil
			}
			return 1 << 40, nil
		}
	})
	leader := c.Leader(0)
	others := c.Others(leader)
	c.Node(leader).Install(1, hosttest.Square(t, "square"))

	user := c.Node(others[0]).Stranger()
	probe := func() error {
		room := &cerberusv1.RoomQuery{UploadBytes: 1 << 20}
		_, err := user.Accounts.GetAccount(t.Context(), &cerberusv1.GetAccountRequest{Room: room})
		return err
	}

	// The leader hears of tasks first, so it would take most of them.
	full[leader].Store(true)
	address := c.Node(leader).Address()
	for range 4 {
		req, _ := submission(t, user)
		task := user.Await(submit(t, user, req))
		wantState(t, task, cerberusv1.TaskState_TASK_STATE_DONE)
		if task.GetAttempts() != 1 || slices.Equal(task.GetNode(), address[:]) {
			t.Errorf("the full node has taken a task: %v", task)
		}
	}
	if err := probe(); err != nil {
		t.Errorf("with one full node: %v", err)
	}

	full[others[1]].Store(true)
	c.Await("the probe fails", func() bool { return probe() != nil })
	want(t, "the probe", probe(), api.DiskFull, "")
	input := make([]byte, 1<<20)
	_, err := user.TryUpload(t.Context(), cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT, input)
	want(t, "an upload without a second copy", err, api.DiskFull, "")

	full[leader].Store(false)
	c.Await("the probe recovers", func() bool { return probe() == nil })
}

func TestOnlyAnAdminSeesTheStorageOfOthers(t *testing.T) {
	t.Parallel()
	n := hosttest.Start(t, time.Now, nil)
	owner, other := n.Stranger(), n.Stranger()
	owner.Upload(cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT, make([]byte, 100))

	for user, accounts := range map[*hosttest.Client]int{owner: 1, other: 1, n.Admin: 2} {
		req := &cerberusv1.GetAccountRequest{WithStorage: true}
		resp, err := user.Accounts.GetAccount(t.Context(), req)
		if err != nil || len(resp.GetStorage()) != accounts {
			t.Errorf("want the storage of %d accounts, got %v, %v", accounts, resp.GetStorage(), err)
		}
	}
}

// A probe can make the cluster prune, and load a Plan.
func TestOnlyAClientProbesForRoom(t *testing.T) {
	t.Parallel()
	n := hosttest.Start(t, time.Now, func(o *host.Options) { o.Config.OpenToClients = false })

	req := &cerberusv1.GetAccountRequest{Room: &cerberusv1.RoomQuery{UploadBytes: 1}}
	_, err := n.Stranger().Accounts.GetAccount(t.Context(), req)
	want(t, "a stranger's probe", err, api.PermissionDenied, "")
}
