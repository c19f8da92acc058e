package squeeze

import (
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// matrix is a matrix padded with zeros to powers of two, r rows and c columns.
type matrix struct {
	values     []int64
	rows, cols int
	r, c       int
	// batch is the number of interleaved vectors, a power of two.
	batch int
	// spread is the arrangement of the vector. If it is not zero, c is the period of its slots, and
	// each column stands for the element in that slot.
	spread fhe.Spread
}

// count returns the number of diagonals, including those that are zero.
func (m matrix) count() int { return cmp.Or(m.spread.Run, min(m.r, m.c)) }

// at returns an element of the padded matrix, indices taken modulo r and c.
func (m matrix) at(row, col int) int64 {
	row, col = row&(m.r-1), m.spread.Element(col&(m.c-1))
	if row >= m.rows || col >= m.cols {
		return 0
	}
	return m.values[row*m.cols+col]
}

// diagonal returns the generalised diagonal d, turned right by turn: element i is
// M[i-turn][i-turn+d], for i from 0 to max(r, c) - 1, once for each vector.
func (m matrix) diagonal(d, turn int) []int64 {
	out := make([]int64, max(m.r, m.c)*m.batch)
	for i := range out {
		row := i/m.batch - turn
		out[i] = m.at(row, row+d)
	}
	return out
}

// matVec lowers a product of a matrix and a slot vector a of period c.
//
// Let M be the padded matrix, p = max(r, c) and D = min(r, c). With the diagonals
// g_d[i] = M[i mod r][(i+d) mod c] and rot(a, d)[i] = a[(i+d) mod c],
//
//	w[i] = sum over d < D of g_d[i] * rot(a, d)[i]
//	     = sum over d < D of M[i mod r][(i+d) mod c] * a[(i+d) mod c].
//
// If r >= c then D = c, and d reaches every column once: w[i] = (M a)[i mod r], which is
// the result with its period r. Its elements from rows on are zero as those rows of M are.
// If r < c then D = r, and w[i] covers the r columns from i on. The columns that
// w[i + t*r] covers, t < c/r, are those from i + t*r on, so that
//
//	sum over t < c/r of w[i + t*r] = (M a)[i mod r],
//
// again with period r; log2(c/r) rotations and additions make this sum. Each halving of D
// saves at least one rotation of the D diagonals, so the fold never costs more than it
// saves.
//
// That a repeats with period c, which may be below p, is used; that it is zero beyond its
// length is not, since the columns of M there are zero.
//
// The diagonals are summed in baby steps b < n1 and giant steps g < D/n1:
//
//	w = sum over g of rot(sum over b of rot(g_(g*n1+b), -g*n1) * rot(a, b), g*n1)
//
// For several interleaved vectors an element is a run of as many slots, one for each vector:
// all distances are that many times as long, and a diagonal has every element that many times.
//
// A spread vector (see spread.go) has blocks of r slots and needs only as many diagonals as a run
// has elements.
//
// n1 is what [lowerer.matrixSplit] says. Diagonals that are zero are left out, except the main
// one of a zero matrix.
func (l *lowerer) matVec(id fhe.NodeID, n fhe.Node, x valueID) ([]valueID, error) {
	values, frac, err := l.values(id, n.A)
	if err != nil {
		return nil, err
	}
	m := paddedMatrix(n, values)
	m.spread = l.spreads[n.B]
	m.c, m.batch = spreadPeriod(m.spread, m.c), m.batch*l.places
	if l.prog.Params.Bootstraps() {
		return []valueID{l.deepMatrix(m, frac, x)}, nil
	}
	diagonals := m.diagonals()
	baby := l.matrixSplit(id, diagonals, m.count())
	steps := l.products(id, x, split{baby, m.c}, diagonals, m.batch, func(k, turn int) int {
		values := m.diagonal(diagonals[k], turn)
		return l.graph.constant(fhe.ArrangeSlots, len(values), values, frac)
	})
	return l.finish(id, rotatedSum{steps, m.r * m.batch, max(m.r, m.c) * m.batch, l.late[id]}), nil
}

// products multiplies the baby steps of x by the diagonals with these offsets, and returns the sum
// of each giant step, ascending. An element takes batch slots. diagonal interns the constant for
// offset k, rotated to the right by turn elements.
func (l *lowerer) products(
	id fhe.NodeID, x valueID, s split, offsets []int, batch int, diagonal func(k, turn int) int,
) []giantStep {
	g := l.graph

	var steps []giantStep
	for k := 0; k < len(offsets) && g.err == nil; k++ {
		baby, giant := s.steps(offsets[k])
		konst := diagonal(k, giant)
		steps = addAt(g, steps, giant*batch, l.term(id, g.rotated(x, baby*batch), konst))
	}

	return steps
}

// diagonals returns the numbers of those that are not zero, ascending; at least one.
func (m matrix) diagonals() []int {
	seen := make([]bool, m.count())
	for row := range m.rows {
		for col, v := range m.values[row*m.cols : (row+1)*m.cols] {
			// Diagonal d has M[i mod r][(i+d) mod c], and the count divides r and c.
			if v != 0 {
				seen[(col-row)&(len(seen)-1)] = true
			}
		}
	}
	var out []int
	for d, ok := range seen {
		if ok {
			out = append(out, d)
		}
	}
	if out == nil {
		out = []int{0}
	}
	return out
}

// giantStep is a sum of diagonals that is turned left, or right if by is negative.
type giantStep struct {
	by  int
	sum partial
}

// addAt adds a value to the giant step with that distance, and keeps the steps ascending.
func addAt(g *graph, steps []giantStep, by int, v valueID) []giantStep {
	at, found := slices.BinarySearchFunc(steps, by, func(s giantStep, by int) int {
		return s.by - by
	})
	if !found {
		steps = slices.Insert(steps, at, giantStep{by: by})
	}
	steps[at].sum.add(g, v)

	return steps
}

// giantSteps turns every sum of that period and adds them up. With [PassKeys] the last one is
// turned by what it is ahead of the one before, added to that, and so on: as many rotations, but
// all by the same distance, which is one key. The steps to the right form a second such chain.
func (l *lowerer) giantSteps(steps []giantStep, period int) valueID {
	g := l.graph
	var total partial
	if !l.passes.has(PassKeys) {
		for _, s := range steps {
			total.add(g, g.rotated(s.sum.v, s.by&(period-1)))
		}
		return total.v
	}

	var left, right []giantStep
	for _, s := range steps {
		if s.by < 0 {
			right = append(right, s)
		} else {
			left = append(left, s)
		}
	}
	slices.Reverse(left)

	for _, chain := range [][]giantStep{left, right} {
		var sum partial
		for i, s := range chain {
			if i+1 < len(chain) {
				s.by -= chain[i+1].by
			}
			sum.add(g, s.sum.v)
			sum.v = g.rotated(sum.v, s.by&(period-1))
		}
		if sum.some {
			total.add(g, sum.v)
		}
	}
	return total.v
}

// partial is a sum that may have no term yet.
type partial struct {
	v    valueID
	some bool
}

func (p *partial) add(g *graph, v valueID) {
	if p.some {
		v = g.sum(p.v, v)
	}
	p.v, p.some = v, true
}
