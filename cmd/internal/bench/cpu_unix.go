//go:build unix

package bench

import (
	"syscall"
	"time"
)

// processorTime is what this process has used of the processors, its own and the kernel's work for
// it. The time of the calling thread is exact, that of others may lag behind: work that moved from
// one thread to another may seem to have taken next to nothing, unless it is locked to its own.
func processorTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
