package documents

import (
	"math"
	"slices"

	"github.com/klippa-app/go-pdfium/enums"
	"github.com/klippa-app/go-pdfium/references"
	"github.com/klippa-app/go-pdfium/requests"
	"github.com/klippa-app/go-pdfium/structs"
)

const pictureMark = "[picture not read]"

// A transform maps a point of an object to the page.
type transform func(x, y float32) (float32, float32)

func identity(x, y float32) (float32, float32) { return x, y }

func (t transform) box(left, bottom, right, top float32) box {
	left, bottom = t(left, bottom)
	right, top = t(right, top)
	return boxOf(structs.FPDF_FS_RECTF{Left: left, Top: top, Right: right, Bottom: bottom})
}

// within returns the transform for the content of a form or a path.
func (f *file) within(ref references.FPDF_PAGEOBJECT, outer transform) transform {
	r, err := f.pdf.FPDFPageObj_GetMatrix(&requests.FPDFPageObj_GetMatrix{PageObject: ref})
	if err != nil {
		return outer
	}
	m := r.Matrix
	return func(x, y float32) (float32, float32) { return outer(m.A*x+m.C*y+m.E, m.B*x+m.D*y+m.F) }
}

// readDrawing records the images and borders in an object. PDFium bounds the nesting of forms.
func (f *file) readDrawing(m *marks, ref references.FPDF_PAGEOBJECT, t transform) {
	kind, err := f.pdf.FPDFPageObj_GetType(&requests.FPDFPageObj_GetType{PageObject: ref})
	if err != nil || kind.Type == enums.FPDF_PAGEOBJ_TEXT {
		return
	}
	r, err := f.pdf.FPDFPageObj_GetBounds(&requests.FPDFPageObj_GetBounds{PageObject: ref})
	if err != nil {
		return
	}
	switch b := t.box(r.Left, r.Bottom, r.Right, r.Top); {
	case kind.Type == enums.FPDF_PAGEOBJ_FORM:
		inner := f.within(ref, t)
		for i := uint64(0); m.spend(); i++ {
			child, err := f.pdf.FPDFFormObj_GetObject(
				&requests.FPDFFormObj_GetObject{PageObject: ref, Index: i})
			if err != nil {
				return
			}
			f.readDrawing(m, child.PageObject, inner)
		}
	case min(b.right-b.left, b.top-b.bottom) <= ruleHeightMax:
		m.addBorder(b)
	case kind.Type == enums.FPDF_PAGEOBJ_PATH:
		f.readBorders(m, ref, t)
	case kind.Type == enums.FPDF_PAGEOBJ_IMAGE && m.page.contains(b.center()):
		addMark(&m.pictures, b)
	}
}

// markPictures inserts a mark for each picture that follows text on its line. It reports whether
// the page has other pictures, apart from backgrounds, bullets and the logos of earlier pages.
func (t *textPage) markPictures(glyphs []glyph) (marked []glyph, others bool) {
	for _, b := range t.marks.pictures {
		var backdrop, follows, leads bool
		large := 8*b.area() > t.marks.page.area()
		for _, g := range glyphs {
			r := g.rotate(b)
			backdrop = backdrop || g.field == "" && (!large || g.margin > outerMargin) &&
				r.contains((g.left+g.right)/2, g.y+g.size/4)
			if g.y > r.bottom-g.size/2 && g.y < r.top && r.top-r.bottom < 4*g.size {
				follows = follows || g.left < r.left && g.size < displaySize && g.margin > outerMargin
				leads = leads || r.right-r.left < 1.5*g.size && math.Abs(g.left-r.right) < 3*g.size
			}
		}
		sibling := func(c box) bool { return c != b && c.left == b.left && c.right == b.right }
		margin := innerMargin * (t.marks.page.top - t.marks.page.bottom)
		switch {
		case backdrop: // or a scan whose text has been recognized
		case follows:
			glyphs = field{b, pictureMark}.insert(glyphs)
		case leads && slices.ContainsFunc(t.marks.pictures, sibling):
		case b.bottom > t.marks.page.top-margin || b.top < t.marks.page.bottom+margin:
			others, t.logos[b] = others || !t.logos[b], true
		default:
			others = true
		}
	}
	return glyphs, others
}
