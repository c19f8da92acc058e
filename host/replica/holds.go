package replica

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
)

// holds collects what the log is to be told about this node's copies. What a crash loses of it
// the next repair finds again. It is safe for concurrent use.
type holds struct {
	mu      sync.Mutex
	pending map[abi.Digest]bool
	wake    chan struct{}
}

func newHolds() *holds {
	return &holds{pending: make(map[abi.Digest]bool), wake: make(chan struct{}, 1)}
}

// add notes that this node holds a blob from now on, or no longer. It returns false if the same
// change is already pending.
func (h *holds) add(d abi.Digest, held bool) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	before, pending := h.pending[d]
	h.pending[d] = held
	h.again()
	return !pending || before != held
}

// regain reverses a pending loss of a blob, which would otherwise undo a later record of it.
func (h *holds) regain(d abi.Digest) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, pending := h.pending[d]; pending {
		h.pending[d] = true
	}
}

// again wakes whoever tells the log.
func (h *holds) again() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// next returns at most [HoldMax] blobs with the same news, sorted; none when there is none.
func (h *holds) next() (digests []abi.Digest, held bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for d, v := range h.pending {
		if len(digests) == 0 {
			held = v
		}
		if v == held && len(digests) < HoldMax {
			digests = append(digests, d)
		}
	}
	slices.SortFunc(digests, compareDigests)
	return digests, held
}

func compareDigests(a, b abi.Digest) int { return slices.Compare(a[:], b[:]) }

// told forgets news that the log has, unless they changed meanwhile.
func (h *holds) told(digests []abi.Digest, held bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.pending, func(d abi.Digest, v bool) bool {
		return contains(digests, d) && v == held
	})
}

// tell gives the log all news that are there.
func (s *Store) tell(ctx context.Context) error {
	for {
		digests, held := s.holds.next()
		if len(digests) == 0 {
			return nil
		}
		if err := s.hold(ctx, digests, held); err != nil {
			return err
		}
		s.holds.told(digests, held)
	}
}

// hold records copies. One that the log refuses must not keep back the others: the list is
// halved until it is found.
func (s *Store) hold(ctx context.Context, digests []abi.Digest, held bool) error {
	err := s.cfg.Directory.Hold(ctx, digests, held)
	if !errors.Is(err, ErrRefused) {
		return err
	}
	if half := len(digests) / 2; half > 0 {
		return errors.Join(s.hold(ctx, digests[:half], held), s.hold(ctx, digests[half:], held))
	}
	s.cfg.Log.WarnContext(ctx, "the log rejected a copy", "blob", digests[0], "error", err)
	return nil
}
