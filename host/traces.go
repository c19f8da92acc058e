package host

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/tracing"
)

// traceFlushTimeout bounds how long a slow collector delays [Node.Close].
const traceFlushTimeout = 2 * time.Second

// newTracer returns the node's tracer, or nil if tracing is off.
func (n *Node) newTracer() *tracing.Tracer {
	self := n.book.Self()
	return tracing.New(tracing.Config{
		Provider: n.opts.TracerProvider, Node: self, Now: n.opts.Now,
		Share: func(id abi.TaskID, parent trace.SpanContext) {
			for _, m := range n.book.Raft.Members().List() {
				if m.Address != self {
					n.net.peers.TraceTask(n.book.Last, m.Member, id, parent)
				}
			}
		},
	})
}

// flushTraces exports the remaining spans, if the provider buffers them as the SDK's does.
func (n *Node) flushTraces() {
	provider, ok := n.opts.TracerProvider.(interface{ ForceFlush(context.Context) error })
	if !ok {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), traceFlushTimeout)
	defer cancel()
	if err := provider.ForceFlush(ctx); err != nil {
		n.opts.Log.WarnContext(ctx, "exporting the last spans failed", "error", err)
	}
}
