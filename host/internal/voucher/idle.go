package voucher

import (
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// ReclaimAfter is the idle time after which a seal's session ends if its payer needs the room.
	ReclaimAfter = 10 * time.Second
	// IdleTimeout is the idle time after which a lasting session ends in any case.
	IdleTimeout = 30 * time.Second
)

// Hold keeps the session with a token, if there is one, from being idle until release is called.
func (b *Book) Hold(token []byte) (release func()) {
	b.mu.Lock()
	defer b.mu.Unlock()

	s := b.match(token)
	if s == nil {
		return func() {}
	}
	s.calls++

	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()

		s.calls--
		s.active = b.cfg.Now()
	}
}

// idle returns the time for which the session has had no call in progress and no voucher.
func (s *session) idle(now time.Time) time.Duration {
	if s.calls > 0 {
		return 0
	}
	return now.Sub(s.active)
}

// reclaim ends those matching sessions of a payer that are for seals and have been idle for
// [ReclaimAfter], since their client has probably died. It reports whether there were any. b.mu
// must be held.
func (b *Book) reclaim(payer abi.Address, match func(*session) bool) (found bool) {
	now := b.cfg.Now()
	for _, s := range b.payers[payer] {
		if s.sealed && !s.ended && s.idle(now) >= ReclaimAfter && match(s) {
			b.end(s)
			found = true
		}
	}
	return found
}
