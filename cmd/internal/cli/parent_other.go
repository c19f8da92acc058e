//go:build !windows

package cli

import (
	"context"
	"os"
	"time"
)

// watchParent returns a function that waits until the parent process or ctx ends, and reports
// whether it was the parent. It polls, because Linux sends its parent-death signal as soon as the
// thread ends that started the program.
func watchParent() func(context.Context) bool {
	parent := os.Getppid()
	return func(ctx context.Context) bool {
		tick := time.NewTicker(parentInterval)
		defer tick.Stop()

		for os.Getppid() == parent {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return false
			}
		}

		return true
	}
}
