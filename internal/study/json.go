package study

import (
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/suggest"
)

// depthMax bounds the nesting of a study file.
const depthMax = 8

// node is a JSON value with its position. Decoding into structs would accept repeated keys and keys
// in any case, so that a file could show its reader one study and its parser another.
type node struct {
	// key is the name of the member, or of the array that contains the value.
	key    string
	offset int64
	// token is the value itself, or the opening delimiter of an array or an object.
	token json.Token
	items []*node
}

// get returns the member with the given key, or nil.
func (n *node) get(key string) *node {
	for _, item := range n.items {
		if item.key == key {
			return item
		}
	}
	return nil
}

// parser reads typed values from nodes. It keeps the first error. A nil node, which is an absent
// member, yields the zero value.
type parser struct {
	text string
	// draft allows an empty list of sites.
	draft bool
	err   error
}

func (p *parser) failf(n *node, format string, args ...any) {
	if p.err == nil && n != nil {
		p.err = ingest.At(p.text, n.offset, format, args...)
	}
}

// document parses the text, which must be one JSON value.
func (p *parser) document() *node {
	if err := json.Unmarshal([]byte(p.text), new(json.RawMessage)); err != nil {
		at := new(node)
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			at.offset = syntax.Offset - 1
		}
		p.failf(at, "the study file is not valid JSON: %s", syntaxCause(p.text, at.offset, err))
		return at
	}
	d := json.NewDecoder(strings.NewReader(p.text))
	d.UseNumber()
	return p.value(d, "the file", 0)
}

// syntaxCause explains the common mistakes in JSON that is written by hand.
func syntaxCause(text string, offset int64, err error) string {
	if strings.TrimSpace(text) == "" {
		return "it is empty; `cerberus study new` writes a draft"
	}
	offset = max(0, offset)
	switch c := text[offset]; {
	case c == '/' || c == '#':
		return "remove the comment"
	case c == '`':
		return "remove the lines with backquotes"
	case (c == '}' || c == ']') && strings.HasSuffix(strings.TrimSpace(text[:offset]), ","):
		return "remove the comma before this bracket"
	}
	return err.Error()
}

func (p *parser) value(d *json.Decoder, key string, depth int) *node {
	n := p.token(d, key)
	if _, nested := n.token.(json.Delim); !nested {
		return n
	}
	if depth == depthMax {
		p.failf(n, "the file is nested too deeply for a study")
	}
	seen := make(map[string]bool)
	for p.err == nil && d.More() {
		if n.token == json.Delim('{') {
			name := p.token(d, key)
			if key, _ = name.token.(string); seen[key] {
				p.failf(name, "the key %.40q is repeated: keep one", key)
			}
			seen[key] = true
		}
		n.items = append(n.items, p.value(d, key, depth+1))
	}
	p.token(d, key)
	return n
}

func (p *parser) token(d *json.Decoder, key string) *node {
	rest := strings.TrimLeft(p.text[d.InputOffset():], " \t\r\n,:")
	n := &node{key: key, offset: int64(len(p.text) - len(rest))}
	var err error
	if n.token, err = d.Token(); err != nil {
		p.failf(n, "the study file is not valid JSON: %v", err)
	}
	return n
}

// object checks that n is an object with all required keys, and no others but the optional ones.
func (p *parser) object(n *node, required []string, optional ...string) {
	if n.token != json.Delim('{') {
		p.failf(n, "%s: expected an object in braces", n.key)
		return
	}
	keys := slices.Concat(required, optional)
	for _, item := range n.items {
		if slices.Contains(keys, item.key) {
			continue
		}
		if near, ok := suggest.Near(strings.ToLower(abi.Printable(item.key, 40)), keys); ok {
			p.failf(item, "unknown key %.40q: did you mean %q?", item.key, near)
		}
		p.failf(item, "unknown key %.40q: the keys here are %s", item.key, strings.Join(keys, ", "))
	}
	for _, key := range required {
		if n.get(key) == nil {
			p.failf(n, "the key %q is missing", key)
		}
	}
}

// list returns the items of an array, or nil if their number is out of bounds.
func (p *parser) list(n *node, least, most int) []*node {
	switch {
	case n == nil:
	case n.token != json.Delim('['):
		p.failf(n, "%s: expected a list in square brackets", n.key)
	case len(n.items) >= least && len(n.items) <= most:
		return n.items
	case least == most:
		p.failf(n, "%s: expected %d entries, found %d", n.key, least, len(n.items))
	default:
		p.failf(n, "%s: expected %d to %d entries, found %d", n.key, least, most, len(n.items))
	}
	return nil
}

// line returns a string that is safe to show in a terminal.
func (p *parser) line(n *node, bytesMax int) string {
	if n == nil {
		return ""
	}
	s, ok := n.token.(string)
	if !ok {
		p.failf(n, "%s: expected a text in double quotes", n.key)
	}
	if !printable(s, bytesMax) {
		p.failf(n, "%s: use 1 to %d bytes of text without line breaks or hidden characters",
			n.key, bytesMax)
	}
	return strings.TrimSpace(s)
}

func printable(s string, bytesMax int) bool {
	return strings.TrimSpace(s) != "" && len(s) <= bytesMax &&
		!strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsGraphic(r) })
}

// scalar is like line, but also accepts a number, as it is written.
func (p *parser) scalar(n *node) string {
	if number, ok := n.token.(json.Number); ok && len(number) <= nameBytesMax {
		return string(number)
	}
	return p.line(n, nameBytesMax)
}

func (p *parser) number(n *node) float64 {
	text, _ := n.token.(json.Number)
	v, err := strconv.ParseFloat(string(text), 64)
	if err != nil || math.Abs(v) > magnitudeMax {
		p.failf(n, "%s: expected a number without quotes, between %g and %g",
			n.key, -magnitudeMax, magnitudeMax)
	}
	return v
}

func (p *parser) integer(n *node, least, most uint32) uint32 {
	text, _ := n.token.(json.Number)
	v, err := strconv.ParseFloat(string(text), 64)
	if err != nil || v != math.Trunc(v) || v < float64(least) || v > float64(most) {
		p.failf(n, "%s: expected an integer from %d to %d, without quotes", n.key, least, most)
		return least
	}
	return uint32(v)
}

func (p *parser) boolean(n *node) bool {
	if n == nil {
		return false
	}
	v, ok := n.token.(bool)
	if !ok {
		p.failf(n, "%s: expected true or false", n.key)
	}
	return v
}
