package convert

import (
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// tagBody matches the inside of a tag, whose strings may contain its closing delimiter.
const tagBody = `(?:'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|[^'"])*?`

var (
	jinjaTag    = regexp.MustCompile(`(?s)\{#.*?#\}|\{%` + tagBody + `%\}|\{\{` + tagBody + `\}\}`)
	jinjaRaw    = regexp.MustCompile(`\{%[-+\s]*raw\b`)
	jinjaEscape = regexp.MustCompile(`\\(?:x\w{2}|u\w{4}|U\w{8}|[0-7]{3}|.)`)
)

// rewriteTemplate avoids two differences between the Jinja library and Jinja2: the library lets a
// tag strip white space from a text that is not next to it, and it knows few escapes. The result
// has string expressions in the place of texts, stripped as with trim_blocks and lstrip_blocks.
func rewriteTemplate(source string) string {
	var out strings.Builder
	quote := strings.NewReplacer(`\`, `\\`, `'`, `\'`, `"`, `\"`).Replace
	writeText := func(text string) {
		if text != "" {
			out.WriteString("{{ '" + quote(text) + "' }}")
		}
	}
	unescape := func(escape string) string {
		if r, _, _, err := strconv.UnquoteChar(escape, 0); err == nil {
			return quote(string(r))
		}
		return escape
	}
	at := 0
	for _, span := range jinjaTag.FindAllStringIndex(source, -1) {
		text, tag, rest := source[at:span[0]], source[span[0]:span[1]], source[span[1]:]
		block, body := tag[1] != '{', tag[2:len(tag)-2]
		before := strings.TrimRight(source[:span[0]], " \t")
		switch {
		case strings.HasPrefix(body, "-"):
			body, text = body[1:], strings.TrimRightFunc(text, unicode.IsSpace)
		case strings.HasPrefix(body, "+"):
			body = body[1:]
		case block && (before == "" || strings.HasSuffix(before, "\n")):
			text = strings.TrimRight(text, " \t")
		}
		switch {
		case strings.HasSuffix(body, "-"):
			body, rest = body[:len(body)-1], strings.TrimLeftFunc(rest, unicode.IsSpace)
		case strings.HasSuffix(body, "+"):
			body = body[:len(body)-1]
		case block:
			rest = strings.TrimPrefix(rest, "\n")
		}
		if writeText(text); tag[1] != '#' {
			out.WriteString(tag[:2] + jinjaEscape.ReplaceAllStringFunc(body, unescape) + tag[len(tag)-2:])
		}
		at = len(source) - len(rest)
	}
	writeText(source[at:])
	return out.String()
}
