package documents

import (
	"math"
	"slices"

	"github.com/klippa-app/go-pdfium/enums"
	"github.com/klippa-app/go-pdfium/references"
	"github.com/klippa-app/go-pdfium/requests"
	"github.com/klippa-app/go-pdfium/structs"
)

const (
	// pageObjectsMax and fileObjectsMax bound the drawn objects that are searched for marks.
	pageObjectsMax, fileObjectsMax = 20_000, 1 << 20
	// marksMax bounds the marks of each kind on a page.
	marksMax = 500
	// ruleHeightMax is the height, in points, of the thickest line that strikes out text.
	ruleHeightMax = 3
)

// marks are the drawings and annotations on a page that change the meaning of its text.
type marks struct {
	page box
	// rules are thin horizontal lines.
	rules []box
	// black are black rectangles, which hide black text. Redacted areas hide any text.
	black, redacted []box
	// pictured reports that the page has pictures, and fullPicture that one covers half of it.
	pictured, fullPicture bool
	// pictures are the images that are thicker than a rule.
	pictures []box
	fields   []field
	// across and down are the horizontal and vertical lines, which may be the borders of cells.
	across, down []border
	// budget is the number of path segments and objects in forms that may still be read.
	budget int
}

func (m *marks) spend() bool {
	m.budget--
	return m.budget >= 0
}

func boxOf(r structs.FPDF_FS_RECTF) box {
	return box{
		float64(min(r.Left, r.Right)), float64(min(r.Bottom, r.Top)),
		float64(max(r.Left, r.Right)), float64(max(r.Bottom, r.Top)),
	}
}

func (b box) area() float64 { return (b.right - b.left) * (b.top - b.bottom) }

func anyContains(boxes []box, x, y float64) bool {
	return slices.ContainsFunc(boxes, func(b box) bool { return b.contains(x, y) })
}

func isBlack(r, g, b uint) bool { return max(r, g, b) < 48 }

func addMark(boxes *[]box, b box) {
	if len(*boxes) < marksMax {
		*boxes = append(*boxes, b)
	}
}

func (f *file) readMarks(ref requests.Page) (*marks, error) {
	const outlinedObjects = 200 // so many drawings without any text may be letters as outlines
	bounds, err := f.pdf.FPDF_GetPageBoundingBox(&requests.FPDF_GetPageBoundingBox{Page: ref})
	if err != nil {
		return nil, err
	}
	objects, err := f.pdf.FPDFPage_CountObjects(&requests.FPDFPage_CountObjects{Page: ref})
	if err != nil {
		return nil, err
	}
	m := &marks{page: boxOf(bounds.Rect), pictured: objects.Count > outlinedObjects}
	m.budget = min(pageObjectsMax, fileObjectsMax-f.nested)
	budget := m.budget
	for i := range min(objects.Count, pageObjectsMax, fileObjectsMax-f.objects) {
		f.objects++
		object, err := f.pdf.FPDFPage_GetObject(&requests.FPDFPage_GetObject{Page: ref, Index: i})
		if err != nil {
			return nil, err
		}
		f.readObject(m, object.PageObject)
		f.readDrawing(m, object.PageObject, identity)
	}
	f.nested += budget - max(0, m.budget)
	annotations, err := f.pdf.FPDFPage_GetAnnotCount(&requests.FPDFPage_GetAnnotCount{Page: ref})
	if err != nil {
		return nil, err
	}
	for i := range min(annotations.Count, marksMax, fileObjectsMax-f.objects) {
		f.objects++
		a, err := f.pdf.FPDFPage_GetAnnot(&requests.FPDFPage_GetAnnot{Page: ref, Index: i})
		if err == nil {
			f.readAnnotation(m, a.Annotation)
			_, _ = f.pdf.FPDFPage_CloseAnnot(&requests.FPDFPage_CloseAnnot{Annotation: a.Annotation})
		}
	}
	return m, nil
}

