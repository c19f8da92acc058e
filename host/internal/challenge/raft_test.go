package challenge

import (
	"bytes"
	"context"
	"crypto/rand"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/raftstoretest"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// raftLog is the log of one node of a replicated cluster.
type raftLog struct {
	cluster *raftstoretest.Cluster
	self    abi.Address
}

func (l raftLog) Read(ctx context.Context, fn func(*state.View) error) error {
	return l.cluster.Node(l.self).Read(ctx, fn)
}

func (l raftLog) IssueChallenge(ctx context.Context, m *raftlogv1.IssueChallenge) error {
	return proposeOn(ctx, l, m)
}

func (l raftLog) AnswerChallenge(ctx context.Context, m *raftlogv1.AnswerChallenge) error {
	return proposeOn(ctx, l, m)
}

func (l raftLog) SettleChallenge(ctx context.Context, m *raftlogv1.SettleChallenge) error {
	return proposeOn(ctx, l, m)
}

func proposeOn[B state.Body](ctx context.Context, l raftLog, body B) error {
	nonce := make([]byte, state.NonceBytesMin)
	if _, err := rand.Read(nonce); err != nil {
		return err
	}
	cmd, err := state.NewCommand(state.Request{
		Signer: l.self, Nonce: nonce, ExpiryMS: time.Now().Add(time.Minute).UnixMilli(),
	}, body)
	if err != nil {
		return err
	}
	_, err = raftstoretest.Propose(ctx, l.cluster.Node(l.self), cmd)
	return err
}

// TestMeasuredThroughRaft has a follower measure the leader and another follower, each with a
// copy of the log of its own.
func TestMeasuredThroughRaft(t *testing.T) {
	c := raftstoretest.NewCluster(t, 3, func(cfg *raftstore.Config) { cfg.Now = time.Now })
	boot := &raftlogv1.Bootstrap{ClusterId: "test", Policy: &raftlogv1.Policy{}}
	all := slices.SortedFunc(slices.Values(c.All()), func(a, b abi.Address) int {
		return bytes.Compare(a[:], b[:])
	})
	judge := c.Others(c.Leader())[0]
	for _, who := range all {
		boot.Nodes = append(boot.Nodes, &raftlogv1.NodeRecord{
			Address: who[:], Endpoint: c.Member(who).Endpoint, Voter: true, Miner: true,
			Validator: who == judge,
		})
	}
	boot.Admin, boot.Node = judge[:], judge[:]
	if err := proposeOn(t.Context(), raftLog{c, judge}, boot); err != nil {
		t.Fatal(err)
	}
	solver, _ := solverOn(t, lattigo.New(), smallRing)
	ctx, cancel := context.WithCancel(t.Context())
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel()
	log := slog.New(slog.DiscardHandler)
	for _, who := range all {
		m := NewMiner(MinerConfig{Self: who, Log: raftLog{c, who}, Solver: solver, Logger: log})
		work.Go(func() { m.Run(ctx) })
		work.Go(func() { follow(ctx, c.Node(who), m.Wake) })
	}
	v := NewValidator(ValidatorConfig{
		Self: judge, Log: raftLog{c, judge}, Solver: solver, Interval: time.Millisecond, Now: time.Now,
		Busy: func() bool { return false }, Random: rand.Reader, Logger: log,
	})
	work.Go(func() { v.Run(ctx) })
	work.Go(func() { follow(ctx, c.Node(judge), v.Wake) })

	watcher := c.Node(judge).Watch(0)
	for measured := 0; measured < len(all)-1; {
		if _, err := watcher.Next(t.Context()); err != nil {
			t.Fatal(err)
		}
		measured = 0
		if err := c.Node(judge).ReadStale(func(view *state.View) error {
			for _, n := range view.Nodes() {
				if n.SpeedMilli > 0 {
					measured++
				}
				if n.Address == judge && n.SpeedMilli > 0 {
					t.Error("the validator measured itself")
				}
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
}

// follow wakes a loop when a challenge changed, as the node does.
func follow(ctx context.Context, node *raftstore.Node, wake func()) {
	for watcher := node.Watch(0); ; {
		events, err := watcher.Next(ctx)
		if err != nil {
			return
		}
		if slices.ContainsFunc(events, func(e state.Event) bool {
			return e.Kind == state.EventChallenge
		}) {
			wake()
		}
	}
}
