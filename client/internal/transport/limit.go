package transport

import (
	"context"
	"errors"
	"net/http"

	"connectrpc.com/connect"
)

type responseLimitKey struct{}

// WithResponseLimit returns a context in which a response of more than some bytes is an error.
func WithResponseLimit(ctx context.Context, bytes int64) context.Context {
	return context.WithValue(ctx, responseLimitKey{}, bytes)
}

var errCompressed = errors.New("the response is compressed, although the request forbade that")

// A limiter is the transport that implements [WithResponseLimit].
type limiter struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper. It refuses compression, which would evade the limit.
func (l limiter) RoundTrip(r *http.Request) (*http.Response, error) {
	limit, limited := r.Context().Value(responseLimitKey{}).(int64)
	if !limited {
		return l.next.RoundTrip(r)
	}

	r = r.Clone(r.Context())
	r.Header.Set("Accept-Encoding", "identity")
	resp, err := l.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}

	if encoding := resp.Header.Get("Content-Encoding"); encoding != "" && encoding != "identity" {
		_ = resp.Body.Close()
		// An error without a code would count as a broken connection, and be retried.
		return nil, connect.NewError(connect.CodeResourceExhausted, errCompressed)
	}
	resp.Body = http.MaxBytesReader(nil, resp.Body, limit)
	return resp, nil
}
