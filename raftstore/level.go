package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"

	"google.golang.org/protobuf/proto"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// errNoSnapshot is returned while the cluster's level is in the log only.
var errNoSnapshot = errors.New("there is no snapshot of the cluster's level yet")

// Level returns the cluster's level as this node knows it; it never decreases. It is cheap and
// safe to call at any time. Watchers receive a [state.EventLevel] or ErrCompacted when it changes.
func (n *Node) Level() int { return int(n.fsm.level.Load()) }

// levelError is why a node stops that does not know the cluster's level. To callers it is as
// good as a broken disk: nothing here will ever answer again.
type levelError struct{ error }

// Is implements what errors.Is asks for.
func (levelError) Is(target error) bool { return target == ErrFailed }

// Unwrap implements what errors.Is asks for.
func (e levelError) Unwrap() error { return e.error }

// checkLevel refuses a directory whose newest snapshot is of a level that this program does not
// know. The library would pass over it and go on from an older one.
func (n *Node) checkLevel() error {
	newest, _, err := n.snapshots.newest()
	if err != nil || newest.Index == 0 {
		return err
	}
	level, err := n.snapshots.level(newest.ID)
	if err != nil {
		return err
	}
	return state.CheckLevel(level)
}

// level returns the level of the cluster in a snapshot, ErrCorrupt if no program could read it.
// It does not verify the rest of the file.
func (s *snapshotStore) level(id string) (level int, err error) {
	f, total, err := s.files.Open(id + snapshotSuffix)
	if err != nil {
		return 0, fmt.Errorf("open snapshot: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	_, configBytes, err := readSnapshotHeader(io.NewSectionReader(f, 0, total), total)
	if err != nil {
		return 0, err
	}
	var prefix [state.PrefixBytes]byte
	if _, err := f.ReadAt(prefix[:], snapshotFixedBytes+configBytes); err != nil {
		return 0, fmt.Errorf("%w: snapshot %s: %w", ErrCorrupt, id, err)
	}
	if level, err = state.EncodedLevel(prefix); err != nil {
		return 0, fmt.Errorf("%w: snapshot %s: %w", ErrCorrupt, id, err)
	}
	return level, nil
}

// below lists the snapshots of lower levels, and reports whether there is one of that level.
func (s *snapshotStore) below(level int) (older []string, reached bool, err error) {
	ids, err := s.ids()
	if err != nil {
		return nil, false, err
	}
	for _, id := range ids {
		has, err := s.level(id)
		switch {
		case errors.Is(err, ErrCorrupt): // no program goes on from it
		case err != nil:
			return nil, false, err
		case has < level:
			older = append(older, id)
		default:
			reached = true
		}
	}
	return older, reached, nil
}

// secureLevel makes sure that no older program can go on from this directory: it has a snapshot
// of the cluster's level, and none of a lower one. Otherwise a program from before the level
// would pass over what it cannot read, start from the older snapshot, refuse the commands after
// it, and lose what was acknowledged.
func (n *Node) secureLevel() error {
	n.securing.Lock()
	defer n.securing.Unlock()
	level := n.Level()
	if level == n.secured {
		return nil
	}
	older, reached, err := n.snapshots.below(level)
	if err != nil {
		return err
	}
	if !reached || len(older) > 0 {
		if err := n.replaceSnapshots(level, older); err != nil {
			return fmt.Errorf("persist the cluster's level: %w", err)
		}
	}
	n.secured = level
	return nil
}

// replaceSnapshots deletes older snapshots when there is a whole one of a level.
func (n *Node) replaceSnapshots(level int, older []string) error {
	reached, err := n.reaches(level)
	if err == nil && !reached {
		if err = n.Snapshot(); err == nil {
			reached, err = n.reaches(level)
		}
	}
	if err != nil {
		return err
	}
	if !reached {
		return errNoSnapshot
	}
	return n.snapshots.discard(older)
}

// reaches reports whether the newest whole snapshot is of a level.
func (n *Node) reaches(level int) (bool, error) {
	newest, _, err := n.snapshots.newest()
	if err != nil || newest.Index == 0 {
		return false, err
	}
	has, err := n.snapshots.level(newest.ID)
	return has >= level, err
}

// trySecure reports whether the level is secure; otherwise somebody has to try again.
func (n *Node) trySecure() bool {
	err := n.secureLevel()
	if err != nil && n.usable() == nil {
		n.cfg.Log.Warn("persisting the cluster's level failed: an older binary could still start from "+
			"this directory", "error", err)
	}
	return err == nil
}

// followLevel secures the level whenever it has risen, until the node stops.
func (n *Node) followLevel() {
	for {
		select {
		case <-n.stopped:
			return
		case <-n.fsm.raised:
		}
		for !n.trySecure() && pause(n.cfg.Heartbeat, n.stopped) {
			continue
		}
	}
}

// raiseHere proposes a RaiseLevel on the leader. One that this program does not know would stop
// this node, and every other one of the same release.
func (n *Node) raiseHere(ctx context.Context, cmd *raftlogv1.Command) (state.Response, error) {
	m := &raftlogv1.RaiseLevel{}
	if err := proto.Unmarshal(cmd.GetBody(), m); err != nil {
		return state.Response{}, fmt.Errorf("%w: %w", state.ErrCommand, err)
	}
	if level := int(m.GetLevel()); level > state.Level {
		return state.Response{},
			fmt.Errorf("%w: this binary does not support level %d, the highest is %d",
				state.ErrCommand, level, state.Level)
	}
	// A backup that is restored meanwhile would take the level back.
	n.raising.Lock()
	defer n.raising.Unlock()
	resp, err := n.proposeHere(ctx, cmd)
	if err != nil {
		return resp, err
	}
	return resp, n.finishRaise(ctx)
}

// finishRaise waits until this node has applied a higher level and can keep it.
func (n *Node) finishRaise(ctx context.Context) error {
	err := n.Read(ctx, func(*state.View) error { return nil })
	if err == nil {
		done := make(chan error, 1)
		go func() { done <- n.secureLevel() }()
		select {
		case err = <-done:
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrMaybeApplied, err)
	}
	return nil
}
