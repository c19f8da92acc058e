package holdings

import "errors"

var (
	// ErrFormat is returned by [Open] for a file that is no journal of a known version.
	ErrFormat = errors.New("not a custody journal")
	// ErrFailed is returned after a failed fsync, which leaves the disk's contents unknown, and
	// after [Journal.Close].
	ErrFailed = errors.New("custody journal failed")
)
