package holdings

import "errors"

var (
	// ErrFormat is returned by [Open] for a file that is no journal of a known version.
	ErrFormat = errors.New("not a custody journal")
	// ErrFailed is returned after a failed fsync, and after [Journal.Close]: what is on disk
	// is not known any more, or does not change any more.
	ErrFailed = errors.New("custody journal failed")
)
