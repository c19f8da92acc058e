package base

import (
	"errors"
	"io"
	"net"
	"strings"
	"time"

	"connectrpc.com/connect"
)

// A LocalError is the client's own refusal to talk to a peer. It carries its cause through the
// network layers, which would otherwise report a broken connection.
type LocalError struct{ Cause error }

// Error implements error.
func (e *LocalError) Error() string { return e.Cause.Error() }

// Unwrap implements errors.Is.
func (e *LocalError) Unwrap() error { return e.Cause }

// Broken reports whether a call failed in transit, or the node asked for a retry.
func Broken(err error) bool {
	ce, ok := errors.AsType[*connect.Error](err)
	if !ok || errors.As(err, new(*LocalError)) {
		return false
	}
	return ce.Code() == connect.CodeUnavailable || !connect.IsWireError(ce) && Disconnected(ce)
}

// Unanswered reports whether a call is [Broken] or has missed its deadline.
func Unanswered(err error) bool {
	return Broken(err) || connect.CodeOf(err) == connect.CodeDeadlineExceeded
}

// Disconnected reports whether the cause of an error is a connection that ended early.
func Disconnected(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.As(err, new(*net.OpError))
}

// Unsent reports whether a connection was never made, so that the call cannot have had an effect.
func Unsent(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
}

// SilentPeer reports whether a connection timed out, instead of being refused or reset. Trying the
// same node again would take as long.
func SilentPeer(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Timeout() {
		return true
	}

	// Package http has no error value for a failed ping.
	return err != nil && strings.Contains(err.Error(), "client connection lost")
}

// PollInterval is the pause between two calls while a node loads or checks a library or a list.
const PollInterval = 2 * time.Second
