package disk

import "errors"

// ErrPlugged is returned when a disk is plugged in that is plugged in already.
var ErrPlugged = errors.New("disk is plugged in")
