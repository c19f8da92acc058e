package lower

import (
	"iter"
	"math/bits"
	"slices"
)

const (
	// smallMatrix is the most constants for which a matrix is not searched for structure. Nodes of
	// earlier releases lack diagonals, and the compiler skips the zeros of either.
	smallMatrix = 1 << 10
	// diagonalsMax is the host's limit on the diagonals of one step.
	diagonalsMax = 1 << 12
)

// A matrix has the weights with which the slots of one register enter some scaled forms.
type matrix struct {
	forms  []form
	scales []Scale
	source *register
}

func (m matrix) rows() int { return len(m.forms) }

func (m matrix) columns() int { return len(m.source.slots) }

// entries yields the row and the term of each weight that is not zero.
func (m matrix) entries() iter.Seq2[int, term] {
	return func(yield func(int, term) bool) {
		for row, f := range m.forms {
			for _, t := range f.terms {
				if t.register == m.source && !yield(row, t) {
					return
				}
			}
		}
	}
}

// quantised returns the constant of an entry.
func (l *lowering) quantised(m matrix, row int, t term) int64 {
	return l.quantise(t.weight.mul(public(1 / m.scales[row].Factor)))
}

// weigh emits the product of a matrix and its register, and returns the step.
func (l *lowering) weigh(m matrix) int {
	rows, columns := m.rows(), m.columns()

	diagonal := rows == columns
	for row, t := range m.entries() {
		diagonal = diagonal && t.index == row
	}

	step := Step{Op: MatVec, A: m.source.step, B: rows}
	stride := columns
	switch {
	case diagonal:
		step.Op, step.B, stride = Weigh, 0, 0
	case rows == 1:
		step.Op, step.B = Dot, 0
	case rows*columns > smallMatrix:
		if b := bandOf(m); b.isSparse() {
			return l.weighDiagonals(b)
		}
	}

	constants := l.reserve((rows-1)*stride + columns)
	for row, t := range m.entries() {
		constants[row*stride+t.index] = l.quantised(m, row, t)
	}
	return l.emit(step, constants)
}

// A band is a matrix as the host function diagonals takes it. Vectors repeat with their periods,
// and a diagonal has a position for each element of the longer one. A position belongs to the row
// with its index, and to the column that lies the diagonal's offset further.
type band struct {
	matrix

	rowPeriod, columnPeriod int
	// offsets has those of the diagonals with any weight, in rising order.
	offsets []int
}

func periodOf(length int) int { return 1 << bits.Len(uint(length-1)) }

func bandOf(m matrix) band {
	b := band{matrix: m, rowPeriod: periodOf(m.rows()), columnPeriod: periodOf(m.columns())}

	used := make([]bool, min(b.rowPeriod, b.columnPeriod))
	for row, t := range m.entries() {
		offset, _ := b.locate(row, t.index)
		used[offset] = true
	}

	for offset := range used {
		if used[offset] {
			b.offsets = append(b.offsets, offset)
		}
	}
	return b
}

func (b band) positions() int { return max(b.rowPeriod, b.columnPeriod) }

// isSparse reports whether the diagonals take at most half of the constants of the matrix.
func (b band) isSparse() bool {
	return len(b.offsets) <= diagonalsMax && 2*len(b.offsets)*b.positions() <= b.rows()*b.columns()
}

func (b band) locate(row, column int) (offset, position int) {
	offset = (column - row) & (min(b.rowPeriod, b.columnPeriod) - 1)
	if b.rowPeriod > b.columnPeriod {
		return offset, row
	}
	return offset, (column - offset) & (b.columnPeriod - 1)
}

// matters reports whether a position has an effect. Both vectors are zero beyond their lengths.
func (b band) matters(offset, position int) bool {
	row, column := position&(b.rowPeriod-1), (position+offset)&(b.columnPeriod-1)
	return row < b.rows() && column < b.columns()
}

func (l *lowering) weighDiagonals(b band) int {
	positions := b.positions()

	// Even if they turn out to be short, the compiler encodes every position of every diagonal.
	l.checkRoom(len(b.offsets) * positions)

	secret := false
	constants := make([]int64, len(b.offsets)*positions)
	for row, t := range b.entries() {
		offset, position := b.locate(row, t.index)
		k, _ := slices.BinarySearch(b.offsets, offset)

		constants[k*positions+position] = l.quantised(b.matrix, row, t)
		secret = secret || !t.weight.limits.IsPoint()
	}

	// The number of constants is public, and must not tell that secret ones are equal.
	if !secret {
		constants = b.shortened(constants)
	}
	return l.emit(Step{Op: Diagonals, A: b.source.step, B: b.rows(), Offsets: b.offsets}, constants)
}

// shortened returns one constant for each diagonal, if that serves all its positions. This is so
// for a shift and for a filter.
func (b band) shortened(constants []int64) []int64 {
	short := make([]int64, len(b.offsets))
	for k, offset := range b.offsets {
		found := false
		for position, constant := range constants[k*b.positions() : (k+1)*b.positions()] {
			if !b.matters(offset, position) {
				continue
			}
			if found && constant != short[k] {
				return constants
			}
			short[k], found = constant, true
		}
	}
	return short
}
