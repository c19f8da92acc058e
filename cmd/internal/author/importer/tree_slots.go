package importer

import (
	"fmt"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// putTrees sets the elements of a row's vector that compare a number with a threshold.
func (c *client) putTrees(row []cell, vector []float64) {
	for i, s := range c.slots {
		if s.kind == slotStep && float32(row[s.column].number) > s.edge {
			vector[i] = 1
		}
	}
}

// treeLines adds a slot that compares a number with a threshold to the recipe's lines.
func (c *client) treeLines(out []recipe.Line, at int) []recipe.Line {
	s := c.slots[at]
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

// restBytes is the space reserved in a recipe for its infer and decode sections.
const restBytes = 16 << 10

// recipeBytes returns the size of lines in a recipe.
func recipeBytes(lines []recipe.Line) (size int) {
	for _, l := range lines {
		size += len(recipe.AppendLine(nil, l)) + 1
	}
	return size
}

// room returns the bytes that a recipe has left after the client's lines.
func (c *client) room() int {
	return recipe.BytesMax - restBytes - recipeBytes(c.lines(len(c.slots)))
}

// readable refuses a model whose terms and categories do not fit into a recipe.
func (c *client) readable() error {
	room := c.room()
	if room >= 0 {
		return nil
	}
	p := Problem{
		fmt.Sprintf("the client's part of the model is %s larger than the limit of %s",
			size(int64(-room)), size(recipe.BytesMax-restBytes)),
		"merge rare categories, for example with min_frequency of OneHotEncoder",
	}
	if c.words != nil {
		p.Try = "use a smaller vocabulary, such as TfidfVectorizer(max_features=5000)"
	}
	return p
}
