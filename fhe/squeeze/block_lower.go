package squeeze

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/cosine"
)

// lanes returns the lanes of a block's ciphertexts.
func (l *lowerer) lanes() lanes { return lanes(l.prog.Params.Slots() / l.places) }

// wide reports whether a node's slot vector takes several ciphertexts, which only a block allows.
func (l *lowerer) wide(id fhe.NodeID) bool {
	t := l.prog.Nodes[id].Type
	return t.Packing == abi.PackSlots && l.lanes().wide(t)
}

// share returns the elements of a wide vector that ciphertext i of count holds, lane by lane.
func share(values []int64, i, count int) (out []int64) {
	for e := i; e < len(values); e += count {
		out = append(out, values[e])
	}
	return out
}

// wideConstants interns a constant for each ciphertext of a wide vector.
func (l *lowerer) wideConstants(id fhe.NodeID, values []int64, frac int) []int {
	out := make([]int, l.lanes().count(l.prog.Nodes[id].Type))
	for i := range out {
		out[i] = l.slotsValues(share(values, i, len(out)), l.prog.Params.Slots(), frac)
	}
	return out
}

// elementwise lowers a product or a polynomial of a wide vector.
func (l *lowerer) elementwise(id fhe.NodeID, n fhe.Node) ([]valueID, error) {
	g, out := l.graph, slices.Clone(l.vectors[n.A])
	switch n.Op {
	case fhe.NodeMul:
		for i, y := range l.vectors[n.B] {
			out[i] = g.product(out[i], y)
		}
	case fhe.NodeMulPlain:
		values, frac, err := l.values(id, n.B)
		if err != nil {
			return nil, err
		}
		for i, k := range l.wideConstants(id, values, frac) {
			out[i] = g.scaled(out[i], k)
		}
	case fhe.NodeCurves:
		rows, frac, err := l.curveRows(id, n)
		if err != nil {
			return nil, err
		}
		for i, x := range out {
			own := make(slotSeries, len(rows))
			for k, row := range rows {
				own[k] = share(row, i, len(out))
			}
			out[i] = l.curves(x, own, frac, l.prog.Params.Slots())
		}
	default:
		return l.widePolynomial(id, n)
	}
	return out, nil
}

// halves is a polynomial as quotient*power + rest. If the quotient has a low degree, a product with
// a constant costs no level when it is applied to quotient and rest.
type halves struct{ quotient, power, rest valueID }

// widePolynomial lowers a polynomial of a wide vector, and returns a value for each ciphertext.
// The node's operand must already be lowered.
//
// Element e lies in ciphertext e mod C, so the ciphertexts are evaluated independently, but may
// hold different numbers of elements. Each gets an [evaluator] whose constants cover only its
// own elements. The constant term would otherwise fill the remaining lanes, which must stay
// zero.
//
// A polynomial is often followed by a matrix, as when it selects the leaves of trees on a grid,
// and the product with the weights w costs one more level. That level can be saved. Let m = 2^k
// be the largest power of two up to the degree, and p = q*b + r, where b is x^m or the Chebyshev
// polynomial T_m. If m is at least 4 and the degree of q is below m/2, then q takes at most k-1
// levels, and b and r at most k. So
//
//	w*p = (w*q)*b + w*r
//
// takes k+1 levels, no more than p alone. For example, the degrees 16 to 23 take five levels
// with the weights instead of six. Nothing is gained if p itself takes only k levels.
//
// The consumer is not known yet, so widePolynomial builds both forms, and records q, b and r in
// l.halves under the value of p. Only the values that are used become steps. An entry must equal
// its key in every slot, because [lowerer.blockMatrix] substitutes one for the other without a
// check. It does so only where it does not rotate its operand.
func (l *lowerer) widePolynomial(id fhe.NodeID, n fhe.Node) ([]valueID, error) {
	s, err := l.series(id)
	if err != nil {
		return nil, err
	}
	out, split := slices.Clone(l.vectors[n.A]), l.polynomialSplit(s, l.ahead[id])
	m := 1 << ceilLog2(s.degree()+1) / 2 // the largest power of two up to the degree
	for i, x := range out {
		length := (n.Type.Length - i + len(out) - 1) / len(out)
		e := s.evaluator(l.graph, x, length*l.places, l.prog.Params.Slots(), split)
		out[i] = e.polynomial(s.coeffs, s.polyDepth())
		if m >= 4 && s.degree()-m < m/2 && s.polyDepth() > ceilLog2(m) {
			q, r := e.divide(s.coeffs, m)
			l.halves[out[i]] = halves{
				e.polynomial(q, ceilLog2(m)-1), e.power(m), e.polynomial(r, ceilLog2(m)),
			}
		}
		if e.err != nil {
			return nil, e.err
		}
	}
	return out, nil
}

// babyGiant returns the sum of count diagonals, which are unit slots apart. add adds to a sum the
// products of diagonal giant+step, of the operand rotated by step, and rotated back by giant. All
// giant steps share one key.
func (l *lowerer) babyGiant(
	count, baby, unit int, add func(sum *partial, step, giant int),
) partial {
	var sum partial
	for giant := (count - 1) / baby * baby; giant >= 0 && l.graph.err == nil; giant -= baby {
		if sum.some {
			sum.v = l.graph.rotated(sum.v, baby*unit)
		}
		for step := range min(baby, count-giant) {
			add(&sum, step, giant)
		}
	}
	return sum
}

