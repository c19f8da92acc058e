//go:build unix && !linux

package member

import "syscall"

// disableCoreDumps keeps the memory of the process out of core files.
func disableCoreDumps() error { return syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}) }
