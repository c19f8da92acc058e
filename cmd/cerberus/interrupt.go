package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// secondInterrupt returns a context that ends at the second interrupt. The first one, which ends
// ctx, only calls notify.
func secondInterrupt(ctx context.Context, notify func()) (context.Context, context.CancelFunc) {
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

// withHangup returns a context that also ends when the terminal is closed, unless nohup is in
// effect.
func withHangup(ctx context.Context) (context.Context, context.CancelFunc) {
	if signal.Ignored(syscall.SIGHUP) {
		return context.WithCancel(ctx)
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}
