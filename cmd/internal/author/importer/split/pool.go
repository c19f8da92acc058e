package split

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
)

// AveragePools replaces the max pooling of the view's models. The file's outputs remain the
// reference.
func (v *View) AveragePools() {
	model, replaced := v.Model.WithAveragePools()
	if replaced == 0 {
		return
	}

	whole := *v.Whole
	whole.Nodes = slices.Clone(whole.Nodes)
	for i, n := range whole.Nodes {
		if at := slices.Index(v.Model.Nodes, n); at >= 0 {
			whole.Nodes[i] = model.Nodes[at]
		}
	}

	v.Unpooled = v.Model
	v.Model = model
	v.Whole = &whole
	v.Analysis = graph.Analyse(model, v.Ending.Scores, v.Shape)
}
