package host_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/port"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// older has a node pass for one of the level before.
func older(o *host.Options) { o.LevelsBehind = 1 }

// mixed lets a node work with those that pass for an older program.
func mixed(o *host.Options) { o.AnyPeers = true }

func current(o *host.Options) { o.LevelsBehind = 0 }

// logbook is what a node writes into its log.
type logbook struct {
	mu   sync.Mutex
	text strings.Builder
}

// Write implements io.Writer.
func (j *logbook) Write(b []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(b)
}

func (j *logbook) has(text string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return strings.Contains(j.text.String(), text)
}

func statusOf(t *testing.T, n *hosttest.Node) *cerberusv1.GetStatusResponse {
	t.Helper()
	s, err := n.Admin.Nodes.GetStatus(t.Context(), &cerberusv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func raise(ctx context.Context, c *hosttest.Client, level uint32) (uint32, error) {
	resp, err := c.Nodes.RaiseLevel(ctx, &cerberusv1.RaiseLevelRequest{Level: level})
	return resp.GetLevel(), err
}

// raiseAtLeader asks whoever leads.
func raiseAtLeader(t *testing.T, c *hosttest.Cluster, from int) (uint32, error) {
	t.Helper()
	return raise(t.Context(), c.Node(c.Leader(from)).Admin, 0)
}

// TestUpgradingACluster: its nodes are replaced one after the other, and nothing changes before an
// admin says so, which needs all of them.
func TestUpgradingACluster(t *testing.T) {
	t.Parallel() // it waits for most of its time
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		mixed(o)
		if i == 2 {
			older(o)
		}
	})
	c.Await("every node to know what the others know", func() bool {
		for from := range 3 {
			for i, want := range []uint32{state.Level, state.Level, state.Level - 1} {
				if n := nodeOf(t, c, from, i); n.GetLevelKnown() != want || n.GetVersion() != "test" {
					return false
				}
			}
		}
		return true
	})
	if s := statusOf(t, c.Node(0)); s.GetLevel() != state.Level-1 || s.GetLevelKnown() != state.Level {
		t.Errorf("level %d of %d", s.GetLevel(), s.GetLevelKnown())
	}
	refused := func(what, why string) {
		t.Helper()
		_, err := raiseAtLeader(t, c, 0)
		if connect.CodeOf(err) != connect.CodeFailedPrecondition ||
			!strings.Contains(err.Error(), c.Node(2).Address().String()+" at "+c.Endpoint(2)+" "+why) {
			t.Errorf("%s: %v", what, err)
		}
	}
	refused("with an old program",
		fmt.Sprintf(`runs version "test", which supports level %d`, state.Level-1))
	c.Stop(2)
	c.Await("a leader that is running", func() bool { return c.Leader(0) != 2 })
	refused("with a silent node", "sends no heartbeats")
	c.Restart(2, current)

	// The leader's replication backs off from a stopped follower. The node is therefore
	// unavailable for some seconds if the log grows just after its start.
	var denial error
	c.Await("the node to answer a stranger", func() bool {
		_, denial = raise(t.Context(), c.Node(2).Stranger(), 0)
		return connect.CodeOf(denial) != connect.CodeUnavailable
	})
	if connect.CodeOf(denial) != connect.CodePermissionDenied {
		t.Errorf("a stranger: %v", denial)
	}

	if err := withLeader(c, func(leader int) error {
		_, err := raise(t.Context(), c.Node(c.Others(leader)[0]).Admin, 0)
		return err
	}); connect.CodeOf(err) != connect.CodeUnavailable {
		t.Errorf("by a follower: %v", err)
	}
	for range 2 { // it may be repeated
		if got, err := raiseAtLeader(t, c, 0); got != state.Level || err != nil {
			t.Errorf("level %d, %v", got, err)
		}
	}
	c.Await("every node to apply it", func() bool {
		for i := range 3 {
			if statusOf(t, c.Node(i)).GetLevel() != state.Level {
				return false
			}
		}
		return true
	})
}

