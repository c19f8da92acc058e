package documents

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode"
)

// proseWidthMin is the width, in font sizes, of a narrow column of running text.
const proseWidthMin = 10

// columnsMax bounds the columns of a table.
const columnsMax = 64

// row is the union of the lines on one baseline.
type row struct {
	line

	// parts holds the indices of these lines in drawing order.
	parts []int
}

// orderRows rebuilds, from top to bottom, the tables that a page does not draw row by row. Other
// lines keep their drawing order, which is the best guide through columns and wrapped cells.
func orderRows(lines []line) []line {
	const tablesMax = 100
	tables := scrambledTables(rowsOf(lines))
	for i := range lines {
		lines[i].order = i
	}
	for _, table := range tables[:min(len(tables), tablesMax)] {
		// A table follows the nearest line above it, which may be its caption.
		top, order, nearest := table[0], table[0].parts[0], math.Inf(1)
		for _, l := range lines {
			if l.text != "" && !l.sideways && l.y > top.y+top.size/2 && l.y <= nearest &&
				l.overlaps(top.cell) {
				order, nearest = l.order, l.y
			}
		}
		for _, r := range table {
			for _, at := range r.parts {
				lines[at].text = ""
			}
			r.order, r.inTable, r.text = order, true, joinCells(r.cells, " ")
			lines[r.parts[0]] = r.line
		}
	}
	slices.SortStableFunc(lines, func(a, b line) int {
		return cmp.Or(a.order-b.order, cmp.Compare(b.y, a.y))
	})
	return slices.DeleteFunc(lines, line.isEmpty)
}

// rowsOf groups the lines outside running text by their baseline, from top to bottom.
func rowsOf(lines []line) []row {
	var loose []int
	for at := 0; at < len(lines); {
		n := sameType(lines[at:])
		if !lines[at].sideways && (!isProse(lines[at:at+n]) || precedesFigures(lines[at:], n)) {
			for i := range n {
				loose = append(loose, at+i)
			}
		}
		at += n
	}
	slices.SortStableFunc(loose, func(a, b int) int { return cmp.Compare(lines[b].y, lines[a].y) })
	var rows []row
	for _, at := range loose {
		l := lines[at]
		if len(rows) == 0 || rows[len(rows)-1].y-l.y > 0.3*l.size {
			rows = append(rows, row{line: line{font: l.font, cell: l.cell}})
		}
		r := &rows[len(rows)-1]
		r.parts, r.cells = append(r.parts, at), append(r.cells, l.cells...)
		r.left, r.right = min(r.left, l.left), max(r.right, l.right)
	}
	for _, r := range rows {
		slices.Sort(r.parts)
		slices.SortStableFunc(r.cells, func(a, b cell) int { return cmp.Compare(a.left, b.left) })
	}
	return rows
}

// isProse reports whether a third of the lines are list items, or continue a full line.
func isProse(lines []line) bool {
	width, count := 0.0, 0
	for _, l := range lines {
		width = max(width, l.width())
	}
	for i, l := range lines[1:] {
		above, first := lines[i], firstRune(l.text)
		wraps := unicode.IsLower(first) && strings.Count(above.text, " ") > 1 ||
			unicode.Is(unicode.Lo, first) && above.width() > proseWidthMin*l.size
		if len(l.cells) == 1 && (wraps && above.width() > 0.75*width ||
			strings.HasSuffix(listMarker.FindString(l.text), " ")) {
			count++
		}
	}
	return 3*count >= len(lines)
}

// precedesFigures reports whether most of the first n lines have a figure to their right among the
// next n, as a column of descriptions has.
func precedesFigures(lines []line, n int) bool {
	count := 0
	for i, l := range lines[n:min(2*n, len(lines))] {
		if math.Abs(l.y-lines[i].y) < 1 && l.left > lines[i].right && l.cells[0].isFigure() {
			count++
		}
	}
	return 2*count > n
}

// scrambledTables returns the runs of rows that form a grid and are not drawn one after another.
func scrambledTables(rows []row) [][]row {
	var tables [][]row
	for len(rows) > 0 {
		n := adjacentRows(rows)
		// next[i] is the line that is drawn first in the rows below row i.
		next := slices.Repeat([]int{math.MaxInt}, n)
		for i := n - 1; i > 0; i-- {
			next[i-1] = min(next[i], rows[i].parts[0])
		}
		start, last := 0, 0
		for i, r := range rows[:n] {
			if last = max(last, slices.Max(r.parts)); last < next[i] {
				if i > start && isGrid(rows[start:i+1]) {
					tables = append(tables, rows[start:i+1])
				}
				start = i + 1
			}
		}
		rows = rows[n:]
	}
	return tables
}

// adjacentRows counts the leading rows that may belong to one table. A row with a single cell must
// be as close to the previous row as a wrapped line is.
func adjacentRows(rows []row) int {
	n := 1
	for ; n < len(rows) && len(rows[0].cells) > 1; n++ {
		r := rows[n]
		if gap := (rows[n-1].y - r.y) / r.size; gap > 4 ||
			len(r.cells) == 1 && (gap > 1.6 || 2*r.width() > rows[0].width()) {
			break
		}
	}
	return n
}

// isGrid reports whether at least half of the rows are nearly full and have a short cell. This
// tells a table from columns of prose, numbered lines, and one row of wrapped cells.
func isGrid(rows []row) bool {
	columns, left, full, numeric := 2, math.Inf(1), 0, 0
	for _, r := range rows {
		columns, left = max(columns, len(r.cells)), min(left, r.cells[0].right)
	}
	for i, r := range rows {
		short := func(c cell) bool {
			return c.width() < proseWidthMin*r.size && !unicode.IsLower(firstRune(c.text)) &&
				(c != r.cells[0] || !folio.MatchString(c.text))
		}
		switch {
		case 3*len(r.cells) < 2*columns, i > 0 && rows[i-1].y-r.y < r.size:
		case slices.ContainsFunc(r.cells[1:], cell.isFigure):
			full, numeric = full+1, numeric+1
		case r.left < left && slices.ContainsFunc(r.cells, short):
			full++
		}
	}
	return 2*full >= len(rows) && full > 2 || numeric == len(rows)
}
