package squeeze

import (
	"fmt"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// Numbers of the exact twin are integers in units of 2^-exactFrac, of fewer than exactBits bits.
const (
	exactFrac = 32
	exactBits = 61 // the sum of three fits 64 bits
)

// exactLiveMax bounds the numbers that are alive at once in an evaluation: 512 MiB of them.
const exactLiveMax = 1 << 26

// exactTwin evaluates Programs on calibration inputs. What comes out decides what a Plan is, so
// everything is computed with integers and rounded in one way: [fhe.EvalClear] would not do, as
// the last bits of its numbers depend on the processor.
type exactTwin struct {
	model fhe.Model
	// examples is how often every input is there, inputs holds them one after the other.
	examples int
	inputs   map[string][]int64
}

// span is where the values of a vector lie, in all examples.
type span struct{ lo, hi int64 }

// exactRun is one evaluation.
type exactRun struct {
	*exactTwin

	prog   *fhe.Program
	values [][]int64
	users  []int
	live   int
	// seen says for every polynomial where its arguments lie.
	seen []*spread
}

// checkpoint is an evaluation that has come to a node. Values are shared: nobody changes them.
type checkpoint struct {
	at     fhe.NodeID
	values [][]int64
	users  []int
	live   int
	seen   []*spread
}

func (r *exactRun) checkpoint(at fhe.NodeID) *checkpoint {
	return &checkpoint{
		at: at, values: slices.Clone(r.values), users: slices.Clone(r.users), live: r.live,
		seen: slices.Clone(r.seen),
	}
}

// errExact is returned for numbers that the exact twin has no room for.
func errExact() error {
	return fmt.Errorf("%w: on the calibration inputs, a value exceeds %d bits; scale it down",
		fhe.ErrRange, exactBits-exactFrac)
}

// start returns the beginning of an evaluation.
func (t *exactTwin) start(prog *fhe.Program) *checkpoint {
	c := &checkpoint{
		values: make([][]int64, len(prog.Nodes)), users: make([]int, len(prog.Nodes)),
		seen: make([]*spread, len(prog.Nodes)),
	}
	for _, n := range prog.Nodes {
		for _, operand := range n.Operands() {
			c.users[operand]++
		}
	}
	for _, o := range prog.Outputs {
		c.users[o.Node]++
	}
	return c
}

// run returns the values of the Program's outputs, and a checkpoint before the node pause. It goes
// on from a checkpoint, which stays as it is; what changed since lies behind it.
func (t *exactTwin) run(prog *fhe.Program, from *checkpoint, pause fhe.NodeID) (
	outputs [][]int64, seen []*spread, paused *checkpoint, err error,
) {
	r := exactRun{
		exactTwin: t, prog: prog, values: slices.Clone(from.values), users: slices.Clone(from.users),
		live: from.live, seen: slices.Clone(from.seen),
	}
	for id := from.at; int(id) < len(prog.Nodes); id++ {
		if id == pause {
			paused = r.checkpoint(id)
		}
		n := prog.Nodes[id]
		if !n.Type.Encrypted || r.users[id] == 0 {
			continue
		}
		v, err := r.node(id, n)
		if err != nil {
			return nil, nil, paused, fmt.Errorf("node %d, %s: %w", id, n.Op, err)
		}
		r.values[id] = v
		if r.live += len(v); r.live > exactLiveMax {
			return nil, nil, paused, fmt.Errorf("%w: with %d examples, more than %d numbers are needed at "+
				"once; use fewer examples", fhe.ErrLimit, t.examples, exactLiveMax)
		}
	}
	for _, o := range prog.Outputs {
		outputs = append(outputs, r.values[o.Node])
	}
	return outputs, r.seen, paused, nil
}

// operand returns the values of a node to one of its users, the last of which frees them.
func (r *exactRun) operand(id fhe.NodeID) ([]int64, error) {
	if n := r.prog.Nodes[id]; !n.Type.Encrypted {
		values, frac, err := r.model.ConstantValues(n)
		if err != nil {
			return nil, err
		}
		return r.repeated(values, frac)
	}
	v := r.values[id]
	if r.users[id]--; r.users[id] == 0 {
		r.values[id] = nil
		r.live -= len(v)
	}
	return v, nil
}

// repeated brings a constant to the form of values, once for every example.
func (r *exactRun) repeated(values []int64, frac int) ([]int64, error) {
	one, err := toExact(values, frac)
	if err != nil {
		return nil, err
	}
	out := make([]int64, 0, len(one)*r.examples)
	for range r.examples {
		out = append(out, one...)
	}
	return out, nil
}

// toExact converts fixed-point numbers with frac fractional bits.
func toExact(values []int64, frac int) ([]int64, error) {
	out := make([]int64, len(values))
	for i, v := range values {
		var ok bool
		if out[i], ok = productOf(v, 1<<exactFrac).rounded(frac); !ok {
			return nil, errExact()
		}
	}
	return out, nil
}

func (r *exactRun) node(id fhe.NodeID, n fhe.Node) ([]int64, error) {
	switch n.Op {
	case fhe.NodeInput:
		return r.inputs[n.Name], nil
	case fhe.NodeDot, fhe.NodeMatVec, fhe.NodeMatMul:
		return r.matrix(n)
	case fhe.NodePoly, fhe.NodeChebyshev:
		return r.polynomial(id, n)
	case fhe.NodeCurves:
		return r.curves(id, n)
	default:
	}
	a, err := r.operand(n.A)
	if err != nil {
		return nil, err
	}
	switch n.Op {
	case fhe.NodeNeg:
		return each(len(a), func(i int) (int64, bool) { return -a[i], true })
	case fhe.NodeRotate:
		return r.rotated(n, a), nil
	case fhe.NodeSum:
		return r.summed(a)
	default:
	}
	b, err := r.operand(n.B)
	if err != nil {
		return nil, err
	}
	switch n.Op {
	case fhe.NodeAdd:
		return each(len(a), func(i int) (int64, bool) { return a[i] + b[i], fitsExact(a[i] + b[i]) })
	case fhe.NodeSub:
		return each(len(a), func(i int) (int64, bool) { return a[i] - b[i], fitsExact(a[i] - b[i]) })
	default: // products
		return each(len(a), func(i int) (int64, bool) {
			return productOf(a[i], b[i]).rounded(exactFrac)
		})
	}
}

func fitsExact(v int64) bool { return -1<<exactBits < v && v < 1<<exactBits }

// each collects count values, if all of them fit.
func each(count int, value func(i int) (int64, bool)) ([]int64, error) {
	out := make([]int64, count)
	for i := range out {
		var ok bool
		if out[i], ok = value(i); !ok {
			return nil, errExact()
		}
	}
	return out, nil
}

// rotated turns the vector of every example, which is filled up with zeros first.
func (r *exactRun) rotated(n fhe.Node, a []int64) []int64 {
	period, length := n.Type.Length, len(a)/r.examples
	out := make([]int64, 0, period*r.examples)
	for e := range r.examples {
		padded := make([]int64, period)
		copy(padded, a[e*length:(e+1)*length])
		out = append(append(out, padded[n.By:]...), padded[:n.By]...)
	}
	return out
}

func (r *exactRun) summed(a []int64) ([]int64, error) {
	length := len(a) / r.examples
	return each(r.examples, func(e int) (total int64, ok bool) {
		for _, v := range a[e*length : (e+1)*length] {
			if total += v; !fitsExact(total) {
				return 0, false
			}
		}
		return total, true
	})
}

// matrix multiplies a constant matrix with the vectors of every example. An inner product is a
// matrix of one row.
func (r *exactRun) matrix(n fhe.Node) ([]int64, error) {
	m, x, rows, cols := n.A, n.B, n.Rows, n.Cols
	if n.Op == fhe.NodeDot {
		m, x, rows, cols = n.B, n.A, 1, r.prog.Nodes[n.A].Type.Length
	}
	weights, frac, err := r.model.ConstantValues(r.prog.Nodes[m])
	if err != nil {
		return nil, err
	}
	a, err := r.operand(x)
	if err != nil {
		return nil, err
	}
	need := widest(weights) + widest(a) + ceilLog2(cols)
	if need > 2*exactBits {
		return nil, errExact()
	}
	batch := max(n.Batch, 1)
	sums := make([]wide, batch)
	out := make([]int64, 0, r.examples*rows*batch)
	for e := range r.examples {
		vectors := a[e*cols*batch:][:cols*batch]
		for i := range rows {
			row := weights[i*cols:][:cols]
			if need <= exactBits {
				sumNarrow(sums, row, vectors)
			} else {
				sumWide(sums, row, vectors)
			}
			for _, s := range sums {
				v, ok := s.rounded(frac)
				if !ok {
					return nil, errExact()
				}
				out = append(out, v)
			}
		}
	}
	return out, nil
}

// sumNarrow makes the inner products of a row with interleaved vectors, where they fit 64 bits.
func sumNarrow(sums []wide, row, vectors []int64) {
	narrow := make([]int64, len(sums))
	for k, w := range row {
		if w == 0 {
			continue
		}
		for i, v := range vectors[k*len(narrow):][:len(narrow)] {
			narrow[i] += w * v
		}
	}
	for i, s := range narrow {
		sums[i] = wide{s >> 63, uint64(s)}
	}
}

func sumWide(sums []wide, row, vectors []int64) {
	clear(sums)
	for k, w := range row {
		for i, v := range vectors[k*len(sums):][:len(sums)] {
			sums[i] = sums[i].plus(productOf(w, v))
		}
	}
}

// widest returns the bits that the largest absolute value takes.
func widest(values []int64) int {
	all := uint64(0)
	for _, v := range values {
		all |= magnitude(v)
	}
	return bits.Len64(all)
}

// polynomial evaluates a node's polynomial by its Chebyshev series on the span of the arguments,
// which is as exact for large arguments as for small ones.
func (r *exactRun) polynomial(id fhe.NodeID, n fhe.Node) ([]int64, error) {
	a, err := r.operand(n.A)
	if err != nil {
		return nil, err
	}
	s := span{slices.Min(a), slices.Max(a)}
	values, frac, err := r.model.ConstantValues(r.prog.Nodes[n.B])
	if err != nil {
		return nil, err
	}
	c, ok := curveOf(n, values, frac).on(n, s).exact()
	if !ok {
		return nil, errExact()
	}
	seen := &spread{span: s}
	r.seen[id] = seen
	return each(len(a), func(i int) (int64, bool) {
		place := s.place(a[i])
		seen.count(place)
		return clenshaw(c, place)
	})
}

// curves evaluates a curves node by the recurrence C_(k+1) = x C_k - C_(k-1).
func (r *exactRun) curves(id fhe.NodeID, n fhe.Node) ([]int64, error) {
	a, err := r.operand(n.A)
	if err != nil {
		return nil, err
	}
	table, frac, err := r.model.ConstantValues(r.prog.Nodes[n.B])
	if err != nil {
		return nil, err
	}
	r.seen[id] = &spread{span: span{slices.Min(a), slices.Max(a)}}
	return each(len(a), func(i int) (int64, bool) {
		total, previous, power := int64(0), int64(2<<exactFrac), a[i]
		for at := i % n.Type.Length; at < len(table); at += n.Type.Length {
			term, termFits := productOf(table[at], power).rounded(frac)
			product, productFits := productOf(a[i], power).rounded(exactFrac)
			total, previous, power = total+term, power, product-previous
			if !termFits || !productFits || !fitsExact(total) || !fitsExact(power) {
				return 0, false
			}
		}
		return total + power, fitsExact(total + power)
	})
}

// placeFrac are the fractional bits of a place in a span.
const placeFrac = 60

// middle and half describe a span that is never empty.
func (s span) middle() int64 { return s.lo + (s.hi-s.lo)/2 }
func (s span) half() int64   { return (s.hi-s.lo)/2 + 1 }

// place maps a value of the span to [-1, 1], in units of 2^-placeFrac, rounded towards zero.
func (s span) place(v int64) int64 {
	v -= s.middle()
	hi, lo := bits.Mul64(magnitude(v), 1<<placeFrac)
	quotient, _ := bits.Div64(hi, lo, uint64(s.half())) // at most 2^60, as |v| <= half
	if v < 0 {
		return -int64(quotient)
	}
	return int64(quotient)
}

func magnitude(v int64) uint64 {
	if v < 0 {
		return -uint64(v)
	}
	return uint64(v)
}

// clenshaw sums a Chebyshev series at a place by its recurrence.
func clenshaw(c []int64, place int64) (int64, bool) {
	b1, b2 := int64(0), int64(0)
	for i := len(c) - 1; i >= 1; i-- {
		product, ok := productOf(place, b1).rounded(placeFrac - 1)
		next := product - b2 + c[i]
		if !ok || !fitsExact(next) || !fitsExact(b2) {
			return 0, false
		}
		b1, b2 = next, b1
	}
	product, ok := productOf(place, b1).rounded(placeFrac)
	v := product - b2 + c[0]
	return v, ok && fitsExact(v)
}

// wide is a signed integer of 128 bits.
type wide struct {
	hi int64
	lo uint64
}

func productOf(a, b int64) wide {
	hi, lo := bits.Mul64(uint64(a), uint64(b))
	return wide{int64(hi) - a>>63&b - b>>63&a, lo}
}

func (w wide) plus(v wide) wide {
	lo, carry := bits.Add64(w.lo, v.lo, 0)
	return wide{w.hi + v.hi + int64(carry), lo}
}

// rounded returns w / 2^shift rounded to nearest, halves up, and whether it fits.
func (w wide) rounded(shift int) (int64, bool) {
	if shift > 0 {
		w = w.plus(wide{0, 1 << (shift - 1)})
		w.lo = w.lo>>shift | uint64(w.hi)<<(64-shift)
		w.hi >>= shift
	}
	v := int64(w.lo)
	return v, w.hi == v>>63 && fitsExact(v)
}
