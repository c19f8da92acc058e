package fit

import "github.com/cerberus-host/cerberus/internal/recipe"

// treeState holds the declarations of the lines that serve decision trees.
type treeState struct {
	// asked has the names of the questions.
	asked map[string]bool
	// features has a zero for each feature line so far.
	features []float32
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
	case *recipe.Key:
		switch e.value(l, l.Of); {
		case l.Valid():
			e.fill(l, l.To, l.Elements())
		case l.List != nil:
			e.wrongf(l, "FLOAT must be 32 or 64, and the cuts must ascend; write 0 for -0")
		default:
			e.wrongf(l, "FLOAT must be 32 or 64, and WINDOW 1 or 4; BITS must equal FLOAT without PER, "+
				"and with it be from 2 to 22 or 50")
		}
	case *recipe.Question:
		e.value(l, l.Of)
	case *recipe.Is:
		e.among(l, l.Field, l.Values)
	case *recipe.Tree:
		e.tree(l)
	case *recipe.Feature:
		e.feature(l)
	case *recipe.Walk:
		if _, slots, ok := l.Leaf(e.features); ok {
			e.fill(l, l.To, slots)
		} else {
			e.wrongf(l, "NODES is not a tree over the %d features before it", len(e.features))
		}
	}
}

func (e *encoding) feature(l *recipe.Feature) {
	e.features = append(e.features, 0)
	switch l.Kind {
	case recipe.FeatureCategory:
		e.among(l, l.Of.Field, l.Values)
	case recipe.FeatureElement:
		e.inside(l, l.From, 1)
	default:
		e.value(l, l.Of)
	}
}
