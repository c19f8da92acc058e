package connection

import (
	"context"

	"github.com/cerberus-host/cerberus/client/internal/base"
)

// Progress returns a callback that reports the progress of a transfer.
func (c *Conn) Progress(ctx context.Context, phase string) func(done, total int64) {
	return func(done, total int64) { c.Emit(ctx, base.Event{Phase: phase, Done: done, Total: total}) }
}

// Counting returns a function that reports the progress of a phase.
func (c *Conn) Counting(ctx context.Context, phase string) func(done, total int) {
	return func(done, total int) {
		c.Emit(ctx, base.Event{Phase: phase, Done: int64(done), Total: int64(total)})
	}
}
