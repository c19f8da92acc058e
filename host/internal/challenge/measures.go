package challenge

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// challengeLog is the replicated log as those see it who measure miners, or are measured.
type challengeLog struct{ *logbook.Book }

var _ Log = challengeLog{}

// Read implements Log.
func (l challengeLog) Read(ctx context.Context, fn func(*state.View) error) error {
	return l.Raft.Read(ctx, fn)
}

// IssueChallenge implements Log.
func (l challengeLog) IssueChallenge(ctx context.Context, m *raftlogv1.IssueChallenge) error {
	_, err := logbook.ProposeOwn(ctx, l.Book, m)
	return err
}

// AnswerChallenge implements Log.
func (l challengeLog) AnswerChallenge(ctx context.Context, m *raftlogv1.AnswerChallenge) error {
	_, err := logbook.ProposeOwn(ctx, l.Book, m)
	return err
}

// SettleChallenge implements Log.
func (l challengeLog) SettleChallenge(ctx context.Context, m *raftlogv1.SettleChallenge) error {
	_, err := logbook.ProposeOwn(ctx, l.Book, m)
	return err
}

// MeasuresConfig configures [Measures]. All fields are required.
type MeasuresConfig struct {
	Book   *logbook.Book
	Engine fhe.Engine
	// Miner has this node measured, Validator has it measure others.
	Miner, Validator bool
	// Interval is the least time between two challenges of this node.
	Interval time.Duration
	// Busy reports whether the node has better to do.
	Busy func() bool
}

// Measures answers challenges if this node is a miner, and issues them if it is a validator.
type Measures struct {
	cfg       MeasuresConfig
	miner     *Miner
	validator *Validator
}

// NewMeasures creates both sides of the measurement.
func NewMeasures(cfg MeasuresConfig) (*Measures, error) {
	params, err := fhe.ParamsByName(StandardParams)
	if err != nil {
		return nil, fmt.Errorf("prepare for challenges: %w", err)
	}
	solver := NewSolver(cfg.Engine, encode.New(), params)
	log := challengeLog{cfg.Book}
	m := &Measures{cfg: cfg, miner: NewMiner(MinerConfig{
		Self: cfg.Book.Self(), Log: log, Solver: solver, Logger: cfg.Book.Log,
	})}
	m.validator = NewValidator(ValidatorConfig{
		Self: cfg.Book.Self(), Log: log, Solver: solver, Interval: cfg.Interval,
		Busy: func() bool { return cfg.Busy() || m.miner.Solving() },
		Now:  cfg.Book.Time, Random: cfg.Book.Random, Logger: cfg.Book.Log,
	})
	return m, nil
}

// Hear tells both of an event of the log.
func (m *Measures) Hear(e state.Event) {
	if e.Kind == state.EventChallenge {
		m.Wake()
	}
}

// Wake makes both look at the log again.
func (m *Measures) Wake() {
	m.miner.Wake()
	m.validator.Wake()
}

// Run measures and is measured until ctx ends.
func (m *Measures) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	if m.cfg.Miner {
		work.Go(func() { m.miner.Run(ctx) })
	}
	if m.cfg.Validator {
		work.Go(func() { m.validator.Run(ctx) })
	}
}
