package member

import (
	"context"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
)

// BuyerOf returns the buyer of an account before its call names a seal. That is the account itself
// if any seal of this member gives it a quota of its own, and otherwise the zero address.
func (m *Member) BuyerOf(account abi.Address) abi.Address {
	m.mu.Lock()
	defer m.mu.Unlock()

	for _, e := range m.entries {
		if e.terms != nil && (e.terms.quotas.Accounts[account] > 0 || account == e.record.Author) {
			return account
		}
	}
	return abi.Address{}
}

// buyer returns the account whose quota the call uses, which is the zero address for the pool.
func (a *admission) buyer() abi.Address { return a.charge.Account }

// A fairSemaphore shares a resource among buyers. Free units go to the waiting buyer that holds the
// fewest, and buyers that hold equally many take turns. The calls of one buyer keep their order.
//
// It decides by stated sizes and the order of events. It never measures how long a run takes,
// because that depends on the model.
type fairSemaphore struct {
	// size is the number of units, all of which a lone buyer may hold. The other buyers together can
	// then still take spare units, or one larger request, without waiting for that buyer.
	size, spare int64

	mu   sync.Mutex
	held int64
	// holders has the buyers that hold or await units. The one that has released last is last.
	holders []*holder
}

// A holder is a buyer in a [fairSemaphore].
type holder struct {
	buyer   abi.Address
	held    int64
	waiters []*waiter
}

// A waiter is a request for units. granted is closed when it has them.
type waiter struct {
	units   int64
	granted chan struct{}
}

func newFairSemaphore(size, spare int64) *fairSemaphore {
	return &fairSemaphore{size: size, spare: spare}
}

// acquire waits for a buyer's turn, and takes some units. A request for more than the size takes
// all. release must be called once.
func (s *fairSemaphore) acquire(
	ctx context.Context, buyer abi.Address, units int64,
) (release func(), err error) {
	w := &waiter{units: min(units, s.size), granted: make(chan struct{})}
	h := s.enqueue(buyer, w)

	select {
	case <-w.granted:
		return func() { s.leave(h, w) }, nil
	case <-ctx.Done():
		s.leave(h, w)
		return nil, ctx.Err()
	}
}

// contended reports whether a request is waiting.
func (s *fairSemaphore) contended() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.next() != nil
}

func (s *fairSemaphore) enqueue(buyer abi.Address, w *waiter) *holder {
	s.mu.Lock()
	defer s.mu.Unlock()

	i := slices.IndexFunc(s.holders, func(h *holder) bool { return h.buyer == buyer })
	if i < 0 {
		i = len(s.holders)
		s.holders = append(s.holders, &holder{buyer: buyer})
	}

	h := s.holders[i]
	h.waiters = append(h.waiters, w)
	s.grant()
	return h
}

// leave withdraws a request, or releases its units if it has been granted.
func (s *fairSemaphore) leave(h *holder, w *waiter) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if i := slices.Index(h.waiters, w); i >= 0 {
		h.waiters = slices.Delete(h.waiters, i, i+1)
	} else {
		h.held -= w.units
		s.held -= w.units
		s.remove(h)
		s.holders = append(s.holders, h)
	}

	if h.held == 0 && len(h.waiters) == 0 {
		s.remove(h)
	}
	s.grant()
}

func (s *fairSemaphore) remove(h *holder) {
	s.holders = slices.DeleteFunc(s.holders, func(other *holder) bool { return other == h })
}

// grant serves requests until the next one does not fit. It does not skip that one, because small
// requests could then starve a large one. s.mu must be held.
func (s *fairSemaphore) grant() {
	for h := s.next(); h != nil && s.fits(h); h = s.next() {
		w := h.waiters[0]
		h.waiters = slices.Delete(h.waiters, 0, 1)

		h.held += w.units
		s.held += w.units
		close(w.granted)
	}
}

// next returns the waiting buyer whose turn it is, or nil. s.mu must be held.
func (s *fairSemaphore) next() *holder {
	var next *holder
	for _, h := range s.holders {
		if len(h.waiters) > 0 && (next == nil || h.held < next.held) {
			next = h
		}
	}
	return next
}

// fits reports whether there is room for a buyer's first request. s.mu must be held.
func (s *fairSemaphore) fits(h *holder) bool {
	units := h.waiters[0].units
	if s.held+units <= s.size {
		return true
	}

	var most int64
	for _, other := range s.holders {
		most = max(most, other.held)
	}
	return s.spare > 0 && h.held < most && s.held-most+min(units, s.spare) <= s.spare
}
