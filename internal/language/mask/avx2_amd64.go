package mask

//go:generate go -C ../../../fhe/native/kernel/asm run ./mask -pkg mask -out ../../../../internal/language/mask/avx2_amd64.s -stubs ../../../../internal/language/mask/avx2_stubs_amd64.go

// avx2 implements the kernels in assembly. Its working form is an integer in a float64; the
// generator explains why the arithmetic is exact. The assembly checks no bounds, so each method
// indexes the last element that its kernel touches.
type avx2 struct{}

func (avx2) pack(dst []byte, src []uint64) {
	// The kernel writes beyond its residues, so the last four are left to Go.
	most := len(src) - 4
	_ = dst[wideBytes(len(src))-1]
	avx2Pack(dst, src[:most])
	packWide(dst[wideBytes(most):], src[most:])
}

func (avx2) unpack(dst []uint64, src []byte) uint64 {
	_ = src[wideBytes(len(dst))-1]
	return avx2Unpack(dst, src)
}

func (avx2) load(x []uint64) { avx2Load(x) }

func (avx2) store(x []uint64) { avx2Store(x) }

func (avx2) loadWeights(dst []uint64, weights []byte) {
	_ = weights[len(dst)-1]
	avx2LoadWeights(dst, weights)
}

func (avx2) addNoise(x []uint64, random []byte) {
	_ = random[wideBytes(len(x))-1]
	avx2AddNoise(x, random)
}

func (avx2) split(x, y []uint64, root uint64) {
	_ = y[len(x)-1]
	avx2Split(x, y, float64(int64(root)))
}

func (avx2) join(x, y []uint64, factor uint64) {
	_ = y[len(x)-1]
	avx2Join(x, y, float64(int64(factor)))
}

func (avx2) mulAdd(sum, x, factors []uint64) {
	_ = sum[len(x)-1]
	avx2MulAdd(sum, x, factors, len(x)/len(factors))
}

func (avx2) accumulate(sums []uint64, sumStride int, w []uint64, wStride int, c []uint64) {
	const last = accumulateRows - 1
	_, _ = sums[last*sumStride+accumulateLanes-1], w[last*wStride+len(c)/accumulateLanes-1]
	avx2Accumulate(sums, sumStride, w, wStride, c)
}

func (avx2) dot(sums []int32, block []byte, x []int16, stride, cols int, p *panel) {
	vectors := len(sums) / blockRows
	_, _ = block[(blockRows-1)*stride+cols-1], x[(vectors-1)*stride+cols-1]
	if vectors == 2 {
		avx2DotPair(sums, block, x, stride, cols)
		return
	}
	panelKernels{16, avx2PackPanel, avx2MultiplyPanel6, avx2MultiplyPanel2}.dot(
		sums, block, x, stride, cols, p)
}

func (avx2) narrow(dst []int16, x []int32) {
	n := len(x) &^ 15
	if n > 0 {
		avx2Narrow(dst[:n], x)
	}
	portable{}.narrow(dst[n:], x[n:])
}

func (avx2) square(row []byte) int64 {
	var sums [8]int32
	n := len(row) &^ 15
	if n > 0 {
		avx2Square(&sums, row[:n])
	}
	total := rowSquare(row[n:])
	for _, sum := range sums {
		total += int64(sum)
	}
	return total
}

// panelKernels are the kernels that multiply many vectors, for one size of registers.
type panelKernels struct {
	rows     int
	pack     func(panel []int16, rows []byte, stride, cols int)
	six, two func(sums []int32, panel, x []int16, stride, cols, vectors int, block []byte, ahead int)
}

func (k panelKernels) dot(sums []int32, block []byte, x []int16, stride, cols int, p *panel) {
	clear(sums)
	vectors, step := len(sums)/blockRows, len(p)/k.rows
	most, ahead := vectors-vectors%6, blockRows*stride
	for col := 0; col < cols; col += step {
		n := min(step, cols-col)
		for row := 0; row < blockRows; row += k.rows {
			k.pack(p[:], block[row*stride+col:], stride, n)
			if most > 0 {
				k.six(sums[row:], p[:], x[col:], stride, n, most, block, ahead)
			}
			if most < vectors {
				k.two(sums[most*blockRows+row:], p[:], x[most*stride+col:], stride, n, vectors-most,
					block, ahead)
			}
			ahead += k.rows * n
		}
	}
}
