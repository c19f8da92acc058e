package api

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"connectrpc.com/connect"
)

const (
	// StalenessHeader is the header by which a reader takes an answer that may lack the latest
	// changes: how old it may be, in milliseconds.
	StalenessHeader = "Cerberus-Max-Staleness"
	// StalenessMax is the most that it can ask for.
	StalenessMax = 24 * time.Hour
)

// stalenessKey is where a request's context has its staleness.
type stalenessKey struct{}

// Staleness returns the maximum staleness of the state that may serve a request, or false if the
// request needs the latest state. Only read-only requests can allow staleness.
func Staleness(ctx context.Context) (time.Duration, bool) {
	age, ok := ctx.Value(stalenessKey{}).(time.Duration)
	return age, ok
}

// allowStale reads the header of a request into its context.
func allowStale(
	ctx context.Context, header http.Header, spec connect.Spec,
) (context.Context, error) {
	values := header.Values(StalenessHeader)
	if len(values) == 0 {
		return ctx, nil
	}
	if spec.IdempotencyLevel != connect.IdempotencyNoSideEffects {
		return nil, Refuse(InvalidArgument, StalenessHeader,
			"%s modifies the state and cannot run on a stale copy", spec.Procedure)
	}
	ms, err := strconv.ParseUint(values[0], 10, 32)
	if err != nil || len(values) > 1 || ms == 0 || ms > uint64(StalenessMax.Milliseconds()) {
		return nil, Refuse(InvalidArgument, StalenessHeader,
			"%.40q is not a number of milliseconds from 1 to %d", values[0], StalenessMax.Milliseconds())
	}
	return context.WithValue(ctx, stalenessKey{}, time.Duration(ms)*time.Millisecond), nil
}

// staleReader is an interceptor that finds out how old an answer may be.
type staleReader struct{}

// WrapUnary implements connect.Interceptor.
func (staleReader) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		ctx, err := allowStale(ctx, req.Header(), req.Spec())
		if err != nil {
			return nil, err
		}
		return next(ctx, req)
	}
}

// WrapStreamingClient implements connect.Interceptor; a server makes no calls.
func (staleReader) WrapStreamingClient(
	next connect.StreamingClientFunc,
) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler implements connect.Interceptor.
func (staleReader) WrapStreamingHandler(
	next connect.StreamingHandlerFunc,
) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		ctx, err := allowStale(ctx, conn.RequestHeader(), conn.Spec())
		if err != nil {
			return err
		}
		return next(ctx, conn)
	}
}
