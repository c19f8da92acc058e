package challenge

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	testInterval = time.Minute
	// testPace is how long a miner takes for RoundsMin rounds: in virtual time computing takes
	// none.
	testPace = time.Second
)

// cluster is the state machine itself with the virtual clock of a test, and no raft.
type cluster struct {
	t     *testing.T
	mu    sync.Mutex
	state *state.State
	index state.Index
	wakes []func()
	// asked is who was challenged, issued when.
	asked  []abi.Address
	issued []time.Time
}

// newCluster begins with validator 1 and some miners, numbered from 2 on.
func newCluster(t *testing.T, miners int) *cluster {
	t.Helper()
	slowtest.Heavy(t)
	c := &cluster{t: t, state: state.New()}
	boot := &raftlogv1.Bootstrap{ClusterId: "test", Policy: &raftlogv1.Policy{}}
	for i := range 1 + miners {
		who := node(i + 1)
		boot.Nodes = append(boot.Nodes, &raftlogv1.NodeRecord{
			Address: who[:], Endpoint: "host:1", Voter: true, Miner: i > 0, Validator: i == 0,
		})
	}
	boot.Admin, boot.Node = boot.GetNodes()[0].GetAddress(), boot.GetNodes()[0].GetAddress()
	if err := propose(c, node(1), boot); err != nil {
		t.Fatal(err)
	}
	return c
}

func node(i int) abi.Address { return abi.Address{byte(i)} }

func propose[B state.Body](c *cluster, who abi.Address, body B) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.index++
	nowMS := time.Now().UnixMilli()
	nonce := slices.Repeat([]byte{byte(c.index), byte(c.index >> 8)}, 8)
	cmd, err := state.NewCommand(state.Request{Signer: who, Nonce: nonce, ExpiryMS: nowMS + 1000},
		body)
	if err != nil {
		return err
	}
	entry, err := state.EncodeCommand(cmd, nowMS)
	if err != nil {
		return err
	}
	resp, events := c.state.Apply(c.index, entry)
	for _, e := range events {
		if e.Kind == state.EventChallenge {
			for _, wake := range c.wakes {
				wake()
			}
		}
	}
	return resp.Err()
}

// expire ends what is overdue, as the leader does.
func (c *cluster) expire(ctx context.Context) {
	for retry.Sleep(ctx, testInterval) == nil {
		if err := propose(c, node(1), &raftlogv1.ExpireLeases{Limit: 100}); err != nil {
			c.t.Error(err)
		}
	}
}

func (c *cluster) nodes() []state.Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state.View().Nodes()
}

func (c *cluster) conduct(who abi.Address) state.Conduct {
	c.mu.Lock()
	defer c.mu.Unlock()
	k, _ := c.state.View().Conduct(who)
	return k
}

// member is the log as one node sees it.
type member struct {
	*cluster

	self abi.Address
	// spoil, if set, changes answers.
	spoil func(*raftlogv1.AnswerChallenge)
}

func (m *member) Read(_ context.Context, fn func(*state.View) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return fn(m.state.View())
}

func (m *member) IssueChallenge(_ context.Context, c *raftlogv1.IssueChallenge) error {
	m.issued = append(m.issued, time.Now())
	m.asked = append(m.asked, abi.Address(c.GetMiner()))
	return propose(m.cluster, m.self, c)
}

func (m *member) AnswerChallenge(ctx context.Context, c *raftlogv1.AnswerChallenge) error {
	if m.spoil != nil {
		m.spoil(c)
	}
	if err := retry.Sleep(ctx, testPace); err != nil {
		return err
	}
	return propose(m.cluster, m.self, c)
}

func (m *member) SettleChallenge(_ context.Context, c *raftlogv1.SettleChallenge) error {
	return propose(m.cluster, m.self, c)
}

// newValidator returns node 1 as a validator.
func (c *cluster) newValidator(solver *Solver, seed byte, log *bytes.Buffer) *Validator {
	v := NewValidator(ValidatorConfig{
		Self: node(1), Log: &member{cluster: c, self: node(1)}, Solver: solver,
		Interval: testInterval, Now: time.Now, Busy: func() bool { return false },
		Random: rand.NewChaCha8([32]byte{seed}), Logger: slog.New(slog.NewTextHandler(log, nil)),
	})
	c.wakes = append(c.wakes, v.Wake)
	return v
}

