package extract

import (
	"fmt"
	"html"
	"strings"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// linesMax bounds the lines of a document in a markup language.
const linesMax = 1 << 21

func readMarkdown(in *input) (*document, error) { return (&markdown{}).read(in) }

// readMDX reads Markdown with JSX. Components are dropped, and the text inside them is kept.
func readMDX(in *input) (*document, error) { return (&markdown{mdx: true}).read(in) }

// markdown turns lines into HTML.
type markdown struct {
	mdx, keepPrivate bool

	lines []string
	at    int
	page  strings.Builder
	// open are the lines of the paragraph that is being read.
	open []string
	// listed tells that indented lines belong to an item of a list.
	listed bool
	// private counts the private comments that were left out.
	private int
	// unclosed records the ends of comments that do not occur in the remaining lines.
	unclosed map[*lazyregexp.Regexp]bool
}

// read reads Markdown by way of HTML, which it may contain. It knows only the syntax that
// changes the words of a text, and it looks at each line a few times at most: complete parsers take
// hours for some files.
func (m *markdown) read(in *input) (*document, error) {
	text, err := in.text("")
	if err != nil {
		return nil, err
	}
	meta, text := frontMatter(text)
	if meta.draft && !in.options.All {
		return nil, errDraft
	}
	if m.lines, err = splitLines(text); err != nil {
		return nil, err
	}
	m.keepPrivate, m.unclosed = in.options.All, map[*lazyregexp.Regexp]bool{}
	m.flush("<p>")
	for m.at < len(m.lines) {
		if m.line(); m.page.Len() > 2*FileBytesMax {
			return nil, errTooLarge
		}
	}
	m.flush("")
	in.report.PrivateComments = m.private
	return pageOf(meta.title, m.page.String(), false)
}

func splitLines(text string) ([]string, error) {
	if strings.Count(text, "\n") > linesMax {
		return nil, errTooLarge
	}
	return strings.Split(text, "\n"), nil
}

var (
	fenceLine = lazyregexp.New("^[ \t]*(?:(?:[-*+]|\\d+[.)])[ \t]+)?(?:(```+)[^`]*$|(~~~+))")
	headLine  = lazyregexp.New(
		`^ {0,3}(#{1,6})(?:[ \t]+(.*?))?(?:[ \t]+#+|[ \t]*\{#[^}]*\})?[ \t]*$`)
	underLine = lazyregexp.New(`^ {0,3}(?:=+|-+)[ \t]*$`)
	ruleLine  = lazyregexp.New(`^[-|:*_ \t]*$`)
	itemLine  = lazyregexp.New(`^[ \t]*(?:[-*+]|(\d{1,9}[.)]))[ \t]+(.*)$`)
	quoteLine = lazyregexp.New(`^(?: {0,3}>)+ ?`)
	linkLine  = lazyregexp.New(`^ {0,3}\[[^\]^][^\]]*\]:[ \t]*\S+`)
	// delimiterLine is the line below a table's header.
	delimiterLine = lazyregexp.New(`^[ \t>]*\|?(?:[ \t]*:?-+:?[ \t]*\|)+(?:[ \t]*:?-+:?)?[ \t]*$`)
	// contentsItem is an entry in a table of contents.
	contentsItem = lazyregexp.New(`^\[[^\]]*\]\(#[^)]*\)[ \t]*$`)
	// noteLine opens a note in Docusaurus, MkDocs or on GitHub.
	noteLine   = lazyregexp.New(`^[ \t]*(?::::+ *|(?:!!!|\?\?\?\+?) +|\[!)(\w+)[\]\[]?(.*?)\]?$`)
	moduleLine = lazyregexp.New(`^(?:import|export)[ {]`)
)

// line reads one line, or all lines of code, a table or a comment.
func (m *markdown) line() {
	quote := quoteLine.FindString(m.lines[m.at])
	line := m.lines[m.at][len(quote):]
	m.at++
	switch {
	case strings.TrimSpace(line) == "":
		m.flush("<p>")
	case fenceLine.MatchString(line):
		m.flush("<pre>")
		fence := fenceLine.FindStringSubmatch(line)
		m.fenced(fence[1]+fence[2], quote != "")
	case len(m.open) == 0 && !m.listed && !m.mdx && quote == "" && indented(line):
		m.flush("<pre>")
		m.at--
		m.indented()
	case m.mdx && len(m.open) == 0 && moduleLine.MatchString(line):
		m.module(line)
	default:
		if m.mdx {
			line = strings.TrimLeft(line, " \t")
		}
		if line = m.uncomment(line); strings.TrimSpace(line) != "" {
			m.prose(line)
		}
	}
}

// prose reads a line that is neither code nor empty.
func (m *markdown) prose(line string) {
	item := itemLine.FindStringSubmatch(line)
	switch {
	case headLine.MatchString(line):
		parts := headLine.FindStringSubmatch(line)
		m.flush("")
		m.heading(len(parts[1]), parts[2])
	case len(m.open) > 0 && underLine.MatchString(line):
		text := strings.Join(m.open, "\n")
		m.open = nil
		m.heading(map[bool]int{true: 1, false: 2}[strings.Contains(line, "=")], text)
	case strings.Contains(line, "|") && m.at < len(m.lines) &&
		delimiterLine.MatchString(m.lines[m.at]):
		m.table(line)
	case ruleLine.MatchString(line), len(m.open) == 0 && linkLine.MatchString(line):
	case noteLine.MatchString(line):
		parts := noteLine.FindStringSubmatch(line)
		m.flush("<p>")
		m.open, m.listed = []string{parts[1] + ": " + strings.Trim(parts[2], `" `)}, true
	case item != nil && contentsItem.MatchString(item[2]):
		m.listed = true
	case item != nil && item[1] == "":
		m.flush("<li>")
		m.open, m.listed = []string{item[2]}, true
	case item != nil:
		m.flush("<br>")
		m.open, m.listed = []string{item[1] + " " + item[2]}, true
	case line[0] == '|':
		m.flush("<br>")
		m.open = []string{strings.Trim(line, "| \t")}
	default:
		m.listed = m.listed && (len(m.open) > 0 || line[0] == ' ' || line[0] == '\t')
		m.open = append(m.open, line)
	}
}

// flush writes the open paragraph, and what begins the next one.
func (m *markdown) flush(next string) {
	m.page.WriteString(m.inline(strings.Join(m.open, "\n")) + "\n" + next)
	m.open = nil
}

func (m *markdown) heading(level int, text string) {
	m.listed = false
	fmt.Fprintf(&m.page, "</li><h%d>%s</h%d><p>", level, m.inline(text), level)
}

// table reads a table, from its header to the next line without a "|".
func (m *markdown) table(header string) {
	m.flush("<table>")
	m.row(header, "<th>")
	for m.at++; m.at < len(m.lines) && strings.Contains(m.lines[m.at], "|"); {
		line := m.lines[m.at]
		m.at++
		m.row(m.uncomment(line[len(quoteLine.FindString(line)):]), "<td>")
	}
	m.page.WriteString("</table>")
}

func (m *markdown) row(line, tag string) {
	line = strings.ReplaceAll(strings.TrimSpace(line), `\|`, "\x00")
	m.page.WriteString("<tr>")
	for cell := range strings.SplitSeq(strings.TrimSuffix(strings.TrimPrefix(line, "|"), "|"), "|") {
		if m.page.Len() <= 2*FileBytesMax {
			m.page.WriteString(tag + m.inline(strings.ReplaceAll(cell, "\x00", "|")))
		}
	}
}

// module skips an import or export of MDX, which ends at an empty line outside of brackets.
func (m *markdown) module(line string) {
	for depth := 0; m.at < len(m.lines); m.at++ {
		depth += strings.Count(line, "{") + strings.Count(line, "(") -
			strings.Count(line, "}") - strings.Count(line, ")")
		line = m.lines[m.at]
		if depth <= 0 && strings.TrimSpace(line) == "" || strings.HasPrefix(line, "#") {
			return
		}
	}
}

// fenced reads code up to a line with the same fence, or to the end of the quotation that it is in.
func (m *markdown) fenced(fence string, quoted bool) {
	for ; m.at < len(m.lines); m.at++ {
		line := m.lines[m.at]
		if quoted {
			quote := quoteLine.FindString(line)
			if quote == "" {
				break
			}
			line = line[len(quote):]
		}
		end := strings.TrimSpace(line)
		if strings.HasPrefix(end, fence) && strings.Trim(end, fence[:1]) == "" {
			m.at++
			break
		}
		m.page.WriteString(html.EscapeString(line) + "\n")
	}
	m.page.WriteString("</pre>")
}

func indented(line string) bool {
	return strings.HasPrefix(line, "    ") || strings.HasPrefix(line, "\t")
}

// indented reads code whose lines begin with four spaces or a tab. Notes are often indented without
// being code, so a private comment counts here too.
func (m *markdown) indented() {
	for m.at < len(m.lines) && indented(m.lines[m.at]) {
		line := strings.TrimPrefix(strings.TrimPrefix(m.lines[m.at], "\t"), "    ")
		m.at++
		if strings.Contains(line, "%%") {
			line = m.uncomment(line)
		}
		m.page.WriteString(html.EscapeString(line) + "\n")
	}
	m.page.WriteString("</pre>")
}
