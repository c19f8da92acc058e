package sched

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

// ErrTaken is returned by a [Queue] when a task does not wait for a lease any more.
var ErrTaken = errors.New("task is not queued")

// Candidate is a queued task.
type Candidate struct {
	ID abi.TaskID
	// MemoryBytes is an estimate of the memory that a run needs; 0 if it is not known.
	MemoryBytes int64
	// Timeout replaces [Config.Timeout] if it is longer.
	Timeout time.Duration
}

// Lease is a task that this node may run until the deadline.
type Lease struct {
	Candidate

	// Fence is the number that the result has to carry.
	Fence    uint64
	Deadline time.Time
	// Computed gives the worker back, once the attempt only waits for disks and the log. It may be
	// called any number of times.
	Computed func()
}

// Queue is the replicated queue as the scheduler sees it. Lease is called for all free workers at
// once, so that the log writes these leases together.
type Queue interface {
	// Queued lists up to limit tasks that this node may have, the one first whose turn it is.
	Queued(ctx context.Context, limit int) ([]Candidate, error)
	// Lease takes the first of the tasks that still waits, until the deadline, and returns it
	// with its fence; [ErrTaken] if none does.
	Lease(ctx context.Context, wanted []abi.TaskID, deadline time.Time) (
		id abi.TaskID, fence uint64, err error)
}

// Runner runs leased tasks and records the outcome. It returns when the attempt is over,
// soon after ctx has ended; several calls may run at once.
type Runner interface {
	Run(ctx context.Context, lease Lease)
}

// Config configures a [Scheduler]. All fields are required.
type Config struct {
	Queue  Queue
	Runner Runner
	// Workers bounds the tasks that compute at once, at least 1.
	Workers int
	// MemoryBytes bounds the estimates of the tasks that run at once.
	MemoryBytes int64
	// Timeout is how long one attempt may take; a lease is a little longer, so that the
	// outcome of a timed-out attempt can still be recorded.
	Timeout time.Duration
	// Interval is how often the queue is looked at without being told.
	Interval time.Duration
	Now      func() time.Time
	Log      *slog.Logger
}

// choicesMax is how many tasks are asked for at once: several nodes look at the same queue, and
// the log gives each of them another task instead of a refusal.
const choicesMax = 16

// attemptsPerWorker bounds the attempts under way, those that wait for disks included: with a slow
// disk a node must not lease what others could run.
const attemptsPerWorker = 8

// leaseMargin is the time between the end of an attempt and the end of its lease.
const leaseMargin = 30 * time.Second

// Scheduler starts tasks. Run it once; the other methods are safe for concurrent use.
type Scheduler struct {
	cfg Config
	// woken has room for one signal: more say nothing new.
	woken chan struct{}
	// filling is held by whoever leases, and for good by [Scheduler.Drain].
	filling chan struct{}

	mu sync.Mutex
	// running has an entry for each attempt, by fence: the next attempt at a task may begin
	// while the last one is still leaving.
	running map[uint64]running
	// computing counts the attempts that have a worker.
	computing int
	memory    int64
	attempt   sync.WaitGroup
}

// running is an attempt that is under way.
type running struct {
	id     abi.TaskID
	cancel context.CancelFunc
}

// New returns a scheduler that does nothing until [Scheduler.Run].
func New(cfg Config) *Scheduler {
	return &Scheduler{
		cfg: cfg, woken: make(chan struct{}, 1), filling: make(chan struct{}, 1),
		running: make(map[uint64]running),
	}
}

// Wake makes the scheduler look at the queue soon.
func (s *Scheduler) Wake() {
	select {
	case s.woken <- struct{}{}:
	default:
	}
}

// Cancel ends the attempt at a task, if one is under way here.
func (s *Scheduler) Cancel(id abi.TaskID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.running {
		if r.id == id {
			r.cancel()
		}
	}
}

// Running returns how many attempts are under way.
func (s *Scheduler) Running() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.running)
}

