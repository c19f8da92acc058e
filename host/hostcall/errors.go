package hostcall

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
)

var (
	// ErrGuest is returned when the module's code reported an error, gave a result that
	// breaks its own manifest, or gave none.
	ErrGuest = errors.New("the Brain's code failed")
	// ErrHostCalls is returned when a run made more than [abi.HostCallsMax] host calls.
	ErrHostCalls = errors.New("too many host calls")
	// ErrStopped is returned when the run's [Meter] refused a charge; the meter's owner knows the
	// cause.
	ErrStopped = errors.New("the run was stopped")
	// ErrInternal is returned when a host function itself broke: a bug of this program.
	ErrInternal = errors.New("a host function failed")
	// ErrArgs is returned when public arguments are not one of the manifest's combinations.
	ErrArgs = errors.New("public arguments do not fit the manifest")
)

// DeclinedError reports, in the words of the Brain's author, why encode cannot accept a request. It
// results when a module calls fail in encode, unless the host rejected an earlier call. It wraps
// [abi.ErrRequest] and, for compatibility with older callers, [ErrGuest].
type DeclinedError struct {
	// Reason may quote the request, so it must not leave the client.
	Reason string
}

// Error implements error.
func (e *DeclinedError) Error() string { return "the Brain cannot read this request: " + e.Reason }

// Unwrap returns [abi.ErrRequest] and [ErrGuest].
func (e *DeclinedError) Unwrap() []error { return []error{abi.ErrRequest, ErrGuest} }

// RequestError reports which field of a request does not fit the schema, but never its content. It
// wraps [abi.ErrRequest].
type RequestError struct {
	// Field is the field's name, with the key of a numbers field as "field.key" and the index of
	// an array's element as "field[0]"; empty if the document as a whole is meant.
	Field string
	// Problem describes the fault and the expected value.
	Problem string
}

// Error implements error.
func (e *RequestError) Error() string {
	if e.Field == "" {
		return fmt.Sprintf("%v: %s", abi.ErrRequest, e.Problem)
	}
	return fmt.Sprintf("%v: field %.130q %s", abi.ErrRequest, e.Field, e.Problem)
}

// Unwrap returns [abi.ErrRequest].
func (e *RequestError) Unwrap() error { return abi.ErrRequest }

func requestError(field, format string, args ...any) error {
	return &RequestError{Field: field, Problem: fmt.Sprintf(format, args...)}
}
