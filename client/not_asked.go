package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/internal/seal"
)

// ErrNotAsked is returned, together with the cause, when the members of a seal gave no answer that
// can be trusted: the seal has expired or was changed, a member is absent or lies, or the quota is
// used up. Nothing was decrypted.
var ErrNotAsked = errors.New("not asked")

// ProblemNotAsked is the [Problem] of [ErrNotAsked], unless the cause has a more specific one.
// Values: seal; reason, one of docs/ERRORS.md or "verification_failed"; message.
const ProblemNotAsked = "not_asked"

// notAsked marks the error of a question to a seal, unless the caller has given up.
func notAsked(ctx context.Context, name string, cause error) error {
	if ctx.Err() != nil || errors.Is(cause, ErrClosed) {
		return cause
	}
	err := fmt.Errorf("%w: %w", ErrNotAsked, cause)
	var p Problem
	if errors.As(cause, &p) && p.Code != ProblemRefused && p.Code != ProblemUnreachable {
		return err
	}
	reason := notAskedReason(cause)
	if errors.Is(cause, seal.ErrExpired) {
		reason = sealExpired
	}
	return explain(err, ProblemNotAsked, "seal", name, "reason", reason, "message", cause.Error())
}
