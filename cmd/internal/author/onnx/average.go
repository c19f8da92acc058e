package onnx

import (
	"slices"
	"strings"
)

// WithAveragePools returns another model, in which each MaxPool and GlobalMaxPool averages its
// window. It also returns how many nodes were replaced.
func (m *Model) WithAveragePools() (other *Model, replaced int) {
	out := *m
	out.Nodes = slices.Clone(m.Nodes)
	for i, n := range m.Nodes {
		if n.Op != "MaxPool" && n.Op != "GlobalMaxPool" {
			continue
		}
		average := *n
		average.Op = strings.Replace(n.Op, "Max", "Average", 1)
		average.does = operators()[average.Op]
		out.Nodes[i] = &average
		replaced++
	}
	return &out, replaced
}
