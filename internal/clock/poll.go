package clock

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// pollInterval is the time between two polls, and pollIntervalMin that while cluster time is
	// unconfirmed or differs from the wall clock.
	pollInterval    = 10 * time.Second
	pollIntervalMin = time.Second
	// pollTimeout bounds the wait for a voter.
	pollTimeout = 2 * time.Second
	// pollAgeMax is the age at which readings are discarded, because the process was paused.
	pollAgeMax = Tolerance / 3
)

// Voters gives access to the clocks of the other voters.
type Voters interface {
	// List returns the voters other than this node.
	List() []abi.Address
	// Clock reads a voter's wall clock. It must not return that voter's cluster time, or one
	// wrong clock could be counted twice.
	Clock(ctx context.Context, voter abi.Address) (time.Time, error)
}

// Run polls the voters until ctx is done.
func (c *Clock) Run(ctx context.Context, voters Voters) {
	for waited := pollInterval; ; waited += pollIntervalMin {
		if s := c.Status(); waited >= pollInterval || !s.Confirmed || s.Offset != 0 {
			c.Poll(ctx, voters)
			waited = 0
		}
		if retry.Sleep(ctx, pollIntervalMin) != nil {
			return
		}
	}
}

// Poll reads the voters' clocks once. Cluster time steps to a time on which at least two clocks
// agree, the node's own among those counted, if fewer agree with the present cluster time.
func (c *Clock) Poll(ctx context.Context, voters Voters) {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	began, list := c.now(), voters.List()
	readings := make([]time.Time, len(list))
	var calls sync.WaitGroup
	for i, who := range list {
		calls.Go(func() {
			if t, err := voters.Clock(ctx, who); err == nil {
				readings[i] = t.Round(0)
			}
		})
	}
	calls.Wait()

	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()
	if c.local.Sub(began).Abs() > pollAgeMax {
		return
	}
	clocks := append(slices.DeleteFunc(slices.Clone(readings), time.Time.IsZero), c.wall())
	if best := largestGroup(clocks); len(best) >= 2 && len(best) > len(near(clocks, c.time)) {
		c.time = best[len(best)/2]
	}
	c.peers = make(map[abi.Address]time.Duration, len(list))
	for i, t := range readings {
		if t.IsZero() {
			continue
		}
		c.peers[list[i]] = t.Sub(c.time)
		if agree(t, c.time) {
			c.confirmed, c.supported = true, c.local
		}
	}
}

// largestGroup returns the most clocks that agree with one of them, in ascending order.
func largestGroup(clocks []time.Time) []time.Time {
	var best []time.Time
	for _, t := range clocks {
		if group := near(clocks, t); len(group) > len(best) {
			best = group
		}
	}
	slices.SortFunc(best, time.Time.Compare)
	return best
}

// near returns the clocks that agree with t.
func near(clocks []time.Time, t time.Time) []time.Time {
	return slices.DeleteFunc(slices.Clone(clocks), func(u time.Time) bool { return !agree(t, u) })
}
