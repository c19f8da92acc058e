package extract

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"
	"golang.org/x/net/html/charset"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// readHTML reads a page, also in an older encoding if the page names it.
func readHTML(raw []byte) (*document, error) {
	text, err := ingest.Text(raw)
	if err != nil {
		head := bytes.ToLower(raw[:min(len(raw), 1024)]) // where browsers look
		encoding, name, _ := charset.DetermineEncoding(head, "")
		if name == "utf-8" || !bytes.Contains(head, []byte("charset")) {
			return nil, err
		}
		decoded, wrong := encoding.NewDecoder().Bytes(raw)
		if wrong != nil {
			return nil, fmt.Errorf("read it as %s: %w", name, wrong)
		}
		text = ingest.Normal(string(decoded))
	}
	d, err := pageOf(text, true)
	if errors.Is(err, errUnclosed) || err == nil && len(d.sections) == 0 {
		d, err = pageOf(text, false)
	}
	return d, err
}

// errUnclosed is returned when the rest of a page would be left out for an element without an end.
var errUnclosed = errors.New("an element that is left out has no end")

// gap is what separates a text from the one before it.
type gap int

const (
	noGap gap = iota
	spaceGap
	lineGap
	paragraphGap
)

// page collects the text of a page as a browser would show it.
type page struct {
	doc  document
	text strings.Builder
	gap  gap
	// mark is put before the next text: a bullet, or the line between cells.
	mark string
	// pre is how many elements around keep their line ends, cell whether the text is in a table's.
	pre  int
	cell bool
	// level is that of the heading whose text is being read, 0 for none.
	level int
	title bool
}

// pageOf reads a page. Menus and the like are left out on request.
func pageOf(text string, contentOnly bool) (*document, error) {
	p := &page{}
	z := html.NewTokenizer(strings.NewReader(text))
	var skipped atom.Atom
	depth := 0
	for {
		kind := z.Next()
		if kind == html.ErrorToken {
			if err := z.Err(); !errors.Is(err, io.EOF) {
				return nil, fmt.Errorf("read HTML: %w", err)
			}
			break
		}
		if kind == html.TextToken {
			if depth == 0 {
				p.write(string(z.Text()))
			}
			continue
		}
		name, _ := z.TagName()
		tag := atom.Lookup(name)
		switch {
		case depth > 0 && tag == skipped && kind == html.StartTagToken:
			depth++
		case depth > 0 && tag == skipped && kind == html.EndTagToken:
			depth--
		case depth > 0:
		case kind == html.StartTagToken && (neverShown(tag) || contentOnly && besideContent(tag)):
			skipped, depth = tag, 1
		case kind == html.StartTagToken, kind == html.SelfClosingTagToken:
			p.start(tag)
		case kind == html.EndTagToken:
			p.end(tag)
		}
	}
	if depth > 0 && contentOnly {
		return nil, errUnclosed
	}
	p.flush()
	return &p.doc, nil
}

func neverShown(tag atom.Atom) bool {
	switch tag {
	case atom.Script, atom.Style, atom.Template, atom.Noscript, atom.Iframe, atom.Object, atom.Svg,
		atom.Select, atom.Textarea:
		return true
	default:
		return false
	}
}

func besideContent(tag atom.Atom) bool {
	return tag == atom.Nav || tag == atom.Footer || tag == atom.Button
}

func (p *page) start(tag atom.Atom) {
	switch tag {
	case atom.Title:
		p.flush()
		p.title = true
	case atom.H1, atom.H2, atom.H3, atom.H4, atom.H5, atom.H6:
		p.flush()
		p.level = int(tag.String()[1] - '0')
	case atom.Pre:
		p.separate(paragraphGap)
		p.pre++
	case atom.Li:
		p.separate(lineGap)
		p.mark = "- "
	case atom.Tr:
		p.cell = false
		p.separate(lineGap)
	case atom.Td, atom.Th:
		if p.cell {
			p.separate(spaceGap)
			p.mark = "| "
		}
		p.cell = true
	case atom.Br, atom.Dt, atom.Dd, atom.Option, atom.Summary:
		p.separate(lineGap)
	default:
		if isBlock(tag) {
			p.separate(paragraphGap)
		}
	}
}

func (p *page) end(tag atom.Atom) {
	switch tag {
	case atom.Title, atom.H1, atom.H2, atom.H3, atom.H4, atom.H5, atom.H6:
		p.flush()
	case atom.Pre:
		p.pre = max(0, p.pre-1)
		p.separate(paragraphGap)
	case atom.Li:
		p.mark = ""
	case atom.Table:
		p.cell = false
		p.separate(paragraphGap)
	default:
		if isBlock(tag) {
			p.separate(paragraphGap)
		}
	}
}

func isBlock(tag atom.Atom) bool {
	switch tag {
	case atom.P, atom.Div, atom.Section, atom.Article, atom.Main, atom.Header, atom.Aside, atom.Ul,
		atom.Ol, atom.Dl, atom.Table, atom.Blockquote, atom.Figure, atom.Figcaption, atom.Hr,
		atom.Address, atom.Details, atom.Form, atom.Fieldset, atom.Body, atom.Head:
		return true
	default:
		return false
	}
}

// separate sets at least this gap before the next text, or the mark that is to stand before that.
func (p *page) separate(by gap) {
	if p.cell {
		by = min(by, spaceGap)
	}
	if p.mark == "" {
		p.gap = max(p.gap, by)
	}
}

// write adds a text as it stands in the page.
func (p *page) write(text string) {
	if p.pre > 0 {
		p.put(text)
		return
	}
	words := strings.Fields(text)
	if len(words) == 0 {
		if text != "" {
			p.separate(spaceGap)
		}
		return
	}
	if strings.ContainsAny(text[:1], " \n\t\f") {
		p.separate(spaceGap)
	}
	p.put(strings.Join(words, " "))
	if strings.ContainsAny(text[len(text)-1:], " \n\t\f") {
		p.separate(spaceGap)
	}
}

func (p *page) put(text string) {
	if p.text.Len() > 0 {
		p.text.WriteString([]string{"", " ", "\n", "\n\n"}[p.gap])
	}
	p.text.WriteString(p.mark)
	p.text.WriteString(text)
	p.gap, p.mark = noGap, ""
}

// flush ends a title, a heading or the text before one.
func (p *page) flush() {
	text := p.text.String()
	switch {
	case p.title:
		p.doc.title = label(text)
	case p.level > 0:
		p.doc.begin(p.level, text)
	default:
		p.doc.add(text)
	}
	p.text.Reset()
	p.gap, p.mark, p.title, p.level = noGap, "", false, 0
}
