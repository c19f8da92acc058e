package cli

import (
	"context"
	"os/signal"
	"syscall"
	"time"
)

// parentInterval is the time between two checks of the parent process.
const parentInterval = 250 * time.Millisecond

// WithParent returns a context that ends with the parent process. The end of standard input is not
// enough: a process that the parent forked can keep that open.
//
// From then on a write to a closed pipe fails instead of killing the program, which can so clean up
// after its parent is gone.
func WithParent(ctx context.Context) (context.Context, context.CancelFunc) {
	signal.Ignore(syscall.SIGPIPE)
	ctx, cancel := context.WithCancel(ctx)
	ended := watchParent()
	go func() {
		if ended(ctx) {
			cancel()
		}
	}()
	return ctx, cancel
}
