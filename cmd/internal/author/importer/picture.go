package importer

import "math"

// pictures reports whether the model takes its columns as a picture or a series, whose numbers are
// all of one kind.
func (c *client) pictures() bool {
	return len(c.inputs) == 1 && len(c.inputs[0].Shape) > 1
}

// shareRange gives all pixels of a picture the same range. The rows alone would refuse each one
// with something in a corner where they have nothing.
func (c *client) shareRange() {
	if !c.pictures() {
		return
	}
	low, high := math.Inf(1), math.Inf(-1)
	for _, col := range c.columns {
		if col.text || col.values != nil {
			return
		}
		low, high = min(low, col.low), max(high, col.high)
	}
	for i := range c.columns {
		c.columns[i].low, c.columns[i].high = low, high
	}
}
