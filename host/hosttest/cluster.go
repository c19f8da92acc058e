package hosttest

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/form"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// Patience is how long a test waits for an expected event, on a loaded machine.
	Patience = 90 * time.Second
	// clusterHeartbeat is so long that a busy machine causes no election. A test that stops its leader
	// can set [host.Options.Heartbeat] to 0, which is the default of production.
	clusterHeartbeat = 3 * time.Second
	// clusterSilence is how long a node of a test may be silent.
	clusterSilence = 3 * time.Second
	// pollPause is the time between two looks at something that will change.
	pollPause = 20 * time.Millisecond
	// tokenLife is how long a token of a test is good.
	tokenLife = time.Hour
)

// Cluster is several nodes in one process, which come together as those of operators do: by a
// shared token and a list of endpoints. Its methods are for the goroutine of the test.
type Cluster struct {
	tb     testing.TB
	admin  *identity.Key
	now    func() time.Time
	wires  *wires
	change func(i int, o *host.Options)
	nodes  []*Node
	// closing waits for nodes that were killed.
	closing sync.WaitGroup
}

// StartCluster starts n nodes and waits until each takes tasks; they are closed when the test
// ends. now is their clock, time.Now in most tests. change may adjust the options of each node;
// nil changes nothing.
func StartCluster(
	tb testing.TB, now func() time.Time, n int, change func(i int, o *host.Options),
) *Cluster {
	tb.Helper()
	slowtest.Heavy(tb)
	c := &Cluster{tb: tb, admin: Key(tb), now: now, wires: newWires(), change: change}
	tb.TempDir() // the first call decides that directories are removed after the nodes have ended
	tb.Cleanup(c.close)
	token := c.newToken()
	var join []string
	for i := range n {
		join = append(join, endpointOf(i))
	}
	for range n {
		c.place(func(o *host.Options) {
			o.Config.Expect, o.Config.Join, o.Config.TokenFile = n, join, token
		})
	}
	for i := range n {
		c.start(i)
	}
	for i := range n {
		c.wait(i)
	}
	return c
}

func endpointOf(i int) string { return fmt.Sprintf("node-%d:7411", i) }

// newToken makes a token and returns its file.
func (c *Cluster) newToken() string {
	c.tb.Helper()
	token, err := form.NewToken(rand.Reader)
	if err != nil {
		c.tb.Fatal(err)
	}
	path := filepath.Join(c.tb.TempDir(), "token")
	if err := os.WriteFile(path, []byte(token.Text()), 0o600); err != nil {
		c.tb.Fatal(err)
	}
	return path
}

// place gives the next node its options and an empty directory.
func (c *Cluster) place(meet func(*host.Options)) int {
	c.tb.Helper()
	i := len(c.nodes)
	opts := Options(c.tb.TempDir(), c.admin, c.now)
	opts.Config.Advertise = endpointOf(i)
	opts.Config.MemoryBytes = 256 << 20
	opts.Config.StopTimeout = time.Second
	opts.Heartbeat, opts.SilenceMax = clusterHeartbeat, clusterSilence
	opts.RepairInterval, opts.RepairDelay = clusterSilence/10, clusterSilence
	opts.Log = slog.New(slog.NewTextHandler(c.tb.Output(), nil)).With("at", i)
	opts.Connect = c.wires.dialer(endpointOf(i))
	meet(&opts)
	if c.change != nil {
		c.change(i, &opts)
	}
	c.nodes = append(c.nodes, &Node{opts: opts, tb: c.tb})
	return i
}

// start opens a node and lets it work.
func (c *Cluster) start(i int) {
	c.tb.Helper()
	ctx, stop := context.WithTimeout(c.tb.Context(), Patience)
	defer stop()
	n := c.nodes[i]
	opened, err := host.Open(ctx, n.opts)
	if err != nil {
		c.tb.Fatalf("open node %d: %v", i, err)
	}
	n.Node, n.URL = opened, "http://"+opened.Addr().String()
	endpoint := n.opts.Config.Advertise
	c.wires.place(endpoint, opened.Addr().String())
	n.dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return c.wires.dialer("")(ctx, network, endpoint)
	}
	if err := opened.Start(ctx); err != nil {
		c.tb.Fatalf("start node %d: %v", i, err)
	}
}

// wait waits until a node takes tasks.
func (c *Cluster) wait(i int) {
	c.tb.Helper()
	ctx, stop := context.WithTimeout(c.tb.Context(), Patience)
	defer stop()
	if err := c.nodes[i].WaitReady(ctx); err != nil {
		c.tb.Fatalf("node %d is not ready: %v", i, err)
	}
	c.nodes[i].Admin = c.nodes[i].As(c.admin)
}

// Node returns a node, counted from 0, as it was last started.
func (c *Cluster) Node(i int) *Node { return c.nodes[i] }

// Endpoint returns where the others reach a node, for a dialer of [Cluster.Connect].
func (c *Cluster) Endpoint(i int) string { return c.nodes[i].opts.Config.Advertise }

// Connect opens a connection to the node at an endpoint, as a client outside the cluster.
func (c *Cluster) Connect(ctx context.Context, network, endpoint string) (net.Conn, error) {
	return c.wires.dialer("")(ctx, network, endpoint)
}

// Len returns how many nodes there ever were.
func (c *Cluster) Len() int { return len(c.nodes) }

// Index returns the number of the node with an address.
func (c *Cluster) Index(address []byte) int {
	c.tb.Helper()
	for i, n := range c.nodes {
		if a := n.Address(); string(a[:]) == string(address) {
			return i
		}
	}
	c.tb.Fatalf("%x is not a node of this cluster", address)
	return -1
}

