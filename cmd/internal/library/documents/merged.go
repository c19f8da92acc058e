package documents

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/klippa-app/go-pdfium/enums"
	"github.com/klippa-app/go-pdfium/references"
	"github.com/klippa-app/go-pdfium/requests"
)

const mergedMark = " [merged cell]"

// border is a horizontal or vertical line: its position across that direction, and its ends.
type border struct{ at, from, to float64 }

func (b border) reaches(at float64) bool {
	return b.from-ruleHeightMax <= at && at <= b.to+ruleHeightMax
}

// addBorder records a box if it is a horizontal or vertical line.
func (m *marks) addBorder(b box) {
	switch x, y := b.center(); {
	case b.top-b.bottom <= ruleHeightMax && b.right-b.left > ruleHeightMax:
		m.across = append(m.across, border{math.Round(y), b.left, b.right})
	case b.right-b.left <= ruleHeightMax && b.top-b.bottom > ruleHeightMax:
		m.down = append(m.down, border{math.Round(x), b.bottom, b.top})
	}
}

// readBorders records the straight segments of a stroked path.
func (f *file) readBorders(m *marks, ref references.FPDF_PAGEOBJECT, t transform) {
	mode, err := f.pdf.FPDFPath_GetDrawMode(&requests.FPDFPath_GetDrawMode{PageObject: ref})
	if err != nil || !mode.Stroke {
		return
	}
	t = f.within(ref, t)
	var x, y float32
	for i := 0; m.spend(); i++ {
		s, err := f.pdf.FPDFPath_GetPathSegment(
			&requests.FPDFPath_GetPathSegment{PageObject: ref, Index: i})
		if err != nil {
			return
		}
		kind, err1 := f.pdf.FPDFPathSegment_GetType(
			&requests.FPDFPathSegment_GetType{PathSegment: s.PathSegment})
		to, err2 := f.pdf.FPDFPathSegment_GetPoint(
			&requests.FPDFPathSegment_GetPoint{PathSegment: s.PathSegment})
		if err1 != nil || err2 != nil {
			return
		}
		if kind.Type == enums.FPDF_SEGMENT_LINETO {
			m.addBorder(t.box(x, y, to.X, to.Y))
		}
		x, y = to.X, to.Y
	}
}

// joinBorders sorts borders, and joins those that continue each other.
func joinBorders(borders []border) (joined []border) {
	slices.SortFunc(borders, func(a, b border) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.from, b.from))
	})
	for _, b := range borders {
		i := slices.IndexFunc(joined, func(a border) bool {
			return b.at-a.at <= 1 && (a.reaches(b.from) || b.reaches(a.from))
		})
		if i >= 0 {
			joined[i].from, joined[i].to = min(joined[i].from, b.from), max(joined[i].to, b.to)
		} else if len(joined) < marksMax {
			joined = append(joined, b)
		}
	}
	return joined
}

// rowSpans returns the cells at whose side a horizontal border ends, while those above and below it
// go on. With its arguments swapped, it returns the column spans, transposed.
func rowSpans(across, down []border) (spans []box) {
	const cellMin = 2 * ruleHeightMax
	for _, side := range down {
		for _, direction := range []float64{-cellMin, cellMin} {
			var floor *border
			stub := math.Inf(1)
			for i, b := range across {
				if !side.reaches(b.at) || !b.reaches(side.at) || len(spans) == marksMax {
					continue
				}
				if !b.reaches(side.at + direction) {
					if floor != nil && b.at > floor.at+cellMin {
						stub = min(stub, b.at)
					}
					continue
				}
				if stub < b.at-cellMin {
					span := box{max(floor.from, b.from), floor.at, min(floor.to, b.to), b.at}
					spans = append(spans, span.between(down, side.at+direction, stub))
				}
				floor, stub = &across[i], math.Inf(1)
			}
		}
	}
	return spans
}

// between narrows b to the vertical borders on either side of a point.
func (b box) between(down []border, x, y float64) box {
	for _, side := range down {
		if side.reaches(y) && side.at < x {
			b.left = max(b.left, side.at)
		} else if side.reaches(y) {
			b.right = min(b.right, side.at)
		}
	}
	return b
}

