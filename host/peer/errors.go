package peer

import (
	"errors"
	"slices"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/host/port"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

var (
	// ErrConfig is returned when a required field of a configuration is missing.
	ErrConfig = errors.New("invalid peer service configuration")
	// ErrRefused is returned when a node rejects a request because the caller is not a member, the
	// request is malformed, or it is unsigned. Nothing was changed.
	ErrRefused = errors.New("another node rejected the request")
	// ErrAnswer is returned for an answer that no node gives that works as it should.
	ErrAnswer = errors.New("another node sent a malformed response")
	// ErrUnreachable is returned when a node does not answer.
	ErrUnreachable = errors.New("another node is unreachable")
)

// Sentinel is an error that crosses the wire as a word.
type Sentinel struct {
	// Word is stable, 1 to 40 of a-z and "_", and unique.
	Word string
	Err  error
}

// Sentinels returns the errors that always cross the wire as they are; so does every
// [*state.Error].
func Sentinels() []Sentinel {
	return []Sentinel{
		{"not_leader", raftstore.ErrNotLeader},
		{"unavailable", raftstore.ErrUnavailable},
		{"maybe_applied", raftstore.ErrMaybeApplied},
		{"disk_full", raftstore.ErrDiskFull},
		{"storage_failed", raftstore.ErrFailed},
		{"closed", raftstore.ErrClosed},
		{"command_too_large", state.ErrCommand},
		{"refused", ErrRefused},
		{"outdated", port.ErrOutdated},
	}
}

// vocabulary translates errors; all nodes of a cluster have the same, or parts of it.
type vocabulary []Sentinel

// detail returns what crosses the wire of an error that was foreseen, and nil of another one.
func (v vocabulary) detail(err error) *peerv1.ErrorDetail {
	detail := &peerv1.ErrorDetail{Text: err.Error()}
	if refused, ok := errors.AsType[*state.Error](err); ok {
		detail.Code, detail.Field, detail.Message = uint32(refused.Code), refused.Field, refused.Message
	}
	for _, s := range v {
		if errors.Is(err, s.Err) {
			detail.Reasons = append(detail.Reasons, s.Word)
		}
	}
	if detail.GetCode() == 0 && len(detail.GetReasons()) == 0 {
		return nil
	}
	return detail
}

// encode returns the answer to a call that ended with an error that was foreseen, and nil for
// another one.
func (v vocabulary) encode(err error) *connect.Error {
	detail := v.detail(err)
	if detail == nil {
		return nil
	}
	code := connect.CodeUnavailable
	switch {
	case errors.Is(err, ErrRefused):
		code = connect.CodePermissionDenied
	case detail.GetCode() != 0:
		code = connect.CodeFailedPrecondition
	}
	out := connect.NewError(code, err)
	if d, err := connect.NewErrorDetail(detail); err == nil { // such a message always encodes
		out.AddDetail(d)
	}
	return out
}

// remoteError is an error of another node. It wraps what it would wrap there.
type remoteError struct {
	text  string
	kinds []error
}

// Error implements error.
func (e *remoteError) Error() string { return e.text }

// Unwrap implements errors.Is and errors.As.
func (e *remoteError) Unwrap() []error { return e.kinds }

// refusals are the codes of answers that Connect itself gives before a handler runs.
func refusals() []connect.Code {
	return []connect.Code{
		connect.CodeInvalidArgument, connect.CodeResourceExhausted, connect.CodeUnimplemented,
		connect.CodePermissionDenied,
	}
}

// decode returns the error that the other node's backend returned, or nil if that does not
// follow from what came back.
func (v vocabulary) decode(err error) error {
	wire, ok := errors.AsType[*connect.Error](err)
	if !ok || !connect.IsWireError(wire) {
		return nil
	}
	for _, d := range wire.Details() {
		if value, err := d.Value(); err == nil {
			if detail, ok := value.(*peerv1.ErrorDetail); ok {
				return v.read(detail)
			}
		}
	}
	if slices.Contains(refusals(), wire.Code()) {
		return &remoteError{text: wire.Message(), kinds: []error{ErrRefused}}
	}
	return nil
}

// read returns the error that a detail stands for, or nil if this version cannot tell.
func (v vocabulary) read(detail *peerv1.ErrorDetail) error {
	out := &remoteError{text: detail.GetText()}
	if c := detail.GetCode(); c != 0 {
		out.kinds = append(out.kinds, &state.Error{
			Code: state.Code(c), Field: detail.GetField(), Message: detail.GetMessage(),
		})
	}
	for _, word := range detail.GetReasons() {
		i := slices.IndexFunc(v, func(s Sentinel) bool { return s.Word == word })
		if i < 0 {
			return nil // a newer version means something by it
		}
		out.kinds = append(out.kinds, v[i].Err)
	}
	if len(out.kinds) == 0 {
		return nil
	}
	return out
}
