package extract

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/html/atom"
)

// readHTML reads a page.
func readHTML(in *input) (*document, error) {
	text, err := in.text(declaredCharset(in.raw))
	if err != nil {
		return nil, err
	}
	meta, text := frontMatter(text)
	if meta.draft && !in.options.All {
		return nil, errDraft
	}
	return pageOf(meta.title, text, true)
}

// nestedMax bounds the nesting of exponents and fractions.
const nestedMax = 8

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
	// doc is nil while a heading or a cell is collected, which has no structure of its own.
	doc  *document
	text strings.Builder
	gap  gap
	// mark is put before the next text: a bullet or an item's number.
	mark string
	// last is the last character of the text so far.
	last rune
	// contentOnly leaves out navigation, and images adds the descriptions of images.
	contentOnly, images bool
	// pre and notes count the enclosing elements that keep their line ends, and that are notes.
	pre, notes int
	// cells counts the cells of the tables so far, including those that spans fill.
	cells int
	// nested counts the pages around this one, each of which copies its text.
	nested int
}

// pageOf reads a page with a default title. Navigation is left out on request.
func pageOf(title, text string, contentOnly bool) (*document, error) {
	return (&page{doc: &document{title: title}, contentOnly: contentOnly}).read(text)
}

func (p *page) read(text string) (*document, error) {
	root, err := parseTree(text)
	if err != nil {
		return nil, err
	}
	p.children(root)
	p.flush()
	if p.cells > cellsMax {
		return nil, errTooLarge
	}
	return p.doc, nil
}

func (p *page) children(n *node) {
	number := int(n.number)
	for i := 0; i < len(n.children); i++ {
		switch c := n.children[i]; {
		case c.name == "":
			p.write(c.text)
		case p.omits(c):
		case p.nested <= nestedMax && isFraction(n.children[i:]):
			if unicode.IsDigit(p.last) {
				p.separate(spaceGap)
			}
			p.put(grouped(p.line(c)) + "/" + grouped(p.line(n.children[i+2])))
			i += 2
		case c.tag == atom.Li:
			p.separate(lineGap)
			p.mark = "- "
			if n.tag == atom.Ol {
				p.mark = strconv.Itoa(number) + ". "
				number++
			}
			p.children(c)
			p.mark = ""
		default:
			p.element(c)
		}
	}
}

// isFraction reports whether nodes begin with a superscript, a slash and a subscript.
func isFraction(nodes []*node) bool {
	if len(nodes) < 3 || !nodes[0].is(raised) || !nodes[2].is(lowered) || nodes[2].is(invisible) {
		return false
	}
	slash := strings.TrimSpace(nodes[1].text)
	return slash == "/" || slash == "⁄"
}

// omits reports whether an element is left out.
func (p *page) omits(n *node) bool {
	introduced := p.doc == nil || p.last == ':' || p.last == '：'
	return n.is(invisible) || p.contentOnly && n.isNavigation(introduced)
}

func (p *page) element(n *node) {
	switch level := headingLevel(n.tag); {
	case n.tag == atom.Title:
		if p.doc != nil && !p.doc.named {
			p.doc.title = p.line(n)
		}
	case level > 0 && p.doc != nil && p.notes == 0 && n.letters <= passageMax:
		p.flush()
		p.doc.begin(level, p.line(n))
		p.last = 0
	case n.tag == atom.Table && p.doc != nil && p.table(n):
	case isBlock(n.tag):
		p.block(n)
	case p.nested > nestedMax:
		p.children(n)
	case n.is(raised | lowered):
		p.script(n, n.is(raised))
	case n.is(checkbox):
		p.write(map[bool]string{true: "[x] ", false: "[ ] "}[n.is(checked)])
	case n.tag == atom.Img && p.images:
		p.write(n.text)
	case slices.Contains([]atom.Atom{atom.Br, atom.Dt, atom.Dd, atom.Summary, atom.Tr}, n.tag):
		p.separate(lineGap)
		p.children(n)
		p.separate(lineGap)
	case n.is(link) && len(n.children) == 1 && n.children[0].is(raised):
		n.children[0].links++
		p.children(n)
	case slices.Contains([]string{"msup", "msub", "mfrac", "msqrt"}, n.name):
		p.formula(n)
	default:
		p.children(n)
	}
}