func (c *cluster) newMiner(
	solver *Solver, self abi.Address, spoil func(*raftlogv1.AnswerChallenge),
) *Miner {
	m := NewMiner(MinerConfig{
		Self: self, Log: &member{c, self, spoil}, Solver: solver,
		Logger: slog.New(slog.DiscardHandler),
	})
	c.wakes = append(c.wakes, m.Wake)
	return m
}

func TestMinersAreMeasured(t *testing.T) {
	solver, _ := solverOn(t, lattigo.New(), smallRing)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 30*testInterval)
		defer cancel()
		// Neither who lies (4) nor who is dead (5) holds up the others, or gets a speed.
		const liar, dead = 4, 5
		c := newCluster(t, dead-1)
		go c.expire(ctx)
		for i := 2; i < dead; i++ {
			var spoil func(*raftlogv1.AnswerChallenge)
			if i == liar {
				spoil = func(a *raftlogv1.AnswerChallenge) { a.Answer[0] ^= 1 }
			}
			go c.newMiner(solver, node(i), spoil).Run(ctx)
		}
		var logged bytes.Buffer
		start := time.Now()
		c.newValidator(solver, 1, &logged).Run(ctx)
		synctest.Wait()

		for i, n := range c.nodes() {
			want := uint64(RoundsMin * 1000 / testPace.Seconds())
			if i+1 == 1 || i+1 >= liar {
				want = 0
			}
			if n.SpeedMilli != want {
				t.Errorf("node %d has speed %d instead of %d", i+1, n.SpeedMilli, want)
			}
			times := 0
			for _, who := range c.asked {
				if who == n.Address {
					times++
				}
			}
			if i > 0 && times < 2 {
				t.Errorf("node %d was asked %d times in 30 intervals", i+1, times)
			}
		}
		if k := c.conduct(node(liar)); k.ChallengesFailed == 0 {
			t.Error("wrong answers are not counted")
		}
		for i, at := range c.issued {
			if at.Sub(start) < testInterval {
				t.Errorf("challenge %d comes after %s", i, at.Sub(start))
			}
			start = at
		}
		if text := logged.String(); !strings.Contains(text, ErrWrong.Error()) ||
			!strings.Contains(text, ErrLate.Error()) {
			t.Errorf("the log does not tell of wrong and late answers:\n%s", text)
		}
	})
}

// TestOrderIsNotPredictable: with other randomness others are asked, at other moments.
func TestOrderIsNotPredictable(t *testing.T) {
	slowtest.Heavy(t)
	solver, _ := solverOn(t, lattigo.New(), smallRing)
	run := func(seed byte) (c *cluster) {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 8*testInterval)
			defer cancel()
			c = newCluster(t, 4)
			for i := range 4 {
				go c.newMiner(solver, node(i+2), nil).Run(ctx)
			}
			c.newValidator(solver, seed, &bytes.Buffer{}).Run(ctx)
			synctest.Wait()
		})
		return c
	}
	one, two := run(1), run(2)
	if slices.Equal(one.asked, two.asked) {
		t.Errorf("both times the order is %v", one.asked)
	}
	if one.issued[0].Equal(two.issued[0]) {
		t.Error("both times the first challenge comes at the same moment")
	}
}

func TestDue(t *testing.T) {
	v := NewValidator(ValidatorConfig{})
	v.asked[node(9)] = 5 // has left since
	n := func(i int, ms int64) state.Node {
		return state.Node{NodeRecord: state.NodeRecord{Address: node(i)}, SpeedMS: ms}
	}
	for _, test := range []struct {
		name string
		list []state.Node
		want string
	}{
		{"nobody", nil, ""},
		{"one", []state.Node{n(1, 7)}, "1"},
		{"never measured first", []state.Node{n(1, 7), n(2, 0), n(3, 6), n(4, 0)}, "24"},
		{"the older half", []state.Node{n(1, 7), n(2, 3), n(3, 6), n(4, 4), n(5, 9)}, "243"},
	} {
		got := ""
		for _, n := range v.due(test.list) {
			got += string('0' + rune(n.Address[0]))
		}
		if got != test.want {
			t.Errorf("%s: %q instead of %q", test.name, got, test.want)
		}
	}
	if len(v.asked) != 0 {
		t.Error("who left is remembered")
	}
	v.asked[node(2)] = 8
	if got := v.due([]state.Node{n(1, 7), n(2, 0)}); len(got) != 1 || got[0].Address != node(1) {
		t.Errorf("who did not answer is asked again before the others: %v", got)
	}
}

