package replica

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/host/blob"
)

// Errors about the node's own store are those of package blob.
var (
	// ErrConfig is returned by [New] when a required field is missing.
	ErrConfig = errors.New("invalid replica configuration")
	// ErrRegion is returned when a blob may not lie where a node stands.
	ErrRegion = errors.New("the blob may not be stored in this region")
	// ErrCopies is returned when too few nodes took a copy of a blob.
	ErrCopies = errors.New("too few copies of the blob")
	// ErrUnavailable is returned when no node that has a blob could give it. It wraps
	// [blob.ErrUnknown], so readers treat the blob as absent.
	ErrUnavailable = fmt.Errorf("%w: no holder can serve it", blob.ErrUnknown)
	// ErrPeer is returned for an answer of another node that cannot be right.
	ErrPeer = errors.New("another node sent an invalid response")
	// ErrRefused is wrapped by the errors of a [Record] and of [Directory.Hold] when the log will
	// never take the entry. A blob that is refused is deleted at once; after any other error it
	// stays for [Config.Grace].
	ErrRefused = errors.New("the log rejected the blob")
)
