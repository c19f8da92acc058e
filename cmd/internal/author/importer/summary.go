package importer

import "fmt"

// describe returns the plain description of a network's scores. Its weights have so many bits.
func (s *search) describe(f *fitted, bits int) Scores {
	scores := f.decoding()
	scores.Kind, scores.WeightBits, scores.Degrees = s.kind(s.table.client), bits, f.degrees
	return scores
}

// decoding returns the part of [search.describe] that a client needs to recover the scores.
func (f *fitted) decoding() Scores {
	scores := Scores{Gain: f.gain}
	if f.over != nil {
		scores.Divisor = &Divisor{Gain: f.over.gain, Least: f.over.least, Offset: f.over.offset}
	}
	return scores
}

// kind describes the model in a few words.
func (s *search) kind(c *client) string {
	if s.network == nil {
		return KindTrees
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
