package raftstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// level0Dir is a directory of a node as commit 73d09b4, a program of level 0, left it, and
// level0State is what it took for the digest of its state.
const (
	level0Dir   = "testdata/formats/level0"
	level0State = "sha256:aafed879a956a2e7d91ec7088b9cd3cf4e64aa8e1d1d170ee32ba164d648d460"
)

// A node goes on from what a program of level 0 left, with the very same state.
func TestLevel0Directory(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(level0Dir)); err != nil {
		t.Fatal(err)
	}
	n := openNode(t, testConfig(t, dir))
	if _, digest, err := n.Digest(); err != nil || digest.String() != level0State {
		t.Errorf("the state is %s, %v", digest, err)
	}
	if n.Level() != 0 {
		t.Errorf("the level is %d", n.Level())
	}
}

// snapshotLevels returns the levels of the snapshots on a node's disk, the newest first.
func snapshotLevels(t *testing.T, n *Node) []int {
	t.Helper()
	ids, err := n.snapshots.ids()
	if err != nil {
		t.Fatal(err)
	}
	var levels []int
	for _, id := range ids {
		level, err := n.snapshots.level(id)
		if err != nil {
			t.Fatal(err)
		}
		levels = append(levels, level)
	}
	return levels
}

// withSnapshots proposes a few commands and takes two snapshots on the way.
func withSnapshots(t *testing.T, n *Node, c *commander) {
	t.Helper()
	propose(t, n, c.request(nodeAddr), bootstrapBody())
	for i := range uint64(2) {
		propose(t, n, c.request(nodeAddr), blobBody(i, raftlogv1.BlobKind_BLOB_KIND_MODEL))
		if err := n.Snapshot(); err != nil {
			t.Fatal(err)
		}
	}
	if got := snapshotLevels(t, n); !slices.Equal(got, []int{0, 0}) {
		t.Fatalf("the snapshots have levels %v", got)
	}
}

// When a raise is answered, no older program can go on from the directory: it finds a snapshot
// that it cannot read, and no other.
func TestRaiseLevel(t *testing.T) {
	n := openNode(t, testConfig(t, t.TempDir()))
	c := &commander{}
	withSnapshots(t, n, c)
	var index state.Index
	if err := n.ReadStale(func(v *state.View) error { index = v.Index(); return nil }); err != nil {
		t.Fatal(err)
	}
	propose(t, n, c.request(nodeAddr), &raftlogv1.RaiseLevel{Level: state.Level})
	got := snapshotLevels(t, n)
	if !slices.Equal(got, []int{state.Level}) || n.Level() != state.Level {
		t.Errorf("the snapshots have levels %v, the cluster %d", got, n.Level())
	}
	events, err := n.Watch(index).Next(t.Context())
	if err != nil || len(events) != 1 || events[0].Kind != state.EventLevel {
		t.Errorf("watchers see %v, %v", events, err)
	}
	_, err = n.Propose(t.Context(), command(t, c.request(nodeAddr),
		&raftlogv1.RaiseLevel{Level: state.Level + 1}))
	if !errors.Is(err, state.ErrCommand) {
		t.Errorf("a level that nobody knows: %v", err)
	}
}

// The snapshot that secures a level reaps the oldest one, which is also on the list to discard.
func TestDiscardReapedSnapshot(t *testing.T) {
	n := openNode(t, testConfig(t, t.TempDir()))
	c := &commander{}
	withSnapshots(t, n, c)
	older, err := n.snapshots.ids()
	if err != nil {
		t.Fatal(err)
	}
	propose(t, n, c.request(nodeAddr), blobBody(2, raftlogv1.BlobKind_BLOB_KIND_MODEL))
	if err := n.Snapshot(); err != nil {
		t.Fatal(err)
	}
	if err := n.snapshots.discard(older); err != nil || len(snapshotLevels(t, n)) != 1 {
		t.Errorf("discard: %v; %d snapshots remain, want 1", err, len(snapshotLevels(t, n)))
	}
}

// noSnapshots fails every new snapshot while it is set.
type noSnapshots struct{ atomic.Bool }

