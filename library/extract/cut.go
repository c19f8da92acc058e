package extract

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/library"
)

const (
	// passageMin and passageMax are between what lengths passages are, unless a document or a
	// section is shorter.
	passageMin, passageMax = 600, 1200
	// sectionMin is the length from which a section has a passage of its own.
	sectionMin = 200
	// labelBytesMax bounds a title, and the headings in a place.
	labelBytesMax = 200
	// headerBytesMax bounds the header that is repeated in the passages of a table.
	headerBytesMax = 400
)

// passages cuts a document at headings, then paragraphs, then sentences.
func (d *document) passages(source string) []library.Passage {
	var list []library.Passage
	for _, p := range d.joined() {
		place := shorten(d.place(p.paths))
		if p.page > 0 {
			place = strings.TrimPrefix(fmt.Sprintf("%s, page %d", place, p.page), ", ")
		}
		for _, text := range p.split() {
			list = append(list, library.Passage{
				Title: shorten(d.title), Source: source, Place: place, Text: text,
			})
		}
	}
	return list
}

// place names sections by their common headings. Unless one of them is the parent of the others,
// the names of all follow, as in "Leave > Sickness; Holidays".
func (d *document) place(paths [][]string) string {
	common := paths[0]
	for _, path := range paths[1:] {
		n := 0
		for n < min(len(common), len(path)) && common[n] == path[n] {
			n++
		}
		common = common[:n]
	}
	headings := slices.DeleteFunc(slices.Clone(common), func(h string) bool {
		return strings.EqualFold(h, d.title)
	})
	var siblings []string
	for _, path := range paths {
		if len(path) == len(common) {
			return strings.Join(headings, " > ")
		}
		if name := path[len(common)]; !slices.Contains(siblings, name) {
			siblings = append(siblings, name)
		}
	}
	return strings.Join(append(headings, strings.Join(siblings, "; ")), " > ")
}

// piece is a section, or several short ones.
type piece struct {
	section

	// paths holds the headings of each section.
	paths  [][]string
	text   string
	tables []tableSpan
}

// tableSpan locates a table in the text of a piece.
type tableSpan struct {
	start, end int
	header     string
}

func pieceOf(s section) piece {
	p := piece{section: s, paths: [][]string{s.headings}}
	var text strings.Builder
	for i, b := range s.blocks {
		if i > 0 {
			text.WriteString("\n\n")
		}
		if b.header != "" {
			p.tables = append(p.tables, tableSpan{text.Len(), text.Len() + len(b.text), b.header})
		}
		text.WriteString(b.text)
	}
	p.text = text.String()
	return p
}

// joined puts short sections together with those behind them on the same page, unless these belong
// to a heading further up.
func (d *document) joined() []piece {
	var out []piece
	for _, s := range d.sections {
		p := pieceOf(s)
		if p.text == "" {
			continue
		}
		if len(out) > 0 {
			last, more := &out[len(out)-1], "\n\n"+p.text
			if headings := d.newHeadings(last.paths[len(last.paths)-1], s); len(headings) > 0 {
				more = "\n\n" + strings.Join(headings, "\n") + "\n" + p.text
			}
			paths := append(last.paths, s.headings) //nolint:gocritic // kept only if joined
			if last.accepts(&p) && len(last.text)+len(more) <= passageMax &&
				(!d.keepsHeadings || sharesParent(paths[0], s.headings)) &&
				(s.resumed || len(d.place(paths)) <= labelBytesMax) {
				last.text, last.paths = last.text+more, paths
				continue
			}
		}
		out = append(out, p)
	}
	return out
}

// sharesParent reports whether next lies below the parent of first. Only then does the place of
// both name all headings of first.
func sharesParent(first, next []string) bool {
	n := max(len(first)-1, 0)
	return len(next) >= len(first) && slices.Equal(first[:n], next[:n])
}

// newHeadings returns the headings that introduce s in a passage, after a section with the previous
// headings.
func (d *document) newHeadings(previous []string, s section) []string {
	from := len(s.headings)
	if from > 0 && !s.resumed {
		from--
	}
	for d.keepsHeadings && from > 0 && !slices.Contains(previous, s.headings[from-1]) {
		from--
	}
	return s.headings[from:]
}

// accepts reports whether the next section may share a passage with p. A longer section is joined
// only to its own beginning, or to the short introduction of its parent.
func (p *piece) accepts(next *piece) bool {
	switch {
	case next.level < p.level || next.page != p.page:
		return false
	case next.resumed:
		return len(p.text) < passageMin
	}
	introduces := len(p.paths) == 1 && next.level > p.level
	return len(p.text) < sectionMin && (introduces || len(next.text) < sectionMin)
}

// split cuts a piece into passages. One that begins inside a table begins with the table's header.
func (p *piece) split() []string {
	var parts []string
	for text, tables := p.text, p.tables; text != ""; {
		offset, header := len(p.text)-len(text), ""
		for len(tables) > 0 && tables[0].end <= offset {
			tables = tables[1:]
		}
		if len(tables) > 0 && tables[0].start < offset {
			header = tables[0].header + "\n"
		}
		at := firstCut(text, passageMax-len(header))
		for _, t := range tables {
			if t.start >= offset+at {
				break
			}
			if t.start > offset && offset+at <= t.start+len(t.header)+1 {
				at = t.start - offset // a header stays with its rows
			}
		}
		parts = append(parts, header+strings.TrimSpace(text[:at]))
		text = strings.TrimLeft(text[at:], " \n")
	}
	return parts
}

// firstCut returns the length of the first passage of a text, at most limit. It aims at passages of
// equal length, about five sixths of the limit.
func firstCut(text string, limit int) int {
	if len(text) <= limit {
		return len(text)
	}
	usual := limit * 5 / 6
	count := (len(text) + usual - 1) / usual
	even := len(text) / count
	first := max(len(text)-(count-1)*limit, min(limit/2, even))
	return cutAt(text, first, even, min(limit, even*4/3))
}

// cutAt returns the best place to cut between first and last: the end of a paragraph, a line, a
// sentence or a word, and of several the nearest to the wanted one.
func cutAt(text string, first, wanted, last int) int {
	best, most := wanted, -1
	for at := first; at <= last; at++ {
		value := ending(text, at)
		if value > most || value == most && max(at-wanted, wanted-at) < max(best-wanted, wanted-best) {
			best, most = at, value
		}
	}
	return best
}

// ending says how much of a text ends before a place in it.
func ending(text string, at int) int {
	before := text[:at]
	last, _ := utf8.DecodeLastRuneInString(strings.TrimRight(before, " "))
	space := strings.HasSuffix(before, " ")
	switch {
	case !utf8.RuneStart(text[at]):
		return -1
	case strings.HasSuffix(before, "\n\n"):
		return 4
	case strings.HasSuffix(before, "\n"):
		return 3
	case space && strings.ContainsRune(".!?…:;", last),
		strings.ContainsRune("。！？；।۔", last):
		return 2
	case space:
		return 1
	}
	return 0
}

// shorten cuts what is too long for a title or place.
func shorten(text string) string { return cutTo(text, labelBytesMax) }

// cutTo cuts a text after most bytes, and marks the cut.
func cutTo(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + "…"
}
