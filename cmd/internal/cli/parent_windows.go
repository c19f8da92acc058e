package cli

import (
	"context"
	"os"
	"syscall"
)

// watchParent returns a function that waits until the parent process or ctx ends, and reports
// whether it was the parent. It reports false at once if it may not watch the parent.
func watchParent() func(context.Context) bool {
	parent, err := syscall.OpenProcess(syscall.SYNCHRONIZE, false, uint32(os.Getppid()))
	return func(ctx context.Context) bool {
		if err != nil {
			return false
		}
		defer func() { _ = syscall.CloseHandle(parent) }()

		for ctx.Err() == nil {
			event, err := syscall.WaitForSingleObject(parent, uint32(parentInterval.Milliseconds()))
			if event != syscall.WAIT_TIMEOUT {
				return err == nil
			}
		}

		return false
	}
}
