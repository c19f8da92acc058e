package exchange

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
)

// A Session carries connections and recent failures from one short stream to the next. It is safe
// for concurrent use. A nil Session remembers nothing.
type Session struct {
	now      func() time.Time
	idle     members.Idle
	prepared atomic.Bool
	// failures has the time of the last failure by a member's address or a protocol's name.
	failures sync.Map
}

// NewSession returns a session, which the caller must close.
func NewSession(now func() time.Time) *Session { return &Session{now: now} }

// MarkPrepared notes that the cluster has been reached. From then on, streams wait for an absent
// member even before their first block.
func (s *Session) MarkPrepared() { s.prepared.Store(true) }

// Prepared reports whether MarkPrepared has been called.
func (s *Session) Prepared() bool { return s != nil && s.prepared.Load() }

// Avoids reports whether the protocol with a name, or the member with an address, failed recently.
func (s *Session) Avoids(name string) bool {
	if s == nil {
		return false
	}

	last, _ := s.failures.Load(name)
	at, failed := last.(time.Time)
	return failed && s.now().Sub(at) < retry.AvoidTime
}

func (s *Session) avoid(name string) {
	if s != nil {
		s.failures.Store(name, s.now())
	}
}

func (s *Session) newPool(dial members.Dialer) *members.Pool {
	if s == nil {
		return members.NewPool(dial, nil)
	}
	return members.NewPool(dial, &s.idle)
}

// Close closes the connections. All streams must have been closed.
func (s *Session) Close() { s.idle.Close() }
