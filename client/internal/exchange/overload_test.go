package exchange_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/admission"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// The durations in these tests are those of synctest's clock.

// onPayment is a budget that reports each payment just before it is signed.
type onPayment func()

func (report onPayment) Take(amount typed.Amount) error {
	if amount > 0 {
		report()
	}
	return nil
}

// callFor asks about one row for each of some callers, who leave after their patience. It returns
// the rows that were answered, and those among them whose callers were still there.
func (s *service) callFor(patience ...time.Duration) (answered, received int) {
	rows, began := s.newRows(len(patience)), time.Now()
	hasLeft := func(index int) bool {
		i := slices.IndexFunc(rows, func(row exchange.Row) bool { return row.Index == index })
		return time.Since(began) >= patience[i]
	}

	cfg := s.cfg
	cfg.Rows = len(rows)
	cfg.Withdrawn = hasLeft
	cfg.Wallet = &voucher.Wallet{Env: cfg.Env, Limits: cfg.Wallet.Limits}
	cfg.Wallet.Budget = onPayment(func() {
		defer s.lock()()
		for _, row := range rows {
			s.unwanted[row.Index] = hasLeft(row.Index)
		}
	})

	stream := exchange.NewStream(cfg)
	defer stream.Close()
	job, err := stream.Plan(s.t.Context(), rows, false)
	if err != nil {
		return 0, 0
	}

	answers, _ := job.Run(s.t.Context()) // Faults may fail a call. The tests count the answers.
	for _, answer := range answers {
		outcome, err := answer.Open(s.t.Context())
		if err != nil {
			s.t.Error(err)
			break
		}

		s.deliver(answer.Rows(), outcome)
		for _, row := range answer.Rows() {
			answered++
			if !hasLeft(row.Index) {
				received++
			}
		}
	}

	s.change(func() { s.received += received })
	return answered, received
}

// A gate is the least server that uses a window: calls start in the order of their arrival, unless
// they have waited for two seconds. Package gateway has the real one.
type gate struct {
	mu      sync.Mutex
	window  admission.Window
	waiting []time.Time
	running sync.WaitGroup
	// received has the latency of each answer that has found its caller.
	received []time.Duration
}

func (g *gate) arrive(s *service) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waiting = append(g.waiting, time.Now())
	g.dispatch(s)
}

func (g *gate) dispatch(s *service) {
	const queueTimeout, patience = 2 * time.Second, 10 * time.Second

	for len(g.waiting) > 0 && g.window.Admits(1) {
		arrival := g.waiting[0]
		g.waiting = g.waiting[1:]
		if time.Since(arrival) > queueTimeout {
			continue
		}

		ticket := g.window.Start(time.Now(), 1)
		g.running.Go(func() {
			answered, received := s.callFor(patience - time.Since(arrival))

			g.mu.Lock()
			defer g.mu.Unlock()
			if received > 0 {
				g.received = append(g.received, time.Since(arrival))
			}
			g.window.Finish(time.Now(), ticket, answered)
			g.dispatch(s)
		})
	}
}

