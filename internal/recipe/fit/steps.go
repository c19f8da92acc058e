package fit

import "github.com/cerberus-host/cerberus/internal/recipe"

// treeState holds the declarations of the lines that serve decision trees.
type treeState struct {
	// asked has the names of the questions.
	asked map[string]bool
}

func newTreeState() treeState { return treeState{asked: make(map[string]bool)} }

// declareTree records a line that other lines for trees refer to.
func (e *encoding) declareTree(line recipe.Line) {
	switch l := line.(type) {
	case *recipe.Question:
		e.question(l, l.Name)
	case *recipe.Is:
		e.question(l, l.Name)
	}
}

// treeLine checks a line if it serves decision trees.
func (e *encoding) treeLine(line recipe.Line) {
	switch l := line.(type) {
	case *recipe.Steps:
		e.fill(l, l.To, len(l.Edges))
		e.value(l, l.Of)
	case *recipe.Question:
		e.value(l, l.Of)
	case *recipe.Is:
		e.is(l)
	case *recipe.Tree:
		e.tree(l)
	}
}
