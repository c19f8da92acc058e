package port

import "errors"

var (
	// ErrConfig is returned when a Config lacks something or its files are unusable.
	ErrConfig = errors.New("invalid port configuration")
	// ErrStranger is returned when the other end is a node, but not one that may do this, or
	// not the one that was wanted.
	ErrStranger = errors.New("unexpected node")
	// ErrOutdated is returned when the program of a node is too old for the cluster.
	ErrOutdated = errors.New("a binary is too old for the cluster")
)
