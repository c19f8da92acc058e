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

func (avx2) dot(sums []int32, block []byte, x []int16, stride, cols int, scratch []int16) {
	vectors := len(sums) / blockRows
	_, _ = block[(blockRows-1)*stride+cols-1], x[(vectors-1)*stride+cols-1]
	_ = scratch[4*cols-1]
	if vectors == 2 {
		avx2DotPair(sums, block, x, stride, cols)
		return
	}
	for i := 0; i < blockRows; i += 4 {
		avx2DotMany(sums[i:], block[i*stride:], x, stride, cols, vectors, scratch)
	}
}
