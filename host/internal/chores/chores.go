package chores

import (
	"context"
	"errors"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Listener handles the log's events.
type Listener interface {
	// Hear is told of every event.
	Hear(e state.Event)
	// Wake is called when events were missed.
	Wake()
}

// Config configures [Chores]. All fields are required.
type Config struct {
	*logbook.Book

	Store    *blob.Store
	Replicas *replica.Store
	// Listeners hear of everything that the log decides.
	Listeners []Listener
	// Retention is how long tasks are kept, and Interval how often expired data is collected.
	Retention time.Duration
	Interval  time.Duration
	// TasksKept is how many tasks are kept before the oldest ended ones go early.
	TasksKept int
	// OthersWant returns a new map of the bytes that other nodes ask the leader to free.
	OthersWant func() map[abi.Address]int64
	// Drop ends the raft connections of a node that does not vote any more, Removed is called
	// when this one is no member.
	Drop    func(abi.Address)
	Removed func()
}

// Chores dispatches the log's events and collects garbage.
type Chores struct {
	Config

	// members are those that follow last saw, true for voters.
	members map[abi.Address]bool
	// making is held by [Chores.MakeRoom].
	making ctxmutex.Mutex
}

// New returns the Chores of a node.
func New(cfg Config) *Chores { return &Chores{Config: cfg, making: ctxmutex.New()} }

// Follow notifies the listeners of changes and deletes the blobs that the log forgot, until ctx
// ends.
func (c *Chores) Follow(ctx context.Context, after state.Index) {
	watcher := c.Raft.Watch(after)
	for {
		events, err := watcher.Next(ctx)
		if errors.Is(err, raftstore.ErrCompacted) {
			after = c.CatchUp(ctx)
			watcher = c.Raft.Watch(after)
			continue
		}
		if err != nil {
			return
		}
		var forgotten []abi.Digest
		for _, e := range events {
			if e.Kind == state.EventBlobForgotten {
				forgotten = append(forgotten, e.Blob)
			}
			c.handle(e)
		}
		if err := c.Replicas.Forgotten(ctx, forgotten...); err != nil && ctx.Err() == nil {
			c.Log.WarnContext(ctx, "deleting unreferenced blobs failed; will retry", "error", err)
		}
	}
}

func (c *Chores) handle(e state.Event) {
	for _, l := range c.Listeners {
		l.Hear(e)
	}
	switch e.Kind {
	case state.EventBlob:
		c.Replicas.Recorded(e.Blob)
	case state.EventNode:
		c.countMembers()
		c.Replicas.ClusterChanged()
	case state.EventAccess:
		c.Replicas.ClusterChanged()
	default:
	}
}

// countMembers ends what connects this node with those that were removed, or lost their vote,
// since the last time.
func (c *Chores) countMembers() {
	now := make(map[abi.Address]bool)
	if err := c.Raft.ReadStale(func(v *state.View) error {
		for _, n := range v.Nodes() {
			now[n.Address] = n.Voter
		}
		return nil
	}); err != nil {
		return // the node is closed
	}
	for who, voted := range c.members {
		votes, there := now[who]
		switch {
		case !there && who == c.Self():
			c.Removed()
		case !there, voted && !votes:
			c.Drop(who)
		}
	}
	c.members = now
}

// CatchUp resynchronises after missed events, and returns the index from which to resume watching.
func (c *Chores) CatchUp(ctx context.Context) state.Index {
	var index state.Index
	err := c.Raft.ReadStale(func(v *state.View) error {
		index = v.Index()
		return nil
	})
	if err != nil {
		c.Log.WarnContext(ctx, "reading the state failed", "error", err)
	}
	c.countMembers()
	c.Replicas.ClusterChanged()
	for _, l := range c.Listeners {
		l.Wake()
	}
	c.deleteUnknown(ctx)
	return index
}

// deleteUnknown deletes the stored blobs that the log does not know: a crash came between
// storing and committing, or events about them were missed.
func (c *Chores) deleteUnknown(ctx context.Context) {
	if err := c.Replicas.Collect(ctx); err != nil && ctx.Err() == nil {
		c.Log.WarnContext(ctx, "blob garbage collection failed", "error", err)
	}
}

// Collect drops old uploads, tasks and blobs every interval, until ctx ends.
func (c *Chores) Collect(ctx context.Context) {
	tick := time.NewTicker(c.Interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if n := c.Store.Sweep(); n > 0 {
			c.Log.InfoContext(ctx, "deleted expired uploads", "count", n)
		}
		c.deleteUnknown(ctx)
		if !c.Leading() {
			continue // one node has to drop what is old for all
		}
		if err := c.expire(ctx); err != nil && ctx.Err() == nil {
			c.Log.WarnContext(ctx, "pruning expired tasks and blobs failed", "error", err)
		}
	}
}

func (c *Chores) expire(ctx context.Context) error {
	now := c.Time()
	if c.logTimeAhead() {
		return nil // blobs would expire early, and the repair of log time could not bring them back
	}
	if c.level() >= level.ResultConfirmation {
		if err := c.prune(ctx, now.Add(-keptLeast), state.PruneConfirmed); err != nil {
			return err
		}
	}
	if err := c.prune(ctx, now.Add(-c.Retention), state.PruneAll); err != nil {
		return err
	}
	for {
		resp, err := logbook.ProposeOwn(ctx, c.Book, &raftlogv1.ExpireBlobs{Limit: state.BatchMax})
		if err != nil || resp.Count < state.BatchMax {
			return err
		}
	}
}

// logTimeAhead reports whether log time needs a repair. An unconfirmed cluster time only continues
// log time, so the wall clock decides then.
func (c *Chores) logTimeAhead() bool {
	now := c.Time()
	if c.Clock != nil && !c.Clock.Status().Confirmed {
		now = c.Now()
	}
	return c.Raft.LogTime().Sub(now) > state.AheadMaxMS*time.Millisecond
}

// prune drops the tasks that ended before a time.
func (c *Chores) prune(ctx context.Context, before time.Time, scope state.PruneScope) error {
	for {
		resp, err := logbook.ProposeOwn(ctx, c.Book, &raftlogv1.PruneTasks{
			EndedBeforeMs: max(0, before.UnixMilli()), Limit: state.BatchMax, ForgetBlobs: true,
			Scope: raftlogv1.PruneScope(scope),
		})
		if err != nil || resp.Count < state.BatchMax {
			return err
		}
	}
}

const (
	// keptLeast is how long an ended task is kept, however many there are: its client may still be on
	// the way to its result. Those whose clients have it go after this time if there is room, and at
	// once if there is not.
	keptLeast = state.UnconfirmedKeptMS * time.Millisecond
)

// level is the cluster's. It never sinks: an older state leads to an older command at most.
func (c *Chores) level() (level int) {
	_ = c.Raft.ReadStale(func(v *state.View) error {
		level = v.Level()
		return nil
	})
	return level
}

// makeRoom drops ended tasks before their time while the tables fill up: else the cluster would
// refuse every new task. First go those whose clients have the answer, then the oldest ones, but
// for those whose clients come back for it.
func (c *Chores) makeRoom(ctx context.Context) error {
	scope := state.PruneAll
	if c.level() >= level.ResultConfirmation {
		if err := c.dropSurplus(ctx, c.LogTime(), state.PruneConfirmed); err != nil {
			return err
		}
		scope = state.PruneFetched
	}
	return c.dropSurplus(ctx, c.LogTime().Add(-keptLeast), scope)
}

// dropSurplus drops as many tasks that ended before a time as there are too many.
func (c *Chores) dropSurplus(ctx context.Context, before time.Time, scope state.PruneScope) error {
	for {
		surplus := 0
		if err := c.Raft.ReadStale(func(v *state.View) error {
			surplus = v.Surplus(scope, before.UnixMilli(), c.TasksKept, state.BatchMax)
			return nil
		}); err != nil || surplus == 0 {
			return err
		}
		resp, err := logbook.ProposeOwn(ctx, c.Book, &raftlogv1.PruneTasks{
			EndedBeforeMs: before.UnixMilli(), Limit: uint32(surplus), ForgetBlobs: true,
			Scope: raftlogv1.PruneScope(scope),
		})
		if err != nil || resp.Count == 0 {
			return err
		}
		c.Log.InfoContext(ctx, "task table nearly full: pruned the oldest finished tasks", "count",
			resp.Count)
	}
}

// lagMaxMS is how far log time may fall behind in an idle cluster.
const lagMaxMS = 60 * 1000

// needsEntry reports whether a lease, a ban or anything else that ends by log time waits for an
// entry. Log time advances only with entries.
func needsEntry(v *state.View, nowMS int64) bool {
	return v.Overdue(nowMS, 1) > 0 || nowMS-v.NowMS() > lagMaxMS ||
		v.HasAssignments() && nowMS-v.NowMS() > state.OutageMS/3 ||
		len(v.Bans(nowMS)) < len(v.Bans(v.NowMS()))
}

// ExpireLeases requeues the tasks whose lease is over, advances studies, keeps log time current and
// keeps the tables from filling up, until ctx ends. The leader does it for all; in an idle cluster
// it writes one entry a minute.
func (c *Chores) ExpireLeases(ctx context.Context) {
	tick := time.NewTicker(logbook.LookInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if !c.Leading() {
			continue
		}
		due := false
		nowMS := c.Time().UnixMilli()
		err := c.Raft.Read(ctx, func(v *state.View) error {
			due = needsEntry(v, nowMS)
			return nil
		})
		if err == nil && due {
			_, err = logbook.ProposeOwn(ctx, c.Book, &raftlogv1.ExpireLeases{Limit: state.BatchMax})
		}
		if err != nil && !logbook.IsTransient(err) && ctx.Err() == nil {
			c.Log.WarnContext(ctx, "expiring leases failed", "error", err)
		}
		if err := c.makeRoom(ctx); err != nil && !logbook.IsTransient(err) && ctx.Err() == nil {
			c.Log.WarnContext(ctx, "pruning finished tasks failed", "error", err)
		}
		if err := c.advanceStudies(ctx); err != nil && !logbook.IsTransient(err) && ctx.Err() == nil {
			c.Log.WarnContext(ctx, "paying or expiring studies failed", "error", err)
		}
	}
}
