package form

import "errors"

var (
	// ErrConfig is returned by [New] when something is missing or makes no sense.
	ErrConfig = errors.New("invalid cluster bootstrap configuration")
	// ErrToken is returned when a token file is malformed or readable by others.
	ErrToken = errors.New("invalid token")
	// ErrPromise is returned when the file of promises is damaged.
	ErrPromise = errors.New("corrupt promise file")
)