// readObject records an object that is a picture, a rule or a black rectangle.
func (f *file) readObject(m *marks, ref references.FPDF_PAGEOBJECT) {
	kind, err := f.pdf.FPDFPageObj_GetType(&requests.FPDFPageObj_GetType{PageObject: ref})
	if err != nil || kind.Type == enums.FPDF_PAGEOBJ_TEXT {
		return
	}
	r, err := f.pdf.FPDFPageObj_GetBounds(&requests.FPDFPageObj_GetBounds{PageObject: ref})
	if err != nil {
		return
	}
	b := boxOf(structs.FPDF_FS_RECTF{Left: r.Left, Top: r.Top, Right: r.Right, Bottom: r.Bottom})
	switch {
	case kind.Type != enums.FPDF_PAGEOBJ_PATH:
		m.pictured = true
		if kind.Type == enums.FPDF_PAGEOBJ_IMAGE && 2*b.area() > m.page.area() {
			m.fullPicture = true
		}
	case b.top-b.bottom <= ruleHeightMax:
		addMark(&m.rules, b)
	case 2*b.area() < m.page.area() && f.isBlackRectangle(ref):
		addMark(&m.black, b)
	}
}

func (f *file) isBlackRectangle(ref references.FPDF_PAGEOBJECT) bool {
	const rectangleSegments, opaque = 5, 250
	mode, err := f.pdf.FPDFPath_GetDrawMode(&requests.FPDFPath_GetDrawMode{PageObject: ref})
	if err != nil || mode.FillMode == enums.FPDF_FILLMODE_NONE {
		return false
	}
	fill, err := f.pdf.FPDFPageObj_GetFillColor(&requests.FPDFPageObj_GetFillColor{PageObject: ref})
	if err != nil || fill.FillColor.A < opaque ||
		!isBlack(fill.FillColor.R, fill.FillColor.G, fill.FillColor.B) {
		return false
	}
	segments, err := f.pdf.FPDFPath_CountSegments(&requests.FPDFPath_CountSegments{PageObject: ref})
	return err == nil && segments.Count <= rectangleSegments
}

// readAnnotation records a form field, or a reviewer's mark that strikes out or redacts text.
func (f *file) readAnnotation(m *marks, ref references.FPDF_ANNOTATION) {
	kind, err := f.pdf.FPDFAnnot_GetSubtype(&requests.FPDFAnnot_GetSubtype{Annotation: ref})
	if err != nil {
		return
	}
	switch r, err := f.pdf.FPDFAnnot_GetRect(&requests.FPDFAnnot_GetRect{Annotation: ref}); {
	case err != nil:
	case kind.Subtype == enums.FPDF_ANNOT_SUBTYPE_REDACT:
		addMark(&m.redacted, boxOf(r.Rect))
	case kind.Subtype == enums.FPDF_ANNOT_SUBTYPE_WIDGET && boxOf(r.Rect).area() > 0:
		if value := f.fieldValue(ref); value != "" {
			m.fields = append(m.fields, field{boxOf(r.Rect), value})
		}
	}
	for i := uint64(0); kind.Subtype == enums.FPDF_ANNOT_SUBTYPE_STRIKEOUT && i < marksMax; i++ {
		points, err := f.pdf.FPDFAnnot_GetAttachmentPoints(
			&requests.FPDFAnnot_GetAttachmentPoints{Annotation: ref, Index: i})
		if err != nil {
			return
		}
		q := points.QuadPoints
		y := float64(q.Y1+q.Y2+q.Y3+q.Y4) / 4
		addMark(&m.rules, box{float64(min(q.X1, q.X2, q.X3)), y, float64(max(q.X1, q.X2, q.X3)), y})
	}
}

// crosses reports whether a rule runs through the middle of a glyph.
func (b box) crosses(g glyph) bool {
	x, height := (g.left+g.right)/2, (b.bottom+b.top)/2-g.y
	return g.cos > 0.99 && b.left <= x && x <= b.right && 0.15*g.size < height && height < 0.5*g.size
}

// strike marks the glyphs that a rule crosses. A rule that extends beyond them is a drawing.
func (m *marks) strike(glyphs []glyph) {
	for _, rule := range m.rules {
		left, right, size := math.Inf(1), math.Inf(-1), 0.0
		for _, g := range glyphs {
			if rule.crosses(g) {
				left, right, size = min(left, g.left), max(right, g.right), g.size
			}
		}
		if left > rule.left+size || right < rule.right-size {
			continue
		}
		for i, g := range glyphs {
			glyphs[i].struck = g.struck || rule.crosses(g)
		}
	}
}
