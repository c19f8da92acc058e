package tracing

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/cerberus-host/cerberus/abi"
)

const sampled = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

// newTracer returns a tracer that samples only where a caller asks for it.
func newTracer(now *time.Time) (*Tracer, *tracetest.SpanRecorder) {
	spans := tracetest.NewSpanRecorder()
	return New(Config{
		Provider: sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans),
			sdktrace.WithSampler(sdktrace.ParentBased(sdktrace.NeverSample()))),
		Now: func() time.Time { return *now }, Share: func(abi.TaskID, trace.SpanContext) {},
	}), spans
}

func TestCallersCannotForceUnboundedSampling(t *testing.T) {
	now := time.Unix(1000, 0)
	tracer, spans := newTracer(&now)
	served := 0
	for second := 1; second <= 2; second++ {
		for range 3 * CallsPerSecondMax {
			for _, header := range []http.Header{{}, {"Traceparent": {sampled}}} {
				tracer.call(t.Context(), "/p", header, func(context.Context) error { served++; return nil })
			}
		}
		n := len(spans.Ended())
		if n != second*CallsPerSecondMax || served != second*6*CallsPerSecondMax {
			t.Errorf("after %d seconds: %d spans, %d calls served", second, n, served)
		}
		now = now.Add(time.Second)
	}
}

func FuzzHeaders(f *testing.F) {
	for _, s := range []string{sampled, "", "01" + sampled[2:] + "-marker", strings.Repeat("-", 55)} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, traceparent string) {
		tracer, spans := newTracer(new(time.Time))
		tracer.call(t.Context(), "/p", http.Header{
			"Traceparent": {traceparent}, "Tracestate": {"k=marker"}, "Baggage": {"k=marker"},
		}, func(context.Context) error {
			return connect.NewError(connect.CodeInvalidArgument, errors.New("marker"))
		})
		ended := tracetest.SpanStubsFromReadOnlySpans(spans.Ended())
		if traceparent == sampled && len(ended) != 1 ||
			len(traceparent) != len(sampled) && len(ended) > 0 {
			t.Errorf("%d spans", len(ended))
		}
		for _, s := range ended {
			text := fmt.Sprint(s.Status, s.Attributes, s.Events, s.SpanContext.TraceState())
			if strings.Contains(text, "marker") || s.Status.Description != "invalid_argument" {
				t.Errorf("the span has %s", text)
			}
		}
	})
}

func TestParentsAreBounded(t *testing.T) {
	tracer, _ := newTracer(new(time.Time))
	for i := range tasksMax + 10 {
		tracer.Remember(abi.TaskID{byte(i), byte(i >> 8)}, trace.SpanContext{})
	}
	if _, oldest := tracer.parents[abi.TaskID{}]; oldest || len(tracer.parents) != tasksMax {
		t.Errorf("%d parents, the oldest among them: %t", len(tracer.parents), oldest)
	}
}
