package member

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

// pollAttempt waits a second for an attempt.
func pollAttempt(t *testing.T, table *attemptTable, ticket byte, find finder) error {
	ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, errPending)
	defer cancel()

	_, err := table.do(ctx, attemptKey{ticket: abi.Digest{ticket}}, find)
	return err
}

func TestSlowAttemptEndsUnderPolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newAttemptTable(newRunTable(1), ownBuyer)
		defer table.runs.close()
		find := func(ctx context.Context) (access, error) {
			select {
			case <-time.After(9500 * time.Millisecond):
			case <-ctx.Done():
			}
			return access{}, ctx.Err()
		}

		// The eleventh poll gets checks of its own.
		for i := 1; i <= 11; i++ {
			if err := pollAttempt(t, table, 0, find); (err == nil) != (i == 10) {
				t.Errorf("poll %d: got %v", i, err)
			}
		}
	})
}

func TestAbandonedAttemptsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newAttemptTable(newRunTable(1), ownBuyer)
		var running atomic.Int32
		find := func(ctx context.Context) (access, error) {
			running.Add(1)
			defer running.Add(-1)
			<-ctx.Done()
			return access{}, ctx.Err()
		}
		for i := range byte(2 * parkedMax) {
			go pollAttempt(t, table, i, find)
		}

		for _, want := range []int32{parkedMax, 0} {
			<-time.After(parkTimeout)
			if running.Load() != want {
				t.Errorf("%d attempts are running, want %d", running.Load(), want)
			}
		}
	})
}
