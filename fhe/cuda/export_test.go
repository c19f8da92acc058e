//go:build linux

package cuda

// Ended returns a channel that is closed when the program of the first device has ended.
func Ended(e *Engine) <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.seats[0].program.ended
}

// Requests returns the number of requests that the program of each device has received.
func Requests(e *Engine) (counts []uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, s := range e.seats {
		s.program.mu.Lock()
		counts = append(counts, s.program.last)
		s.program.mu.Unlock()
	}
	return counts
}
