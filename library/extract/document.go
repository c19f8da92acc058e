package extract

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// document is what a file says, in its order.
type document struct {
	title string
	// named tells that a heading gave the title.
	named    bool
	sections []section
	// path has the headings around the last section, the title left out.
	path []heading
	// page is the current page, or 0 if the document has no pages.
	page int
	// keepsHeadings makes text of a heading that would otherwise be lost. Word's users write whole
	// clauses in heading styles; on web pages such headings are remains of navigation.
	keepsHeadings bool
}

// section is the text below one heading, 0 the level of the text before the first one.
type section struct {
	level    int
	headings []string
	// resumed is set if the section continues an earlier one, after a box or a page break.
	resumed bool
	page    int
	blocks  []block
}

// block is a run of paragraphs, or a table.
type block struct {
	text string
	// header holds the first rows of a table, which are repeated in each of its passages.
	header string
}

type heading struct {
	level int // from 1
	text  string
}

// begin starts a section. The first heading of level 1 names the document, as does a first heading
// that repeats the title.
func (d *document) begin(level int, text string) {
	text = label(text)
	if text == "" {
		return
	}
	if !d.named && (level == 1 || len(d.path) == 0 && repeatsTitle(d.title, text)) {
		d.title, d.named = text, true
		d.resume(nil)
		if d.keepsHeadings && len(text) > labelBytesMax {
			d.add(text)
		}
		return
	}
	n := len(d.path)
	for n > 0 && d.path[n-1].level >= level {
		n--
	}
	d.resume(append(d.path[:n:n], heading{level, text}))
	s := &d.sections[len(d.sections)-1]
	s.resumed = false
	if d.keepsHeadings && len(strings.Join(s.headings, " > ")) > labelBytesMax {
		d.add(text) // The place has no room for it.
	}
}

// repeatsTitle reports whether a page's title is the heading, alone or before the site's name.
func repeatsTitle(title, heading string) bool {
	rest, ok := strings.CutPrefix(title, heading)
	first, _ := utf8.DecodeRuneInString(strings.TrimSpace(rest))
	return ok && (rest == "" || rest[0] == ' ' && strings.ContainsRune("-–—|·", first))
}

// resume starts a section below the given headings.
func (d *document) resume(path []heading) {
	d.keepHeading(path)
	d.path = path
	s := section{resumed: true, page: d.page}
	for _, h := range path {
		s.level, s.headings = h.level, append(s.headings, h.text)
	}
	if n := len(d.sections); n > 0 && len(d.sections[n-1].blocks) == 0 {
		d.sections = d.sections[:n-1]
	}
	d.sections = append(d.sections, s)
}

// keepHeading turns the heading of an empty last section into text of its parent, unless the next
// section is below it or the title has the same text.
func (d *document) keepHeading(next []heading) {
	n, depth := len(d.sections), len(d.path)
	if !d.keepsHeadings || n == 0 || len(next) > depth {
		return
	}
	if s := &d.sections[n-1]; !s.resumed && s.blocks == nil &&
		(next == nil || d.path[depth-1].text != d.title) {
		s.headings, s.resumed = s.headings[:depth-1], true
		s.blocks = []block{{text: d.path[depth-1].text}}
	}
}

// add adds a text to the last section.
func (d *document) add(text string) { d.addTable(text, 0) }

// addTable adds a table with one row on each line, and the given number of header rows.
func (d *document) addTable(text string, headerRows int) {
	b := block{text: tidy(text)}
	if b.text == "" {
		return
	}
	if rows := strings.SplitN(b.text, "\n", headerRows+1); len(rows) > headerRows {
		b.header = cutTo(strings.Join(rows[:headerRows], "\n"), headerBytesMax)
	}
	if len(d.sections) == 0 {
		d.resume(nil)
	}
	s := &d.sections[len(d.sections)-1]
	s.blocks = append(s.blocks, b)
}

func (d *document) hasText() bool { return len(d.sections) > 0 && len(d.sections[0].blocks) > 0 }

// digest names what the document says. Files that say the same need not have the same bytes.
func (d *document) digest() abi.Digest {
	var parts [][]byte
	for _, s := range d.sections {
		if n := len(s.headings); n > 0 && !s.resumed {
			parts = append(parts, []byte(s.headings[n-1]))
		}
		for _, b := range s.blocks {
			parts = append(parts, []byte(b.text))
		}
	}
	return abi.LabelledDigest(d.title, parts...)
}

// label makes one line of a text.
func label(text string) string {
	return cutTo(strings.Join(strings.Fields(tidy(text)), " "), passageMax)
}

// tidy returns a text without characters that control a terminal, hide or turn what is shown, and
// without space at the end of lines. Of several empty lines one stays.
func tidy(text string) string {
	text = strings.Map(func(r rune) rune {
		switch {
		case r == '\n', r == '\u200c', r == '\u200d': // the last two join letters
			return r
		case r == '\u2028', r == '\u2029':
			return '\n'
		case unicode.IsSpace(r):
			return ' '
		case unicode.In(r, unicode.Cc, unicode.Cf, unicode.Co):
			return -1
		}
		return r
	}, strings.ReplaceAll(text, "\t", "    "))
	var b strings.Builder
	empty := 0
	for line := range strings.SplitSeq(text, "\n") {
		line = strings.TrimRight(line, " ")
		if line == "" {
			empty++
			continue
		}
		if b.Len() > 0 {
			b.WriteString("\n\n"[:min(empty+1, 2)])
		}
		b.WriteString(line)
		empty = 0
	}
	return ingest.Normal(b.String())
}
