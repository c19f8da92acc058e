package client

// Rest gives back the memory that makes the next question faster: key sets, which the store has as
// well, and the constants of Plans. It is for programs that live long and ask seldom. The next
// question reads or makes them again; those under way keep theirs.
func (b *Brain) Rest() {
	b.mu.Lock()
	for _, d := range b.plans {
		d.compiled, d.fits = nil, false
	}
	if l := b.language; l != nil {
		l.hidden, l.weights = nil, nil
	}
	b.mu.Unlock()
	b.again.rest()
	b.client.keysMu.Lock()
	defer b.client.keysMu.Unlock()
	for name, k := range b.client.keys {
		b.client.keys[name] = &keys{secret: k.secret, mark: k.mark}
	}
}
