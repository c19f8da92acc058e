package faults_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// three starts a cluster of three nodes and the clients' load, which is not started.
func three(t *testing.T) (*cluster, *load) {
	t.Helper()
	c := newCluster(t, 3)
	for _, n := range c.nodes {
		n.start()
	}
	return c, newLoad(c)
}

// leader waits until a node other than those given leads, and is ready.
func (l *load) leader(c *cluster, but ...*node) *node {
	l.t.Helper()
	var found *node
	eventually(l.t, "find a leader", func(ctx context.Context) error {
		for i, n := range c.nodes {
			if slices.Contains(but, n) {
				continue
			}
			s, err := l.admins[i].nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
			if err == nil && s.GetReady() && s.GetRaftState() == "leader" {
				found = n
				return nil
			}
		}
		return errors.New("no node leads")
	})
	return found
}

// allReady waits until every node takes tasks.
func (l *load) allReady() {
	l.t.Helper()
	for _, a := range l.admins {
		eventually(l.t, "wait for every node", a.ready)
	}
}

// write has the cluster acknowledge one change, by any node but those given, and returns how
// long that took.
func (l *load) write(c *cluster, but ...*node) time.Duration {
	l.t.Helper()
	start := time.Now()
	object := start.UnixNano()
	a := account(object)
	const impatience = 500 * time.Millisecond
	eventually(l.t, "write", func(ctx context.Context) error {
		var errs []error
		for i, n := range c.nodes {
			if slices.Contains(but, n) {
				continue
			}
			ctx, stop := context.WithTimeout(ctx, impatience)
			_, err := l.admins[i].nodes.SetRole(ctx, &cerberusv1.SetRoleRequest{
				Address: a[:], Role: cerberusv1.Role_ROLE_CLIENT, Grant: true,
			})
			stop()
			if err == nil {
				return nil
			}
			errs = append(errs, err)
		}
		return errors.Join(errs...)
	})
	return time.Since(start)
}

// blow is one way to lose a leader, and how it comes back.
type blow struct {
	name         string
	strike, mend func(n *node)
	asked        string
	// symptoms are the ways in which it may show.
	symptoms []symptom
}

func blows() []blow {
	others := func(n *node, cut func(other int)) {
		for _, o := range n.nodes {
			if o != n {
				cut(o.host)
			}
		}
	}
	heal := func(n *node) { n.lan.Heal() }
	restart := func(n *node) {
		if n.hasEnded() {
			n.start()
		}
	}
	gone, cutOff := []symptom{silent("CerberusNodeDown")}, []symptom{silent("CerberusNodeNotReady")}
	return []blow{
		{"killed", (*node).kill, (*node).start, "<= 3 s", gone},
		{"power lost", (*node).cutPower, (*node).start, "", gone},
		{
			"stopped", func(n *node) { n.signal(syscall.SIGSTOP) },
			func(n *node) { n.signal(syscall.SIGCONT) }, "", gone,
		},
		{"cut off", func(n *node) { n.lan.Isolate(n.host) }, heal, "", cutOff},
		{"not heard", func(n *node) {
			others(n, func(other int) { n.lan.Cut(n.host, other) })
		}, heal, "", cutOff},
		{"deaf", func(n *node) {
			others(n, func(other int) { n.lan.Cut(other, n.host) })
		}, heal, "", cutOff},
		{"disk hangs", func(n *node) { n.disk.Stall() }, func(n *node) {
			n.disk.Resume()
			restart(n)
		}, "<= 6 s", []symptom{stalled()}},
		{"disk fails", func(n *node) { n.disk.FailSyncs(true) }, func(n *node) {
			n.cutPower() // whatever a failed fsync was about is lost now
			n.start()
		}, "", gone},
		{"disk full", func(n *node) { n.disk.SetFree(0) }, func(n *node) {
			n.disk.SetFree(-1)
			restart(n)
		}, "", append(gone, diskFull())}, // the node exits if a write to its log fails
	}
}

// The leader is lost in every way there is, while clients work with all nodes, the lost one
// included. Another one has to take over.
func TestLeaderLost(t *testing.T) {
	c, l := three(t)
	l.start()
	file := benchfile.New("failover", time.Now())
	rounds := c.times(3)
	for _, b := range blows() {
		t.Logf("leader %s", b.name)
		var took []time.Duration
		for range rounds {
			old := l.leader(c)
			b.strike(old)
			took = append(took, l.write(c, old))
			if next := l.leader(c, old); next == old {
				t.Errorf("%s: no other node leads", b.name)
			}
			b.mend(old)
			l.allReady()
		}
		file.Add(benchfile.Row{
			Figure: "leader " + b.name + ": until a change is acknowledged, longest of " +
				fmt.Sprint(rounds),
			Value: slices.Max(took).Seconds(), Unit: "s", Asked: b.asked, Reference: fmt.Sprint(took),
		})
	}
	l.halt()
	l.verify()
	if c.lan.Dropped() == 0 {
		t.Error("no packet was ever dropped")
	}
	if err := file.Print(os.Stdout); err != nil {
		t.Error(err)
	}
	if path := os.Getenv("CERBERUS_FAULTS_RECORD"); path != "" && !t.Failed() {
		if err := file.Write(path); err != nil {
			t.Error(err)
		}
	}
}

