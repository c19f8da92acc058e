package extract

import (
	"html"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// reach is how far ahead the end of a piece of code or of an address is looked for.
const reach = 500

var (
	tagStart         = lazyregexp.New(`^</?([A-Za-z][\w.]*)?(?:\s|/?>|$)`)
	expression       = lazyregexp.New(`\{(?:[^{}]|\{[^{}]*\})*\}`)
	quoted           = lazyregexp.New(`^\{ *["']([^"'{}]*)["'] *\}`)
	wiki             = lazyregexp.New(`^!?\[\[(?:[^\[\]|\n]*\|)?(\pL[^\[\]\n]*|\d[^\[\],\n]*)\]\]`)
	captionAttribute = lazyregexp.New(
		`\s(?:title|label|content|caption|description|summary|text)=(?:"([^"]*)"|'([^']*)')`)
)

// span takes the marks of Markdown out of a paragraph, and leaves HTML.
type span struct {
	text string
	at   int
	out  []byte
	// brackets are where out has a "[" that may begin a link.
	brackets []int
	// struck is where out has a "~~" that may begin struck text, or -1.
	struck int
	// searched counts the bytes that closer has looked at.
	searched int
	mdx      bool
}

// inline returns a paragraph of Markdown as HTML without links and emphasis.
func (m *markdown) inline(text string) string {
	s := span{text: text, out: make([]byte, 0, len(text)), struck: -1, mdx: m.mdx}
	for s.at < len(text) {
		s.next()
	}
	return strings.ReplaceAll(string(s.out), "\x00", "")
}

// next reads one character, or what belongs to it.
func (s *span) next() {
	rest := s.text[s.at:]
	switch c := rest[0]; {
	case c == '\\' && len(rest) > 1 && unicode.In(rune(rest[1]), unicode.P, unicode.S):
		s.put(2, html.EscapeString(rest[1:2]))
	case c == '`':
		s.code(rest)
	case (c == '[' || c == '!') && s.wikiLink(rest):
	case c == '{' && s.template(rest):
	case c == '<' && s.tag(rest):
	case c == '~' && run(rest[:min(len(rest), 3)]) == 2:
		s.strike(rest)
	case c == '!' && strings.HasPrefix(rest, "!["):
		s.brackets = append(s.brackets, len(s.out)+1)
		s.put(2, "![")
	case c == '[':
		s.brackets = append(s.brackets, len(s.out))
		s.put(1, "[")
	case c == ']':
		s.closing(rest)
	case c == '~':
		s.put(run(rest), rest[:run(rest)])
	case c == '*', c == '_':
		s.emphasis(rest)
	case c == '<':
		s.put(1, "&lt;")
	default:
		s.put(1, rest[:1])
	}
}

// put writes something for the next bytes of the text.
func (s *span) put(bytes int, text string) {
	s.at += bytes
	s.out = append(s.out, text...)
}

// tag reads an HTML tag. Other words in angle brackets, such as placeholders and addresses, are
// text. In MDX, a component's tag is replaced by its title or label.
func (s *span) tag(rest string) bool {
	parts := tagStart.FindStringSubmatch(rest[:min(len(rest), 64)])
	if parts == nil {
		return false
	}
	name := parts[1]
	if name == "" && !strings.HasSuffix(parts[0], ">") {
		return false
	}
	component := s.mdx && (name == "" || unicode.IsUpper(rune(name[0])))
	if !component && !isElement(strings.ToLower(name)) {
		return false
	}
	end := s.closer(rest, '>')
	switch {
	case end < 0:
		return false
	case component:
		s.put(end+1, caption(rest[:end]))
	case s.mdx: // attributes may hold expressions
		s.put(end+1, expression.ReplaceAllString(rest[:end+1], `""`))
	default:
		s.put(end+1, rest[:end+1])
	}
	return true
}

// isElement reports whether a name is that of an HTML element that authors use in Markdown. It
// excludes those, such as title, that would swallow the rest of a document if they had no end.
func isElement(name string) bool {
	//nolint:gocritic // the literal is the list to search
	return strings.Contains(" a abbr article aside audio b big blockquote br button caption center "+
		"cite code col colgroup dd del details dfn div dl dt em figcaption figure font footer h1 h2 "+
		"h3 h4 h5 h6 header hr i img input ins kbd li main mark math mfrac mi mn mo mrow msqrt msub "+
		"msup nav nobr ol p picture pre q rp rt ruby s samp section small source span strike strong "+
		"sub summary sup svg table tbody td tfoot th thead tr tt u ul var video wbr ", " "+name+" ")
}

// closer returns the index of the first c outside of quotes and braces, or -1. All searches in a
// paragraph share one budget, so that the time stays linear.
func (s *span) closer(text string, c byte) int {
	var quote byte
	depth := 0
	for i := 1; i < len(text) && s.searched < 4*len(s.text); i++ {
		s.searched++
		switch b := text[i]; {
		case quote != 0:
			if b == quote {
				quote = 0
			}
		case b == c && depth == 0:
			return i
		case b == '"', b == '\'' && text[i-1] == '=':
			quote = b
		case b == '{':
			depth++
		case b == '}':
			depth--
		}
	}
	return -1
}

// caption returns the text that a component or a template shows from its attributes.
func caption(tag string) string {
	var text strings.Builder
	for _, parts := range captionAttribute.FindAllStringSubmatch(tag, -1) {
		text.WriteString(" " + html.EscapeString(parts[1]+parts[2]) + " ")
	}
	return text.String()
}

// template reads a tag of Liquid or Hugo, or an expression of MDX that is a string.
func (s *span) template(rest string) bool {
	if parts := quoted.FindStringSubmatch(rest[:min(len(rest), reach)]); s.mdx && parts != nil {
		s.put(len(parts[0]), html.EscapeString(parts[1]))
		return true
	}
	if !strings.HasPrefix(rest, "{%") && !strings.HasPrefix(rest, "{{<") &&
		!strings.HasPrefix(rest, "{{%") {
		return false
	}
	end := s.closer(rest, '}')
	if end >= 0 {
		s.put(end+1, caption(rest[:end]))
	}
	return end >= 0
}

// wikiLink reads "[[page|text]]", of which the text stays, or an embedded file, "![[file]]".
func (s *span) wikiLink(rest string) bool {
	parts := wiki.FindStringSubmatch(rest[:min(len(rest), reach)])
	switch {
	case parts == nil:
		return false
	case rest[0] == '!':
		s.at += len(parts[0])
	default:
		s.put(len(parts[0]), html.EscapeString(parts[1]))
	}
	return true
}

// strike reads a "~~". If it ends struck text, that text is removed.
func (s *span) strike(rest string) {
	before, _ := utf8.DecodeLastRuneInString(s.text[:s.at])
	after, size := utf8.DecodeRuneInString(rest[2:])
	if s.struck >= 0 && !unicode.IsSpace(before) {
		for len(s.brackets) > 0 && s.brackets[len(s.brackets)-1] >= s.struck {
			s.brackets = s.brackets[:len(s.brackets)-1]
		}
		s.out, s.struck = s.out[:s.struck], -1
		s.at += 2
		return
	}
	if size > 0 && !unicode.IsSpace(after) {
		s.struck = len(s.out)
	}
	s.put(2, "~~")
}

// run returns how often a text begins with its first character.
func run(text string) int { return len(text) - len(strings.TrimLeft(text, text[:1])) }

// code reads what stands between equally many backticks.
func (s *span) code(rest string) {
	n := run(rest[:min(len(rest), reach)])
	inner := rest[n:min(len(rest), n+reach)]
	end := strings.Index(inner, rest[:n])
	if end < 0 {
		s.put(n, rest[:n])
		return
	}
	s.put(n+end+n, html.EscapeString(strings.TrimSpace(inner[:end])))
}

// closing reads a "]". If an address or the name of one follows, the link's text alone stays.
func (s *span) closing(rest string) {
	open := -1
	if n := len(s.brackets); n > 0 {
		open, s.brackets = s.brackets[n-1], s.brackets[:n-1]
	}
	end := 0
	if open >= 0 && len(rest) > 1 {
		end = address(rest[1:min(len(rest), reach)])
	}
	if end == 0 {
		s.put(1, "]")
		return
	}
	s.out[open] = 0
	if open > 0 && s.out[open-1] == '!' {
		s.out[open-1] = 0
	}
	s.at += 1 + end
}

// address returns the length of "(address)" or "[name]" at the beginning of a text, 0 if none is
// there.
func address(text string) int {
	if text[0] == '[' {
		return 1 + strings.IndexByte(text, ']')
	}
	depth := 0
	for i := range len(text) {
		switch text[i] {
		case '(':
			depth++
		case ')':
			depth--
		}
		if depth == 0 {
			return i + min(i, 1) // text that does not begin with "(" ends at once
		}
	}
	return 0
}

// emphasis reads marks around a word or more, and leaves those that stand between spaces or
// within a word.
func (s *span) emphasis(rest string) {
	n := run(rest)
	before, _ := utf8.DecodeLastRuneInString(s.text[:s.at])
	after, _ := utf8.DecodeRuneInString(rest[n:])
	inWord := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	apart := func(r rune) bool { return r == utf8.RuneError || unicode.IsSpace(r) }
	power := unicode.IsDigit(before) && unicode.IsDigit(after) // as in 2**10
	within := inWord(before) && inWord(after) && (n == 1 || rest[0] == '_' || power)
	if within || apart(before) && apart(after) {
		s.put(n, rest[:n])
		return
	}
	s.at += n
}
