//go:build unix

package cli

import (
	"os"
	"syscall"
)

// StartedByScript reports whether a script runs this process. An interactive shell gives each
// command its own process group, and a script's commands share the script's.
func StartedByScript() bool {
	own, err := syscall.Getpgid(0)
	if err != nil {
		return true
	}
	parent, err := syscall.Getpgid(os.Getppid())
	return err != nil || own == parent
}
