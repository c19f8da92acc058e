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
	// characters has the fields that a line splits, and whether their tokens are single characters.
	characters map[string]bool
}

func newTextState() textState { return textState{characters: make(map[string]bool)} }

// declareText records a line that other lines for texts refer to.
func (e *encoding) declareText(line recipe.Line) {
	declare := func(field string, characters bool) {
		if _, twice := e.characters[field]; twice {
			e.wrongf(line, "the field already has such a line")
		}
		e.characters[field] = characters
	}
	switch l := line.(type) {
	case *recipe.Tokens:
		declare(l.Field, l.Most == 1)
	case *recipe.Words:
		declare(l.Field, false)
	case *recipe.Characters:
		declare(l.Field, true)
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
	case *recipe.Words:
		e.field(l, l.Field, abi.FieldText)
		if l.Least < 1 {
			e.wrongf(l, "LEAST is below 1")
		}
	case *recipe.Characters:
		e.field(l, l.Field, abi.FieldText)
	case *recipe.Skip:
		e.isSplit(l, l.Field)
	case *recipe.Terms:
		e.fill(l, l.To, len(l.Terms))
		e.terms(l)
	case *recipe.Each:
		e.inside(l, l.At, l.Count)
	case *recipe.Norm:
		e.inside(l, l.At, l.Count)
	}
}

// isSplit checks that a line splits the text of a field.
func (e *encoding) isSplit(l recipe.Line, field string) bool {
	_, ok := e.characters[field]
	if !ok {
		e.wrongf(l, "missing line: tokens %s, words %[1]s or characters %[1]s", field)
	}
	return ok
}

func (e *encoding) terms(l *recipe.Terms) {
	e.field(l, l.Field, abi.FieldText)
	if l.Shift < 0 || l.Shift > termsShiftMax {
		e.wrongf(l, "SHIFT is outside 0 to %d", termsShiftMax)
	}
	if !e.isSplit(l, l.Field) {
		return
	}
	characters := e.characters[l.Field]
	seen := make(map[string]bool, len(l.Terms))
	for _, term := range l.Terms {
		switch {
		case seen[term]:
			e.wrongf(l, "%q is listed twice", term)
		case term == "":
			e.wrongf(l, "a term is empty")
		case !characters && strings.Count(term, " ") >= togetherMax,
			characters && len([]rune(term)) > togetherMax:
			e.wrongf(l, "%.80q has more than %d tokens", term, togetherMax)
		default:
			seen[term] = true
			continue
		}
		return
	}
}