// Leader returns the number of the leader, as a node knows it that the caller takes for a
// working one.
func (c *Cluster) Leader(from int) int {
	c.tb.Helper()
	var leader []byte
	c.Await("a leader", func() bool {
		s, err := c.nodes[from].Admin.Nodes.GetStatus(c.tb.Context(), &cerberusv1.GetStatusRequest{})
		leader = s.GetLeaderAddress()
		return err == nil && s.GetReady() && len(leader) > 0
	})
	return c.Index(leader)
}

// Others returns the numbers of all nodes but some.
func (c *Cluster) Others(but ...int) []int {
	var others []int
	for i := range c.nodes {
		skip := false
		for _, b := range but {
			skip = skip || b == i
		}
		if !skip {
			others = append(others, i)
		}
	}
	return others
}

// Await waits until something is so.
func (c *Cluster) Await(what string, so func() bool) {
	c.tb.Helper()
	Await(c.tb, what, so)
}

// Await waits until something is so, and fails the test if that takes too long.
func Await(tb testing.TB, what string, so func() bool) {
	tb.Helper()
	late := time.After(Patience)
	look := time.NewTicker(pollPause)
	defer look.Stop()
	for !so() {
		select {
		case <-late:
			tb.Fatalf("timed out waiting for %s", what)
		case <-look.C:
		}
	}
}

// Stop ends a node in good order.
func (c *Cluster) Stop(i int) {
	c.tb.Helper()
	if err := c.nodes[i].Close(); err != nil {
		c.tb.Fatalf("close node %d: %v", i, err)
	}
	c.wires.drop(c.nodes[i].opts.Config.Advertise)
}

// Kill simulates a power loss as the other nodes see it: the node disappears in mid-operation,
// without notice. Its later activity does not reach them.
func (c *Cluster) Kill(i int) {
	c.wires.drop(c.nodes[i].opts.Config.Advertise)
	gone := c.nodes[i].Node
	c.closing.Go(func() {
		// Somebody who is cut off may fail to say goodbye.
		if err := gone.Close(); err != nil {
			c.nodes[i].opts.Log.Debug("a dead node was closed", "error", err)
		}
	})
}

// Restart starts a node again on its directory, after it was stopped or killed, and waits until
// it takes tasks. change may adjust its options; nil changes nothing.
func (c *Cluster) Restart(i int, change func(*host.Options)) {
	c.tb.Helper()
	c.Begin(i, change)
	c.wait(i)
}

// Begin is [Cluster.Restart] without the waiting, for a node that may never take tasks.
func (c *Cluster) Begin(i int, change func(*host.Options)) {
	c.tb.Helper()
	c.closing.Wait()
	if change != nil {
		change(&c.nodes[i].opts)
		c.nodes[i].opts.Connect = c.wires.dialer(c.nodes[i].opts.Config.Advertise)
	}
	c.start(i)
}

// RestartAll ends all nodes and starts them again, together: one alone finds no majority. change
// may adjust the options of each; nil changes nothing.
func (c *Cluster) RestartAll(change func(i int, o *host.Options)) {
	c.tb.Helper()
	var ends sync.WaitGroup
	for i := range c.nodes {
		ends.Go(func() {
			if err := c.nodes[i].Close(); err != nil {
				c.tb.Errorf("close node %d: %v", i, err)
			}
			c.wires.drop(c.nodes[i].opts.Config.Advertise)
		})
	}
	ends.Wait()
	c.closing.Wait()
	for i := range c.nodes {
		if change != nil {
			change(i, &c.nodes[i].opts)
			c.nodes[i].opts.Connect = c.wires.dialer(c.nodes[i].opts.Config.Advertise)
		}
		c.start(i)
	}
	for i := range c.nodes {
		c.wait(i)
	}
}

// Isolate loses everything that a node and the others send each other, until Heal.
func (c *Cluster) Isolate(i int) { c.wires.isolate(c.nodes[i].opts.Config.Advertise) }

// Heal ends every isolation.
func (c *Cluster) Heal() { c.wires.heal() }

// Add starts one more node, which joins with a token that an admin made for its roles, and
// waits until it takes tasks. It returns its number.
func (c *Cluster) Add(change func(*host.Options)) int {
	c.tb.Helper()
	i := c.Place(change)
	c.start(i)
	c.wait(i)
	return i
}

// Place prepares the node that Add starts, with a token that is valid for every role.
func (c *Cluster) Place(change func(*host.Options)) int {
	c.tb.Helper()
	path := c.newToken()
	token, err := form.LoadToken(path)
	if err != nil {
		c.tb.Fatal(err)
	}
	c.AddToken(token.Digest())
	return c.place(func(o *host.Options) {
		o.Config.Join, o.Config.TokenFile = []string{endpointOf(0), endpointOf(1)}, path
		if change != nil {
			change(o)
		}
	})
}

// AddToken has the cluster take a node that shows the secret with that digest.
func (c *Cluster) AddToken(digest abi.Digest) {
	c.tb.Helper()
	_, err := c.nodes[0].Admin.Nodes.AddToken(c.tb.Context(), &cerberusv1.AddTokenRequest{
		SecretDigest: digest[:], LifeMs: tokenLife.Milliseconds(), Voter: true, Miner: true,
		Validator: true,
	})
	if err != nil {
		c.tb.Fatal(err)
	}
}

// close ends all nodes at once: one after the other, the last ones would look for a majority.
func (c *Cluster) close() {
	errs := make([]error, len(c.nodes))
	var all sync.WaitGroup
	for i, n := range c.nodes {
		if n.Node != nil {
			all.Go(func() { errs[i] = n.Close() })
		}
	}
	all.Wait()
	c.closing.Wait()
	if err := errors.Join(errs...); err != nil {
		c.tb.Errorf("close cluster: %v", err)
	}
}
