package challenge

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// MinerConfig configures a [Miner]. All fields are required.
type MinerConfig struct {
	// Self is this node.
	Self   abi.Address
	Log    Log
	Solver *Solver
	Logger *slog.Logger
}

// Miner answers the challenges to this node, one at a time and each as fast as it can. Run it
// once; the other methods are safe for concurrent use.
type Miner struct {
	cfg     MinerConfig
	woken   chan struct{}
	solving atomic.Bool
	// done holds the challenges that this node has dealt with and that are still open.
	done map[id]bool
}

// NewMiner returns a miner that answers nothing until [Miner.Run].
func NewMiner(cfg MinerConfig) *Miner {
	return &Miner{cfg: cfg, woken: make(chan struct{}, 1), done: make(map[id]bool)}
}

// Wake makes the miner look for challenges at once. Call it when a challenge changed in the log:
// the time counts.
func (m *Miner) Wake() { wake(m.woken) }

// Solving reports whether an answer is being computed.
func (m *Miner) Solving() bool { return m.solving.Load() }

// Run answers challenges until ctx ends. An engine that cannot run the standard challenge
// ends it at once, with one line in the log: such a miner has no speed.
func (m *Miner) Run(ctx context.Context) {
	if _, err := m.cfg.Solver.Prepare(ctx); err != nil {
		if ctx.Err() == nil {
			m.cfg.Logger.WarnContext(ctx, "cannot measure this node's speed", "error", err)
		}
		return
	}
	tick := time.NewTicker(lookInterval)
	defer tick.Stop()
	for {
		for m.next(ctx) {
		}
		select {
		case <-ctx.Done():
			return
		case <-m.woken:
		case <-tick.C:
		}
	}
}

// next answers the oldest challenge that was not dealt with; false if there is none.
func (m *Miner) next(ctx context.Context) bool {
	var open []state.Challenge
	err := m.cfg.Log.Read(ctx, func(view *state.View) error {
		open = slices.DeleteFunc(view.Challenges(m.cfg.Self), func(c state.Challenge) bool {
			return c.Miner != m.cfg.Self || c.AnsweredMS != 0 || c.DeadlineMS < view.NowMS()
		})
		return nil
	})
	if err != nil {
		return false // it is looked for again
	}
	still := make(map[id]bool, len(open))
	for i := range open {
		still[open[i].ID] = m.done[open[i].ID]
	}
	m.done = still
	open = slices.DeleteFunc(open, func(c state.Challenge) bool { return still[c.ID] })
	if len(open) == 0 {
		return false
	}
	oldest := slices.MinFunc(open, func(a, b state.Challenge) int {
		return cmp.Compare(a.IssuedMS, b.IssuedMS)
	})
	m.done[oldest.ID] = true
	if err := m.answer(ctx, &oldest); err != nil && ctx.Err() == nil {
		m.cfg.Logger.WarnContext(ctx, "answering a challenge failed", "validator",
			oldest.Validator, "error", err)
	}
	return true
}

// answer computes and records one answer.
func (m *Miner) answer(ctx context.Context, c *state.Challenge) error {
	m.solving.Store(true)
	defer m.solving.Store(false)
	// The log alone decides what is late. This is for not computing for nobody, and needs no
	// clock that agrees with the leader's.
	limited, stop := context.WithTimeout(ctx,
		time.Duration(c.DeadlineMS-c.IssuedMS)*time.Millisecond)
	defer stop()
	answer, err := m.cfg.Solver.Solve(limited, specOf(c), nil)
	if err != nil {
		return err
	}
	return m.cfg.Log.AnswerChallenge(limited, &raftlogv1.AnswerChallenge{
		Id: c.ID[:], Miner: m.cfg.Self[:], Answer: answer[:],
	})
}
