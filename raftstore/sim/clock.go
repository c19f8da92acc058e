package sim

import (
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/raftstore"
)

// Misdate makes the machine's wall clock wrong by d, or right again if d is 0. Unlike
// [Machine.Jump] it leaves the monotonic clock alone, as setting the date does. [Config].Now must
// return monotonic readings.
func (m *Machine) Misdate(d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.misdated, m.jump = d, d
	m.note("date is off by " + d.String())
}

// ReadClock asks another node for its clock, through the network.
func (p *Process) ReadClock(ctx context.Context, of raftstore.Member) (time.Time, error) {
	m, err := p.machine.world.find(of.Endpoint)
	if err != nil {
		return time.Time{}, fmt.Errorf("%w: %w", raftstore.ErrUnavailable, err)
	}
	return call(ctx, p, of, raftstore.ErrUnavailable,
		func(context.Context, Leader) (time.Time, error) { return m.now(), nil })
}
