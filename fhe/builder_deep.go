package fhe

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// BoundMax is the largest bound of [Builder.Bound].
	BoundMax = 1 << 16
	// DiagonalsMax bounds the number of offsets of [Builder.Diagonals].
	DiagonalsMax = 4096
)

// Bound returns the slot vector a, and declares that no element exceeds bound in absolute value,
// which [EvalRequest] checks. The compiler may bootstrap the value here and nowhere else. The error
// of a bootstrap is proportional to the bound. The node needs a set with [Params.Bootstraps].
func (b *Builder) Bound(a NodeID, bound int) (NodeID, error) {
	if !b.params.Bootstraps() {
		return 0, fmt.Errorf("%w: %s needs a parameter set for bootstrapping; name ckks-16b in the "+
			"manifest", ErrType, NodeBound)
	}
	t, err := b.slotVector(NodeBound, a)
	if err != nil {
		return 0, err
	}
	if bound < 1 || bound > BoundMax {
		return 0, fmt.Errorf("%w: bound %d is outside 1 to %d", ErrRange, bound, BoundMax)
	}
	return b.append(Node{Op: NodeBound, A: a, Bound: bound, Type: t}, 0)
}

// Diagonals is the shape of the linear map of [Builder.Diagonals].
type Diagonals struct {
	// Offsets has the distance of each diagonal's rotation to the left. They need not differ.
	Offsets []int
	// Blocks is a power of two. Repeat is a power of two or 0.
	Blocks, Repeat int
	// Length is the length of the result.
	Length int
}

// Diagonals applies a linear map, given by its diagonals, to the slot vector a in one level. Let p
// be the period of a, r that of the result, and n the larger one. The constant table has a row for
// each offset k, of Blocks values u_k followed by Repeat values v_k. With
//
//	w[i] = sum over k of u_k[i / (n/Blocks)] * v_k[i mod Repeat] * a[(i + Offsets[k]) mod p]
//
// for i below n, element j of the result is the sum of the w[i] with i mod r = j. If Repeat is 0,
// v_k is 1. Offsets lie in [-n, n].
func (b *Builder) Diagonals(a, table NodeID, shape Diagonals) (NodeID, error) {
	t, err := b.slotVector(NodeDiagonals, a)
	if err != nil {
		return 0, err
	}
	if err := b.fitsSlots(shape.Length); err != nil {
		return 0, fmt.Errorf("diagonals: %w", err)
	}
	period, count := t.Period(), len(shape.Offsets)
	t.Length = shape.Length
	if err := shape.check(max(period, t.Period())); err != nil {
		return 0, err
	}
	if err := b.constant(NodeDiagonals, table, count*(shape.Blocks+shape.Repeat)); err != nil {
		return 0, err
	}
	if b.values+count > abi.InlineValuesMax {
		return 0, fmt.Errorf("%w: more than %d inline values and offsets in one Program", ErrLimit,
			abi.InlineValuesMax)
	}
	n := Node{Op: NodeDiagonals, A: a, B: table, Diagonals: shape, Type: t}
	n.Diagonals.Offsets = make([]int, count)
	for k, offset := range shape.Offsets {
		n.Diagonals.Offsets[k] = offset & (period - 1)
	}
	id, err := b.append(n, b.depth[a]+1)
	if err == nil {
		b.values += count
	}
	return id, err
}

func (d Diagonals) check(n int) error {
	if len(d.Offsets) < 1 || len(d.Offsets) > DiagonalsMax {
		return fmt.Errorf("%w: %d diagonals, outside 1 to %d", ErrRange, len(d.Offsets), DiagonalsMax)
	}
	if d.Blocks < 1 || n%d.Blocks != 0 || d.Repeat < 0 || d.Repeat > 0 && n%d.Repeat != 0 {
		return fmt.Errorf("%w: diagonals with %d blocks and %d repeating values; both must be powers "+
			"of two up to %d", ErrRange, d.Blocks, d.Repeat, n)
	}
	for _, offset := range d.Offsets {
		if offset < -n || offset > n {
			return fmt.Errorf("%w: diagonal offset %d, outside [-%d, %d]", ErrRange, offset, n, n)
		}
	}
	return nil
}

// apply is the clear twin of [Builder.Diagonals]. It skips zero weights, but never a zero input.
func (d Diagonals) apply(a, table []float64) []float64 {
	p, r := VectorType{Length: len(a)}.Period(), VectorType{Length: d.Length}.Period()
	n := max(p, r)
	x, w, size := make([]float64, n+p), make([]float64, n), n/d.Blocks
	for at := 0; at < len(x); at += p {
		copy(x[at:], a)
	}
	for k, offset := range d.Offsets {
		row, v := table[k*(d.Blocks+d.Repeat):], []float64{1}
		if d.Repeat > 0 {
			v = row[d.Blocks:][:d.Repeat]
		}
		for block, u := range row[:d.Blocks] {
			if u == 0 {
				continue
			}
			first := block * size
			sums := w[first:][:size]
			for i, value := range x[first+offset:][:size] {
				sums[i] += u * v[(first+i)&(len(v)-1)] * value
			}
		}
	}
	for i := r; i < n; i++ {
		w[i&(r-1)] += w[i]
	}
	return w[:d.Length]
}
