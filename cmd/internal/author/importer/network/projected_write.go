package network

import (
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// separately writes each element of a map as an output of its own, which a member can round alone.
// The map has no offset. With dots, its atoms are packed into coefficients.
func (w *writer) separately(a num.Affine, dots bool) {
	sums := make([]string, len(a.Offset))
	for _, p := range a.Parts {
		tensor := w.name("w")
		w.put(tensor, p.Weights, offsetBits, p.Rows, p.Cols)
		for r := range p.Rows {
			result := w.name("r")
			in := w.results[p.Atom]
			row := recipe.Weights{Tensor: tensor, Offset: r * p.Cols}
			var line recipe.Line = &recipe.Matrix{
				Result: result, Weights: row, Rows: 1, Columns: p.Cols, A: in,
			}
			if dots {
				line = &recipe.Weighted{Result: result, Do: recipe.Dot, Weights: row, Count: p.Cols, A: in}
			}

			w.lines = append(w.lines, line)
			sums[r] = w.plus(sums[r], result)
		}
	}
	for r, sum := range sums {
		w.lines = append(w.lines, &recipe.Output{Output: draft.ScoreName(r, len(sums)), A: sum})
	}
}

// projectedDots is [writer.dots] for a projected model.
func (w *writer) projectedDots(f *fitted) {
	a := f.layers[0].arguments[0]
	largest := []float64(nil)
	for _, p := range a.Parts {
		largest = append(largest, num.MaxAbs(p.Weights))
	}
	w.fracMax = dotFraction(largest)
	w.inputs(f)
	w.separately(a, true)
	w.echo(f, recipe.Dot)
}

// echo writes the result that returns the factor, unless the client keeps that. In a block, an
// input cannot be an output, so the factor is multiplied by 1.
func (w *writer) echo(f *fitted, product string) {
	if !f.keepsFactor {
		w.results[factorAtom] = w.weighted(product, []float64{1}, draft.FactorVector)
	}
}

// series writes a Chebyshev series for a vector of that length. One beyond [abi.PolyDegreeMax] must
// be a [bentSeries], whose even part is written as a series in T_2.
func (w *writer) series(c []float64, of string, length int) string {
	if len(c) <= abi.PolyDegreeMax+1 {
		return w.weighted(recipe.Curve, c, of)
	}

	var half []float64
	for pair := range slices.Chunk(c, 2) {
		half = append(half, pair[0])
	}

	// giants[i] is T_(2^i) of the new argument, which T_2m = 2 T_m² - 1 gives.
	giants := []string{w.weighted(recipe.Curve, []float64{0, 0, 1}, of)}
	for len(half) > abi.PolyDegreeMax+1 && 1<<len(giants) < len(half) {
		square := w.times(giants[len(giants)-1], giants[len(giants)-1])
		minusOne := slices.Repeat([]float64{-1}, length)
		giants = append(giants, w.weighted(recipe.Plus, minusOne, w.plus(square, square)))
	}

	return w.plus(w.divided(half, giants), w.weighted(recipe.Curve, []float64{0, c[1]}, of))
}

// divided writes a series in giants[0] as q T_m + r, until each part fits one line. The division
// follows from T_(m+j) = 2 T_m T_j - T_(m-j), and takes no more levels than the series itself.
func (w *writer) divided(c []float64, giants []string) string {
	if len(c) <= abi.PolyDegreeMax+1 {
		return w.weighted(recipe.Curve, c, giants[0])
	}

	k := bits.Len(uint(len(c)-1)) - 1
	m := 1 << k
	q := make([]float64, max(2, len(c)-m))
	r := slices.Clone(c[:m])
	q[0] = c[m]
	for j := 1; m+j < len(c); j++ {
		q[j] = 2 * c[m+j]
		r[m-j] -= c[m+j]
	}

	return w.plus(w.times(w.divided(q, giants), giants[k]), w.divided(r, giants))
}

func (w *writer) times(a, b string) string {
	result := w.name("r")
	w.lines = append(w.lines, &recipe.Pair{Result: result, Do: recipe.Times, A: a, B: b})
	return result
}
