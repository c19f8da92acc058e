package fhe

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// EvalClear is the clear twin: it evaluates a Program on plain numbers, in float64, and returns its
// outputs by name. inputs holds every input of the Program under its name, with its exact length.
// An encrypted run approximates the result. Its last bits may differ between machines, and no
// digest is ever made of it.
//
// It returns [ErrName] for a missing or surplus input, [ErrType] for one of another length,
// [ErrRange] for a number that is not finite or beyond the input's bound, and the errors of
// [Model.Values].
func EvalClear(prog *Program, model Model, inputs map[string][]float64) (
	map[string][]float64, error,
) {
	return (&clearTwin{Twin: &Twin{prog: prog, model: model}}).eval(inputs)
}

// EvalRequest is [EvalClear] for a request that is to be encrypted. It returns [ErrRange], too, if
// a value leaves the range that a Plan is made for.
//
// The argument of a Chebyshev series must stay in the declared interval, and that of curves within
// [CurveBound]: a polynomial grows quickly outside its interval, and the figures of
// [Compiled.Noise] hold only inside it. An output must stay within the bound that outputs, those of
// the manifest, declare for it: a larger value would wrap around the modulus. So would a value
// beyond its [Builder.Bound].
func EvalRequest(
	prog *Program, model Model, inputs map[string][]float64, outputs []abi.Output,
) (map[string][]float64, error) {
	return EvalWithin(prog, model, inputs, outputs, 0)
}

// EvalWithin is [EvalRequest] for a Plan that has a [Compiled.FactorMax]. It returns [ErrRange],
// too, if one of the values that the Program multiplies with each other, or takes powers of, is
// larger. 0 allows any.
//
// A request that is refused takes as long as any other, and the results come with the refusal:
// they are of use only to go on as if there was none.
func EvalWithin(
	prog *Program, model Model, inputs map[string][]float64, outputs []abi.Output, factorMax int,
) (map[string][]float64, error) {
	return (&Twin{prog: prog, model: model}).EvalWithin(inputs, outputs, factorMax)
}

// EvalWithin is [EvalWithin] for the Twin's Program and model.
func (w *Twin) EvalWithin(
	inputs map[string][]float64, outputs []abi.Output, factorMax int,
) (map[string][]float64, error) {
	twin := &clearTwin{Twin: w, strict: true, factorMax: float64(factorMax)}
	values, err := twin.eval(inputs)
	if err != nil {
		return nil, err
	}
	for _, o := range outputs {
		for i, x := range values[o.Name] {
			if !(math.Abs(x) <= float64(o.Bound)) { // also refuses NaN
				twin.refuse(fmt.Errorf("%w: element %d of output %q is %.4g, beyond the bound %d that "+
					"the manifest declares", ErrRange, i, o.Name, x, o.Bound))
				break
			}
		}
	}
	return values, twin.refused
}

// CheckLoss returns [ErrRange] if on these inputs the Plan's results would be farther from want,
// those of the recorded Program, than the manifest allows a compiler to change them: by 2^-lossBits
// of the bound that outputs declare. A compiler sees examples alone; for a request that is unlike
// them, its Plan can be off by any amount, even beyond the modulus, and the result comes back as a
// wrong number. A quarter of the allowance is left for noise.
//
// The Program that the Plan computes must keep the intervals of its series, too, and its errors are
// those of [EvalRequest]. Without a loss there is nothing to check.
func (c *Compiled) CheckLoss(
	model Model, inputs, want map[string][]float64, outputs []abi.Output, lossBits int,
) error {
	if c.Relaxed == nil {
		return nil
	}
	have, err := EvalWithin(c.Relaxed, model, inputs, nil, c.FactorMax)
	if err != nil {
		return fmt.Errorf("with the loss that the manifest allows: %w", err)
	}
	for _, o := range outputs {
		allowed := math.Ldexp(float64(o.Bound), -lossBits)
		for i, x := range want[o.Name] {
			if off := math.Abs(have[o.Name][i] - x); !(off <= allowed*3/4) { // also refuses NaN
				return fmt.Errorf("%w: element %d of output %q would be off by %.4g, where the manifest "+
					"allows %.4g including noise: the request is unlike the examples that the Brain was "+
					"calibrated on", ErrRange, i, o.Name, off, allowed)
			}
		}
	}
	return nil
}

// clearTwin holds the values of the nodes that are still to be used, so that its memory
// follows what the Program keeps alive and not its length.
type clearTwin struct {
	*Twin

	values [][]float64
	users  []int
	// strict refuses arguments outside the intervals of Chebyshev series and curves.
	strict bool
	// factorMax, if not 0, bounds the values that are multiplied with each other.
	factorMax float64
	// refused is the first reason for which strict refuses the inputs.
	refused error
}

