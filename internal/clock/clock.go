package clock

import (
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// Tolerance is how far two clocks may differ and still agree.
	Tolerance = 30 * time.Second
	// supportLife is how long a voter's agreement with cluster time counts.
	supportLife = 3 * pollInterval
)

// System returns the time of the Go runtime. The deadline of a connection must follow from it,
// because the runtime compares deadlines with this clock and not with one that a caller provides.
func System() time.Time {
	return time.Now() //nolint:forbidigo // no other clock is valid for deadlines
}

// Clock keeps the cluster time of one node. It is safe for concurrent use.
type Clock struct {
	now, logTime func() time.Time

	mu sync.Mutex
	// local is the latest reading of the node's clock, and time was cluster time at that moment.
	local, time time.Time
	// confirmed is set once a second clock has agreed with cluster time.
	confirmed bool
	// logged is the log time that an unconfirmed Clock saw last.
	logged time.Time
	// peers holds how far the voters' wall clocks were ahead of cluster time at the latest poll.
	peers map[abi.Address]time.Duration
	// supported is the local time at which a voter last agreed with cluster time.
	supported time.Time
}

// New returns a Clock that reads the wall clock and the monotonic clock from now. logTime returns
// log time, or the zero time while no command has been applied; it must not call the Clock.
func New(now, logTime func() time.Time) *Clock {
	local := now()
	return &Clock{now: now, logTime: logTime, local: local, time: local.Round(0)}
}

// Now returns cluster time.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()
	return c.time
}

// ForCertificates returns the time by which certificates are dated and checked: cluster time
// while another voter agrees with it, and the wall clock otherwise. A node that has slept needs
// connections before it can learn the time.
func (c *Clock) ForCertificates() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()
	if c.hasSupport() {
		return c.time
	}
	return c.wall()
}

// Status describes a [Clock] at one moment.
type Status struct {
	// Time is cluster time.
	Time time.Time
	// Offset is how far the node's wall clock is ahead of Time.
	Offset time.Duration
	// Confirmed reports whether a second clock has agreed with Time since the node started.
	Confirmed bool
	// Peers holds the Offset of each other voter that answered the latest poll.
	Peers map[abi.Address]time.Duration
}

// Status returns the current status. The caller must not change its map.
func (c *Clock) Status() Status {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()
	return Status{Time: c.time, Offset: c.wall().Sub(c.time), Confirmed: c.confirmed, Peers: c.peers}
}

// advance brings cluster time up to date. The lock is held.
func (c *Clock) advance() {
	local := c.now()
	c.time, c.local = c.time.Add(local.Sub(c.local)), local
	if !c.confirmed {
		c.followLog()
	}
	if agree(c.time, c.wall()) {
		c.time = c.wall()
	}
}

// followLog makes an unconfirmed cluster time continue from log time. With an empty log, the wall
// clock is the only source.
func (c *Clock) followLog() {
	logged := c.logTime()
	switch {
	case logged.IsZero():
		c.step(c.wall())
	case c.logged.IsZero(), logged.Before(c.logged), logged.After(c.time):
		c.step(logged)
	}
	c.logged = logged
}

// step sets cluster time, and keeps the offsets of the peers true.
func (c *Clock) step(to time.Time) {
	if len(c.peers) > 0 {
		peers := make(map[abi.Address]time.Duration, len(c.peers))
		for who, offset := range c.peers {
			peers[who] = c.time.Add(offset).Sub(to)
		}
		c.peers = peers
	}
	c.time = to
}

// wall returns the latest reading of the wall clock.
func (c *Clock) wall() time.Time { return c.local.Round(0) }

// hasSupport reports whether another voter has recently agreed with cluster time.
func (c *Clock) hasSupport() bool {
	return !c.supported.IsZero() && c.local.Sub(c.supported) < supportLife
}

func agree(a, b time.Time) bool { return a.Sub(b).Abs() <= Tolerance }
