package client

import (
	"context"
	"fmt"
)

// turn is a mutex for what takes seconds to make: a request that waits for another one's keys or
// Plan still ends with its context.
type turn chan struct{}

func newTurn() turn { return make(turn, 1) }

// Lock implements sync.Locker.
func (t turn) Lock() { t <- struct{}{} }

// Unlock implements sync.Locker.
func (t turn) Unlock() { <-t }

// lock is Lock for as long as ctx lasts.
func (t turn) lock(ctx context.Context) error {
	select {
	case t <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for another request: %w", ctx.Err())
	}
}
