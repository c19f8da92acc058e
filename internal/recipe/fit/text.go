package fit

import (
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

const (
	// termsShiftMax bounds the power of two that counts are divided by.
	termsShiftMax = 30
	// togetherMax bounds the tokens of a term.
	togetherMax = 16
)

// textState records how the text of each field is split into tokens.
type textState struct {
	tokens map[string]*recipe.Tokens
}

func newTextState() textState { return textState{tokens: make(map[string]*recipe.Tokens)} }

// declareText records a line that other lines for texts refer to.
func (e *encoding) declareText(line recipe.Line) {
	if l, ok := line.(*recipe.Tokens); ok {
		if _, twice := e.tokens[l.Field]; twice {
			e.wrongf(l, "the field already has such a line")
		}
		e.tokens[l.Field] = l
	}
}

// textLine checks a line if it is one of those that count the terms of a text.
func (e *encoding) textLine(line recipe.Line) {
	switch l := line.(type) {
	case *recipe.Tokens:
		e.field(l, l.Field, abi.FieldText)
		if l.Least < 0 || l.Most < 0 || l.Most > 0 && l.Least > l.Most {
			e.wrongf(l, "LEAST and MOST exclude all tokens")
		}
	case *recipe.Terms:
		e.fill(l, l.To, len(l.Terms))
		e.terms(l)
	case *recipe.Each:
		e.inside(l, l.At, l.Count)
	case *recipe.Norm:
		e.inside(l, l.At, l.Count)
	}
}

func (e *encoding) terms(l *recipe.Terms) {
	e.field(l, l.Field, abi.FieldText)
	if l.Shift < 0 || l.Shift > termsShiftMax {
		e.wrongf(l, "SHIFT is outside 0 to %d", termsShiftMax)
	}
	tokens := e.tokens[l.Field]
	if tokens == nil {
		e.wrongf(l, "missing line: tokens %s", l.Field)
		return
	}
	seen := make(map[string]bool, len(l.Terms))
	for _, term := range l.Terms {
		switch {
		case seen[term]:
			e.wrongf(l, "%q is listed twice", term)
		case term == "":
			e.wrongf(l, "a term is empty")
		case tokens.Most != 1 && strings.Count(term, " ") >= togetherMax,
			tokens.Most == 1 && len([]rune(term)) > togetherMax:
			e.wrongf(l, "%.80q has more than %d tokens", term, togetherMax)
		default:
			seen[term] = true
			continue
		}
		return
	}
}