// offer sends calls at a fixed rate for some seconds, and returns the latencies of the answers that
// arrive meanwhile.
func (g *gate) offer(s *service, rate, seconds int) []time.Duration {
	for range rate * seconds {
		g.arrive(s)
		<-time.After(time.Second / time.Duration(rate))
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	received := g.received
	g.received = nil
	return received
}

func TestOverload(t *testing.T) {
	// Each bottleneck lets three members deliver four rows a second. A row takes two runs.
	const capacity = 4
	bottlenecks := map[string]func(*liveMember){
		"link": func(m *liveMember) { m.sendTime = 3 * time.Second / capacity },
		"CPU":  func(m *liveMember) { m.oneCore, m.delay = true, 3*time.Second/capacity/2 },
	}

	for name, limit := range bottlenecks {
		for _, factor := range []int{2, 5} {
			var g gate
			var during, after []time.Duration
			s := runService(t, threeMembers, noFaults, func(s *service) {
				for _, m := range s.live {
					limit(m)
				}

				g.offer(s, factor*capacity, 10)
				during = g.offer(s, factor*capacity, 30)
				g.offer(s, 1, 10)
				after = g.offer(s, 1, 10)
				g.running.Wait()
			})

			paid := int(s.charged / s.price)
			t.Logf("%s, %d times: %d of %d rows; %d of %d wasted", name, factor, len(during),
				30*capacity, paid-s.received, paid)
			if len(during) < 30*capacity*8/10 || paid-s.received > paid/20 {
				t.Errorf("%s, %d times: too few rows arrive, or too many are wasted", name, factor)
			}
			if len(after) < 9 || slices.Max(after) > 2*time.Second {
				t.Errorf("%s, %d times: ten seconds later, calls take %v", name, factor, after)
			}
		}
	}
}

func TestCallersLeaveDuringAnOutage(t *testing.T) {
	for _, failover := range []bool{true, false} {
		s := runService(t, threeMembers, noFaults, func(s *service) {
			if !failover {
				s.cfg.Roster = nil
			}
			for _, m := range s.live {
				s.change(func() { m.kill(20 * time.Second) })
			}

			began := time.Now()
			if answered, _ := s.callFor(3 * time.Second); answered > 0 || time.Since(began) > 4*time.Second {
				t.Errorf("%d rows were answered after %v", answered, time.Since(began))
			}
			if answered, _ := s.callFor(time.Second, time.Hour, time.Second); answered != 1 {
				t.Errorf("%d rows were answered for one caller", answered)
			}
		})

		if s.charged != s.price {
			s.errorf("one row cost %v", s.charged)
		}
	}
}

// TestSlowMembersGainNothingFromWithdrawals has a caller leave before each move that the members'
// slowness could cause.
func TestSlowMembersGainNothingFromWithdrawals(t *testing.T) {
	s := runService(t, scenario{members: 3, oneNode: true}, noFaults, func(s *service) {
		s.mustLoad(1, time.Second)
		for _, m := range s.live {
			s.change(func() { m.delay = 30 * time.Second })
		}
		s.callFor(5*time.Second, 15*time.Second, time.Hour)
	})

	// The first member has kept three rows, and the second has answered two.
	if s.lost != 3 || s.charged != 6*s.price {
		s.errorf("%d rows were lost, and all cost %v", s.lost, s.charged)
	}
}

func TestWithdrawalsWithRandomFaults(t *testing.T) {
	for seed := range uint64(slowtest.Or(60, 3000)) {
		next := randomSchedule(seed)
		faults := func(number int, s step) *fault {
			if f := next(number, s); f != nil && !strings.HasPrefix(f.name, "crash") {
				return f
			}
			return nil
		}

		random := rand.New(rand.NewPCG(seed, 1))
		patience := func() time.Duration { return time.Millisecond << random.IntN(16) }
		runService(t, scenario{members: 1 + int(seed%4)}, faults, func(s *service) {
			for range 4 {
				s.callFor(patience(), patience(), patience())
			}
		})
	}
}

// TestLongCallFollowsTheMembers runs the jobs of a table that its caller could abandon at any time.
func TestLongCallFollowsTheMembers(t *testing.T) {
	for delay, want := range map[time.Duration]int{runTime: 7, 8 * time.Second: 2} {
		runService(t, scenario{members: 3, oneNode: true}, noFaults, func(s *service) {
			for _, m := range s.live {
				m.delay = delay
			}

			cfg := s.cfg
			cfg.Roster = nil
			cfg.Rows = 300
			cfg.Withdrawn = func(int) bool { return false }
			stream := exchange.NewStream(cfg)
			defer stream.Close()

			job, err := stream.Plan(s.t.Context(), s.newRows(1), false)
			if err == nil {
				_, err = job.Run(s.t.Context())
			}
			s.answered++
			if got := stream.Window(); err != nil || got != want {
				t.Errorf("after a block of %v, %d may run at once, want %d: %v", delay, got, want, err)
			}
		})
	}
}
