package serve

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// logPatience is how long a server waits for its log to take a line.
const logPatience = time.Second

// An impatientHandler keeps a server running while nobody reads its log. Every call adds a line, so
// a pipe that its reader has abandoned is soon full.
//
// It waits for each line for a while. After that, it drops further lines until the log moves again,
// and then logs their number.
type impatientHandler struct {
	slog.Handler

	stall *stall
}

// A stall is shared by all handlers of a log.
type stall struct {
	// expired returns a channel that receives when a line has taken too long.
	expired func() <-chan time.Time

	mu sync.Mutex
	// overdue counts the lines that have taken too long, and are still being written.
	overdue int
	dropped int
}

func newImpatientHandler(next slog.Handler) impatientHandler {
	expired := func() <-chan time.Time { return time.After(logPatience) }
	return impatientHandler{next, &stall{expired: expired}}
}

// Handle implements [slog.Handler].
func (h impatientHandler) Handle(ctx context.Context, record slog.Record) error {
	if h.stall.drops() {
		return nil
	}

	record = record.Clone()
	written := make(chan error, 1)
	go func() { written <- h.Handler.Handle(ctx, record) }()

	select {
	case err := <-written:
		return err
	case <-h.stall.expired():
	}

	h.stall.begin()
	go func() {
		<-written
		if dropped := h.stall.end(); dropped > 0 {
			slog.New(h).WarnContext(ctx, "lines were dropped while nobody read the log", "lines", dropped)
		}
	}()
	return nil
}

// WithAttrs implements [slog.Handler].
func (h impatientHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return impatientHandler{h.Handler.WithAttrs(attrs), h.stall}
}

// WithGroup implements [slog.Handler].
func (h impatientHandler) WithGroup(name string) slog.Handler {
	return impatientHandler{h.Handler.WithGroup(name), h.stall}
}

// drops reports whether a new line must be dropped, and counts it.
func (s *stall) drops() bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.overdue > 0 {
		s.dropped++
	}
	return s.overdue > 0
}

// begin notes that a line is overdue.
func (s *stall) begin() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.overdue++
}

// end notes that an overdue line has been written. After the last, it returns the dropped lines.
func (s *stall) end() (dropped int) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.overdue--
	if s.overdue == 0 {
		dropped, s.dropped = s.dropped, 0
	}
	return dropped
}
