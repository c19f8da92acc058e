package logbook

import (
	"io"
	"sync"
)

// Shared lets several goroutines read from r, each all that it asks for.
func Shared(r io.Reader) io.Reader { return &shared{from: r} }

type shared struct {
	mu   sync.Mutex
	from io.Reader
}

// Read implements io.Reader.
func (s *shared) Read(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return io.ReadFull(s.from, b)
}
