package documents

import (
	"errors"

	"github.com/klippa-app/go-pdfium"
	pdferrors "github.com/klippa-app/go-pdfium/errors"
	"github.com/klippa-app/go-pdfium/references"
	"github.com/klippa-app/go-pdfium/requests"

	"github.com/cerberus-host/cerberus/library/extract"
)

// Bounds of an outline, which may also have cycles.
const (
	bookmarksMax     = 20_000
	bookmarkDepthMax = 8
	titleBytesMax    = 400
)

// file is a PDF file that is open in an instance of PDFium.
type file struct {
	pdf      pdfium.Pdfium
	document references.FPDF_DOCUMENT

	title string
	pages []page
	// scanned and damaged count the pages without readable text, and unread lists them.
	scanned, damaged int
	unread           []int
	unreadParts      int
	// logos holds the places of the pictures in the top and bottom margins.
	logos map[box]bool
	// These count towards the limits.
	chars, lines, objects, nested, bookmarks int
}

// page is the text of a page, in the order in which it is drawn.
type page struct {
	lines         []line
	bookmarks     []bookmark
	unreadPicture bool
	mergedCells   []box
}

// bookmark is an entry of the outline.
type bookmark struct {
	level int
	title string
	// y is the height on the page that it points to, if it has one.
	y *float32
}

// read loads the pages and the outline. It calls progress before each page.
func (f *file) read(raw []byte, progress func()) error {
	opened, err := f.pdf.OpenDocument(&requests.OpenDocument{File: &raw})
	if err != nil {
		return err
	}
	f.document = opened.Document
	count, err := f.pdf.FPDF_GetPageCount(&requests.FPDF_GetPageCount{Document: f.document})
	if err != nil {
		return err
	}
	for index := range count.PageCount {
		if count.PageCount > pagesMax || f.chars > fileCharsMax || f.lines > fileLinesMax {
			return errTooLarge
		}
		progress()
		p, err := f.readPage(index)
		switch {
		case errors.Is(err, errScanned):
			f.scanned++
			f.unread = append(f.unread, index+1)
		case errors.Is(err, pdferrors.ErrPage):
			f.damaged++
			f.unread = append(f.unread, index+1)
		case err != nil:
			return err
		}
		f.lines += len(p.lines)
		f.pages = append(f.pages, p)
	}
	progress()
	title, err := f.pdf.FPDF_GetMetaText(
		&requests.FPDF_GetMetaText{Document: f.document, Tag: "Title"})
	if err == nil && len(title.Value) <= titleBytesMax {
		f.title = title.Value
	}
	f.readOutline(nil, 1)
	return nil
}

// readOutline adds the bookmarks below parent to their pages. The text is complete without them,
// so errors only end the search.
func (f *file) readOutline(parent *references.FPDF_BOOKMARK, level int) {
	first, err := f.pdf.FPDFBookmark_GetFirstChild(
		&requests.FPDFBookmark_GetFirstChild{Document: f.document, Bookmark: parent})
	if err != nil || level > bookmarkDepthMax {
		return
	}
	for b := first.Bookmark; b != nil && f.bookmarks < bookmarksMax; {
		f.bookmarks++
		f.addBookmark(*b, level)
		f.readOutline(b, level+1)
		next, err := f.pdf.FPDFBookmark_GetNextSibling(
			&requests.FPDFBookmark_GetNextSibling{Document: f.document, Bookmark: *b})
		if err != nil {
			return
		}
		b = next.Bookmark
	}
}

func (f *file) addBookmark(ref references.FPDF_BOOKMARK, level int) {
	const pageBookmarksMax = 100
	title, err := f.pdf.FPDFBookmark_GetTitle(&requests.FPDFBookmark_GetTitle{Bookmark: ref})
	if err != nil || len(title.Title) > titleBytesMax {
		return
	}
	dest, err := f.pdf.FPDFBookmark_GetDest(
		&requests.FPDFBookmark_GetDest{Document: f.document, Bookmark: ref})
	if err != nil || dest.Dest == nil {
		return
	}
	target, err := f.pdf.FPDFDest_GetDestPageIndex(
		&requests.FPDFDest_GetDestPageIndex{Document: f.document, Dest: *dest.Dest})
	if err != nil || target.Index < 0 || target.Index >= len(f.pages) {
		return
	}
	b := bookmark{level: level, title: title.Title}
	at, err := f.pdf.FPDFDest_GetLocationInPage(&requests.FPDFDest_GetLocationInPage{Dest: *dest.Dest})
	if err == nil {
		b.y = at.Y
	}
	if p := &f.pages[target.Index]; len(p.bookmarks) < pageBookmarksMax {
		p.bookmarks = append(p.bookmarks, b)
	}
}

// paged returns the text of the file, or the reason why it has none.
func (f *file) paged() (*extract.Paged, error) {
	paged := layOut(f.title, f.pages)
	paged.UnreadPages = f.unread
	paged.UnreadParts += f.unreadParts
	switch {
	case len(paged.Blocks) > 0:
	case f.scanned > 0:
		return nil, skip(extract.CodeScanned,
			"it is a scan, or its text cannot be copied: run text recognition (OCR) on it")
	case f.damaged > 0:
		return nil, explain(pdferrors.ErrFormat)
	}
	return paged, nil
}
