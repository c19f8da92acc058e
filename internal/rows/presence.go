package rows

import (
	"math/bits"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// presenceCellsMax bounds the cells that a presence covers. Each takes one bit.
const presenceCellsMax = 1 << 25

// A presence records which cells of a table have a value. Where two tables with different names for
// one input were joined, it shows that one column fills the gaps of another.
type presence struct {
	rows    int
	columns []rowSet
	// full reports that further rows are not recorded.
	full bool
}

// A rowSet has a bit for each of its rows.
type rowSet struct {
	words []uint64
	count int
}

func (p *presence) add(row []ingest.Cell) {
	p.full = p.full || p.rows >= presenceCellsMax/max(1, len(row))
	if p.full {
		return
	}

	for i, c := range row[:min(len(row), sampleCells)] {
		if i == len(p.columns) {
			p.columns = append(p.columns, rowSet{})
		}
		if !isPresent(c) {
			continue
		}

		set := &p.columns[i]
		for len(set.words) <= p.rows/64 {
			set.words = append(set.words, 0)
		}
		set.words[p.rows/64] |= 1 << (p.rows % 64)
		set.count++
	}
	p.rows++
}

// isPresent reports whether a cell has more than a mark of a missing value.
func isPresent(c ingest.Cell) bool {
	const markBytesMax = 8
	if c.Text != "" && c.Text[0] >= '0' && c.Text[0] <= '9' { // Most cells need no closer look.
		return true
	}
	return hasValue(c) && (len(c.Text) > markBytesMax || !ingest.Missing(c.Text))
}

// column returns the rows in which the column with an index has a value.
func (p *presence) column(i int) rowSet {
	if i >= len(p.columns) {
		return rowSet{}
	}
	return p.columns[i]
}

// shared counts the rows that are in both sets.
func (s rowSet) shared(other rowSet) (n int) {
	for i := range min(len(s.words), len(other.words)) {
		n += bits.OnesCount64(s.words[i] & other.words[i])
	}
	return n
}

// alternate reports whether two columns have values, but never in the same row.
func (p *presence) alternate(first, second int) bool {
	a, b := p.column(first), p.column(second)
	return a.count > 0 && b.count > 0 && a.shared(b) == 0
}

// fillsGaps reports whether a column has its values nearly only in the gaps of an input's column.
// A few remarks can fall into gaps by chance, so it must fill many or a good part of them.
func (p *presence) fillsGaps(column, input int) bool {
	const overlapDivisor, gapsDivisor, manyGaps = 10, 4, 20

	a, b := p.column(column), p.column(input)
	if a.count == 0 || b.count == 0 {
		return false
	}

	both := a.shared(b)
	filled, gaps := a.count-both, p.rows-b.count
	return overlapDivisor*both <= min(a.count, b.count) &&
		(filled >= manyGaps || gapsDivisor*filled >= gaps)
}

// present returns the presence of the table's cells. That of a [Stream] is set by its survey.
func (r *reader) present() *presence {
	if r.presence == nil {
		r.presence = new(presence)
		for _, row := range r.table.Rows {
			r.presence.add(row)
		}
	}
	return r.presence
}
