package importer

import (
	"fmt"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// putTrees sets the elements of a row's vector that serve decision trees.
func (c *client) putTrees(row []cell, vector []float64) {
	var leaves []bool
	if c.walk != nil {
		leaves = c.walk.reached(row)
	}
	for i, s := range c.slots {
		if s.kind == slotStep && float32(row[s.column].number) > s.edge ||
			s.kind == slotLeaf && leaves[s.of] {
			vector[i] = 1
		}
	}
}

// treeLines appends the recipe's lines for a slot that serves decision trees.
func (c *client) treeLines(out []recipe.Line, at int) []recipe.Line {
	s := c.slots[at]
	if s.kind == slotLeaf {
		if s.of == 0 {
			out = append(out, c.walk.lines(c)...)
		}
		return out
	}
	value, edge, comparison := c.columns[s.column].value(), s.edge, recipe.Above
	if s.reached {
		edge, comparison = after(edge), recipe.AtLeast
	}
	if last, ok := out[len(out)-1].(*recipe.Steps); ok && last.Of == value {
		last.Edges = append(last.Edges, edge)
		return out
	}
	return append(out, &recipe.Steps{
		To: recipe.Place{Vector: inputVector, Slot: at}, Of: value, Comparison: comparison,
		Edges: []float32{edge},
	})
}

// restBytes is what a recipe needs for the node's lines and for those behind them.
const restBytes = 16 << 10

// readable refuses a model whose trees, words and categories are more than clients read.
func (c *client) readable() error {
	size := 0
	for _, l := range c.lines(len(c.slots)) {
		size += len(recipe.AppendLine(nil, l)) + 1
	}
	if size <= recipe.BytesMax-restBytes {
		return nil
	}
	p := Problem{
		fmt.Sprintf("the client's part of the model takes %d KB; the limit is %d KB", size>>10,
			(recipe.BytesMax-restBytes)>>10), "merge rare categories, for example with min_frequency of " +
			"OneHotEncoder",
	}
	switch {
	case c.walk != nil:
		p.Try = "use fewer and smaller trees; 50 with max_leaf_nodes=100 are usually as accurate"
	case c.words != nil:
		p.Try = "use a smaller vocabulary, such as TfidfVectorizer(max_features=5000)"
	}
	return p
}
