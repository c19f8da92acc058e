package worker_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/pool/worker"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A diskRig is a rig of three voters, whose disks a test can fill.
type diskRig struct {
	*rig

	// room is the free space of each node above its floor, in bytes.
	room [3]atomic.Int64
	// follower is the index of the node that is first in urls.
	follower int
}

func newDiskRig(t *testing.T) *diskRig {
	r, next := new(diskRig), 0
	r.rig = newRig(t, len(r.room), func(o *host.Options) {
		room := &r.room[next]
		room.Store(1 << 40)
		next++
		o.FreeBytes = func() (int64, error) { return o.Config.DiskFloorBytes + room.Load(), nil }
	})
	first, others, _ := strings.Cut(r.urls, ",")
	for r.cluster.Node(r.follower).URL != first {
		r.follower++
	}
	key := hosttest.Key(t)
	r.fund(key)
	r.user = r.client(key, others)
	return r
}

// wantFrozen checks a pool's frozen units.
func (p *pool) wantFrozen(units string) {
	p.t.Helper()
	if got := p.record(); got.GetFrozen() != units || got.GetReserved() != "0" {
		p.t.Errorf("pool = %v, want %s frozen units", got, units)
	}
}

// The workers list the full voter first. With a byte of room it is ready, but stores nothing.
func TestFullVoter(t *testing.T) {
	t.Parallel()
	r := newDiskRig(t)
	alone := r.dial(r.lab.key, r.cluster.Node(r.follower).URL)
	r.room[r.follower].Store(-1)
	_, err := alone.Poll(t.Context(), &cerberusv1.PollRequest{Slots: 1, WaitMs: 1})
	wantRefusal(t, err, api.NotReady, "the disk is full")

	r.room[r.follower].Store(1)
	w := r.lab.start()
	if n := r.ask(free, unchecked)().GetAttempts(); n != 1 {
		t.Errorf("the task took %d attempts, want 1", n)
	}
	w.stop()
	r.validate()
	p := r.bond(rerun, "10")
	p.start()
	r.ask(rerun, outsourced)()
	p.want("0.8", "0")

	// A client that lists the full voter first moves on too.
	r.room[r.follower].Store(-1)
	r.user = r.fund(hosttest.Key(t))
	r.ask(rerun, outsourced)()
	p.want("1.6", "0")
}

// A worker that knows one voter loses its task with that voter, but keeps its stake. A worker that
// gets its task later, from another voter, gains nothing by calling the faulty one.
func TestOnlyVoterFails(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	for name, fail := range map[string]func(*diskRig){
		"full":     func(r *diskRig) { r.room[r.follower].Store(-1) },
		"no space": func(r *diskRig) { r.room[r.follower].Store(1) },
		"killed":   func(r *diskRig) { r.cluster.Kill(r.follower) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newDiskRig(t)
			r.validate()
			honest := r.dial(r.bond(rerun, "10").key, r.cluster.Node(r.follower).URL)
			staller := r.bond(rerun, "10")
			faulty := r.dial(staller.key, r.cluster.Node(r.follower).URL)
			first := r.ask(rerun, outsourced)
			s := honest.stall()
			fail(r)
			s.resume()
			lab := r.lab.start()
			first()
			honest.wantFrozen("0")
			lab.stop()

			second := r.ask(rerun, outsourced)
			s = staller.stall(func(c *worker.Config) { c.Node = r.dial(staller.key, r.node.URL) })
			go func() {
				for retry.Sleep(t.Context(), time.Second) == nil {
					_, _ = faulty.Poll(t.Context(), &cerberusv1.PollRequest{Fences: []uint64{s.GetFence()}})
					_, _ = s.send(faulty, s.report)
				}
			}()
			r.lab.start()
			second()
			staller.wantFrozen("10")
		})
	}
}

// A key set stays in memory if the cache fails under a task, and the worker takes no further task
// until the cache works again.
func TestUnusableCache(t *testing.T) {
	t.Parallel()
	r, dir := newRig(t, 1), filepath.Join(t.TempDir(), "cache")
	cache := func(c *worker.Config) { c.CacheDir = dir }
	r.validate()
	p := r.bond(rerun, "10")
	breakCache := sync.OnceValue(func() error {
		return errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600))
	})
	var slots atomic.Uint32
	w := p.start(cache, tap{
		polling: func(req *cerberusv1.PollRequest) { slots.Store(req.GetSlots()) },
		polled: func(resp *cerberusv1.PollResponse) error {
			if len(resp.GetAssignments()) > 0 {
				return breakCache()
			}
			return nil
		},
	}.install)
	r.ask(rerun, outsourced)()
	p.want("0.8", "0")
	hosttest.Await(t, "a poll without slots", func() bool { return slots.Load() == 0 })
	if err := receive(t, r.lab.start(cache).done); !strings.Contains(fmt.Sprint(err), "--cache-dir") {
		t.Errorf("Run with a file as its cache: %v", err)
	}
	must(t, os.Remove(dir))
	w.await("usable again")
	r.ask(rerun, outsourced)()
	p.want("1.6", "0")
}
