package client

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"syscall"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// nodeTextMax bounds the displayed length of a node's message.
const nodeTextMax = 1000

// RPCError is a node's refusal, or why a task failed: the message, the stable reason, the field
// at fault and the fix that the node suggests. docs/ERRORS.md lists the reasons. It unwraps to
// [ErrRefused] or [ErrUnreachable], and to the transport's error if the node did not answer.
type RPCError struct {
	// Doing describes the operation that failed.
	Doing string
	// Code is the Connect code; 0 for a task that failed.
	Code connect.Code
	// Message is the node's; Reason, Field and Fix come from its error detail. They are safe
	// for a terminal.
	Message, Reason, Field, Fix string
	kind, cause                 error
}

// Error implements error.
func (e *RPCError) Error() string {
	s := e.Doing + ": " + e.Message
	// Advice that names a command is about the cluster's state, which no field of the call explains.
	advised := e.Code == connect.CodeInvalidArgument && strings.Contains(e.Fix, "`cerberus ")
	if e.Field != "" && !advised {
		s += " (field " + e.Field + ")"
	}
	if e.Fix != "" {
		s += ". " + e.Fix
	}
	return s
}

// Unwrap implements errors.Is and errors.As for the kind of the error and its cause.
func (e *RPCError) Unwrap() []error {
	if e.cause == nil {
		return []error{e.kind}
	}
	return []error{e.kind, e.cause}
}

// wrapRPC turns a transport or Connect error into an [RPCError]; an error that is neither
// keeps its kind, and a cancelled context stays a context error.
func wrapRPC(doing string, err error) error {
	if err == nil {
		return nil
	}
	if stranger, ok := errors.AsType[*strangerError](err); ok {
		return fmt.Errorf("%s: %w", doing, stranger)
	}
	var ce *connect.Error
	if !errors.As(err, &ce) {
		return fmt.Errorf("%s: %w", doing, err)
	}
	wire := connect.IsWireError(ce)
	// Connect reports a reset connection as a cancellation, which it is only for a server.
	if !wire && (errors.Is(ce, syscall.ECONNRESET) || errors.Is(ce, syscall.EPIPE)) {
		ce = connect.NewError(connect.CodeUnavailable, ce.Unwrap())
	}
	if !wire && (errors.Is(err, context.Canceled) || ce.Code() == connect.CodeCanceled) {
		return fmt.Errorf("%s: %w", doing, context.Canceled)
	}
	e := &RPCError{Doing: doing, Code: ce.Code(), Message: clean(ce.Message()), kind: ErrRefused}
	if !wire {
		e.cause = errors.Unwrap(ce)
	}
	// The request's URL names the first address, whichever node was tried last.
	if failed, ok := errors.AsType[*url.Error](e.cause); ok && silentPeer(failed) {
		e.Message = "the network or the node's machine is down (" + clean(failed.Err.Error()) + ")"
	}
	if ce.Code() == connect.CodeUnavailable || ce.Code() == connect.CodeDeadlineExceeded ||
		broken(ce) {
		e.kind = ErrUnreachable
	}
	for _, d := range ce.Details() {
		value, err := d.Value()
		if err != nil {
			continue
		}
		if detail, ok := value.(*cerberusv1.ErrorDetail); ok {
			e.explain(detail)
		}
	}
	if ce.Code() == connect.CodeUnimplemented && (e.Reason == "" || e.Reason == unimplemented) {
		// Nodes of this client's release implement every call that it makes.
		e.Message, e.Fix = "the node is too old for this", "Install a newer cerberus there"
	}
	return e
}

// unimplemented is the reason for a call that the node does not support.
const unimplemented = "unimplemented"

func (e *RPCError) explain(d *cerberusv1.ErrorDetail) {
	e.Reason, e.Field, e.Fix = clean(d.GetReason()), clean(d.GetField()), clean(d.GetFix())
}

// clean sanitizes a node's text for a terminal, so that the node cannot move the cursor or hide the
// client's output.
func clean(s string) string {
	// An error with several causes has a line for each.
	return abi.Printable(strings.ReplaceAll(s, "\n", "; "), nodeTextMax)
}
