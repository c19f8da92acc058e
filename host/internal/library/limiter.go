package library

import (
	"fmt"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// CallsPerMinuteMax is how many calls with questions one account may make in a minute. A search
	// with its rows takes two or three, and one on a second node.
	CallsPerMinuteMax = 120
	// AccountsMax bounds the accounts that ask in one minute.
	AccountsMax = 1 << 16
)

// limiter counts the calls of each account in this minute. It does not know what they were about.
type limiter struct {
	mu     sync.Mutex
	minute int64
	calls  map[abi.Address]int
}

func (l *limiter) take(who abi.Address, now time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if minute := now.Unix() / int64(time.Minute/time.Second); minute != l.minute || l.calls == nil {
		l.minute, l.calls = minute, map[abi.Address]int{}
	}
	if l.calls[who] == 0 && len(l.calls) >= AccountsMax {
		return fmt.Errorf("%w: %d accounts are already sending questions", ErrLimit, AccountsMax)
	}
	if l.calls[who] >= CallsPerMinuteMax {
		return fmt.Errorf("%w: more than %d calls", ErrLimit, CallsPerMinuteMax)
	}
	l.calls[who]++
	return nil
}

// Allow counts a call with questions, and returns [ErrLimit] if an account makes too many.
func (s *Shelf) Allow(who abi.Address) error { return s.limit.take(who, s.cfg.Now()) }
