package gateway

// Waiting returns the number of calls that wait for a batch.
func (g *Gateway) Waiting() (n int) {
	g.queues.mu.Lock()
	defer g.queues.mu.Unlock()
	for _, q := range g.queues.byBrain {
		n += len(q.short.waiting) + len(q.large.waiting)
	}
	return n
}
