package base

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"syscall"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// NodeTextMax bounds the displayed length of a node's message.
const NodeTextMax = 1000

// Reasons of docs/ERRORS.md on which several parts of the client act.
const (
	BrainFailed    = "sealed_brain_failed"
	HoldersAway    = "holders_away"
	LossLimit      = "loss_limit"
	MemberAbsent   = "member_absent"
	NotLeader      = "not_leader"
	NotReady       = "not_ready"
	PriceRose      = "price_rose"
	QuotaUsedUp    = "quota_used_up"
	SealExpired    = "seal_expired"
	SealReplaced   = "seal_replaced"
	UnknownBlob    = "unknown_blob"
	UnknownSession = "unknown_session"
	WrongRegion    = "wrong_region"
)

// An RPCError is a node's refusal, or the reason why a task failed. Users know it as
// client.RPCError, so its exported fields and methods are public API.
type RPCError struct {
	// Doing describes the operation that failed.
	Doing string
	// Code is the Connect code, or 0 for a task that failed.
	Code connect.Code
	// Message is the node's. Reason, Field and Fix come from its error detail. They are safe for a
	// terminal.
	Message, Reason, Field, Fix string

	kind, cause error
}

// NewRPCError returns a copy of e that wraps a kind, such as [ErrRefused], and an optional cause.
func NewRPCError(kind, cause error, e RPCError) *RPCError {
	e.kind = kind
	e.cause = cause
	return &e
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

// As implements errors.As for a [Problem].
func (e *RPCError) As(target any) bool {
	code := ProblemRefused
	if errors.Is(e.kind, ErrUnreachable) {
		code = ProblemUnreachable
	}

	p := newProblem(code, "reason", e.Reason, "message", e.Message, "field", e.Field, "fix", e.Fix)
	return p.assignTo(target)
}

// WrapRPC converts a transport or Connect error to an [RPCError]. Any other error keeps its kind,
// and a cancellation stays a context error.
func WrapRPC(doing string, err error) error {
	if err == nil {
		return nil
	}
	if local, ok := errors.AsType[*LocalError](err); ok {
		return fmt.Errorf("%s: %w", doing, local)
	}
	ce, ok := errors.AsType[*connect.Error](err)
	if !ok {
		return fmt.Errorf("%s: %w", doing, err)
	}

	// Connect reports a reset connection as a cancellation, which it is only for a server.
	wire := connect.IsWireError(ce)
	if !wire && (errors.Is(ce, syscall.ECONNRESET) || errors.Is(ce, syscall.EPIPE)) {
		ce = connect.NewError(connect.CodeUnavailable, ce.Unwrap())
	}
	if !wire && (errors.Is(err, context.Canceled) || ce.Code() == connect.CodeCanceled) {
		return fmt.Errorf("%s: %w", doing, context.Canceled)
	}

	e := &RPCError{Doing: doing, Code: ce.Code(), Message: Clean(ce.Message()), kind: ErrRefused}
	if !wire {
		e.cause = errors.Unwrap(ce)
	}
	if ce.Code() == connect.CodeUnavailable || Unanswered(ce) {
		e.kind = ErrUnreachable
	}

	// The request's URL names the first address, whichever node was tried last.
	if failed, ok := errors.AsType[*url.Error](e.cause); ok && SilentPeer(failed) {
		e.Message = "the network or the node's machine is down (" + Clean(failed.Err.Error()) + ")"
	}

	for _, d := range ce.Details() {
		value, _ := d.Value() // An unknown detail is skipped.
		if detail, ok := value.(*cerberusv1.ErrorDetail); ok {
			SetDetail(e, detail)
		}
	}

	// Nodes of this client's release implement every call that it makes.
	if ce.Code() == connect.CodeUnimplemented && (e.Reason == "" || e.Reason == "unimplemented") {
		e.Message = "the node is too old for this"
		e.Fix = "Install a newer cerberus there"
	}
	return e
}

// SetDetail copies a node's error detail into e. It is not a method, which users would see.
func SetDetail(e *RPCError, d *cerberusv1.ErrorDetail) {
	e.Reason = Clean(d.GetReason())
	e.Field = Clean(d.GetField())
	e.Fix = Clean(d.GetFix())
}

// RefusedFor reports whether a node refused a call for one of the reasons. err may be an
// [RPCError], or the error of a Connect client.
func RefusedFor(err error, reasons ...string) bool {
	e, ok := errors.AsType[*RPCError](err)
	if !ok {
		e, ok = errors.AsType[*RPCError](WrapRPC("", err))
	}
	return ok && slices.Contains(reasons, e.Reason)
}

// Clean sanitizes a node's text for a terminal, so that the node cannot move the cursor or hide the
// client's output.
func Clean(s string) string {
	// An error with several causes has a line for each.
	return abi.Printable(strings.ReplaceAll(s, "\n", "; "), NodeTextMax)
}
