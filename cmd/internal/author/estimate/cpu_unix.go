//go:build unix

package estimate

import (
	"syscall"
	"time"
)

// CPUTime returns the user and system CPU time of this process. It is exact for the calling thread
// and may lag for others, so lock the measured work to its thread.
func CPUTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
