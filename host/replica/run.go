package replica

import (
	"context"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
)

// holdDelay is how long news about copies wait for others, so that one entry tells many.
const holdDelay = 200 * time.Millisecond

// Run keeps the copies in order until ctx ends: it tells the log what this node has, repairs
// what lacks copies, and checks what is on the disk.
func (s *Store) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { s.tellAll(ctx) })
	work.Go(func() { s.repairAlways(ctx) })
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

func (s *Store) repairAlways(ctx context.Context) {
	for {
		if err := s.Repair(ctx); err != nil && ctx.Err() == nil {
			s.cfg.Log.WarnContext(ctx, "blob repair failed", "error", err)
		}
		if retry.Sleep(ctx, s.cfg.RepairInterval) != nil {
			return
		}
	}
}
