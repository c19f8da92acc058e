package mask

import (
	"golang.org/x/sys/cpu"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

//go:generate go -C ../../../fhe/native/kernel/asm run ./neon ../../../../internal/language/mask

// vectorise selects the assembly kernels of a path that the CPU has.
func (e *engine) vectorise(path kernel.Path) {
	if path == kernel.Portable {
		return
	}
	e.converter, e.arithmetic, e.multiplier = neon{}, neon{}, neon{}
	if cpu.ARM64.HasASIMDDP {
		e.multiplier = sdot{}
	}
}

// neon implements the kernels in assembly, except those that pack bytes. Its working form is an
// integer in a float64. The assembly checks no bounds, so each method slices or indexes its
// operands first.
type neon struct{ portable }

func (neon) load(x []uint64) { neonLoad(x) }

func (neon) store(x []uint64) { neonStore(x) }

func (neon) loadWeights(dst []uint64, weights []byte) { neonLoadWeights(dst, weights[:len(dst)]) }

func (neon) split(x, y []uint64, root uint64) { neonSplit(x, y[:len(x)], float64(root)) }

func (neon) join(x, y []uint64, factor uint64) { neonJoin(x, y[:len(x)], float64(factor)) }

func (neon) mulAdd(sum, x, factors []uint64) {
	neonMulAdd(sum[:len(x)], x, factors, len(x)/len(factors))
}

func (neon) accumulate(sums []uint64, sumStride int, w []uint64, wStride int, c []uint64) {
	const last, half = accumulateRows - 1, accumulateLanes / 2
	_, _ = sums[last*sumStride+accumulateLanes-1], w[last*wStride+len(c)/accumulateLanes-1]
	neonAccumulate(sums, sumStride, w, wStride, c)
	neonAccumulate(sums[half:], sumStride, w, wStride, c[half:])
}

func (neon) dot(sums []int32, block []byte, x []int16, stride, cols int, _ *panel) {
	_ = block[(blockRows-1)*stride+cols-1]
	clear(sums)
	for v := 0; v < len(sums)/blockRows; v += 2 {
		neonDotPair(sums[v*blockRows:][:2*blockRows], block, stride, cols, x[v*stride:][:stride+cols])
	}
}

func (k neon) narrow(dst []int16, x []int32) {
	n := len(x) &^ 15
	neonNarrow(dst[:n], x[:n])
	k.portable.narrow(dst[n:], x[n:])
}

func (neon) square(row []byte) int64 {
	var sums [16]int32
	n := len(row) &^ 15
	neonSquare(&sums, row[:n])
	total := rowSquare(row[n:])
	for _, sum := range &sums {
		total += int64(sum)
	}
	return total
}

// sdot is the multiplier for CPUs with the dot product extension.
type sdot struct{ neon }

// dot splits each pair of vectors into bytes in the panel, and erases them afterwards.
func (sdot) dot(sums []int32, block []byte, x []int16, stride, cols int, p *panel) {
	const step = len(p) / 2
	_ = block[(blockRows-1)*stride+cols-1]
	var offsets [blockRows]int32
	sdotOffsets(offsets[:], block, stride, cols)
	for v := 0; v < len(sums)/blockRows; v += 2 {
		pair := sums[v*blockRows:][:2*blockRows]
		copy(pair, offsets[:])
		copy(pair[blockRows:], offsets[:])
		for col := 0; col < cols; col += step {
			n := min(step, cols-col)
			neonSplitPair(p, x[v*stride+col:][:n], x[(v+1)*stride+col:][:n])
			sdotPair(pair, block[col:], stride, n, p)
		}
	}
	clear(p[:2*min(step, cols)])
}