func (t *clearTwin) refuse(err error) {
	if t.refused == nil {
		t.refused = err
	}
}

func (t *clearTwin) eval(inputs map[string][]float64) (map[string][]float64, error) {
	prog := t.prog
	t.values, t.users = make([][]float64, len(prog.Nodes)), make([]int, len(prog.Nodes))
	for _, n := range prog.Nodes {
		for _, operand := range n.Operands() {
			t.users[operand]++
		}
	}
	for _, o := range prog.Outputs {
		t.users[o.Node]++
	}
	used := 0
	for id, n := range prog.Nodes {
		var err error
		switch n.Op {
		case NodeConstant, NodeModel: // fetched where it is used
		case NodeInput:
			used++
			t.values[id], err = clearInput(n, inputs)
		case NodeForest:
			t.values[id], err = t.forest(NodeID(id), n)
		default:
			t.values[id], err = t.node(n)
		}
		if err != nil {
			return nil, err
		}
		for i, x := range t.values[id] {
			t.values[id][i] = flushed(x)
		}
	}
	if used != len(inputs) {
		return nil, fmt.Errorf("%w: %d inputs given, the Program has %d", ErrName, len(inputs),
			used)
	}
	out := make(map[string][]float64, len(prog.Outputs))
	for _, o := range prog.Outputs {
		out[o.Name] = append([]float64(nil), t.values[o.Node]...)
	}
	return out, nil
}

// flushed returns 0 in place of a number so small that a product with it could be subnormal. Such
// products are far slower than others, so a Program could make the time of an evaluation, which a
// node may observe, depend on the inputs.
func flushed(x float64) float64 {
	if math.Abs(x) < 0x1p-200 {
		return 0
	}
	return x
}

// operand returns the value of a node to one of its users, the last of which frees it.
func (t *clearTwin) operand(id NodeID) ([]float64, error) {
	n := t.prog.Nodes[id]
	if !n.Type.Encrypted {
		return clearConstant(n, t.model)
	}
	v := t.values[id]
	if t.users[id]--; t.users[id] == 0 {
		t.values[id] = nil
	}
	return v, nil
}

func clearInput(n Node, inputs map[string][]float64) ([]float64, error) {
	v, ok := inputs[n.Name]
	if !ok {
		return nil, fmt.Errorf("%w: input %q is missing", ErrName, n.Name)
	}
	if len(v) != n.Type.Length {
		return nil, fmt.Errorf("%w: input %q has %d elements instead of %d", ErrType, n.Name,
			len(v), n.Type.Length)
	}
	for i, x := range v {
		if !(math.Abs(x) <= float64(n.Bound)) { // also refuses NaN
			return nil, fmt.Errorf("%w: element %d of input %q is beyond its bound %d", ErrRange,
				i, n.Name, n.Bound)
		}
	}
	return slices.Clone(v), nil
}

func clearConstant(n Node, model Model) ([]float64, error) {
	mantissas, frac, err := model.ConstantValues(n)
	if err != nil {
		return nil, err
	}
	out := make([]float64, len(mantissas))
	for i, m := range mantissas {
		out[i] = math.Ldexp(float64(m), -frac)
	}
	return out, nil
}

// node evaluates an operation; the Program is valid, so lengths agree.
func (t *clearTwin) node(n Node) ([]float64, error) {
	if m := t.matrices[n.A]; m != nil && n.Op == NodeMatVec {
		x, err := t.operand(n.B)
		if err != nil {
			return nil, err
		}
		return m.times(x, n.Rows), nil
	}
	a, err := t.operand(n.A)
	if err != nil {
		return nil, err
	}
	if t.strict && n.Op == NodeBound {
		t.refuse(clearBound(n.Bound, a))
	}
	if len(n.Operands()) == 1 {
		return clearUnary(n, a), nil
	}
	b, err := t.operand(n.B)
	if err != nil {
		return nil, err
	}
	if t.strict && n.Op == NodeChebyshev {
		lo, hi := n.interval()
		t.refuse(clearInterval("a Chebyshev series", lo, hi, a))
	} else if t.strict && n.Op == NodeCurves {
		t.refuse(clearInterval("an activation curve", -CurveBound, CurveBound, a))
	}
	if n.Op == NodeMul {
		t.refuse(errors.Join(t.factor(a), t.factor(b)))
	} else if n.Op == NodePoly && len(b) > 2 {
		t.refuse(t.factor(a))
	}
	return clearBinary(n, a, b), nil
}

