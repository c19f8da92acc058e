package importer

import "fmt"

// report returns the part of the report that describes the Brain. [draft.examine] adds the part
// about its answers.
func (s *search) report(t *table, f *fitted, bits int, costs Costs) *Report {
	return &Report{
		Name: s.options.Name, Columns: t.client.asked(), Kind: s.kind(t.client), Degrees: f.degrees,
		Bits: bits, Costs: costs, Ignored: t.ignored, Tried: s.tried, Regression: s.judge.labels == nil,
		Clamped: t.client.outside == OutsideClamp, Unread: t.unread[:min(len(t.unread), 5)],
		Notes: append(t.client.wordNotes(), t.notes()...), Coverage: t.coverage,
	}
}

// kind describes the model in a few words.
func (s *search) kind(c *client) string {
	if s.network == nil {
		return "trees"
	}
	if len(c.words) == c.asked() && len(s.network.layers) == 1 {
		return "counted words"
	}
	if len(c.words) > 0 {
		return s.layers() + ", with counted words"
	}
	return s.layers()
}

// layers summarises the network's hidden layers for the report.
func (s *search) layers() string {
	curves, products := 0, 0
	for _, l := range s.network.layers {
		curves += btoi(l.kind == stepCurve)
		products += btoi(l.kind == stepProduct)
	}
	switch {
	case curves+products == 0:
		return "linear"
	case products > 0:
		return fmt.Sprintf("%d layers with curves, %d with products", curves, products)
	case curves == 1:
		return "one layer with curves"
	}
	return fmt.Sprintf("%d layers with curves", curves)
}
