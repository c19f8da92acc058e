package prover

import (
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"math/rand/v2"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
)

// matrixEntries returns the entries of a projection matrix row by row. It reads them from the
// transposed product that the verifier uses, which shares no table with the projectors.
func matrixEntries(matrix *protocol.Projection) (entries [protocol.Rows][]int64) {
	for row := range entries {
		var unit [protocol.Rows]fr.Element
		unit[row].SetOne()
		for _, x := range matrix.Combine(&unit) {
			one := fr.One()
			entries[row] = append(entries[row], int64(x.Add(&x, &one).Uint64())-1)
		}
	}
	return entries
}

// mixedPolys returns polynomials of many widths, on both sides of the width from which sums wrap
// around. Those that have the signs of a row of the matrix reach the largest sum of their width.
func mixedPolys(row []int64) [][]int64 {
	rng := rand.New(rand.NewPCG(1, 2))
	fits := 63 - bits.Len(uint(len(row)-1))
	var polys [][]int64
	add := func(coeff func(i int) int64) {
		w := make([]int64, len(row))
		for i := range w {
			w[i] = coeff(i)
		}
		polys = append(polys, w)
	}
	for _, width := range []int{1, 60, 31, fits, fits + 1, 33, fits + 2, 63, 47} {
		most := int64(math.MaxInt64 >> (63 - width))
		add(func(int) int64 { return int64(rng.Uint64()) >> (63 - width) })
		add(func(i int) int64 { return row[i] * most })
		add(func(i int) int64 { return -row[i] * most })
	}
	add(func(int) int64 { return 0 })
	add(func(int) int64 { return math.MinInt64 })
	rng.Shuffle(len(polys), func(i, k int) { polys[i], polys[k] = polys[k], polys[i] })
	return polys
}

func plainProjection(entries *[protocol.Rows][]int64, w []int64) (out [protocol.Rows]protocol.Row) {
	for row := range out {
		var sum, term, entry big.Int
		for i, c := range w {
			sum.Add(&sum, term.Mul(term.SetInt64(c), entry.SetInt64(entries[row][i])))
		}
		out[row], _ = protocol.RowOf(&sum)
	}
	return out
}

// TestProjectors compares the projections of one to nine polynomials of mixed widths with
// math/big, on every path, for less than a tile of columns and for several tiles and a rest.
func TestProjectors(t *testing.T) {
	for _, n := range []int{8, 152} {
		matrix := protocol.NewProjection([32]byte{byte(n)}, n)
		entries := matrixEntries(matrix)
		polys := mixedPolys(entries[0])
		want := make([][protocol.Rows]protocol.Row, len(polys))
		for i, w := range polys {
			want[i] = plainProjection(&entries, w)
		}
		for _, path := range kernel.Paths() {
			p := newProjector(path, matrix)
			for count := 1; count <= lanes+1; count++ {
				for from := range len(polys) - count + 1 {
					got := make([][protocol.Rows]protocol.Row, count)
					p.project(got, polys[from:from+count])
					for i := range got {
						if got[i] != want[from+i] {
							t.Fatalf("%s, %d columns: polynomial %d of %d from %d on has another projection",
								path, n, i, count, from)
						}
					}
				}
			}
		}
	}
}

// BenchmarkProjectors projects eight polynomials, narrow ones and ones that take two lanes.
func BenchmarkProjectors(b *testing.B) {
	const n = 8192
	matrix := protocol.NewProjection([32]byte{1}, n)
	rng := rand.New(rand.NewPCG(1, 2))
	for _, width := range []int{47, 60} {
		polys := make([][]int64, lanes)
		for i := range polys {
			for range n {
				polys[i] = append(polys[i], int64(rng.Uint64())>>(63-width))
			}
		}
		for _, path := range kernel.Paths() {
			b.Run(fmt.Sprintf("%s/%d", path, width), func(b *testing.B) {
				p, out := newProjector(path, matrix), make([][protocol.Rows]protocol.Row, lanes)
				for b.Loop() {
					p.project(out, polys)
				}
			})
		}
	}
}
