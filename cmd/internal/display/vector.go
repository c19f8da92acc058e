package display

import "strings"

// ElementsShownMax is the length of the longest vector that [Vector] writes in full.
const ElementsShownMax = 8

// Vector writes a vector in brackets, and of a long one only the first elements and the last.
func Vector(values []float64, format func(float64) string) string {
	const leading = 3
	long := len(values) > ElementsShownMax

	var texts []string
	for i, value := range values {
		switch {
		case !long || i < leading || i == len(values)-1:
			texts = append(texts, format(value))
		case i == leading:
			texts = append(texts, "…")
		}
	}
	return "[" + strings.Join(texts, ", ") + "]"
}
