// Package bounds encloses every value of a Program, for all inputs within their declared bounds.
//
// It uses interval arithmetic on each element, and so ignores relations between inputs, such as a
// one-hot code or a norm of 1. Its results hold up to the rounding of 64-bit floats. Products are
// converted explicitly, so that no machine fuses them with a sum.
package bounds

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// A Range contains a value. Error bounds its distance from the value with unrounded weights.
type Range struct{ Low, High, Error float64 }

// Max returns the largest absolute value in r.
func (r Range) Max() float64 { return max(-r.Low, r.High) }

// Hull returns the smallest Range that contains one or more others.
func Hull(list []Range) Range {
	h := list[0]
	for _, r := range list {
		h = Range{min(h.Low, r.Low), max(h.High, r.High), max(h.Error, r.Error)}
	}
	return h
}

func (r Range) add(s Range) Range {
	return Range{r.Low + s.Low, r.High + s.High, r.Error + s.Error}
}

func (r Range) neg() Range { return Range{-r.High, -r.Low, r.Error} }

func (r Range) mul(s Range) Range {
	a, b, c, d := r.Low*s.Low, r.Low*s.High, r.High*s.Low, r.High*s.High
	return Range{
		min(a, b, c, d), max(a, b, c, d),
		float64(r.Max()*s.Error) + float64((s.Max()+s.Error)*r.Error),
	}
}

func (r Range) clamp(to Range) Range {
	return Range{min(max(r.Low, to.Low), to.High), max(min(r.High, to.High), to.Low), r.Error}
}

// An Excess is an argument that can leave the range in which its node is valid.
type Excess struct {
	// The node is the Nth of its kind in the Program, counted from 1.
	Op           fhe.NodeOp
	Nth          int
	Reach, Valid Range
}

// A Result holds for all inputs that cause none of its Excesses.
type Result struct {
	Outputs  map[string][]Range
	Excesses []Excess
	// Factor is the largest encrypted value that is multiplied with another.
	Factor float64
}

// Of analyses a Program. rounding, if not nil, returns the rounding error of each weight in a part
// of the model, or nil if they are exact.
func Of(
	prog *fhe.Program, model fhe.Model, rounding func(fhe.ModelRange) []float64,
) (*Result, error) {
	r := &Result{Outputs: make(map[string][]Range)}
	values, lastUse := make([][]Range, len(prog.Nodes)), make([]int, len(prog.Nodes))
	for id, n := range prog.Nodes {
		for _, operand := range n.Operands() {
			lastUse[operand] = id
		}
	}
	seen := make(map[fhe.NodeOp]int)
	for id, n := range prog.Nodes {
		var err error
		switch seen[n.Op]++; n.Op {
		case fhe.NodeInput:
			values[id] = slices.Repeat([]Range{within(n.Bound)}, n.Type.Length)
		case fhe.NodeConstant, fhe.NodeModel:
			values[id], err = constant(n, model, rounding)
		case fhe.NodeForest:
			values[id], err = score(sealing.Brain{Program: prog, Model: model}, n)
		default:
			values[id] = apply(n, r.limit(n, seen[n.Op], values[n.A], values[n.B]), values[n.B])
		}
		if err != nil {
			return nil, err
		}
		for _, o := range prog.Outputs {
			if int(o.Node) == id {
				r.Outputs[o.Name] = values[id]
			}
		}
		for _, operand := range n.Operands() {
			if lastUse[operand] == id {
				values[operand] = nil
			}
		}
	}
	return r, nil
}

func within(bound int) Range { return Range{Low: -float64(bound), High: float64(bound)} }

func constant(
	n fhe.Node, model fhe.Model, rounding func(fhe.ModelRange) []float64,
) ([]Range, error) {
	mantissas, frac, err := model.ConstantValues(n)
	out := make([]Range, len(mantissas))
	for i, m := range mantissas {
		v := math.Ldexp(float64(m), -frac)
		out[i] = Range{Low: v, High: v}
	}
	if err == nil && n.Op == fhe.NodeModel && rounding != nil {
		for i, e := range rounding(n.Model) {
			out[i].Error = math.Abs(e)
		}
	}
	return out, err
}

