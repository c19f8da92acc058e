package documents

import (
	"cmp"
	"math"
	"regexp"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/cerberus-host/cerberus/library/extract"
)

// line is a line of text. Wide gaps divide it into cells.
type line struct {
	font
	cell

	cells []cell
	// last is PDFium's index of the last character, and order is the rank in reading order.
	last, order int
	// sideways reports that the line does not run in the main direction of its page.
	sideways bool
	// These are set by [dropRunningHeads], [labelFigures] and [orderRows].
	runningHead, labelsFigure, inTable bool
	// level is that of a heading, and otherwise 0.
	level int
}

type cell struct {
	text        string
	left, right float64
}

func (c cell) width() float64 { return c.right - c.left }

func (c cell) overlaps(d cell) bool { return c.left <= d.right && d.left <= c.right }

func (c cell) isEmpty() bool { return c.text == "" }

func joinCells(cells []cell, separator string) string {
	texts := make([]string, len(cells))
	for i, c := range cells {
		texts[i] = c.text
	}
	return strings.Join(texts, separator)
}

// listMarker matches the bullet or number at the start of a list item.
var listMarker = regexp.MustCompile(
	`^(?:[\x{fffd}•➢✓◦▪■●○‣・–*-]|\(?(?:\d{1,3}|[a-z]|[ivx]{1,4})[.)])(?: |$)`)

// linesOf groups glyphs into lines.
func linesOf(glyphs []glyph) []line {
	var lines []line
	directions := map[int]int{}
	for len(glyphs) > 0 {
		f, n := glyphs[0].font, 1
		for ; n < len(glyphs); n++ {
			g, size := glyphs[n], max(f.size, glyphs[n].size)
			if math.Abs(g.y-f.y) >= 0.6*size || g.lineEnd && g.left < glyphs[n-1].left-size {
				break
			}
			// The line may have begun with a bullet, an initial or the number of a footnote.
			if n < 4 && g.size > 1.1*f.size || n == 1 && math.Abs(g.y-f.y) < 0.05*f.size {
				f.y, f.size = g.y, g.size
			}
		}
		lines = append(lines, lineOf(f, glyphs[:n]))
		directions[f.direction()] += n
		glyphs = glyphs[n:]
	}
	main := mode(directions, 0)
	for i, l := range lines {
		lines[i].sideways = l.direction() != main
	}
	return lines
}

func lineOf(f font, glyphs []glyph) line {
	last := glyphs[len(glyphs)-1]
	l := line{font: f, cell: cell{left: glyphs[0].left, right: last.right}, last: last.index}
	for start, i := 0, 1; i <= len(glyphs); i++ {
		if i < len(glyphs) && (glyphs[i].left-glyphs[i-1].right < 1.1*f.size ||
			strings.ContainsRune("、。，．）」・：", glyphs[i-1].r)) {
			continue
		}
		text := textOf(f, glyphs[start:i])
		if len(l.cells) == 1 && listMarker.FindString(l.cells[0].text) == l.cells[0].text {
			l.cells[0] = cell{l.cells[0].text + " " + text, l.left, glyphs[i-1].right}
		} else {
			l.cells = append(l.cells, cell{text, glyphs[start].left, glyphs[i-1].right})
		}
		start = i
	}
	l.text = joinCells(l.cells, " ")
	return l
}

// textOf returns the text of glyphs on one line, with exponents after "^". Struck text is put
// between "~~" rather than left out, because a line of a drawing can be mistaken for a stroke.
func textOf(f font, glyphs []glyph) string {
	shift := func(g glyph) int {
		switch rise := (g.y - f.y) / f.size; {
		case g.size < 0.92*f.size && rise > 0.2:
			return 1
		case g.size < 0.92*f.size && rise < -0.08:
			return -1
		}
		return 0
	}
	spaced := func(i int) bool {
		g := glyphs[i]
		return i > 0 && (g.space || g.lineEnd && math.Abs(g.y-glyphs[i-1].y) > 0.05*f.size &&
			g.left-glyphs[i-1].right > 0.2*f.size)
	}
	var out strings.Builder
	for start := 0; start < len(glyphs); {
		first, end := glyphs[start], start
		var run strings.Builder
		for ; end < len(glyphs) && glyphs[end].struck == first.struck &&
			shift(glyphs[end]) == shift(first); end++ {
			if end > start && spaced(end) {
				run.WriteByte(' ')
			}
			run.WriteString(cmp.Or(glyphs[end].field, plain(glyphs[end].r)))
		}
		text := run.String()
		switch {
		case start == 0 || shift(first) == 0:
		case shift(first) > 0 && end+1 < len(glyphs) && strings.ContainsRune("/⁄", glyphs[end].r) &&
			shift(glyphs[end+1]) < 0: // the numerator of a fraction
			text = " " + text
		case shift(first) > 0:
			text = extract.Superscript(glyphs[start-1].r, text)
		case unicode.IsDigit(glyphs[start-1].r) && unicode.IsDigit(first.r):
			text = "_" + text
		}
		if spaced(start) && shift(first) == 0 || start > 0 && shift(glyphs[0]) > 0 && out.Len() < 4 {
			out.WriteByte(' ')
		}
		if first.struck {
			text = "~~" + text + "~~"
		}
		out.WriteString(text)
		start = end
	}
	return out.String()
}

// plain replaces ligatures, and the radicals that some fonts report in place of kanji.
func plain(r rune) string {
	if r >= 'ﬀ' && r <= 'ﬆ' || unicode.Is(unicode.Radical, r) {
		return norm.NFKC.String(string(r))
	}
	return string(r)
}
