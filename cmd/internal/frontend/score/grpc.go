package score

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client"
)

// This file shapes failures for gRPC's retry policies (gRFC A6). A client repeats a call only if
// its response is Trailers-Only, a single frame with the status. Connect always sends headers
// first, which commits the call.

const (
	statusHeader = "Grpc-Status"
	// pushbackHeader has the pause before a retry in milliseconds. A negative one forbids a retry.
	pushbackHeader = "Grpc-Retry-Pushback-Ms"
)

type paidKey struct{}

// notePayments keeps gRPC from repeating the call with the context ctx, if any of its rows has used
// units or quota. A retry would use them again.
func notePayments(ctx context.Context, answers []client.RowAnswer) {
	paid, ok := ctx.Value(paidKey{}).(*atomic.Bool)
	if !ok {
		return
	}

	for _, a := range answers {
		if !errors.Is(a.Err, client.ErrNotAsked) || units(a.Cost.Price) > 0 {
			paid.Store(true)
		}
	}
}

// trailersOnly makes each gRPC failure that precedes any payment a Trailers-Only response. It must
// be the outermost handler, because net/http sends that form only if nothing has been flushed.
func trailersOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		protocol, _, _ := strings.Cut(r.Header.Get("Content-Type"), "+")
		if protocol != "application/grpc" {
			next.ServeHTTP(w, r)
			return
		}

		var paid atomic.Bool
		held := &heldHeaders{ResponseWriter: w}
		next.ServeHTTP(held, r.WithContext(context.WithValue(r.Context(), paidKey{}, &paid)))
		if !held.sent {
			finishEmpty(w, paid.Load())
		}
	})
}

// finishEmpty ends a gRPC response without a message, whose headers have not been sent.
func finishEmpty(w http.ResponseWriter, paid bool) {
	h := w.Header()
	trailers := takeTrailers(h)
	for _, name := range []string{retryHeader, "Retry-After", idHeader} {
		if values := h[name]; values != nil {
			trailers[name] = values // Callers find them in the same place after every failure.
		}
	}

	prefix := ""
	if paid || mayStillPay(trailers.Get(statusHeader)) {
		_ = http.NewResponseController(w).Flush() // It fails only if the caller is gone.
		prefix = http.TrailerPrefix
		trailers.Set(pushbackHeader, "-1") // A proxy may merge the two frames.
	} else if seconds, err := strconv.Atoi(h.Get("Retry-After")); err == nil {
		trailers.Set(pushbackHeader, strconv.Itoa(1000*seconds))
	} else if h.Get(retryHeader) == retryNever {
		trailers.Set(pushbackHeader, "-1")
	}

	for name, values := range trailers {
		h[prefix+name] = values
	}
}

// takeTrailers removes the trailers from a header, in both of net/http's notations.
func takeTrailers(h http.Header) http.Header {
	trailers := make(http.Header)
	for name, values := range h {
		if trailer, ok := strings.CutPrefix(name, http.TrailerPrefix); ok {
			trailers[http.CanonicalHeaderKey(trailer)] = values
			delete(h, name)
		}
	}

	for name := range strings.SplitSeq(h.Get("Trailer"), ",") {
		if values := h.Values(name); values != nil {
			trailers[http.CanonicalHeaderKey(name)] = values
			h.Del(name)
		}
	}
	h.Del("Trailer")
	return trailers
}

// mayStillPay reports whether a call with a gRPC status can have left work behind, whose payments
// [notePayments] has not seen yet.
func mayStillPay(status string) bool {
	code, _ := strconv.ParseUint(status, 10, 8) // An invalid one is no failure.
	return connect.Code(code) == connect.CodeDeadlineExceeded ||
		connect.Code(code) == connect.CodeCanceled
}

// A heldHeaders sends no headers before the first byte of a message.
type heldHeaders struct {
	http.ResponseWriter

	sent bool
}

// WriteHeader implements [http.ResponseWriter]. A status other than 200 is not one of gRPC.
func (w *heldHeaders) WriteHeader(status int) {
	if status != http.StatusOK {
		w.sent = true
		w.ResponseWriter.WriteHeader(status)
	}
}

// Write implements [io.Writer].
func (w *heldHeaders) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}

	w.sent = true
	return w.ResponseWriter.Write(p)
}

// FlushError supports [http.ResponseController].
func (w *heldHeaders) FlushError() error {
	if !w.sent {
		return nil
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap supports [http.ResponseController].
func (w *heldHeaders) Unwrap() http.ResponseWriter { return w.ResponseWriter }
