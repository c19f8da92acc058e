package documents

import (
	"errors"
	"math"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/klippa-app/go-pdfium/references"
	"github.com/klippa-app/go-pdfium/requests"
	"github.com/klippa-app/go-pdfium/responses"

	"github.com/cerberus-host/cerberus/library/extract"
)

// errScanned is returned for a page whose text is a picture, or has no known characters.
var errScanned = errors.New("the page has no readable text")

// monospaced matches the names of fonts for code.
var monospaced = regexp.MustCompile(`(?i)mono|courier|consol|cmtt|sftt|menlo|typewriter`)

// boldface matches the names of bold fonts.
var boldface = regexp.MustCompile(`(?i)bold|black|heavy|demi|-medi(?:ital)?$|cmbx|sfbx`)

// box is a rectangle in points. The y axis points up.
type box struct{ left, bottom, right, top float64 }

func (b box) center() (x, y float64) { return (b.left + b.right) / 2, (b.bottom + b.top) / 2 }

func (b box) contains(x, y float64) bool {
	return b.left <= x && x <= b.right && b.bottom <= y && y <= b.top
}

// glyph is a character on a page. Its coordinates are rotated so that its line runs to the right.
type glyph struct {
	r           rune
	index       int
	left, right float64
	font
	// space and lineEnd report a space or a line end before it.
	space, lineEnd bool
	struck         bool
	// field, if set, is the value of a form field and replaces r.
	field string
}

// font is the baseline and the type of a run of glyphs.
type font struct {
	y, size    float64
	mono, bold bool
	// margin is the distance from the baseline to the nearer parallel edge, as a share of the page.
	margin float64
	// cos and sin give the direction of the line.
	cos, sin float64
}

// rotate returns a box in the coordinates of the font's line.
func (f font) rotate(b box) box {
	x0, y0 := b.left*f.cos+b.bottom*f.sin, b.bottom*f.cos-b.left*f.sin
	x1, y1 := b.right*f.cos+b.top*f.sin, b.top*f.cos-b.right*f.sin
	return box{min(x0, x1), min(y0, y1), max(x0, x1), max(y0, y1)}
}

// direction returns the angle of the line in eighths of a turn.
func (f font) direction() int { return int(math.Round(math.Atan2(f.sin, f.cos)*4/math.Pi)) & 7 }

// diagonal reports whether text runs at a slant, as a watermark does.
func (f font) diagonal() bool { return min(math.Abs(f.cos), math.Abs(f.sin)) > 0.3 }

// fits reports whether a character appears to stand on the font's baseline. This saves asking
// PDFium about most characters.
func (f font) fits(r rune, b box) bool {
	rise, depth := f.rotate(b).bottom-f.y, 0.3
	if unicode.IsDigit(r) {
		depth = 0.08
	}
	return !f.diagonal() && -depth*f.size <= rise && rise <= 0.12*f.size
}

// textPage reads the characters of one page.
type textPage struct {
	*file

	text  references.FPDF_TEXTPAGE
	marks *marks
}

// readPage returns the content of a page.
func (f *file) readPage(index int) (page, error) {
	const captionGlyphs = 20 // a scan may have a stamp or a page number
	ref := requests.Page{ByIndex: &requests.PageByIndex{Document: f.document, Index: index}}
	loaded, err := f.pdf.FPDFText_LoadPage(&requests.FPDFText_LoadPage{Page: ref})
	if err != nil {
		return page{}, err
	}
	t := &textPage{file: f, text: loaded.TextPage}
	count, err := f.pdf.FPDFText_CountChars(&requests.FPDFText_CountChars{TextPage: t.text})
	if err != nil {
		return page{}, err
	}
	if f.chars += count.Count; count.Count > pageCharsMax {
		return page{}, errTooLarge
	}
	if t.marks, err = f.readMarks(ref); err != nil {
		return page{}, err
	}
	chars, err := f.pdf.GetPageTextStructured(&requests.GetPageTextStructured{
		Page: ref, Mode: requests.GetPageTextStructuredModeChars,
	})
	if err != nil {
		return page{}, err
	}
	glyphs, err := t.glyphs(chars.Chars)
	if err != nil {
		return page{}, err
	}
	unknown, drawn := t.markUnknown(glyphs), len(glyphs)
	for _, field := range t.marks.fields {
		if x, y := field.center(); t.marks.page.contains(x, y) &&
			!anyContains(t.marks.redacted, x, y) && !anyContains(t.marks.black, x, y) {
			glyphs = field.insert(glyphs)
		}
	}
	glyphs, pictured := t.markPictures(glyphs)
	lines := linesOf(glyphs)
	for i, l := range lines {
		lines[i].bold = l.bold && boldface.MatchString(t.fontName(l.last))
	}
	if _, err = f.pdf.FPDFText_ClosePage(&requests.FPDFText_ClosePage{TextPage: t.text}); err != nil {
		return page{}, err
	}
	if 2*unknown > drawn || t.marks.pictured && len(glyphs) == 0 ||
		t.marks.fullPicture && drawn < captionGlyphs {
		return page{}, errScanned
	}
	return page{lines: lines, unreadPicture: pictured, mergedCells: t.marks.mergedCells(lines)}, nil
}

