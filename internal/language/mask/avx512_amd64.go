package mask

//go:generate go -C ../../../fhe/native/kernel/asm run ./mask -avx512 -pkg mask -out ../../../../internal/language/mask/avx512_amd64.s -stubs ../../../../internal/language/mask/avx512_stubs_amd64.go

// avx512 is [avx2] with registers of twice the size, and with the fused products of VNNI. It has
// the same working form, and shares the kernels that pack, unpack and add noise.
type avx512 struct{ avx2 }

func (avx512) load(x []uint64) { avx512Load(x) }

func (avx512) store(x []uint64) { avx512Store(x) }

func (avx512) loadWeights(dst []uint64, weights []byte) {
	_ = weights[len(dst)-1]
	avx512LoadWeights(dst, weights)
}

func (avx512) split(x, y []uint64, root uint64) {
	_ = y[len(x)-1]
	avx512Split(x, y, float64(int64(root)))
}

func (avx512) join(x, y []uint64, factor uint64) {
	_ = y[len(x)-1]
	avx512Join(x, y, float64(int64(factor)))
}

func (avx512) mulAdd(sum, x, factors []uint64) {
	_ = sum[len(x)-1]
	avx512MulAdd(sum, x, factors, len(x)/len(factors))
}

func (avx512) accumulate(sums []uint64, sumStride int, w []uint64, wStride int, c []uint64) {
	const last = accumulateRows - 1
	_, _ = sums[last*sumStride+accumulateLanes-1], w[last*wStride+len(c)/accumulateLanes-1]
	avx512Accumulate(sums, sumStride, w, wStride, c)
}

func (avx512) dot(sums []int32, block []byte, x []int16, stride, cols int, p *panel) {
	vectors := len(sums) / blockRows
	_, _ = block[(blockRows-1)*stride+cols-1], x[(vectors-1)*stride+cols-1]
	if vectors == 2 {
		avx512DotPair(sums, block, x, stride, cols)
		return
	}
	panelKernels{32, avx512PackPanel, avx512MultiplyPanel6, avx512MultiplyPanel2}.dot(
		sums, block, x, stride, cols, p)
}
