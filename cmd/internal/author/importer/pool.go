package importer

import (
	"context"
	"slices"
)

// PoolAverage is the value of [Options.Pool] that replaces max pooling with average pooling.
const PoolAverage = "average"

// poolNote is the report's note for [PoolAverage].
const poolNote = "this is another model: it averages where yours takes a maximum, and was refitted " +
	"to your model's answers. Training with AveragePool gives a better one"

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
	v.found = analyse(model, v.ending.scores, v.shape)
}

// unpooledScores returns the function that computes the scores of the model with its max pooling, or nil
// if the pooling was not replaced. The network is fitted to these scores.
func unpooledScores(ctx context.Context, v *view, c *client) func(x grid) (grid, error) {
	if v.unpooled == nil {
		return nil
	}
	return func(x grid) (grid, error) {
		rows := make([][]cell, x.rows)
		for i := range rows {
			rows[i] = c.cells(x.row(i))
		}
		values, err := v.unpooled.RunContext(ctx, c.given(rows), v.ending.scores)
		if err != nil {
			return grid{}, err
		}
		scores := gridOf(values[v.ending.scores])
		same := affineMap{
			parts: []matrix{unitMatrix(clientVector, scores.cols)}, offset: make([]float64, scores.cols),
		}
		return v.ending.mixed(same).of(map[string]grid{clientVector: scores}, x.rows), nil
	}
}
