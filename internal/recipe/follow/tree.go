package follow

import (
	"math"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// treeNames holds the questions of decision trees: their lines, and those that are resolved.
type treeNames struct {
	questionLines map[string]recipe.Line
	questions     map[string]question
}

// A question tests a value of a row.
type question func(r *row) (yes bool, err error)

func newTreeNames() treeNames {
	return treeNames{make(map[string]recipe.Line), make(map[string]question)}
}

// declareTree records a line that other lines for trees refer to.
func (s *resolver) declareTree(line recipe.Line) {
	switch l := line.(type) {
	case *recipe.Question:
		s.questionLines[l.Name] = l
	case *recipe.Is:
		s.questionLines[l.Name] = l
		s.isText[l.Field] = true
	case *recipe.Feature:
		if l.Kind == recipe.FeatureCategory {
			s.isText[l.Of.Field] = true
		}
	}
}

// treeStep returns the step of a line that serves decision trees, and otherwise nil.
func (s *resolver) treeStep(line recipe.Line) step {
	switch l := line.(type) {
	case *recipe.Steps:
		return s.edgesStep(l)
	case *recipe.Tree:
		return s.questionsStep(l)
	case *recipe.Feature:
		return s.featureStep(l)
	case *recipe.Walk:
		return s.walkStep(l)
	default:
		return nil
	}
}

func (s *resolver) edgesStep(l *recipe.Steps) step {
	of, at := s.number(l.Of), s.place(l.To, len(l.Edges))
	atLeast := l.Comparison == recipe.AtLeast
	return func(r *row) error {
		v, err := of.orNaN(r)
		to, rounded := r.at(at), float32(v)
		for i, edge := range l.Edges {
			if rounded > edge || rounded == edge && atLeast {
				to[i] = 1
			}
		}
		return err
	}
}

func (s *resolver) questionsStep(l *recipe.Tree) step {
	to, questions := s.rest(l.To), s.questions
	for _, name := range l.Steps {
		if name != recipe.Leaf && questions[name] == nil {
			questions[name] = s.question(s.questionLines[name])
		}
	}

	return func(r *row) (wrong error) {
		leaf := l.Walk(func(name string) bool {
			yes, err := questions[name](r)
			if err != nil {
				wrong = err
			}
			return yes
		})
		if wrong == nil {
			r.at(to)[leaf] = 1
		}
		return wrong
	}
}

func (s *resolver) question(line recipe.Line) question {
	switch q := line.(type) {
	case *recipe.Question:
		of := s.number(q.Of)
		above, equal := q.Comparison != recipe.Equal, q.Comparison != recipe.Above
		return func(r *row) (bool, error) {
			v, given, err := of.get(r)
			yes := float32(v) > q.Edge && above || float32(v) == q.Edge && equal
			if !given {
				yes = q.Missing
			}
			return yes, err
		}
	case *recipe.Is:
		of, values := s.text(q.Field), indexOf(q.Values)
		return func(r *row) (bool, error) {
			text, _, err := of.get(r)
			_, yes := values[text]
			return yes, err
		}
	default:
		s.damaged = true
		return nil
	}
}

// featureStep sets the next feature, which is NaN if it is missing.
func (s *resolver) featureStep(l *recipe.Feature) step {
	value, to := s.feature(l), s.features
	s.features++
	return func(r *row) error {
		v, err := value(r)
		r.features[to] = float32(v)
		return err
	}
}

func (s *resolver) feature(l *recipe.Feature) func(*row) (float64, error) {
	switch l.Kind {
	case recipe.FeatureCategory:
		of, values := s.text(l.Of.Field), indexOf(l.Values)
		return func(r *row) (float64, error) {
			text, _, err := of.get(r)
			at, known := values[text]
			if !known {
				at = -1
			}
			return float64(at), err
		}
	case recipe.FeatureElement:
		at := s.place(l.From, 1).from
		return func(r *row) (float64, error) { return math.Ldexp(r.elements[at], l.Shift), nil }
	default:
		return s.number(l.Of).orNaN
	}
}

func (s *resolver) walkStep(l *recipe.Walk) step {
	to, features := s.rest(l.To), s.features
	return func(r *row) error {
		slot, _, ok := l.Leaf(r.features[:features])
		if !ok {
			return errRecipe
		}
		r.at(to)[slot] = 1
		return nil
	}
}
