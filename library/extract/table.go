package extract

import (
	"slices"
	"strings"

	"golang.org/x/net/html/atom"
)

const (
	// columnsMax bounds the columns that a cell spans.
	columnsMax = 64
	// cellsMax bounds the cells of a page.
	cellsMax = 1 << 21
	// spanBytesMax bounds the text that is repeated in each row or column that a cell spans.
	spanBytesMax = 60
)

// grid is the text of a table's cells, with spans resolved.
type grid struct {
	rows [][]string
	// headerRows counts the leading rows that are marked as header.
	headerRows int
	// spans holds, by column, the cells that continue in later rows.
	spans []rowSpan
	// loose has the caption, and content that is outside of any cell.
	loose []*node
}

type rowSpan struct {
	text string
	rows int32
}

// table writes a table with one row on each line and " | " between cells. It reports false, and
// writes nothing, for a table that only arranges other content.
func (p *page) table(n *node) bool {
	if n.headings > 0 || n.tables > 0 {
		return false
	}
	g := &grid{}
	p.addRows(g, n, false)
	used := g.usedColumns()
	if len(used) < 2 {
		return false
	}
	p.cells += len(used) * len(g.rows)
	if p.cells > cellsMax {
		return true
	}
	p.separate(paragraphGap)
	p.children(&node{children: g.loose})
	p.flush()
	var text strings.Builder
	for _, row := range g.rows {
		cells := make([]string, len(used))
		for i, column := range used {
			if column < len(row) {
				cells[i] = row[column]
			}
		}
		text.WriteString(strings.TrimLeft(strings.Join(cells, " | "), " ") + "\n")
	}
	// Many authors do not mark the header, so the first row counts as one if it is short.
	if g.headerRows == len(g.rows) || g.headerRows == 0 &&
		len(strings.Join(g.rows[0], " | ")) <= headerBytesMax/2 {
		g.headerRows = 1
	}
	p.doc.addTable(text.String(), g.headerRows)
	p.last = 0
	return true
}

func (p *page) addRows(g *grid, n *node, inHead bool) {
	for _, c := range n.children {
		switch {
		case c.is(invisible), p.cells > cellsMax:
		case c.tag == atom.Tr:
			p.addRow(g, c, inHead)
		case c.tag == atom.Thead, c.tag == atom.Tbody, c.tag == atom.Tfoot:
			g.spans = nil
			p.addRows(g, c, c.tag == atom.Thead)
		default:
			g.loose = append(g.loose, c)
		}
	}
}

func (p *page) addRow(g *grid, tr *node, inHead bool) {
	var row []string
	continueSpans := func() {
		for len(row) < len(g.spans) && g.spans[len(row)].rows > 0 {
			g.spans[len(row)].rows--
			row = append(row, g.spans[len(row)].text)
		}
	}
	allHeaders := true
	for _, c := range tr.children {
		if c.tag != atom.Td && c.tag != atom.Th {
			g.loose = append(g.loose, c)
			continue
		}
		continueSpans()
		text := p.cell(c)
		allHeaders = allHeaders && (c.tag == atom.Th || text == "")
		for range min(max(c.number, 1), columnsMax) {
			if p.cells++; p.cells > cellsMax {
				return
			}
			if len(g.spans) == len(row) {
				g.spans = append(g.spans, rowSpan{})
			}
			row = append(row, text)
			text = cutTo(text, spanBytesMax)
			g.spans[len(row)-1] = rowSpan{text, c.rowSpan - 1}
		}
	}
	for continueSpans(); len(row) < len(g.spans); continueSpans() {
		row = append(row, "")
	}
	p.cells += len(row)
	if !slices.ContainsFunc(row, func(cell string) bool { return cell != "" }) {
		return
	}
	if (inHead || allHeaders) && g.headerRows == len(g.rows) {
		g.headerRows++
	}
	g.rows = append(g.rows, row)
}

// cell returns the text of a cell. An image alone, such as a check mark, stands for its
// description, unless it decorates several rows.
func (p *page) cell(n *node) string {
	if n.is(invisible) {
		return ""
	}
	inner := &page{images: n.letters == 0 && n.rowSpan == 1}
	return tidy(inner.line(n))
}

// usedColumns returns the columns that have text in any row.
func (g *grid) usedColumns() []int {
	var used []bool
	for _, row := range g.rows {
		used = append(used, make([]bool, max(0, len(row)-len(used)))...)
		for i, cell := range row {
			used[i] = used[i] || cell != ""
		}
	}
	var columns []int
	for i, ok := range used {
		if ok {
			columns = append(columns, i)
		}
	}
	return columns
}
