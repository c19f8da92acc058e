package follow

import (
	"math"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// textState holds the texts whose terms are counted, and their stop words, by field.
type textState struct {
	texts map[string]*text
	stop  map[string][]string
}

func newTextState() textState {
	return textState{texts: make(map[string]*text), stop: make(map[string][]string)}
}

// declareText records a line that other lines for texts refer to.
func (e *encoder) declareText(line recipe.Line) {
	if l, ok := line.(*recipe.Skip); ok {
		e.stop[l.Field] = append(e.stop[l.Field], l.Words...)
	} else if field, t := newText(line); t != nil {
		e.texts[field], e.words[field] = t, true
	}
}

// followText follows a line if it is one of those that count the terms of a text.
func (e *encoder) followText(line recipe.Line) (known bool, err error) {
	switch l := line.(type) {
	case *recipe.Tokens, *recipe.Words, *recipe.Characters, *recipe.Skip:
	case *recipe.Terms:
		return true, e.terms(l)
	case *recipe.Each:
		each(e.at(l.At)[:l.Count], l.Function)
	case *recipe.Norm:
		norm(e.at(l.At)[:l.Count], l.Norm)
	default:
		return false, nil
	}
	return true, nil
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
