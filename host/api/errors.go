package api

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"

	"buf.build/go/protovalidate"
	"connectrpc.com/connect"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Error is returned by a service for a request that it rejects or cannot fulfil. Reason must be
// one of [Reasons]. Message, Field and Fix reach the caller and may contain only names, numbers
// and digests.
type Error struct {
	Reason Reason
	// Message describes the problem.
	Message string
	// Field is the field of the request that is at fault, "" if none is.
	Field string
	// Fix is advice for the caller. If it is empty, the reason's default is used.
	Fix string
}

// Error implements error.
func (e *Error) Error() string { return string(e.Reason) + ": " + e.Message }

// Is makes errors.Is match any Error of the same reason.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Reason == e.Reason
}

// Refuse builds an [*Error] with the reason's own fix.
func Refuse(reason Reason, field, format string, args ...any) *Error {
	return &Error{Reason: reason, Field: field, Message: fmt.Sprintf(format, args...)}
}

// connectError turns any error into what a caller may see.
func connectError(ctx context.Context, log *slog.Logger, procedure string, err error) error {
	var refusal *Error
	var invalid *protovalidate.ValidationError
	var known *connect.Error
	switch {
	case errors.As(err, &refusal):
	case errors.As(err, &invalid):
		refusal = invalidRequest(invalid)
	case errors.As(err, &known):
		refusal = refusalOf(known)
	case ctx.Err() != nil && errors.Is(ctx.Err(), context.DeadlineExceeded):
		refusal = Refuse(DeadlineExceeded, "", "the request's deadline was exceeded")
	case ctx.Err() != nil:
		refusal = Refuse(Cancelled, "", "the caller cancelled the request")
	default:
		log.ErrorContext(ctx, "request failed", "procedure", procedure, "error", err)
		refusal = Refuse(Internal, "", "internal error; see the node's log")
	}
	return refusal.connect()
}

// connect builds the error that goes over the wire.
func (e *Error) connect() *connect.Error {
	row := e.Reason.row()
	// An error with several causes has a line for each; terminals show no line breaks of nodes.
	out := connect.NewError(row.Code, errors.New(strings.ReplaceAll(e.Message, "\n", "; ")))
	fix := e.Fix
	if fix == "" {
		fix = row.Fix
	}
	detail, err := connect.NewErrorDetail(&cerberusv1.ErrorDetail{
		Reason: string(row.Reason), Field: e.Field, Fix: fix,
	})
	if err == nil { // a message without extensions always encodes
		out.AddDetail(detail)
	}
	return out
}

// invalidRequest names the first field that breaks the schema.
func invalidRequest(err *protovalidate.ValidationError) *Error {
	if len(err.Violations) == 0 {
		return Refuse(InvalidArgument, "", "the request does not match the schema")
	}
	first := err.Violations[0].Proto
	return Refuse(InvalidArgument, protovalidate.FieldPathString(first.GetField()), "%s",
		first.GetMessage())
}

// refusalOf keeps the code of an error that Connect itself made, such as a body that is no
// message. Only those of streams come here: a unary call's message is read before interceptors run.
func refusalOf(err *connect.Error) *Error {
	reason := Internal
	switch err.Code() {
	case connect.CodeInvalidArgument:
		reason = Malformed
	case connect.CodeResourceExhausted:
		reason = TooLarge
	case connect.CodeUnimplemented:
		reason = Unimplemented
	case connect.CodeCanceled:
		reason = Cancelled
	case connect.CodeDeadlineExceeded:
		reason = DeadlineExceeded
	default:
	}
	return Refuse(reason, "", "%s", err.Message())
}

// WriteError writes the response to a request that was rejected before it reached a handler, in
// the request's protocol.
func WriteError(w http.ResponseWriter, r *http.Request, refusal *Error) error {
	writer := connect.NewErrorWriter()
	if err := writer.Write(w, r, refusal.connect()); err != nil {
		return fmt.Errorf("write error: %w", err)
	}
	return nil
}
