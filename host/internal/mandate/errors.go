package mandate

import "errors"

// ErrMandate is returned when a command does not follow from the call that came with it.
var ErrMandate = errors.New("the client did not authorize this command")
