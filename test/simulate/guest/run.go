package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/sim"
)

const (
	// restMax is how long the cluster may take to come to rest after the last fault.
	restMax = 30 * time.Second
	// calm is the last part of a run's length, which has no faults.
	calm = 4 * time.Second
)

// Report is what a run came to.
type Report struct {
	// Failure is empty, or what should not have happened.
	Failure string `json:"failure,omitempty"`
	// AtSeconds is the virtual time of the failure or of the end.
	AtSeconds float64 `json:"at_seconds"`
	// RestSeconds is how long the cluster took to come to rest after the last fault.
	RestSeconds float64 `json:"rest_seconds"`
	// Counts are the faults that struck and what happened beside them, by name.
	Counts map[string]uint64 `json:"counts"`
}

// run is one simulated cluster with its clients, and everything that is known about it.
type run struct {
	plan  plan
	rand  *sim.Rand
	world *sim.World
	story *story
	judge *judge
	// players are the pools, if the seed has any.
	players []player
	// skipped is the time that all clocks have skipped, in nanoseconds.
	skipped atomic.Int64
	// failing is the voter that serves no workers, or nil.
	failing atomic.Pointer[member]
	// reported is the index of the latest report of that voter's failure, or 0.
	reported atomic.Uint64

	// ctx ends with the run, busy with the time for new work, storm with the time for faults.
	ctx, busy, storm context.Context //nolint:containedctx // they are the phases of the run
	// fail ends the run.
	fail context.CancelCauseFunc

	mu      sync.Mutex
	members []*member
	counts  map[string]uint64
	people  map[abi.Address]*person
	// seals holds the seals by their serials, which are unique across names.
	seals map[uint64]sealed
	// signs is set when the cluster knows signatures beside commands.
	signs bool
	// saved is a backup from before the cluster came to rest.
	saved *backup
	// why says what was not at rest at the last look.
	why string
	// settled is closed when the cluster is set up.
	settled chan struct{}
	// trades is closed when there are units, and runs have a price.
	trades chan struct{}
	// turn has room for the one node that is damaged or being replaced.
	turn chan struct{}
	// misdated is set while a machine has a wrong date.
	misdated atomic.Bool
	// work are the goroutines of clients, faults and administrators.
	work sync.WaitGroup
}

func newRun(p plan, s *story) *run {
	r := &run{
		plan: p, rand: sim.NewRand(p.seed), story: s, counts: make(map[string]uint64),
		settled: make(chan struct{}), turn: make(chan struct{}, 1),
		people: make(map[abi.Address]*person), trades: make(chan struct{}),
		seals: make(map[uint64]sealed),
	}
	r.meet("admin")
	if p.hasPools() {
		r.meetPlayers()
	}
	r.world = sim.NewWorld(sim.Config{Rand: r.rand.Fork(), Now: trueTime, Note: s.tell})
	r.judge = newJudge(r)
	return r
}

// count counts something that is no fault of the world's.
func (r *run) count(what string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[what]++
}

// brokenf ends the run: something happened that must not.
func (r *run) brokenf(format string, args ...any) {
	err := fmt.Errorf(format, args...)
	r.story.tell("FAILURE " + err.Error())
	r.fail(err)
}

// do runs the cluster to its end.
func (r *run) do() Report {
	root, fail := context.WithCancelCause(context.Background())
	r.fail = fail
	var stop [3]context.CancelFunc
	r.ctx, stop[0] = context.WithTimeout(root, r.plan.length+restMax+restoreMax)
	r.busy, stop[1] = context.WithTimeout(r.ctx, r.plan.length)
	r.storm, stop[2] = context.WithTimeout(r.ctx, r.plan.length-calm)
	defer func() {
		for _, s := range stop {
			s()
		}
	}()
	r.begin()
	r.work.Go(r.trouble)
	r.work.Go(r.backUp)
	r.audit()
	rest := r.comeToRest()
	if r.plan.isCrowded() && r.ctx.Err() == nil {
		r.reclaim()
		r.audit() // A repeated command must not arrive after the restore.
		r.comeToRest()
	}
	if r.ctx.Err() == nil {
		r.judge.conclude()
	}
	if r.ctx.Err() == nil {
		r.restore()
	}
	return r.report(rest)
}

// report sums up.
func (r *run) report(rest time.Duration) Report {
	out := Report{
		AtSeconds: time.Since(r.story.began).Seconds(), RestSeconds: rest.Seconds(),
		Counts: r.counts,
	}
	for f, n := range r.world.Counts() {
		out.Counts[sim.Fault(f).String()] = n
	}
	if err := context.Cause(r.ctx); err != nil {
		out.Failure = strings.ReplaceAll(err.Error(), "\n", "; ")
		if errors.Is(err, context.DeadlineExceeded) {
			out.Failure = "no rest: " + r.why
		}
	}
	r.story.tell(fmt.Sprintf("end %d", r.rand.Uint64()))
	return out
}
