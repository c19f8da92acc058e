package sim

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// callMax is how long a node works on a question.
const callMax = 5 * time.Second

// Leader is the interface that a leading node serves to its peers. [*raftstore.Node] implements it.
type Leader interface {
	ProposeHere(ctx context.Context, cmd *raftlogv1.Command) (state.Response, error)
	ReadIndexHere(ctx context.Context) (raftstore.LogIndex, error)
}

// Serve lets other processes ask a node as the leader.
func (p *Process) Serve(node Leader) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.node = node
}

// served returns what answers on a machine; nil if nothing does.
func (m *Machine) served() (*Process, Leader) {
	m.mu.Lock()
	p := m.process
	m.mu.Unlock()
	if p == nil {
		return nil, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p, p.node
}

// Peers returns the process's way to the other nodes. A member's endpoint begins with the
// name of its machine.
func (p *Process) Peers() raftstore.Peers { return &peers{p} }

type peers struct{ process *Process }

var _ raftstore.Peers = (*peers)(nil)

// find returns the machine of an endpoint.
func (w *World) find(endpoint string) (*Machine, error) {
	name, _, _ := strings.Cut(endpoint, ":")
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range w.machines {
		if m.name == name {
			return m, nil
		}
	}
	return nil, fmt.Errorf("%w: there is no machine %q", errRefused, endpoint)
}

// Dial implements raftstore.Peers.
func (p *peers) Dial(ctx context.Context, to raftstore.Member) (net.Conn, error) {
	m, err := p.process.machine.world.find(to.Endpoint)
	if err != nil {
		return nil, err
	}
	return p.process.Dial(ctx, m)
}

// Accept implements raftstore.Peers.
func (p *peers) Accept() (net.Conn, error) { return p.process.Accept() }

// Close implements raftstore.Peers.
func (p *peers) Close() error {
	p.process.close()
	return nil
}

// Propose implements raftstore.Peers.
func (p *peers) Propose(ctx context.Context, leader raftstore.Member, cmd *raftlogv1.Command,
) (state.Response, error) {
	return call(ctx, p.process, leader, raftstore.ErrMaybeApplied,
		func(ctx context.Context, l Leader) (state.Response, error) { return l.ProposeHere(ctx, cmd) })
}

// ReadIndex implements raftstore.Peers.
func (p *peers) ReadIndex(ctx context.Context, leader raftstore.Member,
) (raftstore.LogIndex, error) {
	return call(ctx, p.process, leader, raftstore.ErrUnavailable,
		func(ctx context.Context, l Leader) (raftstore.LogIndex, error) { return l.ReadIndexHere(ctx) })
}

// reply is what comes back from a call.
type reply[T any] struct {
	value T
	err   error
}

// call has another node answer. If the question or the answer gets lost, that is the error
// lost; it may then have been heard, once or twice.
func call[T any](ctx context.Context, p *Process, to raftstore.Member, lost error,
	ask func(context.Context, Leader) (T, error),
) (T, error) {
	var none T
	w := p.machine.world
	m, err := w.find(to.Endpoint)
	if err != nil {
		return none, fmt.Errorf("%w: %w", raftstore.ErrUnavailable, err)
	}
	if err := p.Pass(); err != nil {
		return none, fmt.Errorf("%w: %w", raftstore.ErrUnavailable, err)
	}
	replies := make(chan reply[T], 2)
	answer := func(r reply[T]) {
		f := w.draw()
		if f.dropped {
			r = reply[T]{err: lost}
		}
		w.carry(m, p.machine, f.takes, func() {
			select {
			case replies <- r:
			default: // the first answer counts
			}
		})
	}
	arrive := func() {
		at, node := m.served()
		if node == nil {
			answer(reply[T]{err: fmt.Errorf("%w: %w", raftstore.ErrUnavailable, errRefused)})
			return
		}
		// The leader does not hear that the caller has left, nor that it asked twice.
		patient, cancel := context.WithTimeout(context.WithoutCancel(ctx), callMax)
		defer cancel()
		value, err := ask(patient, node)
		switch {
		case at.Pass() == nil:
			answer(reply[T]{value, err})
		case m.on():
			answer(reply[T]{err: lost})
		}
	}
	f := w.draw()
	switch {
	case f.dropped:
		answer(reply[T]{err: lost})
	case f.duplicate:
		w.carry(p.machine, m, w.cfg.Rand.Between(lateMin, lateMax), arrive)
		fallthrough
	default:
		w.carry(p.machine, m, f.takes, arrive)
	}
	select {
	case r := <-replies:
		return r.value, errors.Join(r.err, p.Pass())
	case <-ctx.Done():
		return none, fmt.Errorf("%w: %w", lost, ctx.Err())
	case <-p.dead:
		return none, fmt.Errorf("%w: %w", lost, ErrKilled)
	}
}
