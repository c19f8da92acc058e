package library

import "errors"

var (
	// ErrRefused is returned for a collection that does not match its header.
	ErrRefused = errors.New("the collection does not match its header")
	// ErrLoading is returned while a collection is made ready, which goes on.
	ErrLoading = errors.New("the node is loading the collection")
	// ErrMemory is returned when there is no room for a collection.
	ErrMemory = errors.New("the node has no memory left for the collection")
	// ErrLimit is returned to an account that asks too often.
	ErrLimit = errors.New("too many questions in a minute")
	// ErrQuestion is returned for input that is not a valid question for the collection.
	ErrQuestion = errors.New("the questions are not for this collection")
)
