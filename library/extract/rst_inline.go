package extract

import (
	"html"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// rstMarkup matches inline markup. Its groups are: literal text; a role and its text; strong text;
// emphasised text; a substitution; the name in a reference; and an escaped character.
var rstMarkup = lazyregexp.New("(?s)``(\\S.*?)``" +
	"|(?::([\\w:.+-]+):|_)?`([^`\\s][^`]*)`(?:__?|:su[pb]:)?" +
	`|\*\*([^*\s][^*]*)\*\*|\*([^*\s][^*]*)\*|\|([^|\s][^|]*)\|_{0,2}` +
	`|(\[[#*\w]+\]|[\pL\pN][\pL\pN.-]*)__?|\\(.)`)

// substitution returns the text that a "replace" or "unicode" directive defines.
func substitution(directive, text string) string {
	if directive == "unicode" {
		code, _, _ := strings.Cut(strings.ToLower(text), " ")
		if n, err := strconv.ParseInt(strings.TrimLeft(code, `u+\&#x0`), 16, 32); err == nil {
			return string(rune(n))
		}
	}
	return cutTo(text, reach)
}

// inline returns a paragraph as HTML. Marks count only at the boundaries of words.
func (r *rst) inline(text string) string {
	var out strings.Builder
	for at := 0; at < len(text); {
		// Searching a window keeps the time linear when a mark has no end.
		window := text[at:min(len(text), at+2*reach)]
		m := rstMarkup.FindStringSubmatchIndex(window)
		if m == nil || m[0] > reach {
			out.WriteString(html.EscapeString(window[:min(len(window), reach)]))
			at += reach
			continue
		}
		before, _ := utf8.DecodeLastRuneInString(text[:at+m[0]])
		after, _ := utf8.DecodeRuneInString(text[at+m[1]:])
		out.WriteString(html.EscapeString(window[:m[0]]))
		markup, ok := r.markup(window, m)
		inWord := inLatinWord(before) || inLatinWord(after) || before == '_' || after == '_'
		if first := window[m[0]]; !ok || inWord && first != '\\' && first != ':' {
			if !inLatinWord(rune(window[m[0]])) {
				m[1] = m[0] + 1
			}
			markup = html.EscapeString(window[m[0]:m[1]])
		}
		out.WriteString(markup)
		at += m[1]
		if out.Len() > 2*FileBytesMax {
			r.tooLarge = true
			break
		}
	}
	return out.String()
}

func inLatinWord(r rune) bool { return unicode.IsDigit(r) || unicode.Is(unicode.Latin, r) }

// markup returns the HTML for a match of rstMarkup, or false if the match is plain text.
func (r *rst) markup(text string, m []int) (string, bool) {
	group := func(i int) string { return text[max(m[2*i], 0):max(m[2*i+1], 0)] }
	switch {
	case group(3) != "":
		role := group(2)
		if i := strings.LastIndex(group(0), "`:"); i > 0 && role == "" {
			role = strings.Trim(group(0)[i+1:], ":")
		}
		return interpreted(role, group(3)), true
	case group(6) != "":
		value, ok := r.substitutions[group(6)]
		defined := r.substitutions
		r.substitutions = nil // no recursion
		value = r.inline(value)
		r.substitutions = defined
		return value, ok
	case group(8) != "":
		return html.EscapeString(strings.TrimSpace(group(8))), true
	}
	inner := group(1) + group(4) + group(5) + group(7)
	return html.EscapeString(inner), !strings.HasSuffix(inner, " ")
}

// interpreted returns the HTML for text with a role. Of a reference, the label stays.
func interpreted(role, text string) string {
	switch role {
	case "sup", "superscript":
		return "<sup>" + html.EscapeString(text) + "</sup>"
	case "sub", "subscript":
		return "<sub>" + html.EscapeString(text) + "</sub>"
	case "strike", "del", "s", "strikethrough", "strikeout":
		return ""
	case "pep", "rfc":
		text = strings.ToUpper(role) + " " + text
	case "math", "code", "samp", "file", "kbd", "command":
		return html.EscapeString(text)
	}
	if i := strings.LastIndex(text, "<"); i > 0 && strings.HasSuffix(text, ">") {
		text = strings.TrimSpace(text[:i])
	}
	if role != "" {
		text = strings.TrimLeft(text, "~!")
	}
	return html.EscapeString(text)
}
