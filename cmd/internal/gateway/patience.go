package gateway

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/clock"
)

// BootstrapTimeout is the time that a frontend allows for one question to a Brain that bootstraps:
// an hour for the keys, and one for each of two members or for a node and the rerun.
const BootstrapTimeout = 3 * time.Hour

// waitPhase is the event that the client repeats while no node reports on a submitted task.
const waitPhase = "wait for the node"

// A watchdog cancels a call whose nodes stay silent. The client itself waits for a submitted task
// as long as its context lasts, because the cluster keeps the task.
type watchdog struct {
	patience time.Duration
	cancel   context.CancelFunc

	mu sync.Mutex
	// since is the time of the first waitPhase after another event, or zero.
	since time.Time
	err   error
}

// watch returns a context that ends as [Options.Patience] says. The caller must pass the call's
// error through finish.
func (g *Gateway) watch(ctx context.Context) (_ context.Context, finish func(error) error) {
	if g.options.Patience == 0 {
		return ctx, func(err error) error { return err }
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &watchdog{patience: g.options.Patience, cancel: cancel}
	return client.WithEvents(ctx, w.event), w.finish
}

func (w *watchdog) event(e client.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case e.Phase == "rerun": // local work says nothing about the node
	case e.Phase != waitPhase:
		w.since = time.Time{}
	case w.since.IsZero():
		w.since = clock.System()
	case clock.System().Sub(w.since) >= w.patience:
		w.err = fmt.Errorf("%w: the task was submitted and may be charged, but no node has answered "+
			"for %s: %s", client.ErrUnreachable, w.patience, e.Detail)
		w.cancel()
	}
}

func (w *watchdog) finish(err error) error {
	w.cancel()
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil && w.err != nil {
		return w.err
	}
	return err
}
