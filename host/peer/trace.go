package peer

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/cerberus-host/cerberus/abi"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

const (
	traceTimeout = 2 * time.Second
	// tracesMax bounds the calls of TraceService in flight to one node.
	tracesMax = 32
	// traceBytesMax bounds a request of TraceService.
	traceBytesMax = 1 << 10
)

// TraceTask tells a member the sampled span that is the parent of the work on a task. It does not
// wait, and drops the message if the member is slow, unreachable or exports no traces.
func (p *Peers) TraceTask(
	ctx context.Context, to raftstore.Member, id abi.TaskID, parent trace.SpanContext,
) {
	l, err := p.link(to)
	if err != nil {
		return
	}
	if l.tracing.Add(1) > tracesMax {
		l.tracing.Add(-1)
		return
	}
	go func() {
		defer l.tracing.Add(-1)
		ctx, cancel := context.WithTimeout(ctx, traceTimeout)
		defer cancel()
		traceID, spanID := parent.TraceID(), parent.SpanID()
		// A failure only leaves spans out of a trace.
		_, _ = l.traces.TraceTask(ctx, &peerv1.TraceTaskRequest{
			TaskId: id[:], TraceId: traceID[:], SpanId: spanID[:],
		})
	}()
}

// traceService answers TraceService.
type traceService func(id abi.TaskID, parent trace.SpanContext)

// TraceTask implements peerv1connect.TraceServiceHandler. The schema has checked the lengths.
func (s traceService) TraceTask(
	_ context.Context, req *peerv1.TraceTaskRequest,
) (*peerv1.TraceTaskResponse, error) {
	parent := trace.NewSpanContext(trace.SpanContextConfig{
		TraceID: trace.TraceID(req.GetTraceId()), SpanID: trace.SpanID(req.GetSpanId()),
		TraceFlags: trace.FlagsSampled,
	})
	if parent.IsValid() {
		s(abi.TaskID(req.GetTaskId()), parent)
	}
	return &peerv1.TraceTaskResponse{}, nil
}
