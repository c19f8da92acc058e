package faults_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"syscall"
	"testing"
	"time"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// one starts a cluster of one node and the clients' load, which is not started.
func one(t *testing.T) (*node, *load) {
	t.Helper()
	c := newCluster(t, 1)
	n := c.nodes[0]
	n.start()
	return n, newLoad(c)
}

// The power goes while clients work, again and again, in the middle of whatever the disk does,
// the next start included.
func TestPowerLoss(t *testing.T) {
	n, l := one(t)
	const rounds, changes = 40, 250
	for range n.times(rounds) {
		cut := n.disk.StallAfter(1 + n.pick(changes))
		l.start()
		<-cut
		n.cutPower()
		l.halt()
		n.start()
	}
	eventually(t, "start again", l.admins[0].ready)
	l.verify()
	counts := n.disk.Counts()
	t.Logf("disk: %+v", counts)
	if counts.PagesLost == 0 || counts.NamesLost == 0 {
		t.Error("nothing was ever lost: the test tests nothing")
	}
}

// A disk whose fsyncs have no effect loses what was acknowledged. If that were not noticed,
// the test before would prove nothing.
func TestLyingDiskIsNoticed(t *testing.T) {
	n, l := one(t)
	n.disk.Lie(true)
	const requests = 300
	l.start()
	eventually(t, "make requests", func(context.Context) error { return l.past(requests) })
	n.signal(syscall.SIGKILL)
	n.disk.Unplug()
	l.halt()
	n.wait()
	if err := n.disk.Plug(func(int) int { return 0 }); err != nil {
		t.Fatal(err)
	}
	n.disk.Lie(false)
	n.start()
	eventually(t, "notice", func(ctx context.Context) error {
		if n.hasEnded() {
			t.Logf("the node refuses to start: status %d", n.wait())
			return nil
		}
		if err := l.admins[0].ready(ctx); err != nil {
			return err
		}
		l.askAll(ctx)
		if _, err := l.rec.Check(checkTimeout); err == nil {
			return errors.New("the history is in order")
		}
		return nil
	})
}

// After a failed fsync nobody knows what is on the disk: the node has to end, and what it
// acknowledged has to be there when it starts again.
func TestFailedSync(t *testing.T) {
	n, l := one(t)
	m := watch(n.cluster)
	const rounds, requests = 5, 200
	for i := range n.times(rounds) {
		l.start()
		eventually(t, "make requests", func(context.Context) error {
			return l.past(int64(i+1) * requests)
		})
		n.disk.FailSyncs(true)
		if status := n.wait(); status <= 0 {
			t.Errorf("the node ended with status %d", status)
		}
		n.disk.FailSyncs(false)
		n.cutPower()
		l.halt()
		m.sees(n, down())
		n.start()
		eventually(t, "start again", l.admins[0].ready)
	}
	l.verify()
	if counts := n.disk.Counts(); counts.SyncsFailed == 0 {
		t.Errorf("disk: %+v", counts)
	}
}

// Below its floor a node refuses new work and keeps all else; with no byte left it may end.
// Either way nothing is lost, and it works again when there is space.
func TestFullDisk(t *testing.T) {
	n, l := one(t)
	m := watch(n.cluster)
	l.start()
	for _, free := range []int64{floorBytes / 2, 0, 40 << 10, 8 << 10} {
		n.disk.SetFree(free)
		eventually(t, "be refused", func(ctx context.Context) error {
			_, err := l.client[0].upload(ctx, cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT,
				[]byte(fmt.Sprint("for ", free, time.Now())))
			if err == nil {
				return errors.New("a blob was taken")
			}
			return nil
		})
		before := l.made.Load()
		eventually(t, "make requests", func(context.Context) error { return l.past(before + 100) })
		m.sees(n, diskFull(), down())
		n.disk.SetFree(-1)
		if n.hasEnded() {
			t.Logf("with %d bytes left the node ended with status %d", free, n.wait())
			n.cutPower()
			n.start()
		}
		eventually(t, "work again", func(ctx context.Context) error {
			_, err := l.client[0].upload(ctx, cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT,
				[]byte(fmt.Sprint("after ", free)))
			return err
		})
	}
	l.halt()
	l.submit(t.Context(), 0, 0, "last") // The full disk may have failed every other task.
	l.verify()
	t.Logf("disk: %+v", n.disk.Counts())
}

// A node whose disk hangs says so, and goes on when the disk does.
func TestStalledDisk(t *testing.T) {
	n, l := one(t)
	m := watch(n.cluster)
	l.start()
	probe := func(want int) {
		t.Helper()
		start := time.Now()
		eventually(t, fmt.Sprintf("/livez answers %d", want), func(ctx context.Context) error {
			status, err := l.admins[0].probe(ctx, "/livez")
			if err == nil && status != want {
				err = fmt.Errorf("it answers %d", status)
			}
			return err
		})
		t.Logf("/livez answered %d after %s", want, time.Since(start).Round(time.Millisecond))
	}
	probe(http.StatusOK)
	n.disk.Stall()
	probe(http.StatusServiceUnavailable)
	m.sees(n, stalled())
	n.disk.Resume()
	if n.hasEnded() {
		n.start()
	}
	probe(http.StatusOK)
	eventually(t, "work again", l.admins[0].ready)
	l.halt()
	l.verify()
}