// Run schedules until ctx ends, then cancels the running tasks and waits for them.
func (s *Scheduler) Run(ctx context.Context) {
	tick := time.NewTicker(s.cfg.Interval)
	defer tick.Stop()
	defer s.attempt.Wait()
	for {
		if err := s.fill(ctx); err != nil && ctx.Err() == nil {
			s.cfg.Log.WarnContext(ctx, "leasing tasks failed", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-s.woken:
		case <-tick.C:
		}
	}
}

// Drain stops leasing, and waits until the running tasks end or ctx does. It is called once, before
// the context of [Scheduler.Run] ends.
func (s *Scheduler) Drain(ctx context.Context) {
	select {
	case s.filling <- struct{}{}:
	case <-ctx.Done():
		return
	}
	idle := make(chan struct{})
	go func() {
		s.attempt.Wait()
		close(idle)
	}()
	select {
	case <-idle:
	case <-ctx.Done():
	}
}

// fill starts tasks until workers, memory or the queue are used up.
func (s *Scheduler) fill(ctx context.Context) error {
	select {
	case s.filling <- struct{}{}:
		defer func() { <-s.filling }()
	case <-ctx.Done():
		return nil
	}
	for free := s.free(); free > 0; free = s.free() {
		next, err := s.cfg.Queue.Queued(ctx, free+choicesMax-1)
		if err != nil {
			return fmt.Errorf("read the queue: %w", err)
		}
		first, others := s.choose(next, free)
		if len(first) == 0 {
			return nil
		}
		errs := make([]error, len(first))
		var leases sync.WaitGroup
		for i := range first {
			leases.Go(func() { errs[i] = s.start(ctx, slices.Concat(first[i:i+1], others)) })
		}
		leases.Wait()
		if err := cmp.Or(errs...); err != nil {
			return err
		}
	}
	return nil
}

// free returns how many more tasks may begin.
func (s *Scheduler) free() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return min(s.cfg.Workers-s.computing, attemptsPerWorker*s.cfg.Workers-len(s.running))
}

// choose returns the tasks that are to begin, at most so many, and others that have room in the
// place of any of them. A large task is not passed by smaller ones: it would wait for ever. An idle
// node tries any.
func (s *Scheduler) choose(next []Candidate, most int) (first, others []Candidate) {
	s.mu.Lock()
	room, idle := s.cfg.MemoryBytes-s.memory, len(s.running) == 0
	s.mu.Unlock()
	least := int64(math.MaxInt64)
	for _, c := range next[:min(most, len(next))] {
		if c.MemoryBytes > room && (!idle || len(first) > 0) {
			break
		}
		first, room, least = append(first, c), room-c.MemoryBytes, min(least, c.MemoryBytes)
	}
	for _, c := range next[len(first):] {
		if len(first) > 0 && len(others) < choicesMax-1 &&
			c.MemoryBytes-least <= max(0, room)/int64(len(first)) {
			others = append(others, c)
		}
	}
	return first, others
}

// start leases one of several tasks and runs it in a goroutine.
func (s *Scheduler) start(ctx context.Context, choices []Candidate) error {
	wanted, longest := make([]abi.TaskID, len(choices)), s.cfg.Timeout
	for i, c := range choices {
		wanted[i], longest = c.ID, max(longest, c.Timeout)
	}
	deadline := s.cfg.Now().Add(longest + leaseMargin)
	id, fence, err := s.cfg.Queue.Lease(ctx, wanted, deadline)
	if errors.Is(err, ErrTaken) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("lease a task: %w", err)
	}
	c := Candidate{ID: id}
	if i := slices.Index(wanted, id); i >= 0 {
		c = choices[i]
	}
	run, cancel := context.WithTimeout(ctx, max(s.cfg.Timeout, c.Timeout))
	s.mu.Lock()
	s.running[fence] = running{c.ID, cancel}
	s.computing++
	s.memory += c.MemoryBytes
	s.mu.Unlock()
	computed := sync.OnceFunc(s.computed)
	s.attempt.Go(func() {
		defer s.ended(fence, c.MemoryBytes)
		defer computed()
		defer cancel()
		s.cfg.Runner.Run(run, Lease{Candidate: c, Fence: fence, Deadline: deadline, Computed: computed})
	})
	return nil
}

func (s *Scheduler) computed() {
	s.mu.Lock()
	s.computing--
	s.mu.Unlock()
	s.Wake()
}

func (s *Scheduler) ended(fence uint64, bytes int64) {
	s.mu.Lock()
	delete(s.running, fence)
	s.memory -= bytes
	s.mu.Unlock()
	s.Wake()
}
