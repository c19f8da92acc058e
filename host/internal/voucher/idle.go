package voucher

import "time"

const (
	// ReclaimAfter is the idle time after which a seal's session ends if its payer needs the room.
	ReclaimAfter = 10 * time.Second
	// UploadTimeout replaces it between ordinary sessions until the first call has arrived, for which
	// the server allows a minute. On a slow link, a table's blocks would end each other's sessions.
	UploadTimeout = time.Minute + ReclaimAfter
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
	s.called = true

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

// reclaim makes room for a voucher. It ends those matching sessions of its payer that are for seals
// and idle, since their client has probably died, and reports whether there were any. b.mu must be
// held.
func (b *Book) reclaim(v *voucher, match func(*session) bool) (found bool) {
	now := b.cfg.Now()
	for _, s := range b.payers[v.Payer] {
		timeout := ReclaimAfter
		if !s.called && !s.lasting && !v.lasting {
			timeout = UploadTimeout
		}

		if s.sealed && !s.ended && s.idle(now) >= timeout && match(s) {
			b.end(s)
			found = true
		}
	}
	return found
}
