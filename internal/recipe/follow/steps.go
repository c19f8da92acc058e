package follow

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// treeState holds the declarations of the lines that serve decision trees.
type treeState struct {
	questions map[string]recipe.Line
	// features holds the values of the feature lines so far, with NaN for a missing one.
	features []float32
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
	case *recipe.Feature:
		if l.Kind == recipe.FeatureCategory {
			e.words[l.Of.Field] = true
		}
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
	case *recipe.Feature:
		v, err := e.feature(l)
		e.features = append(e.features, float32(v))
		return err
	case *recipe.Walk:
		slot, _, ok := l.Leaf(e.features)
		if !ok {
			return errRecipe
		}
		e.at(l.To)[slot] = 1
		return nil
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

// feature returns the value of a feature, or NaN if it is missing.
func (e *encoder) feature(l *recipe.Feature) (float64, error) {
	switch l.Kind {
	case recipe.FeatureCategory:
		v, _, err := e.word(l.Of.Field)
		return float64(slices.Index(l.Values, v)), err
	case recipe.FeatureElement:
		return math.Ldexp(e.at(l.From)[0], l.Shift), nil
	default:
		v, ok, err := e.number(l.Of)
		if !ok {
			return math.NaN(), err
		}
		return v, nil
	}
}