// TestOldProgramGetsNothing: one that comes back between the question whether all are ready and
// the entry is cut off before the entry is sent. Nobody takes that for the end of its membership,
// and it follows again as soon as it has the new program.
func TestOldProgramGetsNothing(t *testing.T) {
	t.Parallel() // it waits for most of its time
	const old = 2
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		mixed(o)
		if i == old {
			older(o)
		}
	})
	// Another node may lead a moment later, so it is tried until the one that is asked does.
	leader := old
	c.Await("the level to be raised by a node that knows it", func() bool {
		if leader = c.Leader(0); leader == old {
			to := c.Node(0).Address()
			_, _ = c.Node(old).Admin.Nodes.TransferLeadership(t.Context(),
				&cerberusv1.TransferLeadershipRequest{Address: to[:]})
			return false
		}
		admin := c.Node(leader).Admin.Key.Address()
		return c.Node(leader).RaiseLevel(t.Context(), admin, state.Level) == nil
	})
	admin := c.Node(leader).Admin
	before := c.Node(old).LogEntries()
	for range 3 {
		key := hosttest.Key(t).Address()
		_, err := admin.Nodes.SetRole(t.Context(), &cerberusv1.SetRoleRequest{
			Address: key[:], Role: cerberusv1.Role_ROLE_CLIENT, Grant: true,
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	c.Await("others to take over from the old program", func() bool {
		n := nodeOf(t, c, leader, old)
		return n != nil && !n.GetAlive()
	})
	s := statusOf(t, c.Node(old))
	if s.GetLevel() != state.Level-1 || c.Node(old).LogEntries() > before {
		t.Errorf("the old program has level %d and %d entries, %d before", s.GetLevel(),
			c.Node(old).LogEntries(), before)
	}
	// It stays for longer than a node that was removed.
	ctx, stop := context.WithTimeout(t.Context(), 5*time.Second)
	defer stop()
	if err := c.Node(old).Wait(ctx); err != nil {
		t.Errorf("the old program ends with %v", err)
	}
	c.Stop(old)
	c.Restart(old, current)
	c.Await("the node to follow again", func() bool {
		return statusOf(t, c.Node(old)).GetLevel() == state.Level && nodeOf(t, c, leader, old).GetAlive()
	})
}

// TestJoiningWithAnOldProgram: the cluster does not take it, and the token is good for a new one.
func TestJoiningWithAnOldProgram(t *testing.T) {
	t.Parallel() // it waits for most of its time
	c := hosttest.StartCluster(t, time.Now, 2, func(_ int, o *host.Options) { mixed(o) })
	c.Await("the founders' level", func() bool {
		return statusOf(t, c.Node(0)).GetLevel() == state.Level
	})
	var said logbook
	i := c.Place(func(o *host.Options) {
		older(o)
		o.Log = slog.New(slog.NewTextHandler(&said, nil))
	})
	c.Begin(i, nil)
	c.Await("the node to say why", func() bool {
		return said.has(fmt.Sprintf("the cluster has level %d and this node's binary supports %d",
			state.Level, state.Level-1))
	})
	if nodeOf(t, c, 0, i) != nil {
		t.Error("it is a member")
	}
	c.Stop(i)
	c.Restart(i, current)
}

// obsolete has a node pass for one of a release that is no longer supported.
func obsolete(o *host.Options) { o.LevelsBehind = state.Level - port.OldestLevel + 1 }

func (j *logbook) listen(o *host.Options) { o.Log = slog.New(slog.NewTextHandler(j, nil)) }

// The cluster's level alone would admit both programs.
func TestObsoleteMembersAreToldToUpgrade(t *testing.T) {
	t.Parallel() // it waits for most of its time
	var said [3]logbook
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		obsolete(o)
		said[i].listen(o)
	})
	advice := []string{port.Obsolete(c.Node(1).Address()), port.Obsolete(c.Node(2).Address())}

	c.Stop(0)
	c.Begin(0, current)
	c.Await("the first new node to name an old one", func() bool {
		return slices.ContainsFunc(advice, said[0].has)
	})

	c.Stop(1)
	c.Restart(1, current)
	c.Await("the last old node to be told", func() bool { return said[2].has(advice[1]) })

	c.Stop(2)
	c.Restart(2, current)
	c.Await("the level to be raised", func() bool {
		got, _ := raiseAtLeader(t, c, 2)
		return got == state.Level
	})
}

func TestObsoleteAndNewNodesFormNoCluster(t *testing.T) {
	t.Parallel() // it waits for most of its time
	for _, change := range [][2]func(*host.Options){{obsolete, current}, {current, obsolete}} {
		c := hosttest.StartCluster(t, time.Now, 2, func(_ int, o *host.Options) { change[0](o) })

		var said logbook
		i := c.Place(said.listen)
		c.Begin(i, change[1])
		c.Await("the node to say why", func() bool { return said.has("install 0.8.0 or a later one") })

		if nodeOf(t, c, 0, i) != nil {
			t.Error("it is a member")
		}
	}
}

// TestLevelOfANode: one that is alone begins with what it knows, and an older data directory stays
// as it is until an admin raises it.
func TestLevelOfANode(t *testing.T) {
	n := hosttest.Start(t, time.Now, nil)
	if s := statusOf(t, n); s.GetLevel() != state.Level {
		t.Errorf("a new node has level %d", s.GetLevel())
	}
	n = hosttest.Start(t, time.Now, older).Restart(current)
	if s := statusOf(t, n); s.GetLevel() != state.Level-1 {
		t.Errorf("an old one has level %d", s.GetLevel())
	}
	if statusOf(t, n).GetLevel() < 2 {
		_, err := n.Admin.TryUpload(t.Context(), cerberusv1.BlobKind_BLOB_KIND_LIBRARY, []byte("part"))
		want(t, "a library below its level", err, api.Unsupported, "")
	}
	if got, err := raise(t.Context(), n.Admin, state.Level+1); err == nil {
		t.Errorf("raised to %d, which nobody knows", got)
	}
	if got, err := raise(t.Context(), n.Admin, 0); got != state.Level || err != nil {
		t.Errorf("level %d, %v", got, err)
	}
	var late *connect.Error
	if _, err := raise(t.Context(), n.Stranger(), 0); !errors.As(err, &late) {
		t.Error("a stranger may raise the level")
	}
}
