package client

import (
	"context"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/client/internal/base"
)

// manualDeadline is a context whose deadline passes when a test says so.
type manualDeadline struct {
	context.Context

	done chan struct{}
}

func (d manualDeadline) Done() <-chan struct{} { return d.done }

func (d manualDeadline) Err() error {
	select {
	case <-d.done:
		return context.DeadlineExceeded
	default:
		return nil
	}
}

// deadlineAfterWaits returns a context that expires when c has reported n times that it waits for
// the node, however long that takes.
func deadlineAfterWaits(t *testing.T, c *Client, n int) context.Context {
	t.Helper()
	d := manualDeadline{context.WithoutCancel(t.Context()), make(chan struct{})}
	expire := sync.OnceFunc(func() { close(d.done) })
	c.conn.OnEvent = func(e base.Event) {
		if n -= count(e.Phase == "wait for the node"); n <= 0 {
			expire()
		}
	}
	return d
}
