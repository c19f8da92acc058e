package gateway

// Deserted reports whether the caller of a running short call has left.
func (g *Gateway) Deserted() bool {
	g.queues.mu.Lock()
	defer g.queues.mu.Unlock()
	for _, q := range g.queues.byBrain {
		if q.short.hangups.latest > 0 {
			return true
		}
	}
	return false
}

// Waiting returns the number of calls that wait for a batch.
func (g *Gateway) Waiting() (n int) {
	g.queues.mu.Lock()
	defer g.queues.mu.Unlock()
	for _, q := range g.queues.byBrain {
		n += len(q.short.waiting) + len(q.large.waiting)
	}
	return n
}
