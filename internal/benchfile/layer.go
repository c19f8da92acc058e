package benchfile

import (
	"slices"
	"strings"
)

// Layer is how long a layer of a network takes one core.
type Layer struct {
	// Makes has the shape of its result.
	Makes string  `json:"makes"`
	MS    float64 `json:"ms"`
}

// layers shows the time of each.
func layers(list []Layer) string {
	texts := make([]string, len(list))
	for i, l := range list {
		texts[i] = l.Makes + " " + elapsed(l.MS)
	}
	return strings.Join(texts, ", ")
}

func roundedLayers(list []Layer) []Layer {
	list = slices.Clone(list)
	for i := range list {
		list[i].MS = rounded(list[i].MS)
	}
	return list
}
