package native

import (
	"errors"
	"fmt"
)

// ErrInternal is returned when a run reaches a state that its Plan had ruled out: a fault of this
// package, never of the caller's input.
var ErrInternal = errors.New("internal error of the native engine")

// guard turns a panic, which the kernels raise before they would touch foreign memory, into an
// error; call it deferred at every exported entry.
func guard(err *error) {
	switch v := recover().(type) {
	case nil:
	case error:
		*err = fmt.Errorf("%w: %w", ErrInternal, v)
	case string:
		*err = fmt.Errorf("%w: %s", ErrInternal, v)
	default:
		*err = ErrInternal
	}
}
