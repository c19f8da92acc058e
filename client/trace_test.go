package client_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

// headerCounter counts the requests that carry a trace header.
type headerCounter struct{ atomic.Int64 }

func (c *headerCounter) RoundTrip(r *http.Request) (*http.Response, error) {
	if _, ok := r.Header["Traceparent"]; ok {
		c.Add(1)
	}
	return http.DefaultTransport.RoundTrip(r)
}

func recordSpans() (*sdktrace.TracerProvider, *tracetest.SpanRecorder) {
	spans := tracetest.NewSpanRecorder()
	return sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans)), spans
}

func openTraced(t *testing.T, cfg client.Config) *client.Brain {
	cfg.AllowInsecureParams, cfg.AllowDevelopmentSetup = true, true
	c, err := client.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	b, err := c.Open(t.Context(), "square", client.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestTraceReachesTheProof(t *testing.T) {
	provider, spans := recordSpans()
	setup := hosttest.Setup(t)
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Setup, o.TracerProvider = setup, provider
	})
	node.Install(1, guest(t, hosttest.SquareManifest("square"), honest()))
	b := openTraced(t, client.Config{Node: node.URL, TracerProvider: provider})
	if _, err := b.Ask(t.Context(), []byte("marker")); err != nil {
		t.Fatal(err)
	}
	node.Close()
	byID := make(map[trace.SpanID]sdktrace.ReadOnlySpan)
	for _, s := range spans.Ended() {
		byID[s.SpanContext().SpanID()] = s
	}
	var paths []string
	for _, s := range byID {
		if text := fmt.Sprint(s.Attributes(), s.Events(), s.Status()); strings.Contains(text, "marker") {
			t.Errorf("%s has the request: %s", s.Name(), text)
		}
		path := ""
		for ; s != nil; s = byID[s.Parent().SpanID()] {
			path = " > " + strings.TrimPrefix(s.Name(), "cerberus.v1.TaskService/") + path
		}
		paths = append(paths, path)
	}
	for _, work := range []string{"run task", "prove task"} {
		if want := " > ask > SubmitTask > SubmitTask > " + work; !slices.Contains(paths, want) {
			t.Errorf("no %q in %q", want, paths)
		}
	}
}

// TestSpansHideARefusal compares the spans of an answered and a refused question, and checks that
// all their times are those of calls.
func TestSpansHideARefusal(t *testing.T) {
	node := startNode(t)
	node.Install(1, guest(t, hosttest.SquareManifest("square"), ifFive([]byte(opUnreachable))))
	shape := func(request string, want error) (list []string) {
		provider, spans := recordSpans()
		b := openTraced(t, client.Config{Node: node.URL, TracerProvider: provider})
		if _, err := b.Ask(t.Context(), []byte(request)); !errors.Is(err, want) {
			t.Fatalf("%s: %v", request, err)
		}
		var times, question []time.Time
		for _, s := range spans.Ended() {
			if !strings.HasSuffix(s.Name(), "/WatchTask") { // a task that is done is not watched
				list = append(list, fmt.Sprint(s.Name(), s.Attributes(), s.Events(), s.Status()))
			}
			if s.SpanKind() == trace.SpanKindClient {
				times = append(times, s.StartTime(), s.EndTime())
			} else {
				question = append(question, s.StartTime(), s.EndTime())
			}
		}
		slices.SortFunc(times, time.Time.Compare)
		if len(question) != 2 || !question[0].Equal(times[0]) ||
			!slices.ContainsFunc(times, question[1].Equal) {
			t.Errorf("%s: the question spans %v, its calls %v", request, question, times)
		}
		slices.Sort(list)
		return slices.Compact(list)
	}
	answered, refused := shape("four", nil), shape("fives", client.ErrRefused)
	if !slices.Equal(answered, refused) {
		t.Errorf("answered: %q\nrefused: %q", answered, refused)
	}
}

func TestNoTraceHeaderWithoutAProvider(t *testing.T) {
	node := square(t)
	provider, _ := recordSpans()
	ctx, span := provider.Tracer("application").Start(t.Context(), "request")
	defer span.End()
	for _, given := range []trace.TracerProvider{nil, provider} {
		var headers headerCounter
		b := openTraced(t, client.Config{Node: node.URL, Transport: &headers, TracerProvider: given})
		if _, err := b.Ask(ctx, []byte("text")); err != nil {
			t.Fatal(err)
		}
		if n := headers.Load(); (n > 0) != (given != nil) {
			t.Errorf("%d trace headers with the provider %T", n, given)
		}
	}
}