// block writes a paragraph or a box. The heading of a note is plain text, and the headings of other
// boxes end with them.
func (p *page) block(n *node) {
	p.separate(paragraphGap)
	switch {
	case n.tag == atom.Pre:
		p.pre++
		p.children(n)
		p.pre--
	case p.doc == nil || n.headings == 0 || !n.is(scope):
		p.children(n)
	case n.is(note) && n.headings == 1:
		p.notes++
		p.children(n)
		p.notes--
	default:
		outside := p.doc.path
		p.children(n)
		if n.letters > headingLetters(n) {
			p.flush()
			p.doc.resume(outside)
		}
	}
	p.separate(paragraphGap)
}

// headingLetters counts the letters in the headings that are children of n.
func headingLetters(n *node) int32 {
	var letters int32
	for _, c := range n.children {
		if c.headings > 0 && (headingLevel(c.tag) > 0 || len(c.children) == 1) {
			letters += c.letters
		}
	}
	return letters
}

// line returns the text of an element as one line.
func (p *page) line(n *node) string {
	inner := &page{contentOnly: p.contentOnly, images: p.images, nested: p.nested + 1}
	inner.children(n)
	return strings.Join(strings.Fields(inner.text.String()), " ")
}

// script writes a superscript or subscript so that it cannot be read as part of a number.
func (p *page) script(n *node, raised bool) {
	text := p.line(n)
	first, _ := utf8.DecodeRuneInString(text)
	switch {
	case text == "":
	case !raised:
		if unicode.IsDigit(p.last) && unicode.IsDigit(first) {
			text = "_" + text
		}
		p.put(text)
	case n.links > 0 && first != '[': // a footnote
		p.put("[" + text + "]")
	default:
		p.put(Superscript(p.last, text))
	}
}

// Superscript returns the plain form of raised text that follows the character before: "^3" or
// "^(n+1)" for an exponent, and the text itself for the ending of an ordinal or a sign such as ®.
func Superscript(before rune, text string) string {
	ordinal := slices.Contains([]string{"st", "nd", "rd", "th", "er", "re", "ème"}, text)
	if unicode.IsDigit(before) && ordinal || strings.HasPrefix(text, "[") ||
		strings.Trim(text, "®™©*†‡°ºª ") == "" {
		return text
	}
	return "^" + grouped(text)
}

// grouped puts parentheses around an operand that is more than a signed number or a word.
func grouped(text string) string {
	if strings.ContainsFunc(strings.TrimLeft(text, "-−+"), func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '.'
	}) {
		return "(" + text + ")"
	}
	return text
}

// formula writes the elements of MathML whose operands would otherwise run together.
func (p *page) formula(n *node) {
	if n.name == "msqrt" {
		p.put("√" + grouped(p.line(n)))
		return
	}
	var operands []string
	for _, c := range n.children {
		if c.name != "" {
			operands = append(operands, grouped(p.line(&node{children: []*node{c}})))
		}
	}
	p.put(strings.Join(operands, map[string]string{"msup": "^", "msub": "_", "mfrac": "/"}[n.name]))
}

// separate sets at least this gap before the next text, or the mark that is to stand before that.
func (p *page) separate(by gap) {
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
	if first, _ := utf8.DecodeRuneInString(text); unicode.IsSpace(first) {
		p.separate(spaceGap)
	}
	words := 0
	for word := range strings.FieldsSeq(text) {
		if words++; words > 1 {
			p.separate(spaceGap)
		}
		p.put(word)
	}
	if last, _ := utf8.DecodeLastRuneInString(text); unicode.IsSpace(last) {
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
	p.last, _ = utf8.DecodeLastRuneInString(text)
}

// flush adds the collected text to the document.
func (p *page) flush() {
	p.doc.add(p.text.String())
	p.text.Reset()
	p.gap, p.mark = noGap, ""
}
