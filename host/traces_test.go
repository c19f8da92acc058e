package host_test

import (
	"slices"
	"testing"
	"time"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

// TestTraceFollowsTheTask submits to a node that does not mine. The third node exports no traces,
// like one of an older release.
func TestTraceFollowsTheTask(t *testing.T) {
	spans := []*tracetest.SpanRecorder{tracetest.NewSpanRecorder(), tracetest.NewSpanRecorder()}
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		if i != 1 {
			o.Config.Roles = []string{config.RoleVoter}
		}
		if i < len(spans) {
			o.TracerProvider = sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans[i]))
		}
	})
	n := c.Node(0)
	version := n.Install(1, hosttest.Square(t, "square"))
	var run sdktrace.ReadOnlySpan
	// The context may lose the race against a short task.
	c.Await("a span of the miner", func() bool {
		n.Admin.Ask(1, version, []float64{1, 2})
		for _, s := range spans[1].Ended() {
			if s.Name() == "run task" {
				run = s
			}
		}
		return run != nil
	})
	if !slices.ContainsFunc(spans[0].Ended(), func(s sdktrace.ReadOnlySpan) bool {
		return s.Name() == "cerberus.v1.TaskService/SubmitTask" &&
			s.SpanContext().SpanID() == run.Parent().SpanID() &&
			s.SpanContext().TraceID() == run.SpanContext().TraceID()
	}) {
		t.Errorf("the parent %v is not a submission", run.Parent())
	}
}