// blockMatrix lowers the product of a matrix and a vector in a block. No rotation key depends on
// the weights.
func (l *lowerer) blockMatrix(id fhe.NodeID, n fhe.Node) ([]valueID, error) {
	values, frac, err := l.values(id, n.A)
	if err != nil {
		return nil, err
	}
	if l.passes.sparse[id] {
		return l.sparseMatrix(n, values, frac), nil
	}
	g, w, in, x := l.graph, l.lanes(), l.prog.Nodes[n.B].Type, l.vectors[n.B]
	out := make([]valueID, w.count(n.Type))
	count, span := min(w.span(in), w.span(n.Type)), max(w.span(in), w.span(n.Type))
	baby := w.baby()
	if len(x) > len(out) && count <= lanesMin/2 { // it is cheaper to rotate the few sums
		baby = 1
	}
	for o := range out {
		sum := l.babyGiant(count, baby, l.places, func(sum *partial, step, giant int) {
			for i, v := range x {
				diagonal := make([]int64, span)
				for lane := range diagonal {
					row, col := w.element(n.Type, o, lane-giant), w.element(in, i, lane+step)
					if row < n.Rows && col < n.Cols {
						diagonal[lane] = values[row*n.Cols+col]
					}
				}
				k := l.slotsValues(diagonal, span*l.places, frac)
				if h, ok := l.halves[v]; ok && baby == 1 {
					sum.add(g, g.product(g.scaled(h.quotient, k), h.power))
					v = h.rest
				}
				sum.add(g, g.scaledAlone(g.rotated(v, step*l.places), k))
			}
		})
		out[o] = l.fold(sum.v, w.span(n.Type)*l.places, span*l.places)
	}
	return out, nil
}

// sparseMatrix lowers a matrix with one product for each weight, by a mask that selects one lane.
// Each ciphertext of the result is computed as the previous one plus a difference. A lane holds
// neighbouring leaves in consecutive ciphertexts, and those share most of their path, so a leaf
// costs about three products at any depth.
func (l *lowerer) sparseMatrix(n fhe.Node, values []int64, frac int) []valueID {
	type mask struct {
		lane   int
		weight int64
	}
	type term struct {
		mask
		ciphertext int
	}
	g, w, x := l.graph, l.lanes(), l.vectors[n.B]
	masks, zero := make(map[mask]int), make([]int64, n.Cols)
	row := func(o, lane int) []int64 {
		if r := w.element(n.Type, o, lane); o >= 0 && r < n.Rows {
			return values[r*n.Cols:][:n.Cols]
		}
		return zero
	}
	out := make([]valueID, w.count(n.Type))
	for o := range out {
		diagonals := make([][]term, w)
		for d := 0; o == 0 && d <= w.baby(); d++ { // every key is used, whatever the weights are
			diagonals[d] = []term{{}}
		}
		for lane := range int(w) {
			before := row(o-1, lane)
			for e, weight := range row(o, lane) {
				if d := (e/len(x) - lane) & (int(w) - 1); weight != before[e] {
					diagonals[d] = append(diagonals[d], term{mask{lane, weight - before[e]}, e % len(x)})
				}
			}
		}
		sum := l.babyGiant(int(w), w.baby(), l.places, func(sum *partial, step, giant int) {
			for _, t := range diagonals[giant+step] {
				t.lane = (t.lane + giant) % int(w)
				k, ok := masks[t.mask]
				if !ok {
					k = l.slotsValues(append(make([]int64, t.lane), t.weight), l.prog.Params.Slots(), frac)
					masks[t.mask] = k
				}
				sum.add(g, g.scaledAlone(g.rotated(x[t.ciphertext], step*l.places), k))
			}
		})
		if o > 0 {
			sum.add(g, out[o-1])
		}
		out[o] = sum.v
	}
	return out
}

// moveOutputs moves the slots of a block's results into coefficients. Rounding a coefficient that
// mixed all rows would multiply the error of each score.
func (l *lowerer) moveOutputs() error {
	moved := make(map[fhe.NodeID]bool)
	for _, o := range l.prog.Outputs {
		n := l.prog.Nodes[o.Node]
		if n.Op == fhe.NodeInput {
			return fmt.Errorf("%w: output %q is an input, which a block does not allow", fhe.ErrLimit,
				o.Name)
		}
		if n.Type.Packing == abi.PackSlots && !moved[o.Node] {
			l.vectors[o.Node] = []valueID{l.toCoefficients(l.vectors[o.Node][0], l.period(o.Node))}
		}
		moved[o.Node] = true
	}
	return l.graph.err
}

// toCoefficients returns the ciphertext whose coefficient jN/2p is slot j of x, which has the
// period p. The slots of such a polynomial m are m_0 + 2 Σ m_j cos(π 5^k j/2p).
func (l *lowerer) toCoefficients(x valueID, p int) valueID {
	const baby, frac = 4, 48
	g, cos := l.graph, cosine.Table(p, frac)
	m := matrix{rows: p, cols: p, r: p, c: p, batch: 1}
	for k, root := 0, 1; k < p; k, root = k+1, root*5%(4*p) {
		m.values = append(m.values, cos[0])
		for j := 1; j < p; j++ {
			m.values = append(m.values, 2*cos[root*j%(4*p)])
		}
	}
	return l.babyGiant(p, baby, 1, func(sum *partial, step, giant int) {
		k := g.constant(fhe.ArrangeSlots, p, m.diagonal(giant+step, giant), frac)
		sum.add(g, g.scaledAlone(g.rotated(x, step), k))
	}).v
}

// forEachRow repeats the constant that a block adds to a vector in coefficient packing.
func (b Block) forEachRow(values []int64) []int64 {
	if b.Stride == 0 {
		return values
	}
	return slices.Repeat(padded(values, b.Stride), b.Rows)
}
