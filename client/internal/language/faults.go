package language

import (
	"time"

	"github.com/cerberus-host/cerberus/client/internal/base"
)

// The tests of package client run real nodes, and reach into a run with these functions.

// JumpClock makes the wall clock jump against the monotonic clock, as after a suspension.
func JumpClock(l *Run, by time.Duration) {
	skew := l.remote.skew
	l.remote.skew = func() time.Duration { return skew() + by }
}

// CachedSlots returns the number of slots that attention runs over, which shows in its time.
func CachedSlots(c *Chat) int { return c.state.Slots() }

// AssignToLiar reports the error of giving a matrix to a node that was dismissed meanwhile.
func AssignToLiar(l *Run) error {
	n := l.remote.owners[0]
	l.remote.dismiss(n, base.ErrVerification)
	return l.remote.assign(n, 0, 1)
}
