package challenge

import "errors"

var (
	// ErrSpec is returned for a challenge with another Plan than this node's, or with fewer or
	// more rounds than one may have.
	ErrSpec = errors.New("invalid challenge")
	// ErrWrong is returned when a miner's answer differs from the validator's.
	ErrWrong = errors.New("wrong answer to a challenge")
	// ErrLate is returned when a miner did not answer in time.
	ErrLate = errors.New("challenge not answered in time")
)