// Nodes are struck and mended at random, several at a time, and with them the majority, while
// every tenth packet is lost.
func TestStorm(t *testing.T) {
	c, l := three(t)
	l.start()
	c.lan.Lose(10)
	struck := make([]*blow, len(c.nodes))
	kinds := blows()
	for range c.times(40) {
		n := c.nodes[c.pick(len(c.nodes))]
		if b := struck[n.host]; b != nil {
			t.Logf("node %d: not %s any more", n.host, b.name)
			b.mend(n)
			c.lan.Lose(10)
			struck[n.host] = nil
		} else {
			b = &kinds[c.pick(len(kinds))]
			t.Logf("node %d: %s", n.host, b.name)
			b.strike(n)
			struck[n.host] = b
		}
		<-time.After(time.Duration(c.pick(1000)) * time.Millisecond) // how long the blow lasts
	}
	for host, b := range struck {
		if b != nil {
			b.mend(c.nodes[host])
		}
	}
	c.lan.Heal()
	l.allReady()
	l.halt()
	l.verify()
}

// Without a majority nothing is acknowledged, and with it everything is there again.
func TestMajorityLost(t *testing.T) {
	c, l := three(t)
	m := watch(c)
	l.start()
	for round := range c.times(2) {
		// The outages follow each other so quickly that the load alone may get no task accepted.
		task := fmt.Sprint("before outage ", round)
		eventually(t, "submit a task", func(ctx context.Context) error {
			l.submit(ctx, loadWorkers, 0, task)
			if found, err := l.lookTask(ctx, loadWorkers, 0, task); found == nil {
				return errors.Join(errors.New("the task was not accepted"), err)
			}
			return nil
		})
		left := l.leader(c)
		for _, n := range c.nodes {
			if n != left {
				n.cutPower()
			}
		}
		before := l.made.Load()
		eventually(t, "make requests", func(context.Context) error { return l.past(before + 20) })
		m.sees(left, symptom{
			"ready .*NODE.*no majority.*`cerberus cluster recover --help`",
			[]string{"CerberusNoLeader", "CerberusNodeNotReady"},
		})
		for _, n := range c.nodes {
			if n != left {
				n.start()
			}
		}
		l.allReady()
	}
	l.halt()
	l.verify()
}

// Nodes are restarted one after the other, as for an upgrade.
func TestRollingRestarts(t *testing.T) {
	c, l := three(t)
	l.start()
	var took []time.Duration
	for range c.times(2) {
		for _, n := range c.nodes {
			n.signal(syscall.SIGTERM)
			took = append(took, l.write(c, n))
			if status := n.wait(); status != 0 {
				t.Errorf("the stopped node ended with status %d", status)
			}
			n.start()
			l.allReady()
		}
	}
	l.halt()
	l.verify()
	t.Logf("while a node stopped in order, changes were acknowledged after %v", took)
}

// The power goes everywhere at once, in the middle of whatever the disks do.
func TestPowerLossEverywhere(t *testing.T) {
	c, l := three(t)
	m := watch(c)
	const rounds, changes = 15, 400
	for round := range c.times(rounds) {
		cut := c.nodes[c.pick(len(c.nodes))].disk.StallAfter(1 + c.pick(changes))
		l.start()
		<-cut
		for _, n := range c.nodes {
			n.signal(syscall.SIGKILL)
		}
		for _, n := range c.nodes {
			n.cutPower()
		}
		l.halt()
		if round == 0 {
			m.sees(c.nodes[0], down())
		}
		for _, n := range c.nodes {
			n.start()
		}
	}
	l.allReady()
	l.verify()
}

// stopAtWork stops a node in the middle of a task, and returns the task.
func (l *load) stopAtWork(c *cluster, miner *node) (task string) {
	l.t.Helper()
	status, err := l.admins[miner.host].nodes.GetStatus(l.t.Context(), &cerberusv1.GetStatusRequest{})
	if err != nil {
		l.t.Fatal(err)
	}
	other := (miner.host + 1) % len(c.nodes)
	eventually(l.t, "catch the node at work", func(ctx context.Context) error {
		const tasks = 8   // enough for every node to have some
		const workMS = 60 // they take some milliseconds each
		names := make([]string, tasks)
		var busy sync.WaitGroup
		begun := make(chan struct{}, tasks)
		for i := range names {
			names[i] = fmt.Sprint("caught ", time.Now().UnixNano(), i)
			busy.Go(func() {
				l.submit(ctx, i, other, names[i])
				begun <- struct{}{}
			})
		}
		for range 1 + c.pick(tasks) {
			<-begun
		}
		<-time.After(time.Duration(c.pick(workMS)) * time.Millisecond) // somewhere in the work
		miner.signal(syscall.SIGSTOP)
		busy.Wait()
		for _, task = range names {
			t, err := l.lookTask(ctx, 0, other, task)
			for err != nil && ctx.Err() == nil { // the stopped node may have led
				t, err = l.lookTask(ctx, 0, other, task)
			}
			if t.GetState() == cerberusv1.TaskState_TASK_STATE_RUNNING &&
				bytes.Equal(t.GetNode(), status.GetNodeAddress()) {
				return nil
			}
		}
		miner.signal(syscall.SIGCONT)
		return errors.New("it was idle")
	})
	return task
}

