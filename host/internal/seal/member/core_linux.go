package member

import (
	"errors"

	"golang.org/x/sys/unix"
)

// disableCoreDumps keeps the memory of the process out of core files. Linux ignores the limit if
// core dumps are piped to a program, so the process is also marked as not dumpable.
func disableCoreDumps() error {
	return errors.Join(unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}),
		unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0))
}