// Step implements Faults.
func (f *noSnapshots) Step(name string) error {
	if f.Load() && name == StepSnapshotCreate {
		return errInjected
	}
	return nil
}

// A node that was stopped between a raise and its snapshot makes up for it before it serves.
func TestCrashBetweenRaiseAndSnapshot(t *testing.T) {
	cfg := testConfig(t, t.TempDir())
	faults := &noSnapshots{}
	cfg.Faults = faults
	n := openNode(t, cfg)
	c := &commander{}
	withSnapshots(t, n, c)
	faults.Store(true)
	raise := command(t, c.request(nodeAddr), &raftlogv1.RaiseLevel{Level: state.Level})
	if _, err := n.Propose(t.Context(), raise); !errors.Is(err, ErrMaybeApplied) {
		t.Fatalf("the raise is answered before it is safe: %v", err)
	}
	if got := snapshotLevels(t, n); !slices.Equal(got, []int{0, 0}) {
		t.Fatalf("the snapshots have levels %v", got)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	n, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*cfg.Heartbeat)
	defer cancel()
	if err := n.WaitReady(ctx); err == nil {
		t.Error("the node serves without a snapshot of its level")
	}
	faults.Store(false)
	ctx, cancel = context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if err := n.WaitReady(ctx); err != nil {
		t.Fatal(err)
	}
	if got := snapshotLevels(t, n); !slices.Equal(got, []int{state.Level}) {
		t.Errorf("the snapshots have levels %v", got)
	}
	if resp, err := n.Propose(t.Context(), raise); err != nil || !resp.Replayed {
		t.Errorf("the same raise again: %+v, %v", resp, err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
}

func wantTooOld(t *testing.T, err error) {
	t.Helper()
	text := fmt.Sprintf(
		"the cluster's level is %d, but this binary supports only %d: install a newer release",
		state.Level+1, state.Level)
	if !errors.Is(err, state.ErrLevel) || !strings.Contains(err.Error(), text) ||
		errors.Is(err, ErrCorrupt) || strings.Contains(err.Error(), "storage") {
		t.Errorf("got %v", err)
	}
}

// A program that does not know the level of a directory ends at its start, whether a snapshot
// says it or the log does, and again each time.
func TestProgramBelowTheLevel(t *testing.T) {
	cfg := testConfig(t, t.TempDir())
	fatal := make(chan error, 1)
	cfg.OnFatal = func(err error) { fatal <- err }
	n := openNode(t, cfg)
	c := &commander{}
	withSnapshots(t, n, c)
	raise := command(t, c.request(nodeAddr), &raftlogv1.RaiseLevel{Level: state.Level + 1})
	entry, err := state.EncodeCommand(raise, startMS)
	if err != nil {
		t.Fatal(err)
	}
	// As a newer program does.
	future := n.library.Load().raft.Apply(entry, 0)
	wantTooOld(t, <-fatal)
	if err := future.Error(); err == nil && future.Response() != nil {
		t.Errorf("the raise is answered: %v", future.Response())
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		n, err := Open(cfg)
		if err != nil {
			t.Fatal(err)
		}
		wantTooOld(t, <-fatal)
		err = n.WaitReady(t.Context())
		wantTooOld(t, err)
		if !errors.Is(err, ErrFailed) {
			t.Errorf("callers would try again after %v", err)
		}
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
	}
	putNewerSnapshot(t, n)
	_, err = Open(cfg)
	wantTooOld(t, err)
}

// putNewerSnapshot adds a snapshot of a level above this program's to a closed node's files. It
// goes beyond the log, as one that the leader sent.
func putNewerSnapshot(t *testing.T, n *Node) {
	t.Helper()
	var b bytes.Buffer
	if err := n.fsm.state.Freeze().Encode(&b); err != nil {
		t.Fatal(err)
	}
	b.Bytes()[state.PrefixBytes-1] += state.Level + 1
	last, err := n.log.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	sink, err := n.snapshots.Create(1, last+9, 9, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := sink.Write(b.Bytes()); err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
}
