package raftstore

import (
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	// stallMax is how long a write to the disk may take before the node lets others lead.
	stallMax = 2 * time.Second
	// stallFatal is how long it may take before the node gives up.
	stallFatal = 30 * time.Second
)

// errStalled is why a node with a hanging disk does not speak as the leader.
var errStalled = errors.New("a disk write is stalled")

// stall watches the one write to the disk that is under way. The raft library does not: its
// heartbeats touch no disk, so that a leader whose disk hangs would lead for ever, and nothing
// would be acknowledged (raft issue 503). All methods are safe for concurrent use.
type stall struct {
	// now dates a stall for operators; nil for the zero time.
	now func() time.Time
	// fatal is told of a write that hangs for longer than last.
	fatal func(error)
	// max and last are stallMax and stallFatal; a test shows what happens without them.
	max, last time.Duration

	mu sync.Mutex
	// writes counts the writes so far; a timer that comes late finds that its own is over.
	writes uint64
	// since is when the write under way began, zero if there is none.
	since time.Time
	// hangs is closed when a write begins to hang, and replaced when it has returned.
	hangs   chan struct{}
	hanging bool
}

func newStall(fatal func(error)) *stall {
	return &stall{fatal: fatal, max: stallMax, last: stallFatal, hangs: make(chan struct{})}
}

// watch runs a write. There is one at a time.
func (s *stall) watch(write func() error) error {
	s.mu.Lock()
	s.writes++
	if s.now != nil {
		s.since = s.now()
	}
	number := s.writes
	s.mu.Unlock()
	late := time.AfterFunc(s.max, func() { s.late(number) })
	end := time.AfterFunc(s.last, func() {
		if s.under(number) {
			s.fatal(fmt.Errorf("%w for more than %s", errStalled, s.last))
		}
	})
	defer func() {
		late.Stop()
		end.Stop()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.writes++
		if s.hanging {
			s.hanging, s.hangs = false, make(chan struct{})
		}
	}()
	return write()
}

// under reports whether a write is still under way.
func (s *stall) under(number uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writes == number
}

// late says that a write hangs, unless it has returned.
func (s *stall) late(number uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writes == number {
		s.hanging = true
		close(s.hangs)
	}
}

// current reports whether a write hangs, and since when.
func (s *stall) current() (since time.Time, hangs bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.hanging {
		return time.Time{}, false
	}
	return s.since, true
}

// begun returns a channel that is closed while a write hangs.
func (s *stall) begun() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hangs
}

// Stalled reports whether a disk write has been in progress for more than two seconds, and since
// when according to Config.Now. A stalled node does not lead, vote or acknowledge entries, and
// fails after 30 seconds. A liveness probe should fail while it is stalled.
func (n *Node) Stalled() (since time.Time, stalled bool) { return n.log.stall.current() }