// A task survives the death of the node that runs it, of the leader, and of both.
func TestTaskSurvives(t *testing.T) {
	const done = cerberusv1.TaskState_TASK_STATE_DONE
	c, l := three(t)
	for name, scene := range map[string]struct {
		minerLeads bool
		dies       func(miner, leader *node) []*node
	}{
		"its miner":              {false, func(m, _ *node) []*node { return []*node{m} }},
		"its leader":             {false, func(_, l *node) []*node { return []*node{l} }},
		"its miner and leader":   {false, func(m, l *node) []*node { return []*node{m, l} }},
		"a miner that is leader": {true, func(m, _ *node) []*node { return []*node{m} }},
	} {
		lead := l.leader(c)
		miner := lead
		if !scene.minerLeads {
			miner = c.nodes[(lead.host+1)%len(c.nodes)]
		}
		task := l.stopAtWork(c, miner)
		start := time.Now()
		dead := scene.dies(miner, lead)
		for _, n := range dead {
			n.kill()
		}
		if !slices.Contains(dead, miner) {
			miner.signal(syscall.SIGCONT)
		}
		if len(dead) > 1 { // no majority is left
			dead[0].start()
		}
		eventually(t, "end the task", func(ctx context.Context) error {
			for i, n := range c.nodes {
				if n.hasEnded() {
					continue
				}
				if v, _ := l.lookTask(ctx, 0, i, task); v.GetState() == done {
					return nil
				}
			}
			return errors.New("it has not ended")
		})
		t.Logf("without %s the task was done after %s", name, time.Since(start).Round(time.Millisecond))
		for _, n := range c.nodes {
			if n.hasEnded() {
				n.start()
			}
		}
		l.allReady()
	}
	l.verify()
}

// damage flips a bit of each page that holds something, in all files below a directory.
func damage(t *testing.T, dir string) {
	t.Helper()
	files := 0
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		const pageBytes = 4096
		for page := range slices.Chunk(data, pageBytes) {
			if i := bytes.IndexFunc(page, func(r rune) bool { return r != 0 }); i >= 0 {
				page[(i+len(page))/2] ^= 1
			}
		}
		files++
		return os.WriteFile(path, data, 0o600)
	})
	if err != nil || files == 0 {
		t.Fatalf("%d files damaged: %v", files, err)
	}
}

// A node whose log is damaged serves nothing. An operator removes it and lets a new one in with
// an empty disk, while clients work.
func TestReplaceADamagedNode(t *testing.T) {
	c, l := three(t)
	m := watch(c)
	l.start()
	leader := l.leader(c)
	bad := c.nodes[(leader.host+1)%len(c.nodes)]
	old, err := l.admins[bad.host].nodes.GetStatus(t.Context(), &cerberusv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	bad.kill()
	damage(t, filepath.Join(bad.disk.Dir(), "raft"))
	bad.start()
	if status := bad.wait(); status <= 0 {
		t.Errorf("on a damaged log the node ends with status %d", status)
	}
	m.sees(bad, silent("CerberusNodeDown"))
	file, digest := newToken(t)
	eventually(t, "let a new node in", func(ctx context.Context) error {
		admin := l.admins[leader.host].nodes
		_, err := admin.RemoveNode(ctx, &cerberusv1.RemoveNodeRequest{Address: old.GetNodeAddress()})
		if err != nil {
			return err
		}
		_, err = admin.AddToken(ctx, &cerberusv1.AddTokenRequest{
			SecretDigest: digest[:], LifeMs: time.Hour.Milliseconds(),
			Voter: true, Miner: true, Validator: true,
		})
		return err
	})
	files, err := os.ReadDir(bad.disk.Dir())
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if err := os.RemoveAll(filepath.Join(bad.disk.Dir(), f.Name())); err != nil {
			t.Fatal(err)
		}
	}
	bad.meet = []string{"--join", endpoint(leader.host), "--token-file", file}
	bad.start()
	l.allReady()
	eventually(t, "make the new node a voter", func(ctx context.Context) error {
		list, err := l.admins[leader.host].nodes.ListNodes(ctx, &cerberusv1.ListNodesRequest{})
		voters := 0
		for _, n := range list.GetNodes() {
			if n.GetSuffrage() == cerberusv1.Suffrage_SUFFRAGE_VOTER {
				voters++
			}
		}
		if err == nil && voters != len(c.nodes) {
			err = fmt.Errorf("%d nodes vote", voters)
		}
		return err
	})
	l.halt()
	l.verify()
}
