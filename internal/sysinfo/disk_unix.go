//go:build unix

package sysinfo

import (
	"fmt"
	"math"
	"syscall"
)

// FreeDisk asks for what an ordinary user can still write, without the reserve of root.
func FreeDisk(dir string) (int64, error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return 0, fmt.Errorf("get free space: %w", err)
	}
	blocks, size := s.Bavail, uint64(s.Bsize)
	if size != 0 && blocks > math.MaxInt64/size {
		return math.MaxInt64, nil
	}
	return int64(blocks * size), nil
}
