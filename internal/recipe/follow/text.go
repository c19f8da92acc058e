package follow

import (
	"math"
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
	// at is the index of its tokens in a row.
	at int
}

// A tokenList has the tokens of a row's text, once cut is set.
type tokenList struct {
	tokens []string
	cut    bool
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

// together returns how many tokens a term has.
func (t *text) together(term string) int {
	if t.between == "" {
		return utf8.RuneCountInString(term)
	}
	return 1 + strings.Count(term, " ")
}

// termsStep counts terms in a text.
func (s *resolver) termsStep(l *recipe.Terms) step {
	t := s.texts[l.Field]
	if t == nil {
		s.damaged = true
		return nil
	}

	c := termCounter{slots: make(map[string]int, len(l.Terms)), most: 1, between: t.between}
	c.weight = math.Ldexp(1, -max(l.Shift, 0))
	for i, term := range l.Terms {
		c.slots[term] = i
		c.most = max(c.most, t.together(term))
	}

	of, to, stop := s.text(l.Field), s.place(l.To, len(l.Terms)), s.stop[l.Field]
	return func(r *row) error {
		text, given, err := of.get(r)
		if !given {
			return err
		}

		list := &r.tokens[t.at]
		if !list.cut {
			list.tokens = slices.DeleteFunc(t.split(text), func(token string) bool { return stop[token] })
			list.cut = true
		}
		c.count(r.at(to), list.tokens)
		return nil
	}
}

// A termCounter adds weight to a term's slot for each time that it occurs.
type termCounter struct {
	slots  map[string]int
	weight float64
	// A term has at most so many tokens, which between joins.
	most    int
	between string
}

func (c *termCounter) count(to []float64, tokens []string) {
	var joined []byte
	for i := range tokens {
		joined = joined[:0]
		for n, token := range tokens[i:min(i+c.most, len(tokens))] {
			if n > 0 {
				joined = append(joined, c.between...)
			}
			joined = append(joined, token...)
			if slot, known := c.slots[string(joined)]; known {
				to[slot] += c.weight
			}
		}
	}
}
