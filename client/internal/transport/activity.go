package transport

import (
	"context"
	"io"
	"net/http"
)

type monitorKey struct{}

// WithMonitor returns a context for a caller that supervises its own requests to one node. They are
// not retried, and active is called whenever a part of a request or a response has been
// transferred, with the number of bytes that were received.
func WithMonitor(ctx context.Context, active func(received int)) context.Context {
	return context.WithValue(ctx, monitorKey{}, active)
}

// MonitorOf returns the function that was passed to [WithMonitor], or nil.
func MonitorOf(ctx context.Context) func(received int) {
	active, _ := ctx.Value(monitorKey{}).(func(int))
	return active
}

func isMonitored(ctx context.Context) bool { return MonitorOf(ctx) != nil }

// A monitor is the transport that implements [WithMonitor].
type monitor struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (m monitor) RoundTrip(r *http.Request) (*http.Response, error) {
	active := MonitorOf(r.Context())
	if active == nil {
		return m.next.RoundTrip(r)
	}

	if r.Body != nil {
		r = r.WithContext(r.Context())
		r.Body = monitoredBody{r.Body, func(int) { active(0) }}
	}
	resp, err := m.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}

	active(0)
	resp.Body = monitoredBody{resp.Body, active}
	return resp, nil
}

type monitoredBody struct {
	io.ReadCloser

	active func(n int)
}

// Read implements io.Reader. It reads little at a time, so that a slow link does not seem silent.
func (b monitoredBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p[:min(len(p), 64<<10)])
	if n > 0 {
		b.active(n)
	}
	return n, err
}