// mergedCells returns the areas of the cells that span rows or columns, as the borders or the
// positions of the text show.
func (m *marks) mergedCells(lines []line) []box {
	across, down := joinBorders(m.across), joinBorders(m.down)
	spans := rowSpans(across, down)
	for _, b := range rowSpans(down, across) {
		spans = append(spans, box{b.bottom, b.left, b.top, b.right})
	}
	rows := slices.DeleteFunc(rowsOf(lines), func(r row) bool { return r.mono })
	for i, r := range rows {
		near := func(offset int) []cell {
			if k := i + offset; k >= 0 && k < len(rows) &&
				math.Abs(rows[k].y-r.y) <= 3*r.size*math.Abs(float64(offset)) {
				return rows[k].cells
			}
			return nil
		}
		for k, c := range r.cells[:min(len(r.cells), columnsMax)] {
			underlined := func(b border) bool {
				return b.at < r.y && b.at > rows[i+1].y && b.reaches(c.left)
			}
			if spansColumns(c, r.size, near) || standsBetweenRows(c, near) ||
				k == 0 && labelsNextRow(r.cells, near(1)) && !slices.ContainsFunc(across, underlined) {
				addMark(&spans, font{cos: r.cos, sin: -r.sin}.rotate(
					box{c.left, r.y - r.size/4, c.right, r.y + r.size/2}))
			}
		}
	}
	// A larger cell is the frame of the page.
	return slices.DeleteFunc(spans, func(b box) bool { return 2*b.area() > m.page.area() })
}

// aligned reports whether two rows have cells in the same columns, and at least n.
func aligned(a, b []cell, n int) bool {
	return len(a) >= n && len(a) <= columnsMax && slices.EqualFunc(a, b, cell.overlaps)
}

// spansColumns reports whether c covers two cells of the adjacent rows, or is centered above two.
// The function near returns the row at an offset from that of c.
func spansColumns(c cell, size float64, near func(int) []cell) bool {
	for _, step := range []int{-1, 1} {
		next := near(step)
		if len(near(0)) >= len(next) || !aligned(next, near(-step), 3) &&
			(len(near(0)) == 1 || !aligned(next, near(2*step), 3)) {
			continue
		}
		for k, right := range next[1:] {
			left := next[k]
			if c.overlaps(left) && c.overlaps(right) || step == 1 && !c.isFigure() &&
				!c.overlaps(left) && !c.overlaps(right) &&
				math.Abs(c.left+c.right-left.left-right.right) < 4*size {
				return true
			}
		}
	}
	return false
}

// standsBetweenRows reports whether c is centered beside two rows with figures.
func standsBetweenRows(c cell, near func(int) []cell) bool {
	above, below := near(-1), near(1)
	return aligned(above, below, 2) && len(near(0)) < len(above) &&
		!slices.ContainsFunc(above, c.overlaps) && !slices.ContainsFunc(below, c.overlaps) &&
		slices.ContainsFunc(above, cell.isFigure) && slices.ContainsFunc(below, cell.isFigure)
}

// labelsNextRow reports whether the next row lacks only the first cell. Both must have figures,
// unlike a header or a wrapped line, and the next row a label of its own, unlike a total.
func labelsNextRow(cells, next []cell) bool {
	return aligned(cells[1:], next, 2) && !next[0].isFigure() &&
		slices.ContainsFunc(cells[1:], cell.isFigure) && slices.ContainsFunc(next, cell.isFigure)
}

// markMergedCells adds a mark to the last text in each merged cell.
func (p *page) markMergedCells() {
	for _, span := range p.mergedCells[:min(len(p.mergedCells), marksMax)] {
		for i, l := range slices.Backward(p.lines) {
			if l.labelsFigure || len(l.cells) > columnsMax {
				continue
			}
			b := l.rotate(span)
			inside := func(c cell) bool { return b.contains((c.left+c.right)/2, l.y+l.size/4) }
			k := slices.IndexFunc(l.cells, inside)
			if k < 0 {
				continue
			}
			// Several texts side by side are cells that only lack borders, as in many headers.
			if !slices.ContainsFunc(l.cells[k+1:], inside) {
				l.cells[k].text = strings.TrimSuffix(l.cells[k].text, mergedMark) + mergedMark
				p.lines[i].text = joinCells(l.cells, " ")
			}
			break
		}
	}
}
