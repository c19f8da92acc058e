// Package ctxmutex provides a mutex for long critical sections, whose waiters can give up.
//
// It is built on a channel, so it also suits simulations in virtual time, which stands still while
// a goroutine waits for a [sync.Mutex].
package ctxmutex

import (
	"context"
	"fmt"
)

// A Mutex is a [sync.Locker]. It must be created with [New] or [NewCounting].
type Mutex chan struct{}

// New returns an unlocked Mutex.
func New() Mutex { return NewCounting(1) }

// NewCounting returns a Mutex that up to n callers can hold at once.
func NewCounting(n int) Mutex { return make(Mutex, n) }

// Lock waits until m is available, and locks it.
func (m Mutex) Lock() { m <- struct{}{} }

// LockContext is like [Mutex.Lock], but returns an error if ctx ends first.
func (m Mutex) LockContext(ctx context.Context) error {
	select {
	case m <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for another request: %w", ctx.Err())
	}
}

// TryLock locks m if it is available, and reports whether it did.
func (m Mutex) TryLock() bool {
	select {
	case m <- struct{}{}:
		return true
	default:
		return false
	}
}

// Unlock unlocks m. Any goroutine may call it.
func (m Mutex) Unlock() { <-m }
