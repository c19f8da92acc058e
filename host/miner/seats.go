package miner

import (
	"sync"

	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// seats knows which proofs are being made. It is safe for concurrent use.
type seats struct {
	// most is how many openings are made at once, each for one proof or several.
	most int
	// bell rings when a proof has ended.
	bell logbook.Bell

	mu       sync.Mutex
	openings int
	// busy holds the fences of the proofs.
	busy map[state.Index]bool
}

// underWay counts the proofs that are being made.
func (s *seats) underWay() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.busy)
}

// free reports whether there is a seat for another opening.
func (s *seats) free() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.openings < s.most
}

// makes reports whether the proof of a task is being made.
func (s *seats) makes(t *state.Task) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.busy[t.Attestation.Lease.Fence]
}

// begin notes that proofs are being made with one opening.
func (s *seats) begin(together []state.Task) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.openings++
	for i := range together {
		s.busy[together[i].Attestation.Lease.Fence] = true
	}
}

// end notes that a proof is not being made any more.
func (s *seats) end(t *state.Task) {
	s.mu.Lock()
	delete(s.busy, t.Attestation.Lease.Fence)
	s.mu.Unlock()
	s.bell.Ring()
}

// rise gives the seat of an opening back.
func (s *seats) rise() {
	s.mu.Lock()
	s.openings--
	s.mu.Unlock()
	s.bell.Ring()
}
