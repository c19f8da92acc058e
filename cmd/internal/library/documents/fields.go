package documents

import (
	"math"
	"slices"
	"strings"

	"github.com/klippa-app/go-pdfium/enums"
	"github.com/klippa-app/go-pdfium/references"
	"github.com/klippa-app/go-pdfium/requests"
)

// field is a filled form field.
type field struct {
	box

	value string
}

// fieldValue returns the text or check box that a widget annotation shows, if any.
func (f *file) fieldValue(ref references.FPDF_ANNOTATION) string {
	const passwordFlag, valueBytesMax = 1 << 13, 16 << 10
	entry := func(key string) string {
		r, err := f.pdf.FPDFAnnot_GetStringValue(
			&requests.FPDFAnnot_GetStringValue{Annotation: ref, Key: key})
		if err != nil {
			return ""
		}
		return r.Value
	}
	view, err := f.pdf.FPDFAnnot_GetFlags(&requests.FPDFAnnot_GetFlags{Annotation: ref})
	if err != nil || view.Flags&(enums.FPDF_ANNOT_FLAG_HIDDEN|enums.FPDF_ANNOT_FLAG_NOVIEW) != 0 {
		return ""
	}
	flags, err := f.pdf.FPDFAnnot_GetNumberValue(
		&requests.FPDFAnnot_GetNumberValue{Annotation: ref, Key: "Ff"})
	switch state, value := entry("AS"), entry("V"); {
	case err == nil && int(flags.Value)&passwordFlag != 0:
		return ""
	case state == "Off":
		return "☐"
	case state != "" && entry("FT") != "Tx":
		return "☒"
	case len(value) > valueBytesMax, value == "" && entry("T") == "": // a parent holds the value
		f.unreadParts++
		return "[form field not read]"
	default:
		f.chars += len(value)
		return strings.Join(strings.Fields(value), " ")
	}
}

// insert puts the field into the nearest line of text, which is likely to hold its label.
func (f field) insert(glyphs []glyph) []glyph {
	g := glyph{font: font{y: f.bottom, size: 10, cos: 1, margin: 1}, left: f.left, right: f.right}
	at, least := len(glyphs), math.Inf(1)
	for i, near := range glyphs {
		const rowWeight = 16 // a label on the same line may be far away
		rise := max(0, near.y-f.top, f.bottom-near.y-near.size/4)
		distance := max(0, near.left-f.right, f.left-near.right) + rowWeight*rise
		if distance >= least || near.field != "" {
			continue
		}
		at, least, g.font = i+1, distance, near.font
		if rise == 0 && near.left >= f.left {
			at = i
		}
	}
	for !f.contains(f.left, g.y+g.size/4) && at < len(glyphs) && glyphs[at].y == g.y &&
		glyphs[at].left < f.right {
		at++
	}
	for at < len(glyphs) && at > 0 && !glyphs[at].space && !glyphs[at].lineEnd {
		at++ // to the end of the word
	}
	if at < len(glyphs) {
		glyphs[at].space = true
	}
	g.field, g.space = f.value, true
	return slices.Insert(glyphs, at, g)
}
