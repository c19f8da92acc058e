package miner

import (
	"maps"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// A seat is the right to make one opening, for one proof or a batch.
type seat int

const (
	noSeat seat = iota
	regularSeat
	// spareSeat exists only beside a batch with several proofs of one client. Another client would
	// otherwise wait for all of them, and stopping the batch would waste its work.
	spareSeat
)

// seats knows which proofs are being made. It is safe for concurrent use.
type seats struct {
	// most is the number of regular seats.
	most int
	// bell rings when a proof has ended.
	bell logbook.Bell

	mu sync.Mutex
	// openings counts the seats in use, and backlogs those with several proofs of one client.
	openings, backlogs int
	// busy holds the proofs by their fences.
	busy map[state.Index]*sharer
	// served is [turns.served].
	served map[abi.Address]state.Index
}

func newSeats(most int) seats {
	return seats{
		most: most, bell: logbook.NewBell(),
		busy: make(map[state.Index]*sharer), served: make(map[abi.Address]state.Index),
	}
}

// underWay returns the proofs that are being made, by their fences.
func (s *seats) underWay() map[state.Index]*sharer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.busy)
}

// free returns the seat that another opening would get.
func (s *seats) free() seat {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch {
	case s.openings < s.most:
		return regularSeat
	case s.openings == s.most && s.backlogs > 0:
		return spareSeat
	default:
		return noSeat
	}
}

// begin takes a seat for proofs that share an opening, and returns the function that gives it back.
// Each proof stays under way until [seats.end].
func (s *seats) begin(together []*sharer) (rise func()) {
	s.mu.Lock()
	defer s.mu.Unlock()

	backlog := 0
	clients := make(map[abi.Address]bool)
	for _, x := range together {
		if clients[x.Client] {
			backlog = 1
		}
		clients[x.Client] = true
		s.busy[x.Attestation.Lease.Fence] = x
	}

	s.openings++
	s.backlogs += backlog

	return func() {
		defer s.bell.Ring()
		s.mu.Lock()
		defer s.mu.Unlock()

		s.openings--
		s.backlogs -= backlog
	}
}

// end notes that a proof is not being made any more. next is the index of the log's next entry.
func (s *seats) end(t *state.Task, next state.Index) {
	defer s.bell.Ring()
	s.mu.Lock()
	defer s.mu.Unlock()

	delete(s.busy, t.Attestation.Lease.Fence)
	if !t.ProofLater {
		s.served[t.Client] = next
	}
}

// turns returns the standing of the clients that are owed proofs, and forgets the other clients.
func (s *seats) turns(owed []state.Task, underWay map[state.Index]*sharer) turns {
	s.mu.Lock()
	defer s.mu.Unlock()

	waits := awaited(owed)
	maps.DeleteFunc(s.served, func(client abi.Address, _ state.Index) bool {
		return waits[client] == 0
	})

	x := turns{served: maps.Clone(s.served), underWay: make(map[abi.Address]int)}
	for _, proof := range underWay {
		if !proof.ProofLater {
			x.underWay[proof.Client]++
		}
	}
	return x
}
