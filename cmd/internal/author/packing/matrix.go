package packing

import (
	"errors"
	"iter"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// ErrDiagonals is returned for a matrix with too many diagonals.
var ErrDiagonals = errors.New("its matrix has too many diagonals")

// valuesMax bounds the elements of all diagonals of a matrix.
const valuesMax = 1 << 26

// An Entry is a weight of a matrix.
type Entry struct {
	Row, Column int
	Weight      float32
}

// A Table has the arguments of [fhe.Builder.Diagonals].
type Table struct {
	fhe.Diagonals

	Values []float64
}

// Tables returns the tables whose results add up to the product of a matrix and a vector.
func Tables(entries iter.Seq[Entry], from, to Layout) ([]Table, error) {
	p, r := from.period(), to.period()
	n, total := max(p, r), 0
	diagonals := make([][]float32, min(p, r))
	for e := range entries {
		in, at := from.Slots[e.Column], to.Slots[e.Row]
		offset := (in - at) & (len(diagonals) - 1)
		if p > r { // The product is folded to the shorter period.
			at = (in - offset) & (p - 1)
		}
		if diagonals[offset] == nil {
			if total += n; total > valuesMax {
				return nil, ErrDiagonals
			}
			diagonals[offset] = make([]float32, n)
		}
		diagonals[offset][at] = e.Weight
	}
	repeat := shortestRepeat(diagonals, n)
	shape := fhe.Diagonals{Blocks: n / repeat, Repeat: repeat, Length: to.Length}
	perTable := min(fhe.DiagonalsMax, abi.VectorLengthMax/(shape.Blocks+repeat))
	var out []Table
	for offset, d := range diagonals {
		if d == nil {
			continue
		}
		if out == nil || len(out[len(out)-1].Offsets) == perTable {
			out = append(out, Table{Diagonals: shape})
		}
		t := &out[len(out)-1]
		t.Offsets, t.Values = append(t.Offsets, offset), append(t.Values, factor(d, repeat)...)
	}
	return out, nil
}

// shortestRepeat returns the size of the blocks that give the smallest table.
func shortestRepeat(diagonals [][]float32, n int) int {
	repeat := 1
	for repeat*repeat < n || slices.ContainsFunc(diagonals, func(d []float32) bool {
		return d != nil && factor(d, repeat) == nil
	}) {
		repeat *= 2
	}
	return repeat
}

// factor returns a diagonal as a mask of blocks followed by their common values, or nil if two
// nonzero blocks differ.
func factor(diagonal []float32, repeat int) []float64 {
	blocks := len(diagonal) / repeat
	out, common := make([]float64, blocks+repeat), []float32(nil)
	for i := range blocks {
		block := diagonal[i*repeat:][:repeat]
		if !slices.ContainsFunc(block, func(w float32) bool { return w != 0 }) {
			continue
		}
		if common != nil && !slices.Equal(block, common) {
			return nil
		}
		out[i], common = 1, block
	}
	for i, w := range common {
		out[blocks+i] = float64(w)
	}
	return out
}
