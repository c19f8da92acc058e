package fhe

// MeanBound is a bound on a decoded value, split into what no node can change and a node's room.
type MeanBound struct{ Fixed, Room float64 }

// WalkBounds returns what a strict walk finds for the first output: the bound on every slot, and
// those on a decoded value, of which the forward one is first.
func (c *Compiled) WalkBounds() (slot float64, means []MeanBound, err error) {
	found, err := c.walk(nil, true)
	if err != nil {
		return 0, nil, err
	}

	for _, m := range found.outputs[0].means {
		means = append(means, MeanBound{Fixed: m.fixed.float(), Room: m.room.float()})
	}

	return found.outputs[0].slot.float(), means, nil
}
