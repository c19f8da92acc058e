package stubtest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
)

// lockFolder waits until no other test binary builds in a folder, which is made if need be. Closing
// what it returns lets the next one in.
func lockFolder(folder string) (io.Closer, error) {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return nil, fmt.Errorf("lock the stub directory: %w", err)
	}
	f, err := os.Create(filepath.Join(folder, "lock"))
	if err != nil {
		return nil, fmt.Errorf("lock the stub directory: %w", err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		return nil, errors.Join(fmt.Errorf("lock the stub directory: %w", err), f.Close())
	}
	return f, nil
}
