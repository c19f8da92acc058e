package clock

import (
	"maps"
	"slices"
	"time"
)

// For returns the time by which to judge a signed request with the given expiry and a lifetime of
// at most life. That is cluster time, unless the request would be a witness for another time.
func (c *Clock) For(expiry time.Time, life time.Duration) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()
	if t, ok := c.attested(expiry, life); ok {
		return t
	}
	return c.time
}

// Witness counts the signer of an authentic request as a second clock. If cluster time is in
// doubt, and the request is valid by this node's wall clock or by a voter's, cluster time steps to
// that clock.
func (c *Clock) Witness(expiry time.Time, life time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()
	if t, ok := c.attested(expiry, life); ok {
		c.step(t)
		c.confirmed = true
	}
}

// attested returns the clock by which a request is valid. It reports false if there is none, or if
// cluster time is confirmed and a voter's clock or the node's own still agrees with it.
func (c *Clock) attested(expiry time.Time, life time.Duration) (time.Time, bool) {
	steady := agree(c.time, c.wall())
	if c.confirmed && (steady || c.hasSupport()) {
		return time.Time{}, false
	}
	clocks := []time.Time{c.wall()}
	if !steady {
		for _, offset := range slices.Sorted(maps.Values(c.peers)) {
			clocks = append(clocks, c.time.Add(offset))
		}
	}
	for _, t := range clocks {
		if left := expiry.Sub(t); left >= 0 && left <= life {
			return t, true
		}
	}
	return time.Time{}, false
}
