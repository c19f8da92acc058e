package host_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/clock/clocktest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// TestClockThatWasAhead: the log's time stays where a clock that was ahead has put it. Tasks are
// leased meanwhile, although their deadlines would have passed by the node's own clock.
func TestClockThatWasAhead(t *testing.T) {
	var ahead atomic.Int64
	ahead.Store(int64(2 * time.Minute))
	now := func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	n := hosttest.Start(t, now, func(o *host.Options) { o.Config.TaskTimeout = 10 * time.Second })
	version := n.Admin.Install(1, hosttest.Square(t, "square"))
	ahead.Store(0)
	n.Admin.Ask(1, version, []float64{3})
}

// TestClockBehindTheSystem checks that the deadlines of connections do not follow the node's clock.
func TestClockBehindTheSystem(t *testing.T) {
	now := func() time.Time { return time.Now().Add(-time.Hour) }
	wantWrites(t, hosttest.Start(t, now, nil), now)
}

const (
	month = 30 * 24 * time.Hour
	years = 24 * month
)

// wallClock is the clock of a machine whose date can be set. The monotonic clock is the real one.
type wallClock struct{ off atomic.Int64 }

func (c *wallClock) set(off time.Duration) { c.off.Store(int64(off)) }

func (c *wallClock) now() time.Time {
	return clocktest.Step(time.Now(), time.Duration(c.off.Load()))
}

// adminAt returns the client of a node's admin, on a machine with its own clock.
func adminAt(
	t *testing.T, n *hosttest.Node, now func() time.Time,
) (*hosttest.Client, *client.Client) {
	t.Helper()
	url := "http://" + n.Addr().String()
	store := client.NewMemStore()
	succeed(t, store.Write("identity.key", n.Admin.Key.Marshal()))
	c, err := client.New(client.Config{Node: url, Store: store, Now: now})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return hosttest.NewClient(t, url, n.Admin.Key, now), c
}

func grantRole(t *testing.T, admin *hosttest.Client) error {
	t.Helper()
	who := hosttest.Key(t).Address()
	_, err := admin.Nodes.SetRole(t.Context(), &cerberusv1.SetRoleRequest{
		Address: who[:], Role: cerberusv1.Role_ROLE_CLIENT, Grant: true,
	})
	return err
}

// wantWrites checks that a client with the given clock can write, and that log time is its time.
func wantWrites(t *testing.T, n *hosttest.Node, now func() time.Time) {
	t.Helper()
	signer, c := adminAt(t, n, now)
	if err := grantRole(t, signer); err != nil {
		t.Fatal(err)
	}
	got, err := admin.New(c).Time(t.Context())
	if off := time.UnixMilli(got.GetLogTimeMs()).Sub(now()); err != nil || off.Abs() > month/30 {
		t.Fatalf("log time is off by %s (%v)", off, err)
	}
}

// TestWrongClockOfASingleNode: neither a jump nor a wrong date at the start moves log time, and the
// node follows its clock after downtime as soon as a client agrees.
func TestWrongClockOfASingleNode(t *testing.T) {
	var wall, later wallClock
	n := hosttest.Start(t, wall.now, nil)
	for _, off := range []time.Duration{years, -years} {
		wall.set(off)
		wantWrites(t, n, time.Now)
	}
	wall.set(years)
	n = n.Restart(nil)
	wantWrites(t, n, time.Now)

	later.set(month)
	n = n.Restart(func(o *host.Options) { o.Now = later.now })
	wantWrites(t, n, later.now)
}

