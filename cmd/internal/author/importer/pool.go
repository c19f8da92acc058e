package importer

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
)

// averagePools replaces the max pooling of the view's models. The file's outputs remain the
// reference.
func (v *view) averagePools() {
	model, replaced := v.model.WithAveragePools()
	if replaced == 0 {
		return
	}
	whole := *v.whole
	whole.Nodes = slices.Clone(whole.Nodes)
	for i, n := range whole.Nodes {
		if at := slices.Index(v.model.Nodes, n); at >= 0 {
			whole.Nodes[i] = model.Nodes[at]
		}
	}
	v.unpooled, v.model, v.whole = v.model, model, &whole
	v.found = graph.Analyse(model, v.ending.scores, v.shape)
}
