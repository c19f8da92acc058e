package tracing

import (
	"context"
	"net/http"
	"strings"

	"connectrpc.com/connect"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
)

const (
	// CallsPerSecondMax bounds the sampled calls. Callers choose the sampling flag and the trace ID,
	// so no sampler can bound them.
	CallsPerSecondMax = 200
	// traceparentBytes is the length of a traceparent header of version 0.
	traceparentBytes = 55
)

// Interceptors returns the interceptor that records a span for each call, or none if t is nil.
func (t *Tracer) Interceptors() []connect.Interceptor {
	if t == nil {
		return nil
	}
	return []connect.Interceptor{interceptor{t}}
}

// call runs a handler in a span. It reads only the traceparent header, never tracestate or baggage.
func (t *Tracer) call(
	ctx context.Context, procedure string, header http.Header, handle func(context.Context) error,
) error {
	span := t.startCall(ctx, procedure, header.Get("Traceparent"))
	if span == nil {
		return handle(ctx)
	}
	failure := connect.CodeInternal.String() // if the handler panics
	defer func() { t.end(span, failure) }()
	err := handle(trace.ContextWithSpan(ctx, span))
	// A client ends a watch by cancelling it.
	if failure = ""; err != nil && connect.CodeOf(err) != connect.CodeCanceled {
		failure = connect.CodeOf(err).String()
	}
	return err
}

// startCall returns the span of a call, or nil if this second's spans are used up.
func (t *Tracer) startCall(ctx context.Context, procedure, traceparent string) trace.Span {
	if len(traceparent) == traceparentBytes {
		ctx = propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{"traceparent": traceparent})
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.cfg.Now()
	if now.Unix() != t.second {
		t.second, t.calls = now.Unix(), 0
	}
	if t.calls >= CallsPerSecondMax {
		return nil
	}
	_, span := t.tracer.Start(ctx, strings.TrimPrefix(procedure, "/"), trace.WithTimestamp(now),
		trace.WithSpanKind(trace.SpanKindServer), trace.WithAttributes(t.node))
	if span.SpanContext().IsSampled() {
		t.calls++
	}
	return span
}

type interceptor struct{ t *Tracer }

// WrapUnary implements connect.Interceptor.
func (i interceptor) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (resp connect.AnyResponse, err error) {
		err = i.t.call(ctx, req.Spec().Procedure, req.Header(), func(ctx context.Context) error {
			resp, err = next(ctx, req)
			return err
		})
		return resp, err
	}
}

// WrapStreamingClient implements connect.Interceptor; a server makes no calls.
func (interceptor) WrapStreamingClient(
	next connect.StreamingClientFunc,
) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler implements connect.Interceptor.
func (i interceptor) WrapStreamingHandler(
	next connect.StreamingHandlerFunc,
) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		return i.t.call(ctx, conn.Spec().Procedure, conn.RequestHeader(),
			func(ctx context.Context) error { return next(ctx, conn) })
	}
}