// score adds up the least and the greatest leaves of a forest's trees.
func score(b sealing.Brain, n fhe.Node) ([]Range, error) {
	f, err := b.Forest(n)
	var sum Range
	for _, t := range f.Trees {
		var leaves []Range
		for node := range t.All {
			if node.IsLeaf() {
				v := math.Ldexp(float64(node.Values[n.By]), -forest.Frac)
				leaves = append(leaves, Range{Low: v, High: v})
			}
		}
		sum = sum.add(Hull(leaves))
	}
	return []Range{sum}, err
}

// domain returns the valid arguments of a node, and reports whether they are limited.
func domain(n fhe.Node) (Range, bool) {
	switch n.Op {
	case fhe.NodeChebyshev:
		return Range{math.Ldexp(float64(n.Lo), -n.Frac), math.Ldexp(float64(n.Hi), -n.Frac), 0}, true
	case fhe.NodeCurves:
		return within(fhe.CurveBound), true
	default:
		return within(n.Bound), n.Op == fhe.NodeBound
	}
}

// limit records the factors and the excess of a node, and returns the valid part of a.
func (r *Result) limit(n fhe.Node, nth int, a, b []Range) []Range {
	if n.Op == fhe.NodeMul {
		r.Factor = max(r.Factor, Hull(a).Max(), Hull(b).Max())
	} else if n.Op == fhe.NodePoly && len(b) > 2 {
		r.Factor = max(r.Factor, Hull(a).Max())
	}
	valid, limited := domain(n)
	if !limited {
		return a
	}
	slack := math.Ldexp(valid.High-valid.Low, -32)
	if h := Hull(a); !(h.Low >= valid.Low-slack && h.High <= valid.High+slack) { // also for NaN
		r.Excesses = append(r.Excesses, Excess{n.Op, nth, h, valid})
	}
	a = slices.Clone(a)
	for i := range a {
		a[i] = a[i].clamp(valid)
	}
	return a
}

// apply returns the result of an operation. b is ignored if it has one operand.
func apply(n fhe.Node, a, b []Range) []Range {
	switch n.Op {
	case fhe.NodePoly, fhe.NodeChebyshev, fhe.NodeCurves:
		return polynomials(n, a, b)
	case fhe.NodeDiagonals:
		return diagonals(n.Diagonals, a, b)
	default:
		out := make([]Range, n.Type.Length)
		for i := range out {
			out[i] = element(n, a, b, i)
		}
		return out
	}
}

func element(n fhe.Node, a, b []Range, i int) (r Range) {
	switch n.Op {
	case fhe.NodeAdd:
		return a[i].add(b[i])
	case fhe.NodeSub:
		return a[i].add(b[i].neg())
	case fhe.NodeNeg:
		return a[i].neg()
	case fhe.NodeBound:
		return a[i]
	case fhe.NodeRotate:
		return padded(a, (i+n.By)%n.Type.Length)
	case fhe.NodeMul, fhe.NodeMulPlain:
		if r = a[i].mul(b[i]); n.A == n.B {
			r.Low = max(r.Low, 0)
		}
	case fhe.NodeSum:
		for _, x := range a {
			r = r.add(x)
		}
	case fhe.NodeDot, fhe.NodeMatVec, fhe.NodeMatMul:
		batch := max(1, n.Batch)
		cols := len(b) / batch
		for k, x := range a[i/batch*cols:][:cols] {
			r = r.add(x.mul(b[k*batch+i%batch]))
		}
	default:
		return Range{math.Inf(-1), math.Inf(1), math.Inf(1)}
	}
	return r
}

// padded returns an element of a vector that is followed by zeros.
func padded(a []Range, i int) Range {
	if i >= len(a) {
		return Range{}
	}
	return a[i]
}

// diagonals follows the formula of [fhe.Builder.Diagonals].
func diagonals(d fhe.Diagonals, a, table []Range) []Range {
	p, r := fhe.VectorType{Length: len(a)}.Period(), fhe.VectorType{Length: d.Length}.Period()
	out, n := make([]Range, r), max(p, r)
	for k, offset := range d.Offsets {
		row := table[k*(d.Blocks+d.Repeat):]
		for i := range n {
			weight := row[i/(n/d.Blocks)]
			if d.Repeat > 0 {
				weight = weight.mul(row[d.Blocks+i%d.Repeat])
			}
			out[i%r] = out[i%r].add(weight.mul(padded(a, (i+offset)%p)))
		}
	}
	return out[:d.Length]
}
