package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

const (
	// failovers is how often a leader is lost in each way.
	failovers = 20
	// failoverMax is how long one may take before the measurement is given up.
	failoverMax = time.Minute
	// failoverPause is the time between two attempts at the command that waits for a leader.
	failoverPause = 5 * time.Millisecond
)

// hangable lets the disk of a node hang.
type hangable struct {
	mu   sync.Mutex
	free chan struct{} // nil while it does not
}

// Step implements raftstore.Faults.
func (h *hangable) Step(string) error {
	h.mu.Lock()
	free := h.free
	h.mu.Unlock()
	if free != nil {
		<-free
	}
	return nil
}

func (h *hangable) hang(hangs bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if hangs {
		h.free = make(chan struct{})
	} else {
		close(h.free)
		h.free = nil
	}
}

// measureFailover takes leaders away and measures from then until another node acknowledges a
// command, with the timeouts of production.
func (b *bench) measureFailover(ctx context.Context, f *benchfile.File) (err error) {
	sites, err := newLoopback(ctx, 3)
	if err != nil {
		return err
	}
	disks := map[*loopback]*hangable{}
	t, err := startTrio(ctx, filepath.Join(b.scratch, "failover"), sites,
		func(s *loopback, cfg *raftstore.Config) {
			disks[s] = &hangable{}
			cfg.Faults = disks[s]
		})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.close()) }()
	for _, way := range []struct {
		figure, asked string
		lose          func(*loopback, bool)
	}{
		{"failover after a kill", "<= 3000 ms", (*loopback).kill},
		{"failover after a disk stall", "<= 6000 ms", func(s *loopback, lost bool) {
			disks[s].hang(lost)
		}},
	} {
		var s samples
		for range failovers {
			took, err := t.failover(ctx, sites, way.lose)
			if err != nil {
				return fmt.Errorf("%s: %w", way.figure, err)
			}
			s = append(s, took)
		}
		f.Add(benchfile.Row{
			Figure: way.figure + ": p99", Value: millis(s.rank(0.99)), Unit: "ms", Asked: way.asked,
			Reference: fmt.Sprintf("p50 %.4g ms, of %d; until a command is acknowledged",
				millis(s.median()), len(s)),
		})
	}
	return nil
}

// failover loses the leader once and brings it back.
func (t *trio) failover(
	ctx context.Context, sites []*loopback, lose func(*loopback, bool),
) (took time.Duration, err error) {
	ctx, stop := context.WithTimeout(ctx, failoverMax)
	defer stop()
	old := t.leader()
	var lost *loopback
	other := t.nodes[0]
	for i, n := range t.nodes {
		if n == old {
			lost = sites[i]
		} else {
			other = n
		}
	}
	lose(lost, true)
	took, err = timed(func() error { return t.insist(ctx, other) })
	lose(lost, false)
	if err != nil {
		return 0, err
	}
	// It has to follow the new leader before that one is taken away, too.
	return took, old.WaitReady(ctx)
}

// insist proposes a command until it is acknowledged.
func (t *trio) insist(ctx context.Context, on *raftstore.Node) error {
	cmd := t.next(raftlogv1.CommandType_COMMAND_TYPE_COMMIT_BLOB, t.bodies[0])
	cmd.Request.ExpiryMs = time.Now().Add(failoverMax).UnixMilli()
	for {
		_, err := on.Propose(ctx, cmd)
		if !errors.Is(err, raftstore.ErrUnavailable) && !errors.Is(err, raftstore.ErrMaybeApplied) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(failoverPause):
		}
	}
}
