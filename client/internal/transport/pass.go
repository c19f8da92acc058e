package transport

import (
	"context"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/internal/startup"
)

// showPass adds the pass of a call's context, if it has one, for a node that is being prepared.
func showPass(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		if pass := startup.PassOf(ctx); pass != "" {
			req.Header().Set(startup.Header, pass)
		}
		return next(ctx, req)
	}
}