// markUnknown decodes the glyphs of symbol fonts. It replaces glyphs of unknown meaning with U+FFFD
// and returns their number.
func (t *textPage) markUnknown(glyphs []glyph) int {
	// For a font without a character map, PDFium returns glyph numbers, which may look like letters.
	unmapped, lower, unknown := map[int]bool{}, 0, 0
	for i, g := range glyphs {
		r, err := t.pdf.FPDFText_HasUnicodeMapError(
			&requests.FPDFText_HasUnicodeMapError{TextPage: t.text, Index: g.index})
		if err == nil && r.HasUnicodeMapError {
			if unmapped[i] = true; g.r >= 'a' && g.r <= 'z' {
				lower++
			}
		}
	}
	// In the bitmap fonts of old TeX files, the numbers are ASCII, and the text is right.
	ascii := 3*lower >= len(unmapped) && 2*len(unmapped) > len(glyphs)
	for i := range glyphs {
		g := &glyphs[i]
		switch {
		case unmapped[i] && !ascii, unicode.IsControl(g.r):
			g.r = unicode.ReplacementChar
		case i == 0, g.space, g.lineEnd, g.r > '~', !unicode.Is(unicode.Latin, glyphs[i-1].r):
			g.r = t.symbol(*g) // Asking for the font is slow, so the rest of a word is trusted.
		}
		if g.r == unicode.ReplacementChar {
			unknown++
		}
	}
	return unknown
}

// symbol returns the character that a glyph shows, if PDFium gave its code in a symbol font.
func (t *textPage) symbol(g glyph) rune {
	private := unicode.Is(unicode.Co, g.r)
	if g.r > unicode.MaxLatin1 && !private {
		return g.r
	}
	family, _, _ := strings.Cut(t.fontName(g.index), "-")
	family = strings.TrimSuffix(family, "MT")
	if strings.EqualFold(family, "Symbol") && !private && !unicode.Is(unicode.Latin, g.r) {
		return g.r // already decoded
	}
	return extract.Symbol(family, g.r)
}

// glyphs returns the visible characters of a page.
func (t *textPage) glyphs(chars []*responses.GetPageTextStructuredChar) ([]glyph, error) {
	const lineEndHyphen, otherLineEndHyphen = 2, 0xfffe
	const watermarkSizeMin = 16
	var glyphs []glyph
	var g glyph
	for i, c := range chars {
		if utf16.RuneLen(g.r) == 2 && firstRune(c.Text) == utf8.RuneError {
			g.r = 0 // the second half of a surrogate pair
			continue
		}
		g.r, _ = utf8.DecodeRuneInString(c.Text)
		hyphen := g.r == lineEndHyphen || g.r == otherLineEndHyphen
		if g.r == utf8.RuneError {
			g.r = t.surrogatePair(i)
		}
		switch {
		case hyphen:
			g.r = '-'
		case g.r == '\n', g.r == '\r':
			g.lineEnd = true
			continue
		case unicode.IsSpace(g.r):
			g.space = true
			continue
		}
		at := c.PointPosition
		b := box{at.Left, at.Bottom, at.Right, at.Top}
		// The first character of a line may be a bullet or an initial in another font.
		second := len(glyphs) == 1 || len(glyphs) > 1 && glyphs[len(glyphs)-1].lineEnd
		if g.size == 0 || g.lineEnd || second || !g.fits(g.r, b) {
			if err := t.readFont(i, &g.font, g.size == 0 || g.lineEnd); err != nil {
				return nil, err
			}
		}
		if g.diagonal() && g.size >= watermarkSizeMin || t.hidden(i, b) {
			continue
		}
		rotated := g.rotate(b)
		g.index, g.left, g.right = i, rotated.left, rotated.right
		if len(glyphs) > 0 {
			g.space = t.spaceBetween(glyphs[len(glyphs)-1], g)
		}
		glyphs = append(glyphs, g)
		g.space, g.lineEnd = false, hyphen
	}
	t.marks.strike(glyphs)
	return glyphs, nil
}

