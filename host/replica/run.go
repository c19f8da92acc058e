package replica

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
)

// holdDelay is how long news about copies wait for others, so that one entry tells many.
const holdDelay = 200 * time.Millisecond

// repairPauseFirst is the first pause between repairs after the nodes have changed.
const repairPauseFirst = time.Second

// Run maintains the replicas until ctx ends: it records this node's blobs in the log, repairs
// under-replicated blobs, and checks the copies on its own disk and on other nodes.
func (s *Store) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { s.tellAll(ctx) })
	work.Go(func() { s.repairAlways(ctx) })
	work.Go(func() { s.shedAlways(ctx) })
	if s.cfg.AuditInterval > 0 {
		work.Go(func() { s.auditAlways(ctx) })
	}
	if s.cfg.Cold != nil {
		work.Go(func() { s.archiveAlways(ctx) })
	}
	if s.cfg.ScrubBytesPerSecond > 0 {
		work.Go(func() { s.scrub(ctx) })
	}
}

// tellAll gives the log the news about this node's copies, in batches.
func (s *Store) tellAll(ctx context.Context) {
	for {
		select {
		case <-s.holds.wake:
		case <-ctx.Done():
			return
		}
		if retry.Sleep(ctx, holdDelay) != nil {
			return
		}
		if err := s.tell(ctx); err != nil && ctx.Err() == nil {
			s.cfg.Log.WarnContext(ctx, "reporting this node's copies to the log failed; will retry",
				"error", err)
			if retry.Sleep(ctx, s.cfg.RepairInterval) != nil {
				return
			}
			s.holds.again()
		}
	}
}

// ClusterChanged tells [Store.Run] that the nodes or the policy may have changed. It does not
// block.
func (s *Store) ClusterChanged() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// repairAlways repairs every RepairInterval. At the start and after a change of the cluster it
// begins with short pauses and doubles them, because a new node cannot take copies immediately.
func (s *Store) repairAlways(ctx context.Context) {
	first := min(repairPauseFirst, s.cfg.RepairInterval)
	for pause := first; ctx.Err() == nil; pause = min(2*pause, s.cfg.RepairInterval) {
		before, _ := s.cfg.Directory.Cluster() // Repair reports the error
		if err := s.Repair(ctx); err != nil && ctx.Err() == nil {
			s.cfg.Log.WarnContext(ctx, "blob repair failed", "error", err)
		}
		if s.awaitChange(ctx, before, pause) {
			pause = first
			_ = retry.Sleep(ctx, first) // this bounds the rate of repairs
		}
	}
}

// awaitChange reports whether the nodes or the number of copies change within a time.
func (s *Store) awaitChange(ctx context.Context, before Cluster, within time.Duration) bool {
	end := time.After(within)
	for {
		select {
		case <-s.changed:
		case <-end:
			return false
		case <-ctx.Done():
			return false
		}
		now, err := s.cfg.Directory.Cluster()
		if err == nil && (now.Copies != before.Copies || !slices.Equal(now.Nodes, before.Nodes)) {
			return true
		}
	}
}