// factor holds a value that is multiplied to its bound.
func (t *clearTwin) factor(values []float64) error {
	for i, x := range values {
		if t.factorMax != 0 && !(math.Abs(x) <= t.factorMax) { // also refuses NaN
			return fmt.Errorf("%w: element %d of a value that the Brain multiplies is %.4g; its precision "+
				"is guaranteed only up to %g", ErrRange, i, x, t.factorMax)
		}
	}
	return nil
}

// interval returns the ends of a Chebyshev node's interval.
func (n Node) interval() (lo, hi float64) {
	return math.Ldexp(float64(n.Lo), -n.Frac), math.Ldexp(float64(n.Hi), -n.Frac)
}

// clearRounding is the relative slack of a range check.
const clearRounding = 0x1p-30

// clearInterval checks that the arguments of a series are in its interval, up to the rounding of
// floats.
func clearInterval(series string, lo, hi float64, a []float64) error {
	for i, x := range a {
		if !(math.Abs(2*x-lo-hi) <= (hi-lo)*(1+clearRounding)) { // also refuses NaN
			return fmt.Errorf("%w: element %d of the argument of %s is %.4g, but the "+
				"series is valid from %.4g to %.4g", ErrRange, i, series, x, lo, hi)
		}
	}
	return nil
}

func clearBound(bound int, a []float64) error {
	for i, x := range a {
		if !(math.Abs(x) <= float64(bound)*(1+clearRounding)) { // also refuses NaN
			return fmt.Errorf("%w: element %d of an intermediate value is %.4g, beyond the bound %d "+
				"that the Brain declares", ErrRange, i, x, bound)
		}
	}
	return nil
}

func clearUnary(n Node, a []float64) []float64 {
	switch n.Op {
	case NodeBound:
		return slices.Clone(a)
	case NodeNeg:
		return clearMap(a, func(i int) float64 { return -a[i] })
	case NodeRotate:
		period := n.Type.Length
		padded := make([]float64, period)
		copy(padded, a)
		return clearMap(padded, func(i int) float64 { return padded[(i+n.By)%period] })
	default: // NodeSum
		total := 0.0
		for _, x := range a {
			total += x
		}
		return []float64{total}
	}
}

func clearBinary(n Node, a, b []float64) []float64 {
	switch n.Op {
	case NodeAdd:
		return clearMap(a, func(i int) float64 { return a[i] + b[i] })
	case NodeSub:
		return clearMap(a, func(i int) float64 { return a[i] - b[i] })
	case NodeMul, NodeMulPlain:
		return clearMap(a, func(i int) float64 { return a[i] * b[i] })
	case NodeDot:
		return []float64{clearDot(a, b)}
	case NodeMatVec:
		out := make([]float64, n.Rows)
		return clearMap(out, func(i int) float64 { return clearDot(a[i*n.Cols:][:n.Cols], b) })
	case NodeMatMul:
		out := make([]float64, n.Rows*n.Batch)
		return clearMap(out, func(i int) float64 {
			total := 0.0
			for k, weight := range a[i/n.Batch*n.Cols:][:n.Cols] {
				total += weight * b[k*n.Batch+i%n.Batch]
			}
			return total
		})
	case NodeDiagonals:
		return n.Diagonals.apply(a, b)
	case NodePoly:
		return clearMap(a, func(i int) float64 { return clearHorner(b, a[i]) })
	case NodeCurves:
		return clearMap(a, func(i int) float64 {
			// C_(k+1) = x C_k - C_(k-1), with C_0 = 2.
			total, previous, power := 0.0, 2.0, a[i]
			for at := i; at < len(b); at += len(a) {
				total += b[at] * power
				previous, power = power, a[i]*power-previous
			}
			return total + power
		})
	default: // NodeChebyshev
		lo, hi := n.interval()
		return clearMap(a, func(i int) float64 {
			return clearClenshaw(b, (2*a[i]-lo-hi)/(hi-lo))
		})
	}
}

func clearMap(like []float64, f func(i int) float64) []float64 {
	out := make([]float64, len(like))
	for i := range out {
		out[i] = f(i)
	}
	return out
}

func clearDot(a, b []float64) float64 {
	total := 0.0
	for i := range a {
		total += a[i] * b[i]
	}
	return total
}

func clearHorner(c []float64, x float64) float64 {
	y := 0.0
	for _, coefficient := range slices.Backward(c) {
		y = flushed(y*x + coefficient)
	}
	return y
}

// clearClenshaw sums a Chebyshev series by its recurrence.
func clearClenshaw(c []float64, y float64) float64 {
	b1, b2 := 0.0, 0.0
	for i := len(c) - 1; i >= 1; i-- {
		b1, b2 = 2*y*b1-b2+c[i], b1
	}
	return y*b1 - b2 + c[0]
}
