package startup

import (
	"context"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Header is the HTTP header that carries a request's pass.
const Header = "Cerberus-Startup"

// EarlyPass is the value of [Header] for a context from [WithEarlyPass].
const EarlyPass = "early"

type passKey struct{}

// WithEarlyPass returns a context whose calls may be answered before the preparation is complete.
// The node's status may then lack its setup.
func WithEarlyPass(ctx context.Context) context.Context {
	return context.WithValue(ctx, passKey{}, EarlyPass)
}

// MayBeIncomplete reports whether a status could be the response to an early call. A node that is
// being prepared says that it is ready, although its readiness probe still fails. So does a node
// with a full disk, for which a second call without a pass does no harm.
func MayBeIncomplete(status *cerberusv1.GetStatusResponse) bool {
	return status.GetReady() && status.GetHealth().GetNotReadyReason() != ""
}

// WithoutPass returns a context whose calls wait until the preparation is complete.
func WithoutPass(ctx context.Context) context.Context {
	return context.WithValue(ctx, passKey{}, "")
}

// PassOf returns the value of [Header] for the calls of a context, or "" if they have no pass.
func PassOf(ctx context.Context) string {
	pass, _ := ctx.Value(passKey{}).(string)
	return pass
}
