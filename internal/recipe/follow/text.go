package follow

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pytext"
)

// characters is a set of them.
type characters struct {
	// few has those below 128, wide the ranges of others.
	few  [utf8.RuneSelf]bool
	wide [][2]rune
	not  bool
}

// newCharacters reads a set as recipes write it: characters and ranges such as a-z, with a ^ before
// them for all others. A - at an end stands for itself.
func newCharacters(text string) *characters {
	c := &characters{}
	text, c.not = strings.CutPrefix(text, "^")
	list := []rune(text)
	for i := 0; i < len(list); i++ {
		from, to := list[i], list[i]
		if i+2 < len(list) && list[i+1] == '-' {
			to = list[i+2]
			i += 2
		}
		for r := from; r <= min(to, utf8.RuneSelf-1); r++ {
			c.few[r] = true
		}
		if to >= utf8.RuneSelf {
			c.wide = append(c.wide, [2]rune{from, to})
		}
	}
	return c
}

func (c *characters) has(r rune) bool {
	if r < utf8.RuneSelf {
		return c.few[r] != c.not
	}
	for _, w := range c.wide {
		if r >= w[0] && r <= w[1] {
			return !c.not
		}
	}
	return c.not
}

// text is the text of a field. It is split into tokens when the first line asks for them.
type text struct {
	split func(s string) []string
	// between joins the tokens of a term: a space, or nothing if they are characters.
	between string
	list    []string
	cut     bool
}

// newText returns the field that a line splits, and its text. For other lines that is nil.
func newText(line recipe.Line) (field string, t *text) {
	switch l := line.(type) {
	case *recipe.Tokens:
		t = &text{split: func(s string) []string { return splitTokens(l, s) }, between: " "}
		if l.Most == 1 {
			t.between = ""
		}
		return l.Field, t
	case *recipe.Words:
		return l.Field, &text{split: func(s string) []string { return splitWords(l, s) }, between: " "}
	case *recipe.Characters:
		return l.Field, &text{split: func(s string) []string { return splitCharacters(l, s) }}
	default:
		return "", nil
	}
}

func inCase(letterCase, s string) string {
	switch letterCase {
	case recipe.Lower:
		return strings.ToLower(s)
	case recipe.LowerFull:
		return pytext.Lower(s)
	default:
		return s
	}
}

func splitTokens(l *recipe.Tokens, s string) []string {
	return runs(inCase(l.Case, s), newCharacters(l.Characters).has, l.Least, l.Most)
}

func splitWords(l *recipe.Words, s string) []string {
	words := runs(inCase(l.Case, s), pytext.IsWord, l.Least, 0)
	if l.Characters == "" {
		return words
	}
	set := newCharacters(l.Characters)
	return slices.DeleteFunc(words, func(word string) bool {
		return strings.ContainsFunc(word, func(r rune) bool { return !set.has(r) })
	})
}

func splitCharacters(l *recipe.Characters, s string) []string {
	s = inCase(l.Case, s)
	list := make([]string, 0, utf8.RuneCountInString(s))
	afterSpace := false
	for s != "" {
		r, size := utf8.DecodeRuneInString(s)
		space := pytext.IsSpace(r)
		if space && afterSpace {
			list[len(list)-1] = " "
		} else {
			list = append(list, s[:size])
		}
		s, afterSpace = s[size:], space
	}
	return list
}

// runs returns the runs of characters of a set. Those longer than most are cut into several, unless
// most is 0; then those shorter than least are left out.
func runs(s string, has func(rune) bool, least, most int) (list []string) {
	begin, length := 0, 0 // of the present run, in bytes and in characters
	end := func(at int) {
		if length > 0 && length >= least {
			list = append(list, s[begin:at])
		}
		begin, length = at, 0
	}
	for i, r := range s {
		if !has(r) {
			end(i)
			continue
		}
		if length == 0 {
			begin = i
		}
		if length == most && length > 0 {
			end(i)
		}
		length++
	}
	end(len(s))
	return list
}

// without removes the stop words from a list of tokens.
func without(list, stop []string) []string {
	if len(stop) == 0 {
		return list
	}
	is := make(map[string]bool, len(stop))
	for _, word := range stop {
		is[word] = true
	}
	return slices.DeleteFunc(list, func(token string) bool { return is[token] })
}

// together returns how many tokens a term has.
func (t *text) together(term string) int {
	if t.between == "" {
		return utf8.RuneCountInString(term)
	}
	return 1 + strings.Count(term, " ")
}

// terms counts terms in a text.
func (e *encoder) terms(l *recipe.Terms) error {
	t := e.texts[l.Field]
	if t == nil {
		return errRecipe
	}
	s, ok, err := e.word(l.Field)
	if !ok {
		return err
	}
	if !t.cut {
		t.list, t.cut = without(t.split(s), e.stop[l.Field]), true
	}
	slots, most := make(map[string]int, len(l.Terms)), 1
	for i, term := range l.Terms {
		slots[term] = i
		most = max(most, t.together(term))
	}
	to, step := e.at(l.To), 1.0
	for range l.Shift {
		step /= 2
	}
	var joined []byte
	for i := range t.list {
		joined = joined[:0]
		for n, token := range t.list[i:min(i+most, len(t.list))] {
			if n > 0 {
				joined = append(joined, t.between...)
			}
			joined = append(joined, token...)
			if slot, known := slots[string(joined)]; known {
				to[slot] += step
			}
		}
	}
	return nil
}
