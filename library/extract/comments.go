package extract

import (
	"strings"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// commentStart matches the start of a comment in Markdown: that of Obsidian, HTML, MDX, Hugo or
// Liquid. It also matches backticks and escapes, after which a comment's marks are literal.
var commentStart = lazyregexp.New(
	"%%|<!--|\\{\\{-? ?/\\*|\\{ */\\*|\\{%-? *comment *-?%\\}|`+|\\\\.")

// commentEnds matches the end of each kind of comment.
var (
	privateEnd = lazyregexp.New(`%%`)
	htmlEnd    = lazyregexp.New(`-->`)
	scriptEnd  = lazyregexp.New(`\*/ *-?\}+`)
	liquidEnd  = lazyregexp.New(`\{%-? *endcomment *-?%\}`)
)

// uncomment returns a line without comments. A comment may consume the lines that follow.
func (m *markdown) uncomment(line string) string {
	var out strings.Builder
	for {
		at := commentStart.FindStringIndex(line)
		if at == nil {
			return out.String() + line
		}
		mark, rest := line[at[0]:at[1]], line[at[1]:]
		out.WriteString(line[:at[0]])
		if end := m.commentEnd(mark); end != nil {
			if after, ok := m.skipComment(rest, end, at[0] == 0 && out.Len() == 0); ok {
				if end == privateEnd {
					m.private++
				}
				line = after
				continue
			}
		}
		literal := 0
		if mark[0] == '`' {
			if i := strings.Index(rest[:min(len(rest), reach)], mark); i >= 0 {
				literal = i + len(mark)
			}
		}
		out.WriteString(mark + rest[:literal])
		line = rest[literal:]
	}
}

// commentEnd returns the pattern that ends a comment, or nil if the mark begins none.
func (m *markdown) commentEnd(mark string) *lazyregexp.Regexp {
	switch {
	case mark == "%%" && !m.keepPrivate:
		return privateEnd
	case mark == "<!--":
		return htmlEnd
	case mark[0] != '{':
		return nil
	case strings.HasSuffix(mark, "/*"):
		return scriptEnd
	}
	return liquidEnd
}

// skipComment returns the text after a comment's end. A comment without an end runs to the end of
// the document if it begins a line, and is otherwise no comment.
func (m *markdown) skipComment(
	rest string, end *lazyregexp.Regexp, beginsLine bool,
) (string, bool) {
	for next := m.at; !m.unclosed[end]; next++ {
		if at := end.FindStringIndex(rest); at != nil {
			m.at = next
			return rest[at[1]:], true
		}
		if next == len(m.lines) {
			m.unclosed[end] = true // later searches would fail too, and take quadratic time
			break
		}
		rest = m.lines[next]
	}
	if beginsLine {
		m.at = len(m.lines)
	}
	return "", beginsLine
}
