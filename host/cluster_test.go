package host_test

import (
	"bytes"
	"context"
	"math"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// wantSquares fails the test if a task's output is not what the Brain should have made of the
// values.
func wantSquares(t *testing.T, got, values []float64) {
	t.Helper()
	for i, x := range values {
		if math.Abs(got[i]-x*x) > 1e-3 {
			t.Errorf("the square of %v is %v", x, got[i])
		}
	}
}

// TestEachNodeDoesItsPart: one node takes the task, another runs it, a third gives the result.
// Nobody but the miner runs anything, and the leader need not run tasks to keep the queue going.
func TestEachNodeDoesItsPart(t *testing.T) {
	const entry, miner, exit = 0, 1, 2
	g := newGate()
	defer g.release()
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		o.Config.Workers = 1
		if i != miner {
			o.Config.Roles = []string{config.RoleVoter, config.RoleValidator}
			return
		}
		o.Config.Roles = []string{config.RoleVoter, config.RoleMiner}
		o.Engine = gatedEngine{lattigo.New(), g.wait}
	})
	installed := c.Node(exit).Install(1, hosttest.Square(t, "square"))

	// While the first task runs, one client queues many and two others one each.
	alice, bob, carol := c.Node(entry).Stranger(), c.Node(entry).Stranger(), c.Node(exit).Stranger()
	values := []float64{1, -2, 3}
	q := alice.Encrypt(alice.Plan(installed), values)
	ask := func(client *hosttest.Client) []byte {
		return submit(t, client, client.Submission(1, installed, q))
	}
	queue := [][]byte{ask(alice)}
	<-g.entered
	for range 3 {
		queue = append(queue, ask(alice))
	}
	bobs, carols := ask(bob), ask(carol)
	g.release()

	got := c.Node(exit).As(alice.Key)
	var last *cerberusv1.Task
	for _, id := range queue {
		last = got.Await(id)
		wantSquares(t, got.Decrypt(q, last), values)
		if at := c.Index(last.GetNode()); at != miner || last.GetAttempts() != 1 {
			t.Errorf("node %d ran the task, at attempt %d", at, last.GetAttempts())
		}
	}
	for name, task := range map[string]*cerberusv1.Task{
		"bob": bob.Await(bobs), "carol": carol.Await(carols),
	} {
		if task.GetEndedMs() > last.GetEndedMs() {
			t.Errorf("%s waited for everything that alice asked before", name)
		}
	}
}

// TestNodesShareTheWork: what one node has no hands for, others take, and every task is run once,
// however many look at the queue. It also covers a whole cluster on the reference engine.
func TestNodesShareTheWork(t *testing.T) {
	const tasks = 12
	var runs [3]atomic.Int32
	var first sync.WaitGroup
	first.Add(len(runs))
	c := hosttest.StartCluster(t, time.Now, len(runs), func(i int, o *host.Options) {
		o.Config.Workers = 2
		o.Engine = gatedEngine{lattigo.New(), func(context.Context) error {
			if runs[i].Add(1) == 1 {
				first.Done()
			}
			first.Wait() // until every node has something to do
			return nil
		}}
	})
	installed := c.Node(0).Install(1, hosttest.Square(t, "square"))
	values := []float64{0.5, 4}
	q := c.Node(0).Admin.Encrypt(c.Node(0).Admin.Plan(installed), values)
	clients := make([]*hosttest.Client, c.Len())
	ids := make([][][]byte, c.Len())
	for i := range clients {
		clients[i] = c.Node(i).Stranger()
	}
	for n := range tasks {
		i := n % len(clients)
		ids[i] = append(ids[i], submit(t, clients[i], clients[i].Submission(1, installed, q)))
	}
	ran := make(map[int]int)
	for i, client := range clients {
		for _, id := range ids[i] {
			task := client.Await(id)
			wantSquares(t, client.Decrypt(q, task), values)
			ran[c.Index(task.GetNode())]++
		}
	}
	for i := range runs {
		if got := int(runs[i].Load()); got != ran[i] {
			t.Errorf("node %d ran %d tasks, the log knows of %d", i, got, ran[i])
		}
	}
	testReceipts(t, c, clients, ids)
}

// TestWholeClusterStartsAgain: what was acknowledged is there when all nodes come back, at other
// addresses too.
func TestWholeClusterStartsAgain(t *testing.T) {
	// `make race` passes -short. Its nodes keep their addresses, because hashicorp/raft v1.8.0 reads
	// a peer without its lock while the peer's address changes; see docs/RATIONALE.md.
	move := !testing.Short()
	c := hosttest.StartCluster(t, time.Now, 3, nil)
	installed := c.Node(0).Install(1, hosttest.Square(t, "square"))
	client := c.Node(1).Stranger()
	values := []float64{3}
	q := client.Encrypt(client.Plan(installed), values)
	id := submit(t, client, client.Submission(1, installed, q))
	first := client.Await(id)
	c.RestartAll(func(i int, o *host.Options) {
		if move && i == 2 {
			o.Config.Advertise = "moved:7411"
		}
	})
	client = c.Node(2).As(client.Key)
	again := client.Await(id)
	if !bytes.Equal(first.GetOutputs()[0].GetDigest(), again.GetOutputs()[0].GetDigest()) {
		t.Error("the result is another one")
	}
	wantSquares(t, client.Decrypt(q, again), values)
	got, _ := client.Ask(1, installed, values)
	wantSquares(t, got, values)
	if !move {
		return
	}
	c.Await("everybody to know where the node is now", func() bool {
		list, err := c.Node(0).Admin.Nodes.ListNodes(t.Context(), &cerberusv1.ListNodesRequest{})
		for _, n := range list.GetNodes() {
			if c.Index(n.GetAddress()) == 2 {
				return err == nil && n.GetEndpoint() == "moved:7411" && n.GetAlive()
			}
		}
		return false
	})
	testAllMove(t, c)
	got, _ = c.Node(2).As(client.Key).Ask(1, installed, values)
	wantSquares(t, got, values)
}

// testAllMove starts all nodes at new addresses. Nobody is where the log has it, and the log cannot
// say so without a majority: they find each other where the operator says that nodes are, whoever
// of them is where.
func testAllMove(t *testing.T, c *hosttest.Cluster) {
	t.Helper()
	places := []string{"new-a:7411", "new-b:7411", "new-c:7411"}
	c.RestartAll(func(i int, o *host.Options) {
		o.Config.Advertise = places[i]
		o.Config.Join = append([]string{"nobody:7411"}, places...)
		o.Config.TokenFile, o.Config.Expect = "", 0 // they need none to find what they belong to
	})
	c.Await("everybody to know where everybody is now", func() bool {
		for i := range places {
			list, err := c.Node(i).Admin.Nodes.ListNodes(t.Context(), &cerberusv1.ListNodesRequest{})
			for _, n := range list.GetNodes() {
				if err != nil || n.GetEndpoint() != places[c.Index(n.GetAddress())] || !n.GetAlive() {
					return false
				}
			}
		}
		return true
	})
}
