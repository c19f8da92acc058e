package client

import (
	"context"
	"fmt"
)

// ctxMutex is a mutex whose wait can be cancelled: a request that waits seconds for another one's
// keys or Plan still ends with its context.
type ctxMutex chan struct{}

func newCtxMutex() ctxMutex { return make(ctxMutex, 1) }

// Lock implements sync.Locker.
func (m ctxMutex) Lock() { m <- struct{}{} }

// Unlock implements sync.Locker.
func (m ctxMutex) Unlock() { <-m }

// tryLock locks m if it is free, and reports whether it did.
func (m ctxMutex) tryLock() bool {
	select {
	case m <- struct{}{}:
		return true
	default:
		return false
	}
}

// lock is Lock for as long as ctx lasts.
func (m ctxMutex) lock(ctx context.Context) error {
	select {
	case m <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for another request: %w", ctx.Err())
	}
}
