package importer

import "slices"

// lowerNetwork finds a recipe for a model without trees.
func (s *search) lowerNetwork(mapper *mapper, v *view, t *table) (*draft, error) {
	values := func(tensor string) grid { return gridOf(v.values[tensor]) }
	var err error
	s.network, err = mapper.layersOf(v.found, values)
	if err != nil {
		return nil, err
	}
	if e := v.ending; e.mix != nil {
		s.network.mix(e)
	}
	if s.hides(t.client) {
		return s.draft(t, s.hideWeights(t), choice{})
	}
	s.network.squares(t.client)
	s.x = t.client.vectors(t.rows)
	s.network.x = s.x
	s.options.Progress("looking for polynomials")
	c, err := s.curves()
	if err != nil {
		return nil, err
	}
	d, err := s.fitted(t, c)
	if s.good == nil || err == nil && d.report.Costs.Params == s.sets(s.levels(c.degrees))[0] {
		return d, err
	}
	// The precision asks for a larger parameter set than the levels do: fewer levels may not.
	if less, failed := s.fitted(t, *s.good); failed == nil &&
		(err != nil || less.report.Costs.KeyBytes < d.report.Costs.KeyBytes) {
		return less, nil //nolint:nilerr // fewer levels work
	}
	return d, err
}

// fitted makes the draft of a choice.
func (s *search) fitted(t *table, c choice) (*draft, error) {
	f, err := s.network.fit(slices.Concat(s.parts.fit, s.parts.choose), c)
	if err != nil {
		return nil, err
	}
	return s.draft(t, f, c)
}

// mix makes one score of several.
func (n *network) mix(e ending) {
	l := &n.layers[len(n.layers)-1]
	l.arguments[0] = l.arguments[0].mixed(e)
	all := l.values[0]
	l.values[0] = newGrid(all.rows, 1)
	for i := range all.rows {
		l.values[0].v[i] = e.plus
		for c, by := range e.mix {
			l.values[0].v[i] += by * all.row(i)[c]
		}
	}
}
