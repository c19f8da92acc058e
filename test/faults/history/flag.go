package history

// Set changes a flag.
type Set struct {
	Flag string
	To   bool
}

func (s Set) object() string { return s.Flag }

func (s Set) apply(before state, _ Answer) (state, bool) {
	before.set = s.To
	return before, true
}

// Get reads a flag.
type Get struct{ Flag string }

func (g Get) object() string { return g.Flag }

func (g Get) apply(before state, a Answer) (state, bool) {
	return before, !a.known() || (a == Yes) == before.set
}
