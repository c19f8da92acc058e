package follow

import (
	"math"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// textNames holds the texts whose terms are counted, and their stop words, by field.
type textNames struct {
	texts map[string]*text
	stop  map[string]map[string]bool
}

func newTextNames() textNames {
	return textNames{texts: make(map[string]*text), stop: make(map[string]map[string]bool)}
}

// declareText records a line that other lines for texts refer to.
func (s *resolver) declareText(line recipe.Line) {
	if l, ok := line.(*recipe.Skip); ok {
		if s.stop[l.Field] == nil {
			s.stop[l.Field] = make(map[string]bool, len(l.Words))
		}
		for _, word := range l.Words {
			s.stop[l.Field][word] = true
		}
	} else if field, t := newText(line); t != nil {
		t.at = s.tokenLists
		s.tokenLists++
		s.texts[field], s.isText[field] = t, true
	}
}

// textStep returns the step of a line that counts the terms of a text, and otherwise nil.
func (s *resolver) textStep(line recipe.Line) step {
	switch l := line.(type) {
	case *recipe.Terms:
		return s.termsStep(l)
	case *recipe.Each:
		at := s.place(l.At, l.Count)
		return func(r *row) error {
			each(r.at(at), l.Function)
			return nil
		}
	case *recipe.Norm:
		at := s.place(l.At, l.Count)
		return func(r *row) error {
			norm(r.at(at), l.Norm)
			return nil
		}
	default:
		return nil
	}
}

// each replaces the elements that are not 0.
func each(x []float64, function string) {
	for i, v := range x {
		switch {
		case v == 0:
		case function == recipe.Once:
			x[i] = 1
		default:
			x[i] = 1 + math.Log(v)
		}
	}
}

func norm(x []float64, kind string) {
	size := 0.0
	for _, v := range x {
		switch kind {
		case recipe.NormL1:
			size += math.Abs(v)
		case recipe.NormL2:
			size += v * v
		default:
			size = max(size, math.Abs(v))
		}
	}
	if kind == recipe.NormL2 {
		size = math.Sqrt(size)
	}
	if size == 0 {
		return
	}
	for i := range x {
		x[i] /= size
	}
}
