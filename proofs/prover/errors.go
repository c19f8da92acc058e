package prover

import "errors"

var (
	// ErrConfig is returned for a configuration that cannot work.
	ErrConfig = errors.New("prover is not configured")
	// ErrRequest is returned for a request that lacks something.
	ErrRequest = errors.New("incomplete proof request")
	// ErrFault is returned if the opening of a [Batch] is invalid although its tasks are not. Another
	// attempt may succeed.
	ErrFault = errors.New("this machine computed an invalid opening")
)
