package score

import (
	"context"
	"errors"
	"math"
	"net/http"
	"strconv"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// withDeadline puts the caller's deadline into the context of its request. Connect does that only
// in its handler, so earlier waits would neither end on time nor count against the deadline.
func withDeadline(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		timeout, ok := timeoutOf(r.Header)
		if !ok {
			next.ServeHTTP(w, r)
			return
		}

		ctx, cancel := context.WithTimeout(r.Context(), timeout)
		defer cancel()

		// Without a body, net/http is already reading ahead, and a timeout would end the connection.
		if deadline, _ := ctx.Deadline(); timeout < ioTimeout && r.ContentLength != 0 {
			_ = http.NewResponseController(w).SetReadDeadline(deadline)
		}
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// timeoutOf returns the timeout that a request states, if that is valid. Connect refuses the rest.
func timeoutOf(h http.Header) (time.Duration, bool) {
	digits, unit := h.Get("Connect-Timeout-Ms"), time.Millisecond
	if text := h.Get("Grpc-Timeout"); text != "" {
		last := len(text) - 1
		digits = text[:last]
		unit = map[byte]time.Duration{
			'H': time.Hour, 'M': time.Minute, 'S': time.Second,
			'm': time.Millisecond, 'u': time.Microsecond, 'n': time.Nanosecond,
		}[text[last]]
	}

	count, err := strconv.ParseUint(digits, 10, 63)
	if err != nil || unit == 0 || count > uint64(math.MaxInt64/unit) {
		return 0, false
	}
	return time.Duration(count) * unit, true
}

// errWaited returns the error of a call whose context has ended while it waited for something.
func errWaited(ctx context.Context, awaited string) error {
	if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return errorf(connect.CodeCanceled, "%w", ctx.Err())
	}
	return withCode(gateway.CodeTimeout, errorf(connect.CodeDeadlineExceeded, "the call's deadline "+
		"has passed while it waited for %s, and nothing was paid; retry, or allow more time", awaited))
}
