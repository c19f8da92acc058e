package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/sim"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// A node takes snapshots after a few hundred entries, so that a short run has some.
	snapshotEntries  = 100
	trailingEntries  = 60
	snapshotInterval = time.Second
	// Who restarts a node that has ended waits for so long.
	restartMin = 50 * time.Millisecond
	restartMax = 3 * time.Second
)

// member is one node of the cluster: an identity on a machine of its own. It has one life after
// the other.
type member struct {
	run     *run
	at      raftstore.Member
	machine *sim.Machine
	// gone is closed when the member was removed.
	gone chan struct{}

	// The rest is guarded by the run's mutex.

	// life is nil while the node is down.
	life *life
	// rotten is set when its disk was damaged, until the node has looked at it; refused is set
	// when it found out.
	rotten, refused bool
	// has is set when the node was seen with a part of the log.
	has bool
}

// life is a node from its start to the end of its process.
type life struct {
	*member

	process *sim.Process
	node    *raftstore.Node
	time    *clock.Clock
	// ctx ends with the process.
	ctx context.Context //nolint:containedctx // it is the process's life
}

// place gives the next member an identity and a machine.
func (r *run) place() *member {
	r.mu.Lock()
	i := len(r.members) + 1
	r.mu.Unlock()
	name := fmt.Sprintf("n%d", i)
	who := r.meet(name)
	r.mu.Lock()
	defer r.mu.Unlock()
	m := &member{
		run: r, machine: r.world.AddMachine(name), gone: make(chan struct{}),
		at: raftstore.Member{Address: who.Address, Endpoint: name + ":7411"},
	}
	r.plan.bug.spoil(m.machine.Disk)
	r.members = append(r.members, m)
	return m
}

// keep starts the node, and starts it again whenever it has ended, as a service manager does.
func (m *member) keep(founders []raftstore.Member) {
	for m.run.ctx.Err() == nil {
		over := make(chan struct{}, 1)
		process := m.machine.Start()
		keeper := newTimekeeper(m, process)
		node, err := raftstore.Open(m.config(keeper, founders, func(err error) {
			if process.Alive() {
				m.run.story.tell(m.machine.Name() + " fails: " + err.Error())
			}
			over <- struct{}{}
		}))
		switch {
		case err == nil:
			m.accept()
			m.live(keeper, node, over)
		case errors.Is(err, raftstore.ErrCorrupt) && process.Alive():
			m.refuse(err)
			return
		default:
			m.run.story.tell(m.machine.Name() + " does not start: " + err.Error())
		}
		m.machine.Kill()
		if m.removed() {
			return
		}
		wait := restartMin
		if m.run.storm.Err() == nil {
			wait = m.run.rand.Between(restartMin, restartMax)
		}
		_ = retry.Sleep(m.run.ctx, wait)
	}
}

// live lets a node work until something ends it.
func (m *member) live(keeper *timekeeper, node *raftstore.Node, over <-chan struct{}) {
	ctx, stop := context.WithCancel(m.run.ctx)
	process := keeper.process
	l := &life{member: m, process: process, node: node, time: keeper.time, ctx: ctx}
	keeper.node.Store(node)
	go l.time.Run(ctx, keeper)
	process.Serve(node)
	m.set(l)
	l.work()
	select {
	case <-process.Done():
	case <-over:
	case <-m.gone:
	case <-m.run.ctx.Done():
	}
	m.set(nil)
	stop()
	m.machine.Kill()
	// What is left of it reaches neither disk nor network, and only has to end.
	go func() { _ = node.Close() }()
}

func (m *member) set(l *life) {
	m.run.mu.Lock()
	defer m.run.mu.Unlock()
	m.life = l
}

// accept notes that a node did not mind what is on its disk: the damage was to something that
// it does not need.
func (m *member) accept() {
	m.run.mu.Lock()
	defer m.run.mu.Unlock()
	if m.rotten {
		m.rotten = false
		m.run.counts["damage that did not matter"]++
		m.run.endTurn()
	}
}

// refuse has a node replaced that found its disk damaged, and did not start.
func (m *member) refuse(err error) {
	m.run.story.tell(m.machine.Name() + " refuses its disk: " + err.Error())
	m.machine.Kill()
	m.run.mu.Lock()
	rotten := m.rotten
	m.refused = true
	m.run.mu.Unlock()
	if !rotten {
		m.run.brokenf("%s rejects a disk that was not corrupted: %w", m.machine.Name(), err)
		return
	}
	m.run.count("damaged disk refused")
	m.run.replace(m)
}

func (m *member) config(k *timekeeper, founders []raftstore.Member, fatal func(error),
) raftstore.Config {
	p := k.process
	return raftstore.Config{
		Disk: m.machine.Disk.Attach(p), NodeID: m.at.Address, Now: k.now, OnFatal: fatal,
		Log:       slog.New(&reporter{run: m.run, name: m.machine.Name(), process: p}),
		FreeBytes: m.machine.Disk.FreeBytes, Peers: p.Peers(), Endpoint: m.at.Endpoint,
		Members: founders, SnapshotEntries: snapshotEntries, TrailingEntries: trailingEntries,
		SnapshotInterval: snapshotInterval, CommitPause: commitPause, Stamp: k.stamp,
	}
}

// commitPause is longer than a node's own: while nothing happens, messages that say so take half of
// the time that a simulation takes.
const commitPause = 300 * time.Millisecond

// lives returns the nodes that run now.
func (r *run) lives() []*life {
	r.mu.Lock()
	defer r.mu.Unlock()
	var list []*life
	for _, m := range r.members {
		if m.life != nil {
			list = append(list, m.life)
		}
	}
	return list
}

// any returns a node that runs; nil if none does.
func (r *run) any() *life {
	list := r.lives()
	if len(list) == 0 {
		return nil
	}
	return list[r.rand.IntN(len(list))]
}

// read shows a node's state to fn, and checks that it is new enough.
func (l *life) read(ctx context.Context, fn func(*state.View) error) error {
	floor := l.run.judge.begin()
	var index state.Index
	err := l.node.Read(ctx, func(v *state.View) error {
		index = v.Index()
		return fn(v)
	})
	if err == nil {
		err = l.process.Pass()
	}
	if err == nil {
		l.run.judge.saw(l.machine.Name(), floor, index)
	}
	return err
}

// reporter hands a node's messages to the story, and counts its elections.
type reporter struct {
	run     *run
	name    string
	process *sim.Process
	attrs   string
}

// Enabled implements slog.Handler.
func (r *reporter) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelInfo }

// Handle implements slog.Handler.
func (r *reporter) Handle(_ context.Context, rec slog.Record) error {
	if !r.process.Alive() {
		return nil
	}
	line := r.name + ": " + rec.Message + r.attrs
	var term string
	rec.Attrs(func(a slog.Attr) bool {
		line += " " + a.Key + "=" + a.Value.String()
		if a.Key == "term" {
			term = a.Value.String()
		}
		return true
	})
	r.run.story.tell(line)
	if rec.Message == "election won" {
		r.run.judge.elected(r.name, term)
	}
	return nil
}

// WithAttrs implements slog.Handler.
func (r *reporter) WithAttrs(attrs []slog.Attr) slog.Handler {
	with := *r
	for _, a := range attrs {
		with.attrs += " " + a.String()
	}
	return &with
}

// WithGroup implements slog.Handler.
func (r *reporter) WithGroup(string) slog.Handler { return r }
