package client

// Rest releases the in-memory caches of key sets and Plan constants. It is for long-running
// programs that rarely ask. The next question reloads the key sets from the store and recomputes
// the constants; questions in flight are unaffected.
func (b *Brain) Rest() {
	b.mu.Lock()
	for _, d := range b.plans {
		d.compiled, d.fits = nil, false
	}
	b.mu.Unlock()

	if b.language != nil {
		b.language.Rest()
	}
	b.again.rest()
	b.client.keyring.Trim()
}
