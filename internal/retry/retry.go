package retry

import (
	"context"
	"time"
)

// Sleep pauses for d. It returns early with the context's error when ctx is done.
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// While calls do until retryable rejects its result or ctx is done, and sleeps for interval
// between attempts. It returns the result of the last attempt.
func While(
	ctx context.Context, interval time.Duration, retryable func(error) bool, do func() error,
) error {
	for {
		err := do()
		if !retryable(err) || Sleep(ctx, interval) != nil {
			return err
		}
	}
}
