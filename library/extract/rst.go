package extract

import (
	"fmt"
	"html"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// rstDepthMax bounds the nesting of blocks in reStructuredText.
const rstDepthMax = 16

var (
	rstItem      = lazyregexp.New(`^(?:[-*+•]|(\(?(?:\d{1,9}|#|[a-z])[.)]))(?: +|$)`)
	rstField     = lazyregexp.New("^:([^:`]+):(?: +|$)")
	rstDirective = lazyregexp.New(`^\.\. +([\w:.+-]+?) ?::(?: +(.*))?$`)
	rstFootnote  = lazyregexp.New(`^\.\. +(\[[^\]]+\]) *`)
	rstReplace   = lazyregexp.New(`^ *\.\. +\|([^|]+)\| +(replace|unicode):: +(.*)$`)
	rstGrid      = lazyregexp.New(`^\+(?:[-=]+\+)+$`)
	rstSimple    = lazyregexp.New(`^=+(?: +=+)+$`)
)

// rst converts reStructuredText, with the common directives of Sphinx, to HTML. It includes no
// other files, and leaves out comments.
type rst struct {
	out strings.Builder
	// adornments lists the styles of headings in the order of their levels.
	adornments    []string
	substitutions map[string]string
	meta          metadata
	depth         int
	// markerEnd is the length of out after the last marker of an item.
	markerEnd int
	tooLarge  bool
}

func readRST(in *input) (*document, error) {
	text, err := in.text("")
	if err != nil {
		return nil, err
	}
	r := &rst{substitutions: map[string]string{}}
	r.meta, text = frontMatter(text)
	lines, err := splitLines(text)
	if err != nil {
		return nil, err
	}
	for i, line := range lines {
		lines[i] = strings.TrimRight(line, " \t")
		if tabs := len(line) - len(strings.TrimLeft(line, "\t")); tabs > 0 && tabs < rstDepthMax {
			lines[i] = strings.Repeat(" ", 8*tabs) + strings.TrimLeft(lines[i], "\t")
		}
		if m := rstReplace.FindStringSubmatch(line); m != nil {
			r.substitutions[m[1]] = substitution(m[2], m[3])
		}
	}
	r.blocks(lines)
	switch {
	case r.meta.draft && !in.options.All:
		return nil, errDraft
	case r.tooLarge:
		return nil, errTooLarge
	}
	return pageOf(r.meta.title, r.out.String(), false)
}

func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }

// indentedBlock returns the leading lines that are empty or indented, without their common indent.
func indentedBlock(lines []string) []string {
	n, indent := 0, FileBytesMax
	for ; n < len(lines) && (lines[n] == "" || lines[n][0] == ' '); n++ {
		if strings.TrimSpace(lines[n]) != "" {
			indent = min(indent, indentOf(lines[n]))
		}
	}
	block := make([]string, n)
	for i, line := range lines[:n] {
		block[i] = line[min(indent, len(line)):]
	}
	return block
}

func (r *rst) blocks(lines []string) {
	r.depth++
	for len(lines) > 0 && !r.tooLarge {
		r.tooLarge = r.depth > rstDepthMax || r.out.Len() > 2*FileBytesMax
		if lines[0] == "" {
			lines = lines[1:]
		} else {
			lines = lines[r.block(lines):]
		}
	}
	r.depth--
}

// block writes the first block of lines, and returns the number of its lines.
func (r *rst) block(lines []string) int {
	first := lines[0]
	if first[0] == ' ' {
		body := indentedBlock(lines)
		r.blocks(body)
		return len(body)
	}
	if n := r.heading(lines); n > 0 {
		return n
	}
	switch {
	case rstGrid.MatchString(first):
		return r.gridTable(lines)
	case rstSimple.MatchString(first):
		return r.simpleTable(lines)
	case isAdornment(first) && len(first) >= 4: // a transition
		return 1
	case first == "..", strings.HasPrefix(first, ".. "), strings.HasPrefix(first, "__ "):
		body := indentedBlock(lines[1:])
		if first == ".." && len(body) > 0 && body[0] == "" {
			return 1 // an empty comment only separates blocks
		}
		r.explicit(first, body)
		return 1 + len(body)
	}
	if m := rstItem.FindStringSubmatch(first); m != nil {
		marker := "- "
		if m[1] != "" {
			marker = m[1] + " "
		}
		return r.item(marker, first[len(m[0]):], indentedBlock(lines[1:]))
	}
	if m := rstField.FindStringSubmatch(first); m != nil {
		if r.depth == 1 {
			r.meta.set(m[1], first[len(m[0]):])
		}
		return r.item(m[1]+": ", first[len(m[0]):], indentedBlock(lines[1:]))
	}
	return r.paragraph(lines)
}

