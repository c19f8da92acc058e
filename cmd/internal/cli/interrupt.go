package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// SecondInterrupt returns a context that ends at the second interrupt. The first one, which ends
// ctx, only calls notify.
func SecondInterrupt(ctx context.Context, notify func()) (context.Context, context.CancelFunc) {
	work, stop := context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		select {
		case <-work.Done():
		case <-ctx.Done():
		}

		if work.Err() != nil { // ctx may have ended too, after the work
			return
		}

		again, release := signal.NotifyContext(work, os.Interrupt, syscall.SIGTERM)
		defer release()

		notify()
		<-again.Done()
		stop()
	}()
	return work, stop
}

// WithHangup returns a context that also ends when the terminal is closed, unless nohup is in
// effect.
func WithHangup(ctx context.Context) (context.Context, context.CancelFunc) {
	if signal.Ignored(syscall.SIGHUP) {
		return context.WithCancel(ctx)
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}
