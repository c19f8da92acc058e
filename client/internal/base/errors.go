package base

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/internal/seal"
)

// The kinds of error. Package client exports and documents the same values.
var (
	ErrUsage        = errors.New("usage")
	ErrStore        = NewKind("client store", ProblemStore)
	ErrRefused      = errors.New("refused")
	ErrVerification = errors.New("verification failed")
	ErrUnreachable  = NewKind("node unreachable", ProblemUnreachable)
	ErrClosed       = errors.New("client closed")
	ErrMissing      = errors.New("missing")
	ErrPrice        = errors.New("price")
	ErrChanged      = errors.New("changed since first use")
	ErrNotAsked     = errors.New("not asked")
)

// NotAsked wraps the error of a question to a seal in [ErrNotAsked], unless the caller has given
// up.
func NotAsked(ctx context.Context, name string, cause error) error {
	if ctx.Err() != nil || errors.Is(cause, ErrClosed) {
		return cause
	}

	err := fmt.Errorf("%w: %w", ErrNotAsked, cause)
	var p Problem
	if errors.As(cause, &p) && p.Code != ProblemRefused && p.Code != ProblemUnreachable {
		return err
	}

	reason := ReasonOf(cause)
	if errors.Is(cause, seal.ErrExpired) {
		reason = SealExpired
	}
	return Explain(err, ProblemNotAsked, "seal", name, "reason", reason, "message", cause.Error())
}

// ReasonOf returns a stable word for the cause of an error: a reason of docs/ERRORS.md, or else the
// code of its [Problem], "verification_failed" or "failed".
func ReasonOf(err error) string {
	if e, ok := errors.AsType[*RPCError](err); ok && e.Reason != "" {
		return e.Reason
	}

	var problem Problem
	switch {
	case errors.As(err, &problem):
		return problem.Code
	case errors.Is(err, ErrPrice):
		return ProblemPrice
	case errors.Is(err, ErrVerification):
		return "verification_failed"
	default:
		return "failed"
	}
}