// TestWrongClockOfALeader: the other voters outvote the leader's clock, even when a client shares
// it, and a cluster that was down for a month comes back without any client.
func TestWrongClockOfALeader(t *testing.T) {
	var walls [3]wallClock
	c := hosttest.StartCluster(t, time.Now, len(walls), func(i int, o *host.Options) {
		o.Now = walls[i].now
	})
	leader := c.Leader(0)
	_, status := adminAt(t, c.Node(leader), time.Now)
	c.Await("the leader has read all clocks", func() bool {
		got, err := admin.New(status).Time(t.Context())
		return err == nil && len(got.GetClocks()) == len(walls)
	})
	walls[leader].set(years)
	wrong, _ := adminAt(t, c.Node(leader), walls[leader].now)
	if err := grantRole(t, wrong); err == nil {
		t.Error("the leader and one client moved log time")
	}
	for i := range walls {
		wantWrites(t, c.Node(i), time.Now)
	}

	for i := range walls {
		c.Kill(i)
	}
	for i := range walls {
		walls[i].set(month)
	}
	c.RestartAll(nil)
	_, reader := adminAt(t, c.Node(0), walls[0].now)
	c.Await("log time has caught up", func() bool {
		got, err := admin.New(reader).Time(t.Context())
		return err == nil && time.Until(time.UnixMilli(got.GetLogTimeMs())) > month/2
	})
}

// TestRepairOfLogTime: a cluster of level 4 whose log time is two years ahead saves a backup,
// raises its level and sets its time, and answers again.
func TestRepairOfLogTime(t *testing.T) {
	var wall wallClock
	n := hosttest.Start(t, wall.now, func(o *host.Options) { o.LevelsBehind = state.Level - 4 })
	version := n.Admin.Install(1, hosttest.Square(t, "square"))
	wall.set(years)
	wantWrites(t, n, wall.now) // the client's clock is as wrong as the node's
	wall.set(0)
	n = n.Restart(func(o *host.Options) { o.LevelsBehind = 0 })
	signer, c := adminAt(t, n, time.Now)
	if err := grantRole(t, signer); err == nil {
		t.Fatal("log time is not ahead")
	}
	if _, err := admin.New(c).Backup(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.New(c).RaiseLevel(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	_, late := adminAt(t, n, func() time.Time { return time.Now().Add(-3 * time.Minute) })
	if _, err := admin.New(late).SetTime(t.Context()); err == nil {
		t.Error("an admin with a wrong clock set the time")
	}
	resp, err := admin.New(c).SetTime(t.Context())
	if err != nil || !resp.GetChanged() {
		t.Fatal(resp, err)
	}
	// Expiries are whole seconds, so the next call may have that of the last one before the leap.
	soon := func() time.Time { return time.Now().Add(2 * time.Second) }
	n = n.Restart(func(o *host.Options) { o.Now = soon })
	wantWrites(t, n, soon)
	n.Admin.Ask(1, version, []float64{3})
}

// TestNothingExpiresWhileLogTimeIsAhead checks that a repair of log time finds the tasks in place.
func TestNothingExpiresWhileLogTimeIsAhead(t *testing.T) {
	var wall wallClock
	n := hosttest.Start(t, wall.now, nil)
	_, task := n.Admin.Ask(1, n.Admin.Install(1, hosttest.Square(t, "square")), []float64{3})
	wall.set(years)
	wantWrites(t, n, wall.now)
	wall.set(0)
	const interval = 10 * time.Millisecond
	n = n.Restart(func(o *host.Options) { o.ChoresInterval = interval })
	<-time.After(50 * interval)
	_, err := n.Admin.Tasks.GetTask(t.Context(), &cerberusv1.GetTaskRequest{Id: task.GetId()})
	succeed(t, err)
}

// TestIdleClusterKeepsTime: log time, by which bans and deadlines end, follows without any request.
func TestIdleClusterKeepsTime(t *testing.T) {
	var passed atomic.Int64
	now := func() time.Time { return time.Now().Add(time.Duration(passed.Load())) }
	_, c := adminAt(t, hosttest.Start(t, now, nil), now)
	passed.Store(int64(time.Hour))
	hosttest.Await(t, "log time has advanced", func() bool {
		got, err := admin.New(c).Time(t.Context())
		return err == nil && time.Until(time.UnixMilli(got.GetLogTimeMs())) > time.Hour/2
	})
}
