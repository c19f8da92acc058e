package native

import (
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// matrix takes the place of [dots] in a tiled layout. It computes several sums of the same operands
// at once, so that the giant steps of a linear map read the baby steps from memory only once.
type matrix struct {
	// index is the stage's position in the layout.
	index, level int
	primes       []int
	// special is P modulo each prime of Q.
	special []uint64
	rows    []matrixRow
	// scratch is the number of scratch vectors in use.
	scratch int
}

// matrixRow is one sum. The terms in scaled are not extended, although the sum is.
type matrixRow struct {
	scaled, terms []matrixTerm
	out           []polynomial
}

// matrixTerm is a constant times a ciphertext. The constant is computed in a scratch vector.
type matrixTerm struct {
	factor  polynomial
	with    []polynomial
	scratch int
}

const (
	// rowsMax bounds the rows of a matrix, whose results are all in memory at once.
	rowsMax = 8
	// The first scratch vectors hold two pairs of partial sums, and the tiles of short constants.
	partialScratch = 4
	matrixScratch  = partialScratch + kernel.TileTermsMax
	matrixTile     = int(kernel.SmallTile)
)

// slotHistory has the positions of the stages after those that last wrote and last used a slot.
type slotHistory struct{ written, used int }

// track records the accesses of the stage at an index.
func (l *layout) track(index int) {
	var a access
	for unit := range l.stages[index].units() {
		l.stages[index].access(&a, unit)
	}
	for i, s := range append(a.reads, a.writes...) {
		if s < l.own {
			continue
		}
		h := &l.history[s-l.own]
		if h.used = max(h.used, index+1); i >= len(a.reads) {
			h.written = max(h.written, index+1)
		}
	}
}

// takeUnused is [layout.takeAll] for a result of the stage at an index, possibly an earlier one.
func (l *layout) takeUnused(index, limbs, level int) polynomial {
	p := make(polynomial, limbs)
	unused := func(s slot) bool { return l.history[s-l.own].used <= index }
	for at := range p {
		core := l.coreOf(at, level)
		free := l.free[core] // the oldest slots come first
		i := slices.IndexFunc(free[:min(len(free), 2*limbs)], unused)
		if i < 0 {
			p[at] = l.takeNew(core)
			continue
		}
		p[at], free[i] = free[i], free[0]
		l.free[core], l.holders[p[at]-l.own] = free[1:], 1
	}
	return p
}

// joins reports whether a sum can and should become a row of the latest matrix: all its operands
// existed before that stage, and they have one in common.
func (l *layout) joins(s *sum, limbs int) bool {
	m, shared := l.matrix, false
	if m == nil || m.level != s.level || len(m.primes) != limbs || len(m.rows) == rowsMax ||
		m.scratch+len(s.factors) > matrixScratch+kernel.TermsMax {
		return false
	}
	last := m.rows[len(m.rows)-1]
	for _, with := range s.with {
		for _, at := range slices.Concat(with...) {
			if l.history[at-l.own].written > m.index {
				return false
			}
		}
		same := func(t matrixTerm) bool { return t.with[0][0] == with[0][0] }
		shared = shared || slices.ContainsFunc(slices.Concat(last.terms, last.scaled), same)
	}
	return shared
}

// computeTiled is [layout.compute] for a tiled layout.
func (l *layout) computeTiled(s *sum, limbs int) []polynomial {
	if !l.joins(s, limbs) {
		l.matrix = &matrix{
			index: len(l.stages), level: s.level, special: l.special(), scratch: matrixScratch,
		}
		for place := range limbs {
			l.matrix.primes = append(l.matrix.primes, l.primeAt(s.level, place))
		}
		l.emit(l.matrix, 0)
	}
	m := l.matrix
	row := matrixRow{out: []polynomial{
		l.takeUnused(m.index, limbs, s.level), l.takeUnused(m.index, limbs, s.level),
	}}
	for k, factor := range s.factors {
		list := &row.terms
		if len(factor) < limbs {
			list = &row.scaled
		}
		*list = append(*list, matrixTerm{factor: factor, with: s.with[k], scratch: m.scratch})
		m.scratch++
	}
	m.rows, l.scratch = append(m.rows, row), max(l.scratch, m.scratch)
	l.track(m.index)
	for _, more := range s.plus {
		add := &limbwise{op: opAdd}
		for c, p := range row.out {
			for i, at := range p {
				add.add(m.primes[i], at, at, more[c][i])
			}
		}
		l.emit(add, 0)
	}
	return row.out
}

// extendLater lays out the extension of a sum that is not computed yet.
func (l *layout) extendLater(s fhe.Step) value {
	a := &l.regs[s.A]
	if len(a.sum.plus) > 0 {
		l.compute(a)
		return l.extend(s)
	}
	out := value{transformed: true, extended: true, sum: a.sum}
	if !l.added[s.Out] {
		l.compute(&out)
	}
	return out
}

func (s *matrix) units() int { return len(s.primes) }

// lists returns the scaled terms of a row at a place, and the others.
func (s *matrix) lists(row *matrixRow, place int) [2][]matrixTerm {
	if place > s.level {
		return [2][]matrixTerm{nil, row.terms}
	}
	return [2][]matrixTerm{row.scaled, row.terms}
}

func (s *matrix) access(a *access, place int) {
	for _, row := range s.rows {
		for _, terms := range s.lists(&row, place) {
			for _, t := range terms {
				a.read(t.factor[place], t.with[0][place], t.with[1][place])
			}
		}
		a.write(row.out[0][place], row.out[1][place])
	}
}

func (s *matrix) work(f *frame, b *bench, place int) {
	p, n := f.prime(s.primes[place]), f.tables.params.N()
	for _, row := range s.rows {
		for _, terms := range s.lists(&row, place) {
			for _, t := range terms {
				if limb := f.plan.constants.narrowAt(t.factor[place]); limb != nil {
					limb.start(p, b.scratch[t.scratch])
				}
			}
		}
	}
	for at := 0; at < n/2; at += matrixTile {
		for i := range s.rows {
			s.sumTile(f, b, i, place, at, at+matrixTile)
			s.sumTile(f, b, i, place, n-matrixTile-at, n-2*matrixTile-at)
		}
	}
}

// sumTile computes the tile of a row at a position. At the position ahead, it prefetches the row's
// result and its share of the operands.
func (s *matrix) sumTile(f *frame, b *bench, index, place, at, ahead int) {
	row := &s.rows[index]
	p, lists, pair := f.prime(s.primes[place]), s.lists(row, place), 0
	out := [2][]uint64{
		f.limbs[row.out[0][place]][at:][:matrixTile], f.limbs[row.out[1][place]][at:][:matrixTile],
	}
	var total [2][]uint64
	left := len(lists[0]) + len(lists[1])
	if left == 0 {
		clear(out[0])
		clear(out[1])
	}
	for i, terms := range lists {
		for group := range slices.Chunk(terms, kernel.TileTermsMax) {
			next, count := out, len(group)
			if left -= count; left > 0 {
				pair ^= 2
				next = [2][]uint64{b.scratch[pair][:matrixTile], b.scratch[pair+1][:matrixTile]}
			}
			fetch := b.next[:0]
			for k := range group {
				if (left+k)%len(s.rows) == index {
					fetch = f.gatherFrom(fetch, group[k].with, place, ahead)
				}
			}
			if left == 0 {
				fetch = f.gatherFrom(fetch, row.out, place, ahead)
			}
			f.gatherTiles(b, p, group, place, at)
			p.DotTwoAdd(next, total, b.left[:count], b.right[:count], b.other[:count], fetch)
			total = next
		}
		if i == 0 && len(terms) > 0 {
			p.Scale(total[0], total[0], s.special[place])
			p.Scale(total[1], total[1], s.special[place])
		}
	}
}

// gatherFrom appends both limbs of a ciphertext at a place, from a position on.
func (f *frame) gatherFrom(to [][]uint64, x []polynomial, place, at int) [][]uint64 {
	return append(to, f.limbs[x[0][place]][at:], f.limbs[x[1][place]][at:])
}

// gatherTiles fills the bench's lists with the operands of terms.
func (f *frame) gatherTiles(b *bench, p *kernel.Prime, terms []matrixTerm, place, at int) {
	length := matrixTile / kernel.Repeats
	for _, t := range terms {
		if limb := f.plan.constants.narrowAt(t.factor[place]); limb == nil || limb.distinct == nil {
			length = matrixTile
		}
	}
	for k, t := range terms {
		b.right[k] = f.limbs[t.with[0][place]][at:][:matrixTile]
		b.other[k] = f.limbs[t.with[1][place]][at:][:matrixTile]
		switch limb := f.plan.constants.narrowAt(t.factor[place]); {
		case limb == nil:
			b.left[k] = f.limbs[t.factor[place]][at:][:matrixTile]
		case limb.distinct == nil:
			b.left[k] = limb.finish(p, b.scratch[t.scratch], at)
		default:
			spare := b.scratch[partialScratch+k]
			b.left[k] = limb.repeat(spare[:length], at, matrixTile, len(spare))
		}
	}
}
