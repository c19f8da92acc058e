package seller

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/filelock"
)

// WithLock calls change while no other process changes the seals of a home. If it has to wait, it
// calls onWait once.
func WithLock(ctx context.Context, home string, onWait func(), change func() error) error {
	f, err := os.OpenFile(filepath.Join(home, ".seals.flock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return fmt.Errorf("lock the seals: %w", err)
	}
	defer func() { _ = f.Close() }() // nothing was written

	for first := true; !filelock.TryLock(f); first = false {
		if first {
			onWait()
		}
		select {
		case <-time.After(sealLockPoll):
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	return change()
}

// sealLockPoll is how often a waiting command tries to take the lock on its home's seals.
const sealLockPoll = 50 * time.Millisecond
