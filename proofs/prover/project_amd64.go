package prover

import (
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
)

//go:generate go -C ../../fhe/native/kernel/asm run ./project -out ../../../../proofs/prover/project_amd64.s -stubs ../../../../proofs/prover/project_stubs_amd64.go -pkg prover

const (
	// groupColumns is the number of columns that share a table of subset sums, tileGroups the
	// number of such groups that are interleaved for one call of the kernel.
	groupColumns, tileGroups = 8, 8
	// upperShift selects the upper halves of coefficients, whose sums fit 64 bits.
	upperShift = 32
)

// newProjector returns the projector of a path. Processors with AVX-512 take the AVX2 kernel.
func newProjector(path kernel.Path, matrix *protocol.Projection) projector {
	if path == kernel.Portable {
		return newPortableProjector(matrix)
	}
	return &avx2Projector{work: new(projectorWork), selectors: matrix.Selectors()}
}

// avx2Projector projects eight vectors in one pass over the matrix, modulo 2^64. A polynomial whose
// sums may wrap around takes a second lane for the upper halves of its coefficients.
type avx2Projector struct {
	work      *projectorWork
	selectors [][protocol.Rows][2]byte
}

// projectorWork is the kernel's memory. It has no pointers and is allocated by itself, so that its
// entries are aligned to cache lines.
type projectorWork struct {
	sums  [protocol.Rows][lanes]int64
	table [1 << groupColumns][lanes]int64
	tile  [tileGroups * groupColumns][lanes]int64
}

// lane is a polynomial whose coefficients are shifted right by 0 or upperShift bits, and the
// destination of its projection.
type lane struct {
	coeffs []int64
	shift  uint
	out    *[protocol.Rows]protocol.Row
}

func (p *avx2Projector) project(out [][protocol.Rows]protocol.Row, polys [][]int64) {
	list := make([]lane, 0, 2*lanes)
	for i, w := range polys {
		list = append(list, lane{w, 0, &out[i]})
		if mayWrap(w) {
			list = append(list, lane{w, upperShift, &out[i]})
		}
	}
	for pass := range slices.Chunk(list, lanes) {
		p.multiply(pass)
		for k, l := range pass {
			for row := range l.out {
				if sum := p.work.sums[row][k]; l.shift == 0 {
					l.out[row] = protocol.Row{Hi: sum >> 63, Lo: uint64(sum)}
				} else {
					l.out[row] = unwrap(l.out[row].Lo, sum)
				}
			}
		}
	}
}

// multiply computes the sums of up to eight lanes; those of the other lanes are meaningless.
func (p *avx2Projector) multiply(pass []lane) {
	work := p.work
	clear(work.sums[:])
	for group := 0; group < len(p.selectors); group += tileGroups {
		groups := min(tileGroups, len(p.selectors)-group)
		tile := work.tile[:groups*groupColumns]
		for k, l := range pass {
			for i, c := range l.coeffs[group*groupColumns:][:len(tile)] {
				tile[i][k%lanes] = c >> (l.shift & 63)
			}
		}
		avx2Project(&work.sums, &work.table, &tile[0], &p.selectors[group], uint64(groups))
	}
}

// mayWrap reports whether a signed sum of the coefficients can exceed 64 bits.
func mayWrap(w []int64) bool {
	var all uint64
	for _, c := range w {
		all |= uint64(max(c, -c))
	}
	return bits.Len64(all)+bits.Len(uint(len(w)-1)) >= 64
}

// unwrap returns a sum from its residue modulo 2^64 and the sum of the upper halves of its terms.
func unwrap(residue uint64, upper int64) protocol.Row {
	lower := int64(residue) - upper<<upperShift // the sum of the lower halves, which is small
	_, carry := bits.Add64(uint64(upper)<<upperShift, uint64(lower), 0)
	return protocol.Row{Hi: upper>>upperShift + lower>>63 + int64(carry), Lo: residue}
}
