package language

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/internal/clock"
)

// farewellTimeout is how long after a read deadline the error can still be sent.
const farewellTimeout = 5 * time.Second

// Stream is the body of a request and of its response. A write is sent at once. A write deadline
// that passes also cancels the request's context.
type Stream interface {
	io.ReadWriter
	SetReadDeadline(t time.Time) error
	SetWriteDeadline(t time.Time) error
}

// deadlines sets the deadlines of a stream. A stream without deadlines is a test's, so errors are
// ignored.
type deadlines struct {
	stream Stream
	// read is the current read deadline. Only the stream's goroutine uses it.
	read time.Time

	mu sync.Mutex
	// interrupted is set when the read deadline must stay in the past, and ended when the stream must
	// no longer be used.
	interrupted, ended bool
}

// extend moves the deadlines to about a timeout from now. Setting them wakes the goroutine of the
// connection, so it does nothing if they would move by less than a 64th.
func (d *deadlines) extend(timeout time.Duration) {
	read := clock.System().Add(timeout)
	if read.Sub(d.read).Abs() < timeout/64 {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.read = read; !d.interrupted {
		_ = d.stream.SetReadDeadline(read)
		_ = d.stream.SetWriteDeadline(read.Add(farewellTimeout))
	}
}

// watch makes reads fail once the context is done, and writes soon after. The returned function
// ends the use of the stream.
func (d *deadlines) watch(ctx context.Context) (end func()) {
	stop := context.AfterFunc(ctx, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.interrupted = true; !d.ended {
			_ = d.stream.SetReadDeadline(time.Unix(1, 0))
			_ = d.stream.SetWriteDeadline(clock.System().Add(farewellTimeout))
		}
	})
	return func() {
		stop()
		d.mu.Lock()
		defer d.mu.Unlock()
		d.ended = true
		_ = d.stream.SetWriteDeadline(clock.System().Add(farewellTimeout))
	}
}
