package host_test

import (
	"bytes"
	"context"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// trap holds up the first run, on whichever node, until that node is dead or the test lets go.
type trap struct {
	mu     sync.Mutex
	caught chan int
	open   chan struct{}
	set    bool
}

func newTrap() *trap { return &trap{caught: make(chan int, 1)} }

// arm makes the trap hold up the next run.
func (x *trap) arm() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.set, x.open = true, make(chan struct{})
}

func (x *trap) pass(node int) func(context.Context) error {
	return func(ctx context.Context) error {
		x.mu.Lock()
		mine, open := x.set, x.open
		x.set = false
		x.mu.Unlock()
		if !mine {
			return nil
		}
		x.caught <- node
		select {
		case <-open:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// release lets what was caught go on.
func (x *trap) release() { close(x.open) }

// TestTasksSurviveDeaths: whoever dies, and at whatever moment, a task ends with one result and an
// attestation that holds. Each node judges proofs that it did not make itself.
func TestTasksSurviveDeaths(t *testing.T) {
	t.Parallel() // it waits for most of its time
	run, proof := newTrap(), newTrap()
	setup := hosttest.Setup(t)
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		o.Heartbeat = 0 // the leader fails
		o.Setup = setup
		o.Engine = hosttest.Recorded(gatedEngine{lattigo.New(), run.pass(i)}, proof.pass(i))
	})
	installed := c.Node(0).Install(1, hosttest.Square(t, "square"))
	key := hosttest.Key(t)
	last := 0 // a node that lives
	for _, x := range []struct {
		name  string
		trap  *trap
		leads bool // whether the node that dies leads
	}{
		{"the miner during the run", run, false},
		{"the miner during the proof", proof, false},
		{"miner and leader in one", run, true},
	} {
		x.trap.arm()
		client := c.Node(0).As(key)
		q, req := proofRequest(t, client, installed)
		id := submit(t, client, req)
		victim := <-x.trap.caught
		lead(t, c, victim, x.leads)
		c.Kill(victim)
		client = c.Node(c.Others(victim)[0]).As(key)
		task := client.AwaitSettled(id)
		a := task.GetAttestation()
		if a.GetState() != settled || c.Index(a.GetMiner()) == victim {
			t.Fatalf("%s dies: %v", x.name, a)
		}
		if v := a.GetVerdicts(); len(v) != 1 || bytes.Equal(v[0].GetValidator(), a.GetMiner()) {
			t.Errorf("%s dies: verdicts %v", x.name, v)
		}
		setup := abi.Digest(a.GetSetup().GetDigest())
		if err := verifyBundle(t, client, q, task, setup); err != nil {
			t.Errorf("%s dies: %v", x.name, err)
		}
		last = c.Others(victim)[0]
		if !x.leads {
			c.Restart(victim, nil)
		}
	}
	if n := counts(t, c.Node(last).Admin); n.GetSettled() != 3 || n.GetSlashMarks() != 0 ||
		n.GetDigestMismatches() != 0 {
		t.Errorf("%v", n)
	}
}

// lead has a node lead, or any other one.
func lead(t *testing.T, c *hosttest.Cluster, node int, leads bool) {
	t.Helper()
	from := c.Others(node)[0]
	c.Await("another leader", func() bool {
		at := c.Leader(from)
		if (at == node) == leads {
			return true
		}
		to := c.Node(from).Address()
		if leads {
			to = c.Node(node).Address()
		}
		// It may fail while the log goes on; then it is asked for again.
		_, err := c.Node(at).Admin.Nodes.TransferLeadership(t.Context(),
			&cerberusv1.TransferLeadershipRequest{Address: to[:]})
		return err == nil && (c.Leader(from) == node) == leads
	})
}

// TestLateWorkerChangesNothing: a miner that is cut off goes on working; what it reports when it
// is back is refused, because others have the task.
func TestLateWorkerChangesNothing(t *testing.T) {
	t.Parallel() // it waits for most of its time
	run := newTrap()
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		o.Heartbeat = 0 // the leader fails
		o.Engine = gatedEngine{lattigo.New(), run.pass(i)}
	})
	installed := c.Node(0).Install(1, hosttest.Square(t, "square"))
	run.arm()
	client := c.Node(0).Stranger()
	values := []float64{2}
	q := client.Encrypt(client.Plan(installed), values)
	id := submit(t, client, client.Submission(1, installed, q))
	cut := <-run.caught
	c.Isolate(cut)
	client = c.Node(c.Others(cut)[0]).As(client.Key)
	first := client.Await(id)
	if c.Index(first.GetNode()) == cut || first.GetAttempts() != 2 {
		t.Fatalf("the task was run at attempt %d by node %d", first.GetAttempts(),
			c.Index(first.GetNode()))
	}
	run.release()
	c.Heal()
	awaitMetric(t, c.Node(cut), `cerberus_task_attempts_total{outcome="lost"}`, "1")
	again := c.Node(cut).As(client.Key).Await(id)
	if !bytes.Equal(again.GetNode(), first.GetNode()) || again.GetAttempts() != 2 ||
		again.GetEndedMs() != first.GetEndedMs() {
		t.Errorf("the late report changed the task: %v", again)
	}
	wantSquares(t, client.Decrypt(q, again), values)
}

// TestLeaderStopsUnnoticed: while the leader stops in good order, clients of the other nodes get
// every answer, and the task that it runs is not lost.
func TestLeaderStopsUnnoticed(t *testing.T) {
	run := newTrap()
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		o.Engine = gatedEngine{lattigo.New(), run.pass(i)}
		o.Config.StopTimeout = 0 // what runs goes to others at once
	})
	installed := c.Node(0).Install(1, hosttest.Square(t, "square"))
	run.arm()
	client := c.Node(0).Stranger()
	q := client.Encrypt(client.Plan(installed), []float64{2})
	id := submit(t, client, client.Submission(1, installed, q))
	stops := <-run.caught
	lead(t, c, stops, true)
	ctx, done := context.WithCancel(t.Context())
	var asking sync.WaitGroup
	for _, i := range c.Others(stops) {
		client := c.Node(i).As(client.Key)
		asking.Go(func() {
			for n := 0; ctx.Err() == nil || n == 0; n++ {
				client.Upload(cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT, []byte{byte(i), byte(n >> 8), byte(n)})
				if _, err := client.Tasks.GetTask(t.Context(), &cerberusv1.GetTaskRequest{Id: id}); err != nil {
					t.Errorf("a client of node %d got %v", i, err)
				}
			}
		})
	}
	c.Stop(stops)
	task := c.Node(c.Others(stops)[0]).As(client.Key).Await(id)
	done()
	asking.Wait()
	if task.GetAttempts() != 1 || c.Index(task.GetNode()) == stops {
		t.Errorf("the task took %d attempts and ended on node %d", task.GetAttempts(),
			c.Index(task.GetNode()))
	}
}
