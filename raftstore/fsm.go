package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cerberus-host/cerberus/raftstore/state"
)

// fsm hands committed entries to the state machine. The raft library calls it from one
// goroutine; readers come from any.
type fsm struct {
	mu    sync.RWMutex
	state *state.State
	// applied is the last entry whose effect is in the state.
	applied LogIndex
	// started is set when the first run of the library has begun.
	started atomic.Bool
	// moved is closed, and replaced, when applied grows; nil while nobody waits for it.
	moved chan struct{}
	hub   *eventHub
	// needs is told of the state's level.
	needs *needs
	// now is the node's clock; restore is how long the latest snapshot took, in nanoseconds.
	now     func() time.Time
	restore atomic.Int64
	// level is the state's; raised has room for the news that it has risen.
	level  atomic.Int32
	raised chan struct{}
	// timeMS is the state's log time.
	timeMS atomic.Int64
	// fatal stops the node.
	fatal func(error)
}

var (
	_ raft.FSM         = (*fsm)(nil)
	_ raft.BatchingFSM = (*fsm)(nil)
)

func newFSM(now func() time.Time) *fsm {
	return &fsm{
		state: state.New(), hub: newEventHub(), now: now, raised: make(chan struct{}, 1),
	}
}

// Apply implements raft.FSM.
func (f *fsm) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch implements raft.BatchingFSM. It takes the lock once for the whole batch; the
// answers are of type []state.Response, one for each command of the entry. From an entry on that
// raises the level beyond this program there are none, and the node stops.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	out := make([]any, len(logs))
	var events []state.Event
	f.mu.Lock()
	for i, l := range logs {
		// A new run of the library begins at the newest snapshot, this state goes on.
		if LogIndex(l.Index) <= f.applied || f.state.Err() != nil {
			continue
		}
		f.applied = LogIndex(l.Index)
		if l.Type != raft.LogCommand {
			continue
		}
		resp, changed := f.state.ApplyEntry(l.Index, l.Data)
		if f.state.Err() == nil {
			out[i] = resp
		}
		events = append(events, changed...)
	}
	index, err := f.state.Index(), f.state.Err()
	f.timeMS.Store(f.state.View().NowMS())
	f.learnLevel()
	f.wake()
	f.mu.Unlock()
	f.hub.publish(index, events)
	if err != nil {
		f.fatal(levelError{err})
	}
	return out
}

// learnLevel notes the state's level and tells if it has risen; the lock is held.
func (f *fsm) learnLevel() {
	level := int32(f.state.View().Level())
	f.needs.reach(f.applied, int(level))
	if f.level.Swap(level) == level {
		return
	}
	select {
	case f.raised <- struct{}{}:
	default: // whoever has the news coming looks at the level then
	}
}

// wake tells those who wait that more is applied; the lock is held.
func (f *fsm) wake() {
	if f.moved != nil {
		close(f.moved)
		f.moved = nil
	}
}

// Snapshot implements raft.FSM. It copies the tables' pointers; encoding happens in
// Persist, beside further entries.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if err := f.state.Err(); err != nil {
		return nil, err // the library believes that all entries are applied
	}
	return &fsmSnapshot{f.state.Freeze()}, nil
}

// Restore implements raft.FSM. A snapshot that came from another node and cannot be read is
// deleted, so that it does not take the place of one that can: the library asks for it again. One
// of a level that this program does not know stays for a newer one, and the node stops.
func (f *fsm) Restore(r io.ReadCloser) error {
	begin := f.now()
	snapshot := unwrapSnapshot(r)
	if snapshot == nil {
		return fmt.Errorf("%w: restore state: not a snapshot of this node", ErrCorrupt)
	}
	s, err := state.Decode(r)
	if err != nil {
		err = fmt.Errorf("restore state: %w", err)
		if errors.Is(err, state.ErrLevel) {
			f.fatal(levelError{err})
			return err
		}
		if f.started.Load() {
			err = errors.Join(err, snapshot.Close(), snapshot.discard())
		}
		return err
	}
	f.mu.Lock()
	f.state, f.applied = s, snapshot.index
	f.timeMS.Store(f.state.View().NowMS())
	f.learnLevel()
	f.wake()
	f.mu.Unlock()
	f.hub.reset(s.Index())
	f.restore.Store(int64(f.now().Sub(begin)))
	return nil
}

// appliedIndex returns the last entry whose effect is in the state.
func (f *fsm) appliedIndex() LogIndex {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.applied
}

// pass counts entries as applied that the library keeps to itself, because they change no state: a
// leader that begins with a snapshot counts those before its end. from is the last applied entry
// before them; if another one is by now, nothing happens.
func (f *fsm) pass(from, to LogIndex) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.applied == from && to > from {
		f.applied = to
		f.wake()
	}
}

// wait waits until an entry is applied, the context ends or the node stops.
func (f *fsm) wait(ctx context.Context, index LogIndex, stopped <-chan struct{}) error {
	for {
		f.mu.Lock()
		if f.applied >= index {
			f.mu.Unlock()
			return nil
		}
		if f.moved == nil {
			f.moved = make(chan struct{})
		}
		moved := f.moved
		f.mu.Unlock()
		select {
		case <-moved:
		case <-ctx.Done():
			return fmt.Errorf("%w: this node is behind: %w", ErrUnavailable, ctx.Err())
		case <-stopped:
			return ErrClosed
		}
	}
}

// view runs fn on the state as it is now; entries wait until it returns.
func (f *fsm) view(fn func(*state.View) error) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return fn(f.state.View())
}

// fsmSnapshot is a picture of the state on its way to a file.
type fsmSnapshot struct{ frozen *state.Frozen }

var _ raft.FSMSnapshot = (*fsmSnapshot)(nil)

// Persist implements raft.FSMSnapshot. The library cancels the sink on an error.
func (s *fsmSnapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.frozen.Encode(sink); err != nil {
		return fmt.Errorf("write state: %w", err)
	}
	return nil
}

// Release implements raft.FSMSnapshot.
func (s *fsmSnapshot) Release() {}
