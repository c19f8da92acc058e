// Package wording holds the messages that one package writes and another must recognize, where a
// released API or wire format has room only for their text. Both sides use this package, so they
// cannot drift apart. A new condition should get an error type or a code instead.
package wording

import "errors"

// DiskStalled is part of the reason why a node with a stalled disk is not ready. Released nodes
// send this text, so it must not change.
const DiskStalled = "the disk is stalled"

// DiskFull begins the reason why a node that only lacks disk space is not ready. Released nodes
// send this text, so it must not change.
const DiskFull = "the disk is full"

// ErrSealedList is returned when a sealed list is opened as a Brain. Its text follows the name.
var ErrSealedList = errors.New("is a sealed list, not a Brain")