// spaceBetween reports whether a space is visible between two glyphs. PDFium is misled by programs
// such as Ghostscript, which make spaces by letter spacing and kern with space characters.
func (t *textPage) spaceBetween(a, b glyph) bool {
	const kerned, narrowest, certain = 0.08, 0.15, 0.3 // in sizes
	inkGap := (b.left - a.right) / b.size
	if b.space && inkGap > certain || !b.space && inkGap <= narrowest || inkGap < -1 ||
		math.Abs(a.y-b.y) > 0.05*b.size || isWide(a.r) || isWide(b.r) {
		return b.space
	}
	var cells [2]box
	for i, index := range []int{a.index, b.index} {
		r, err := t.pdf.FPDFText_GetLooseCharBox(
			&requests.FPDFText_GetLooseCharBox{TextPage: t.text, Index: index})
		if err != nil {
			return b.space
		}
		cells[i] = b.rotate(boxOf(r.Rect))
	}
	gap := (cells[1].left - cells[0].right) / b.size
	if b.space { // a slanted or overhanging letter may reach far into a space
		return gap > kerned || a.r == 'f' || b.r == 'f' || b.r == 'j' || cells[0].right <= a.right ||
			cells[1].left >= b.left
	}
	return gap > narrowest
}

// surrogatePair returns the character outside the Basic Multilingual Plane that begins at index.
func (t *textPage) surrogatePair(index int) rune {
	var halves [2]rune
	for i := range halves {
		c, err := t.pdf.FPDFText_GetUnicode(
			&requests.FPDFText_GetUnicode{TextPage: t.text, Index: index + i})
		if err == nil {
			halves[i] = rune(uint16(c.Unicode))
		}
	}
	return utf16.DecodeRune(halves[0], halves[1])
}

// readFont updates f for the character at index. The font's name matters once in a line.
func (t *textPage) readFont(index int, f *font, withName bool) error {
	origin, err1 := t.pdf.FPDFText_GetCharOrigin(
		&requests.FPDFText_GetCharOrigin{TextPage: t.text, Index: index})
	size, err2 := t.pdf.FPDFText_GetFontSize(
		&requests.FPDFText_GetFontSize{TextPage: t.text, Index: index})
	matrix, err3 := t.pdf.FPDFText_GetMatrix(
		&requests.FPDFText_GetMatrix{TextPage: t.text, Index: index})
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	m := matrix.Matrix
	f.sin, f.cos = math.Sincos(math.Atan2(float64(m.B), float64(m.A)))
	f.y = origin.Y*f.cos - origin.X*f.sin
	page := f.rotate(t.marks.page)
	f.margin = min(f.y-page.bottom, page.top-f.y) / (page.top - page.bottom)
	f.size = math.Abs(size.FontSize * (float64(m.D)*f.cos - float64(m.C)*f.sin))
	if !(f.size >= 2 && f.size < 1e4) { // bitmap fonts have no meaningful size
		f.size = 10
	}
	if withName {
		name := t.fontName(index)
		f.mono, f.bold = monospaced.MatchString(name), boldface.MatchString(name)
	}
	return nil
}

// fontName returns the name of a character's font, without the prefix of a subset.
func (t *textPage) fontName(index int) string {
	info, err := t.pdf.FPDFText_GetFontInfo(
		&requests.FPDFText_GetFontInfo{TextPage: t.text, Index: index})
	if err != nil {
		return ""
	}
	return info.FontName[strings.IndexByte(info.FontName, '+')+1:]
}

// hidden reports whether a character is outside the page, or was blacked out.
func (t *textPage) hidden(index int, b box) bool {
	x, y := b.center()
	if !t.marks.page.contains(x, y) || anyContains(t.marks.redacted, x, y) {
		return true
	}
	if !anyContains(t.marks.black, x, y) {
		return false
	}
	c, err := t.pdf.FPDFText_GetFillColor(
		&requests.FPDFText_GetFillColor{TextPage: t.text, Index: index})
	return err != nil || 3*c.R+6*c.G+c.B < 1400 // Only light text is legible on black.
}
