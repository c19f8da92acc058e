package language

import "errors"

// The errors of a [Server]. It also returns talk.ErrFrame and the errors of its [Config].
var (
	// ErrCall is returned for a call that the Brain's graph does not allow.
	ErrCall = errors.New("invalid call")
	// ErrMemory is returned when a matrix does not fit into the memory for language models.
	ErrMemory = errors.New("too little memory for the language model")
	// ErrBusy is returned when an account or the node has too many streams.
	ErrBusy = errors.New("too many streams")
	// ErrTimeout is returned when a stream is idle or stalls.
	ErrTimeout = errors.New("the stream timed out")
	// ErrBroken is returned when the client has abandoned a stream.
	ErrBroken = errors.New("the stream is broken")
	// ErrClosed is returned when the node is stopping.
	ErrClosed = errors.New("the node is stopping")
)

// ErrPart is returned when a part of a model cannot be read or has the wrong size.
var ErrPart = errors.New("invalid part")
