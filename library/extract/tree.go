package extract

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"
)

const (
	// nodesMax bounds the elements and texts of a page.
	nodesMax = 1 << 21
	// depthMax bounds the nesting of elements. Deeper elements become siblings.
	depthMax = 128
)

// node is an element of a page, or a text if name is empty.
type node struct {
	name     string
	text     string
	children []*node
	tag      atom.Atom
	traits   trait
	// These count the subtree. A link leads to the same site, and letters include digits.
	letters, linkLetters, links, headings, tables int32
	// number is the start of a list, or the column span of a cell.
	number, rowSpan int32
}

// tree builds the nodes of a page in linear time. Unlike [html.Parse], it accepts the self-closing
// elements of XHTML and never copies elements, so its memory is bounded by nodesMax.
type tree struct {
	open  []*node
	nodes int
	sheet *styleSheet
}

func parseTree(text string) (*node, error) {
	sheet, err := readStyleSheet(text)
	if err != nil {
		return nil, err
	}
	t := &tree{open: []*node{{name: "html"}}, sheet: sheet}
	z := html.NewTokenizer(strings.NewReader(text))
	for t.nodes <= nodesMax {
		switch kind := z.Next(); kind {
		case html.ErrorToken:
			if err := z.Err(); !errors.Is(err, io.EOF) {
				return nil, fmt.Errorf("read HTML: %w", err)
			}
			t.closeTo(1)
			return t.open[0], nil
		case html.TextToken:
			t.addText(string(z.Text()))
		case html.StartTagToken, html.SelfClosingTagToken:
			if kind == html.SelfClosingTagToken {
				z.NextIsNotRawText()
			}
			t.start(z, kind == html.SelfClosingTagToken)
		case html.EndTagToken:
			name, _ := z.TagName()
			t.end(string(name))
		case html.CommentToken, html.DoctypeToken:
		}
	}
	return nil, errTooLarge
}

func (t *tree) top() *node { return t.open[len(t.open)-1] }

func (t *tree) addText(text string) {
	parent := t.top()
	if parent.tag == atom.Style {
		return
	}
	for _, r := range text {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			parent.letters++
		}
	}
	parent.children = append(parent.children, &node{text: text})
	t.nodes++
}

func (t *tree) start(z *html.Tokenizer, selfClosing bool) {
	name, hasAttributes := z.TagName()
	n := &node{name: string(name), tag: atom.Lookup(name), number: 1, rowSpan: 1}
	n.traits = traitsOfTag(n.tag)
	declared := t.sheet.styles[selector{tag: n.name}]
	for more := hasAttributes; more; {
		var key, value []byte
		key, value, more = z.TagAttr()
		n.readAttribute(string(key), string(value))
		declared = declared.with(t.sheet.ofAttribute(n.name, string(key), string(value)))
	}
	declared.apply(n)
	t.closeImplied(n)
	t.closeTo(depthMax)
	t.top().children = append(t.top().children, n)
	t.open = append(t.open, n)
	t.nodes++
	if selfClosing || isVoid(n.tag) {
		n.traits |= closed
		t.closeTo(len(t.open) - 1)
	}
}

// closeImplied closes the elements whose end tag may be omitted before n.
func (t *tree) closeImplied(n *node) {
	closeNearest := func(tags []atom.Atom, within ...atom.Atom) {
		for i := len(t.open) - 1; i > 0 && !slices.Contains(within, t.open[i].tag); i-- {
			if slices.Contains(tags, t.open[i].tag) {
				t.closeTo(i)
				return
			}
		}
	}
	switch n.tag {
	case atom.Li:
		closeNearest([]atom.Atom{atom.Li}, atom.Ul, atom.Ol, atom.Menu, atom.Table)
	case atom.Dt, atom.Dd:
		closeNearest([]atom.Atom{atom.Dt, atom.Dd}, atom.Dl, atom.Table)
	case atom.Td, atom.Th:
		closeNearest([]atom.Atom{atom.Td, atom.Th}, atom.Table)
	case atom.Tr:
		closeNearest([]atom.Atom{atom.Tr, atom.Caption}, atom.Table)
	case atom.Thead, atom.Tbody, atom.Tfoot:
		closeNearest([]atom.Atom{atom.Tr, atom.Caption}, atom.Table)
		closeNearest([]atom.Atom{atom.Thead, atom.Tbody, atom.Tfoot}, atom.Table)
	case atom.A:
		closeNearest([]atom.Atom{atom.A}, atom.Table)
	default:
	}
	if level := headingLevel(n.tag); level > 0 && headingLevel(t.top().tag) > 0 {
		t.closeTo(len(t.open) - 1)
	}
	if isBlock(n.tag) || n.tag == atom.Li {
		closeNearest([]atom.Atom{atom.P}, atom.Table, atom.Button, atom.Object, atom.Template,
			atom.Del)
	}
}

// end closes the nearest open element of that name. Any heading's end tag closes a heading.
func (t *tree) end(name string) {
	tag := atom.Lookup([]byte(name))
	for i := len(t.open) - 1; i > 0; i-- {
		n := t.open[i]
		if n.name == name || headingLevel(tag) > 0 && headingLevel(n.tag) > 0 {
			n.traits |= closed
			t.closeTo(i)
			return
		}
		if n.tag == atom.Table {
			break
		}
	}
	if tag == atom.P {
		t.top().children = append(t.top().children, &node{name: name, tag: tag})
		t.nodes++
	}
}

// closeTo closes elements until depth are open, and adds their counts to their parents'.
func (t *tree) closeTo(depth int) {
	for len(t.open) > depth {
		n := t.top()
		t.open = t.open[:len(t.open)-1]
		if n.is(link) {
			n.links, n.linkLetters = 1, n.letters
		}
		if headingLevel(n.tag) > 0 {
			n.headings++
		}
		if n.is(invisible) {
			continue
		}
		parent := t.top()
		parent.letters += n.letters
		parent.linkLetters += n.linkLetters
		parent.links += n.links
		parent.headings += n.headings
		parent.tables += n.tables
		if n.tag == atom.Table {
			parent.tables++
		}
	}
}

// headingLevel returns 1 to 6 for h1 to h6, and otherwise 0.
func headingLevel(tag atom.Atom) int {
	return 1 + slices.Index([]atom.Atom{atom.H1, atom.H2, atom.H3, atom.H4, atom.H5, atom.H6}, tag)
}

func isVoid(tag atom.Atom) bool {
	switch tag {
	case atom.Area, atom.Base, atom.Br, atom.Col, atom.Embed, atom.Hr, atom.Img, atom.Input,
		atom.Link, atom.Meta, atom.Param, atom.Source, atom.Track, atom.Wbr:
		return true
	default:
		return false
	}
}

func isBlock(tag atom.Atom) bool {
	switch tag {
	case atom.P, atom.Div, atom.Section, atom.Article, atom.Main, atom.Header, atom.Aside, atom.Ul,
		atom.Ol, atom.Dl, atom.Table, atom.Blockquote, atom.Figure, atom.Figcaption, atom.Hr,
		atom.Address, atom.Details, atom.Form, atom.Fieldset, atom.Body, atom.Head, atom.Pre,
		atom.Nav, atom.Footer, atom.Center, atom.Caption, atom.Td, atom.Th:
		return true
	default:
		return headingLevel(tag) > 0
	}
}
