package follow

import "github.com/cerberus-host/cerberus/internal/recipe"

// treeState holds the declarations of the lines that serve decision trees.
type treeState struct {
	questions map[string]recipe.Line
}

func newTreeState() treeState { return treeState{questions: make(map[string]recipe.Line)} }

// declareTree records a line that other lines for trees refer to.
func (e *encoder) declareTree(line recipe.Line) {
	switch l := line.(type) {
	case *recipe.Question:
		e.questions[l.Name] = l
	case *recipe.Is:
		e.questions[l.Name] = l
		e.words[l.Field] = true
	}
}

// followTree follows a line that serves decision trees.
func (e *encoder) followTree(line recipe.Line) error {
	switch l := line.(type) {
	case *recipe.Question, *recipe.Is:
		return nil
	case *recipe.Steps:
		return e.steps(l)
	case *recipe.Tree:
		return e.tree(l)
	default:
		return errRecipe
	}
}

func (e *encoder) steps(l *recipe.Steps) error {
	v, ok, err := e.number(l.Of)
	if !ok {
		return err
	}
	to, rounded := e.at(l.To), float32(v)
	for i, edge := range l.Edges {
		if rounded > edge || rounded == edge && l.Comparison == recipe.AtLeast {
			to[i] = 1
		}
	}
	return nil
}