func isAdornment(line string) bool {
	return len(line) >= 2 && strings.ContainsAny(line[:1], "=-`:.'\"~^_*+#<>!$%&,/;?@\\|") &&
		run(line) == len(line)
}

// heading writes a title with an underline and perhaps an overline, and returns its lines, or 0.
func (r *rst) heading(lines []string) int {
	var text, style string
	n := 0
	switch {
	case len(lines) > 2 && isAdornment(lines[0]) && lines[2] == lines[0] && lines[1] != "":
		text, style, n = lines[1], lines[0][:2], 3
	case len(lines) > 1 && isAdornment(lines[1]) && !isAdornment(lines[0]) &&
		len(lines[1]) >= min(4, utf8.RuneCountInString(lines[0])):
		text, style, n = lines[0], lines[1][:1], 2
	default:
		return 0
	}
	if !slices.Contains(r.adornments, style) {
		r.adornments = append(r.adornments, style)
	}
	level := min(slices.Index(r.adornments, style)+1, 6)
	fmt.Fprintf(&r.out, "<h%d>%s</h%[1]d>", level, r.inline(text))
	return n
}

// item writes a list item, field or footnote, whose first paragraph follows its marker.
func (r *rst) item(marker, first string, rest []string) int {
	r.out.WriteString("<br>" + html.EscapeString(marker))
	r.markerEnd = r.out.Len()
	r.blocks(append([]string{first}, rest...))
	return 1 + len(rest)
}

// paragraph writes a paragraph, and the literal block that "::" announces.
func (r *rst) paragraph(lines []string) int {
	n := 1
	for n < len(lines) && lines[n] != "" && lines[n][0] != ' ' {
		n++
	}
	text := strings.Join(lines[:n], "\n")
	if strings.HasPrefix(text, ">>> ") {
		r.code(lines[:n])
		return n
	}
	stem, literal := strings.CutSuffix(text, "::")
	if text = stem; literal && strings.TrimRight(stem, " \n") == stem && stem != "" {
		text += ":"
	}
	if lineBlock, ok := strings.CutPrefix(text, "| "); ok {
		text = strings.ReplaceAll(r.inline(lineBlock), "\n| ", "<br>")
	} else {
		text = r.inline(text)
	}
	if r.markerEnd == r.out.Len() && r.markerEnd > 0 {
		r.out.WriteString(text)
	} else {
		r.out.WriteString("<p>" + text + "</p>")
	}
	if literal {
		body := indentedBlock(lines[n:])
		r.code(body)
		n += len(body)
	}
	return n
}

func (r *rst) code(lines []string) {
	r.out.WriteString("<pre>" + html.EscapeString(strings.Join(lines, "\n")) + "</pre>")
}

// explicit writes a footnote or a directive. Other blocks after ".." are comments and definitions.
func (r *rst) explicit(first string, body []string) {
	if m := rstFootnote.FindStringSubmatch(first); m != nil {
		r.item(m[1]+" ", first[len(m[0]):], body)
		return
	}
	m := rstDirective.FindStringSubmatch(first)
	if m == nil {
		return
	}
	name, argument, options := strings.ToLower(m[1]), m[2], map[string]string{}
	for ; len(body) > 0 && rstField.MatchString(body[0]); body = body[1:] {
		field := rstField.FindStringSubmatch(body[0])
		options[field[1]] = body[0][len(field[0]):]
	}
	switch name {
	case "toctree", "contents", "index", "raw", "include", "literalinclude", "image", "meta",
		"highlight", "role", "default-role", "currentmodule", "module", "sectnum", "todo", "comment",
		"header", "footer", "tabularcolumns", "testsetup", "testcleanup", "graphviz":
	case "code", "code-block", "sourcecode", "parsed-literal", "doctest", "testcode":
		r.code(body)
	case "math":
		r.code(append([]string{argument}, body...))
	case "figure", "only", "container", "rst-class", "cssclass", "glossary", "epigraph":
		r.blocks(body)
	case "list-table", "csv-table", "table":
		r.out.WriteString("<p>" + r.inline(argument) + "</p>")
		r.tableDirective(name, options, body)
	case "note", "tip", "hint", "warning", "caution", "important", "attention", "danger", "error",
		"seealso", "versionadded", "versionchanged", "versionremoved", "deprecated":
		r.out.WriteString("<p></p>")
		r.item(name+": ", argument, body)
	default: // a topic, or the description of a function or an option
		r.out.WriteString("<p>" + html.EscapeString(argument) + "</p>")
		r.blocks(body)
	}
}
