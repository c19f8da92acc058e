//go:build !unix

package estimate

import "time"

// CPUTime returns 0, because the CPU time of a process is not available on this platform.
func CPUTime() time.Duration { return 0 }
