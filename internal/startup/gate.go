package startup

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
)

// ErrFailed releases the calls that wait for a preparation that has failed.
var ErrFailed = errors.New("the node could not finish its start")

// A Gate is the state of one node's preparation. It is closed at first, then open, and at last
// complete or failed. It is safe for concurrent use.
type Gate struct {
	ownPass string
	// setups is nil unless the node starts without its setup.
	setups chan delivery

	// reserved is written before opened is closed, and failed before ended is.
	reserved      []string
	failed        bool
	opened, ended chan struct{}
	ending        sync.Once
}

// NewGate returns a closed gate. With lateSetup, the node expects [Gate.DeliverSetup].
func NewGate(lateSetup bool) *Gate {
	g := &Gate{ownPass: rand.Text(), opened: make(chan struct{}), ended: make(chan struct{})}
	if lateSetup {
		g.setups = make(chan delivery)
	}
	return g
}

type gateKey struct{}

// WithGate returns a context with which host.Open puts its node behind the gate.
func WithGate(ctx context.Context, g *Gate) context.Context {
	return context.WithValue(ctx, gateKey{}, g)
}

// GateOf returns the gate of [WithGate], or nil.
func GateOf(ctx context.Context) *Gate {
	g, _ := ctx.Value(gateKey{}).(*Gate)
	return g
}

// WithOwnPass returns a context whose calls the gate never holds.
func (g *Gate) WithOwnPass(ctx context.Context) context.Context {
	return context.WithValue(ctx, passKey{}, g.ownPass)
}

// IsOwnPass reports whether a value of [Header] comes from [Gate.WithOwnPass].
func (g *Gate) IsOwnPass(pass string) bool { return pass == g.ownPass }

// Open admits early calls, except for those about the reserved names. It is called once.
func (g *Gate) Open(reserved []string) {
	g.reserved = reserved
	close(g.opened)
}

// Reserves reports whether a name belongs to a Brain of the preparation. It must not be called
// before [Gate.WaitOpen] has succeeded.
func (g *Gate) Reserves(name string) bool { return slices.Contains(g.reserved, name) }

// End releases all calls: to be served if err is nil, and with [ErrFailed] otherwise. Only the
// first call has an effect, and a gate must be open before it ends without an error.
func (g *Gate) End(err error) {
	g.ending.Do(func() {
		g.failed = err != nil
		close(g.ended)
	})
}

// Complete reports whether the preparation has succeeded.
func (g *Gate) Complete() bool {
	select {
	case <-g.ended:
		return !g.failed
	default:
		return false
	}
}

// WaitOpen waits until the gate admits early calls.
func (g *Gate) WaitOpen(ctx context.Context) error { return g.wait(ctx, g.opened) }

// WaitComplete waits until the preparation has succeeded.
func (g *Gate) WaitComplete(ctx context.Context) error { return g.wait(ctx, nil) }

// wait waits for the end of the preparation, or until sooner is closed.
func (g *Gate) wait(ctx context.Context, sooner <-chan struct{}) error {
	select {
	case <-sooner:
		return nil
	case <-g.ended:
	case <-ctx.Done():
		return ctx.Err()
	}

	if g.failed {
		return ErrFailed
	}
	return nil
}
