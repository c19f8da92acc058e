package oneround

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/bert"
)

// A vector is the result of a step.
type vector struct{ step, length int }

// A recorder collects the steps of a Program, and the inputs and tensors that they name.
type recorder struct {
	steps   []bert.Step
	inputs  []abi.Input
	tensors []abi.Tensor
	blob    []byte
	// largest is the largest absolute value of a constant.
	largest float64
	// sealed keeps all trained numbers out of the steps and the manifest, and guards every series.
	sealed bool
	guards []guard
}

func (r *recorder) record(length int, s bert.Step) vector {
	r.steps = append(r.steps, s)
	return vector{len(r.steps) - 1, length}
}

func (r *recorder) input(name string, length, bound int) vector {
	if !slices.ContainsFunc(r.inputs, func(in abi.Input) bool { return in.Name == name }) {
		r.inputs = append(r.inputs,
			abi.Input{Name: name, Packing: abi.PackSlots, Length: length, Bound: bound})
	}
	return r.record(length, bert.Step{Op: bert.OpInput, Name: name})
}

func (r *recorder) output(name string, x vector) {
	r.record(x.length, bert.Step{Op: bert.OpOutput, A: x.step, Name: name})
}

// constant stores values as fixed-point numbers. In a sealed Brain all tensors have one format,
// because the manifest is public.
func (r *recorder) constant(values []float64) vector {
	const fracMax = 40
	largest := max(slices.Max(values), -slices.Min(values))
	_, exponent := math.Frexp(largest)
	t := abi.Tensor{
		Name: "t" + strconv.Itoa(len(r.tensors)), Type: abi.Int32, Offset: int64(len(r.blob)),
		Shape: []int{len(values)}, Frac: min(30-exponent, fracMax),
	}
	if r.sealed {
		t.Type, t.Frac = abi.Int64, fracMax
	}
	for _, v := range values {
		mantissa := int64(math.Round(math.Ldexp(v, t.Frac)))
		r.blob = binary.LittleEndian.AppendUint64(r.blob, uint64(mantissa))[:len(r.blob)+t.Type.Size()]
	}
	r.tensors, r.largest = append(r.tensors, t), max(r.largest, largest)
	return r.record(len(values), bert.Step{Op: bert.OpTensor, Name: t.Name, Args: t.Shape})
}

// add returns x + y, or y if x is the zero value.
func (r *recorder) add(x, y vector) vector {
	if x.length == 0 {
		return y
	}
	return r.record(x.length, bert.Step{Op: bert.OpAdd, A: x.step, B: y.step})
}

func (r *recorder) mul(x, y vector) vector {
	return r.record(x.length, bert.Step{Op: bert.OpMul, A: x.step, B: y.step})
}

func (r *recorder) rotate(x vector, by int) vector {
	return r.record(x.length, bert.Step{Op: bert.OpRotate, A: x.step, Args: []int{by}})
}

func (r *recorder) bound(x vector, bound int) vector {
	return r.record(x.length, bert.Step{Op: bert.OpBound, A: x.step, Args: []int{bound}})
}

// series returns factor * s(x / s.gain()).
func (r *recorder) series(x vector, s Series, factor float64) vector {
	const frac = 28
	c := r.constant(addScaled(make([]float64, s.Degree+1), factor, s.coefficients))
	if r.sealed {
		return r.unitSeries(r.guard(s.Name, x, s.Low*s.gain(), s.guardDegree), c)
	}
	low := int(math.Round(math.Ldexp(s.Low*s.gain(), frac)))
	return r.record(x.length,
		bert.Step{Op: bert.OpSeries, A: x.step, B: c.step, Args: []int{low, low + 2<<frac, frac}})
}

// A diagonal is a rotation times two factors: one for each of equal blocks of slots, and optionally
// one for each lane.
type diagonal struct {
	offset        int
	blocks, lanes []float64
}

// diagonals returns the sum of the diagonals of x, folded or repeated to that length.
func (r *recorder) diagonals(x vector, length int, list ...diagonal) vector {
	zero := func(v []float64) bool { return len(v) > 0 && slices.Min(v) == 0 && slices.Max(v) == 0 }
	args, table := []int{len(list[0].blocks), len(list[0].lanes), length}, []float64(nil)
	for i, d := range list {
		if needed := table == nil && i == len(list)-1; needed || !zero(d.blocks) && !zero(d.lanes) {
			args, table = append(args, d.offset), append(append(table, d.blocks...), d.lanes...)
		}
	}
	return r.record(length,
		bert.Step{Op: bert.OpDiagonals, A: x.step, B: r.constant(table).step, Args: args})
}

// window adds up the rotations of x by the multiples of step below end.
func (r *recorder) window(x vector, step, end int) vector {
	for ; step < end; step *= 2 {
		x = r.add(x, r.rotate(x, step))
	}
	return x
}

func tabulate(n int, f func(i int) float64) []float64 {
	out := make([]float64, n)
	for i := range out {
		out[i] = f(i)
	}
	return out
}

// indicator returns n numbers that are 1 where f is true, and otherwise 0.
func indicator(n int, f func(i int) bool) []float64 {
	out := make([]float64, n)
	for i := range out {
		if f(i) {
			out[i] = 1
		}
	}
	return out
}

// ceilPower returns the smallest power of two that is at least n.
func ceilPower(n int) int { return 1 << bits.Len(uint(n-1)) }
