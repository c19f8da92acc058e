package extract

import (
	"strings"

	"github.com/tdewolff/parse/v2"
	"github.com/tdewolff/parse/v2/css"
	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// selectorsMax bounds the selectors that are remembered from a page's style elements.
const selectorsMax = 1 << 16

// Ranks order the declarations of "display", as the cascade does.
const (
	tagRank       = 1
	classRank     = 2
	idRank        = 4
	inlineRank    = 8
	importantRank = 16
)

var (
	styleTag = lazyregexp.New(`(?i)<style`)
	// simpleSelector matches a tag, a class or an id, or a tag with one of the latter.
	simpleSelector = lazyregexp.New(`^([A-Za-z][\w-]*)?([.#][\pL\pN_-]+)?$`)
)

// style is the effect of CSS declarations on an element's text.
type style struct {
	traits trait
	// none reports "display: none". The rank is 0 if display is not declared.
	none        bool
	rank, order int
}

// parseStyle reads declarations, without a rank for their selector.
func parseStyle(declarations string) style {
	var s style
	for declaration := range strings.SplitSeq(strings.ToLower(declarations), ";") {
		property, value, _ := strings.Cut(declaration, ":")
		value, _, important := strings.Cut(value, "!")
		property, value = strings.TrimSpace(property), strings.TrimSpace(value)
		switch {
		case property == "display" && important:
			s.none, s.rank = value == "none", importantRank+1
		case property == "display" && s.rank < importantRank:
			s.none, s.rank = value == "none", 1
		case property == "visibility" && (value == "hidden" || value == "collapse"),
			strings.HasPrefix(property, "text-decoration") && strings.Contains(value, "line-through"):
			s.traits |= invisible
		case property == "vertical-align" && value == "super":
			s.traits |= raised
		case property == "vertical-align" && value == "sub":
			s.traits |= lowered
		}
	}
	return s
}

// ranked returns the style as a selector of that rank gives it.
func (s style) ranked(rank int) style {
	if s.rank > 0 {
		s.rank += rank
	}
	return s
}

// with combines two styles of one element.
func (s style) with(other style) style {
	if other.rank > s.rank || other.rank == s.rank && other.order > s.order {
		s, other = other, s
	}
	s.traits |= other.traits
	return s
}

// styleSheet holds the rules of a page that have simple selectors.
type styleSheet struct {
	styles map[selector]style
	rules  int
}

// selector has a tag, a name that begins with "." or "#", or both.
type selector struct{ tag, name string }

// readStyleSheet reads the style elements of a page. It is a pass of its own, because a rule also
// applies to the elements before it.
func readStyleSheet(text string) (*styleSheet, error) {
	sheet := &styleSheet{styles: map[selector]style{}}
	if !styleTag.MatchString(text) {
		return sheet, nil
	}
	z := html.NewTokenizer(strings.NewReader(text))
	for kind := z.Next(); kind != html.ErrorToken; kind = z.Next() {
		if kind == html.SelfClosingTagToken {
			z.NextIsNotRawText()
		}
		if kind == html.StartTagToken && isScreenStyle(z) && z.Next() == html.TextToken {
			sheet.read(string(z.Text()))
		}
	}
	if len(sheet.styles) > selectorsMax {
		return nil, errTooLarge
	}
	return sheet, nil
}

// isScreenStyle reports whether a start tag is that of a style element for every screen.
func isScreenStyle(z *html.Tokenizer) bool {
	name, more := z.TagName()
	if atom.Lookup(name) != atom.Style {
		return false
	}
	for more {
		var key, value []byte
		if key, value, more = z.TagAttr(); string(key) != "media" {
			continue
		}
		for medium := range strings.SplitSeq(strings.ToLower(string(value)), ",") {
			if m := strings.TrimSpace(medium); m == "" || m == "all" || m == "screen" {
				return true
			}
		}
		return false
	}
	return true
}

// read adds the rules at the top level of CSS. It skips nested blocks, such as those of @media.
func (s *styleSheet) read(source string) {
	// XHTML wraps its styles in CDATA, which is not CSS.
	source = strings.ReplaceAll(source, "<![CDATA[", "")
	source = strings.ReplaceAll(source, "]]>", "")

	// The library's parser would keep all tokens of a rule in memory.
	lexer := css.NewLexer(parse.NewInputString(source))
	var selectors string
	var text []byte
	for depth := 0; len(s.styles) <= selectorsMax; {
		switch kind, token := lexer.Next(); {
		case kind == css.ErrorToken:
			return
		case kind == css.CommentToken, kind == css.CDOToken, kind == css.CDCToken:
		case kind == css.StringToken, kind == css.BadStringToken, kind == css.URLToken:
		case kind == css.LeftBraceToken:
			if depth++; depth == 1 {
				selectors, text = string(text), text[:0]
			}
		case kind == css.RightBraceToken && depth > 1:
			depth, text = depth-1, append(text, ';')
		case kind == css.RightBraceToken && depth == 1:
			s.add(selectors, parseStyle(string(text)))
			depth, text = 0, text[:0]
		case depth == 0 && (kind == css.SemicolonToken || kind == css.RightBraceToken):
			text = text[:0]
		case depth <= 1:
			text = append(text, token...)
		}
	}
}

// add remembers a rule for those of its selectors that are simple.
func (s *styleSheet) add(selectors string, declared style) {
	if declared == (style{}) || strings.HasPrefix(strings.TrimSpace(selectors), "@") {
		return
	}
	s.rules++
	declared.order = s.rules
	for text := range strings.SplitSeq(selectors, ",") {
		parts := simpleSelector.FindStringSubmatch(strings.TrimSpace(text))
		if parts == nil || parts[0] == "" || len(s.styles) > selectorsMax {
			continue
		}
		key, rank := selector{strings.ToLower(parts[1]), parts[2]}, 0
		if key.tag != "" {
			rank = tagRank
		}
		if strings.HasPrefix(key.name, "#") {
			rank += idRank
		} else if key.name != "" {
			rank += classRank
		}
		s.styles[key] = s.styles[key].with(declared.ranked(rank))
	}
}

// ofAttribute returns the style that an attribute gives to an element with that tag.
func (s *styleSheet) ofAttribute(tag, key, value string) style {
	var result style
	add := func(name string) {
		result = result.with(s.styles[selector{"", name}]).with(s.styles[selector{tag, name}])
	}
	switch key {
	case "style":
		return parseStyle(value).ranked(inlineRank)
	case "id":
		add("#" + value)
	case "class":
		for name := range strings.FieldsSeq(value) {
			add("." + name)
		}
	}
	return result
}

// apply gives an element its style. Pages hide their whole body only until a script has run.
func (s style) apply(n *node) {
	switch n.tag {
	case atom.Html, atom.Head, atom.Title, atom.Body:
		return
	default:
	}
	if n.traits |= s.traits; s.none {
		n.traits |= invisible
	}
	if n.is(tabPanel) {
		n.traits &^= invisible
	}
}
