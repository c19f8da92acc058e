// Package tracing records a node's OpenTelemetry spans.
//
// Any node may run, prove or verify a task, and trace context must not enter the log. So the node
// that accepts a sampled submission tells its peers the span, and each node remembers it in memory.
// This is best effort: work whose parent is unknown, after a restart for example, has no span.
//
// Spans hold procedure names, task IDs, error codes and times. They never hold an error's text or
// any other field of a request.
package tracing

import (
	"context"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	tracerName = "github.com/cerberus-host/cerberus/host"
	// tasksMax is the number of tasks whose parent span a node remembers.
	tasksMax = 1 << 14
)

// Config configures a [Tracer]. All fields but Provider are required.
type Config struct {
	Provider trace.TracerProvider
	Node     abi.Address
	Now      func() time.Time
	// Share tells the other members the parent span of a task. It must not block.
	Share func(id abi.TaskID, parent trace.SpanContext)
}

// Tracer records spans. A nil Tracer records nothing. It is safe for concurrent use.
type Tracer struct {
	cfg    Config
	tracer trace.Tracer
	node   attribute.KeyValue

	mu      sync.Mutex
	parents map[abi.TaskID]trace.SpanContext
	// order has the keys of parents, oldest first.
	order []abi.TaskID
	// calls counts the sampled calls in the Unix second named by second.
	second, calls int64
}

// New returns a Tracer, or nil if there is no provider.
func New(cfg Config) *Tracer {
	if cfg.Provider == nil {
		return nil
	}
	return &Tracer{
		cfg: cfg, tracer: cfg.Provider.Tracer(tracerName),
		node:    attribute.String("cerberus.node", cfg.Node.String()),
		parents: make(map[abi.TaskID]trace.SpanContext),
	}
}

// Submitted makes the span of ctx, if it is sampled, the parent of all nodes' work on a task.
func (t *Tracer) Submitted(ctx context.Context, id abi.TaskID) {
	span := trace.SpanFromContext(ctx)
	if t == nil || !span.SpanContext().IsSampled() {
		return
	}
	span.SetAttributes(taskAttribute(id))
	t.Remember(id, span.SpanContext())
	t.cfg.Share(id, span.SpanContext())
}

// Remember sets the parent span of a task, and forgets the oldest task if there are too many.
func (t *Tracer) Remember(id abi.TaskID, parent trace.SpanContext) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, known := t.parents[id]; !known {
		t.order = append(t.order, id)
	}
	t.parents[id] = parent
	if len(t.order) > tasksMax {
		delete(t.parents, t.order[0])
		t.order = t.order[1:]
	}
}

// Work records work on a task that began at start and ends now. failure is a fixed word for the
// cause of a failure, or empty. The parent is looked up only now, which gives it time to arrive.
func (t *Tracer) Work(
	ctx context.Context, id abi.TaskID, name string, start time.Time, failure string,
) {
	if t == nil {
		return
	}
	t.mu.Lock()
	parent, known := t.parents[id]
	t.mu.Unlock()
	if !known {
		return
	}
	_, span := t.tracer.Start(trace.ContextWithRemoteSpanContext(ctx, parent), name,
		trace.WithSpanKind(trace.SpanKindConsumer), trace.WithTimestamp(start),
		trace.WithAttributes(t.node, taskAttribute(id)))
	t.end(span, failure)
}

func (t *Tracer) end(span trace.Span, failure string) {
	if failure != "" {
		span.SetAttributes(attribute.String("error.type", failure))
		span.SetStatus(codes.Error, failure)
	}
	span.End(trace.WithTimestamp(t.cfg.Now()))
}

func taskAttribute(id abi.TaskID) attribute.KeyValue {
	return attribute.String("cerberus.task", id.String())
}