// TestCandidates: nobody else may be timed, and the state refuses the same.
func TestCandidates(t *testing.T) {
	c := newCluster(t, 4)
	busy := &raftlogv1.IssueChallenge{
		Id: slices.Repeat([]byte{1}, 16), Validator: bytes.Clone(first(node(1))),
		Miner: first(node(2)), PlanDigest: slices.Repeat([]byte{1}, 32),
		Seed: slices.Repeat([]byte{2}, 32), Rounds: 4, Commitment: slices.Repeat([]byte{3}, 32),
		DeadlineMs: time.Now().Add(time.Minute).UnixMilli(),
	}
	if err := propose(c, node(1), busy); err != nil {
		t.Fatal(err)
	}
	gone := node(3)
	if err := propose(c, node(1), &raftlogv1.ReleaseNode{Address: gone[:]}); err != nil {
		t.Fatal(err)
	}
	var got []abi.Address
	for _, n := range candidates(c.state.View(), node(4)) {
		got = append(got, n.Address)
	}
	if !slices.Equal(got, []abi.Address{node(5)}) {
		t.Errorf("node 4 may measure %v", got)
	}
}

func first(a abi.Address) []byte { return a[:] }

// TestValidatorGivesWay: while its node is busy, a validator rests before every round.
func TestValidatorGivesWay(t *testing.T) {
	solver, _ := solverOn(t, lattigo.New(), smallRing)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		v := c.newValidator(solver, 1, &bytes.Buffer{})
		v.cfg.Busy = func() bool { return true }
		start := time.Now()
		if err := v.next(t.Context()); !errors.Is(err, ErrLate) {
			t.Error(err)
		}
		if took := c.issued[0].Sub(start); took != RoundsMin*restPause {
			t.Errorf("it computed %d rounds in %s", RoundsMin, took)
		}
	})
}

// TestOnlyValidatorsMeasure: a node that was not made one, or is none any more, is silent.
func TestOnlyValidatorsMeasure(t *testing.T) {
	c := newCluster(t, 2)
	v := c.newValidator(nil, 1, &bytes.Buffer{})
	v.cfg.Self = node(2)
	if err := v.next(t.Context()); err != nil || len(v.asked) != 0 {
		t.Errorf("%v, asked %v", err, v.asked)
	}
}

// TestMinerAnswersOneAtATime, the oldest first, and neither what it cannot understand nor
// anything twice.
func TestMinerAnswersOneAtATime(t *testing.T) {
	solver, spec := solverOn(t, lattigo.New(), smallRing)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*testPace)
		defer cancel()
		c := newCluster(t, 1)
		makeValidators(t, c, 3)
		greedy := spec
		greedy.Rounds = 1 << 20
		v := c.newValidator(solver, 1, &bytes.Buffer{})
		for i, s := range []Spec{greedy, spec, spec} {
			v.cfg.Self, v.cfg.Log = node(10+i), &member{cluster: c, self: node(10 + i)}
			// The ids do not tell which is the oldest.
			if err := v.issue(ctx, node(2), id{byte(9 - i)}, s, abi.Digest{1}); err != nil {
				t.Fatal(err)
			}
			if err := retry.Sleep(ctx, time.Millisecond); err != nil {
				t.Fatal(err)
			}
		}
		var order []byte
		var m *Miner
		m = c.newMiner(solver, node(2), func(a *raftlogv1.AnswerChallenge) {
			if order = append(order, a.GetId()[0]); !m.Solving() {
				t.Error("an answer comes from a miner that is not solving")
			}
		})
		m.Run(ctx)
		if !slices.Equal(order, []byte{8, 7}) || m.Solving() {
			t.Errorf("answered were %v", order)
		}
	})
}

// makeValidators lets nodes 10 and on join.
func makeValidators(t *testing.T, c *cluster, count int) {
	t.Helper()
	for i := range count {
		who, secret := node(10+i), slices.Repeat([]byte{byte(1 + i)}, 32)
		digest := abi.SumDigest(secret)
		err := propose(c, node(1), &raftlogv1.AddToken{
			SecretDigest: digest[:], ExpiresMs: time.Now().Add(time.Hour).UnixMilli(), Validator: true,
		})
		if err != nil {
			t.Fatal(err)
		}
		err = propose(c, who, &raftlogv1.JoinNode{TokenSecret: secret, Node: &raftlogv1.NodeRecord{
			Address: who[:], Endpoint: "host:1", Validator: true,
		}})
		if err != nil {
			t.Fatal(err)
		}
	}
}
