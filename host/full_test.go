package host_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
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

// While no voter can book, the leader stays and the member reports its vouchers. They are booked
// once any voter has room for that, even below its floor.
func TestBookingsWaitForAVoterWithRoom(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	var eighths [3]atomic.Int64 // of the floor are free
	c := hosttest.StartCluster(t, time.Now, len(eighths), func(i int, o *host.Options) {
		eighths[i].Store(100)
		o.FreeBytes = func() (int64, error) {
			return o.Config.DiskFloorBytes / 8 * eighths[i].Load(), nil
		}
	})
	ctx, key, leader := t.Context(), hosttest.Key(t), c.Leader(0)
	member, heir := c.Others(leader)[0], c.Others(leader)[1]
	c.Await("the founders' level", func() bool { return statusOf(t, c.Node(leader)).GetLevel() >= 5 })

	n, vouchers := c.Node(member), vouchersAt(t, c, member, key)
	module := pricedLanguage(t, c.Node(leader), key.Address())
	cluster := statusOf(t, n).GetClusterId()
	paid, err := vouchers.Pay(ctx, firstVoucher(cluster, key, n.Address(), module))
	if err == nil {
		err = n.Spend(ctx, paid.GetToken(), 1<<32)
	}
	if err != nil {
		t.Fatal(err)
	}

	for _, i := range []int{member, heir, leader} {
		eighths[i].Store(1)
	}
	c.Await("the leader refuses everything", func() bool {
		return host.Signed(ctx, c.Node(leader).Node, n.Admin.Key, host.PaidOnResult()) != nil
	})
	closing := &cerberusv1.CloseSessionRequest{Token: paid.GetToken(), AwaitWork: 1}
	if _, err := vouchers.CloseSession(ctx, closing); err != nil {
		t.Fatal(err)
	}

	backlog := func() *cerberusv1.BookingBacklog {
		return statusOf(t, n).GetHealth().GetBookingBacklog()
	}
	c.Await("the member reports the disk", func() bool {
		return strings.Contains(backlog().GetCause(), "disk")
	})
	if c.Leader(member) != leader {
		t.Error("the lead has moved to a voter that is no better")
	}

	eighths[heir].Store(4)
	c.Await("the voucher is booked", func() bool {
		purse, _ := n.As(key).Accounts.GetAccount(ctx, &cerberusv1.GetAccountRequest{})
		return purse.GetPurse().GetFree() == "0.9" && backlog() == nil
	})
}
