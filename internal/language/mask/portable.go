package mask

import "math/bits"

// portable implements the kernels in Go. Its working form is the canonical residue.
type portable struct{}

func (portable) pack(dst []byte, src []uint64) { packWide(dst, src) }

func (portable) unpack(dst []uint64, src []byte) uint64 { return unpackWide(dst, src) }

func (portable) load([]uint64) {}

func (portable) store([]uint64) {}

func (portable) loadWeights(dst []uint64, weights []byte) {
	for i, w := range weights[:len(dst)] {
		dst[i] = liftQ(int64(int8(w)))
	}
}

func (portable) addNoise(x []uint64, random []byte) {
	var coins [32]uint64
	for ; len(x) > 0; x, random = x[len(coins):], random[wideBytes(len(coins)):] {
		unpackWide(coins[:], random)
		for i, c := range &coins {
			x[i] = addQ(x[i], liftQ(int64(bits.OnesCount64(c&(1<<noiseCoins-1))-noiseCoins/2)))
		}
	}
	clear(coins[:])
}

func (portable) split(x, y []uint64, root uint64) {
	y = y[:len(x)]
	for i, a := range x {
		b := mulQ(y[i], root)
		x[i], y[i] = addQ(a, b), subQ(a, b)
	}
}

func (portable) join(x, y []uint64, factor uint64) {
	y = y[:len(x)]
	for i, a := range x {
		sum := addQ(a, y[i])
		x[i], y[i] = (sum+q&-(sum&1))/2, mulQ(subQ(a, y[i]), factor)
	}
}

func (portable) mulAdd(sum, x, factors []uint64) {
	run := len(x) / len(factors)
	for k, factor := range factors {
		to := sum[k*run:][:run]
		for i, a := range x[k*run:][:run] {
			to[i] = addQ(to[i], mulQ(a, factor))
		}
	}
}

func (portable) accumulate(sums []uint64, sumStride int, w []uint64, wStride int, c []uint64) {
	for i := range accumulateRows {
		row := w[i*wStride:][:len(c)/accumulateLanes]
		for l := 0; l < accumulateLanes; l += 2 {
			accumulatePair((*[2]uint64)(sums[i*sumStride+l:]), row, c[l:])
		}
	}
}

// accumulatePair does two lanes of one row, with sums of 128 bits.
func accumulatePair(sums *[2]uint64, row, c []uint64) {
	var hi0, hi1, carry uint64
	lo0, lo1 := sums[0], sums[1]
	for j, w := range row {
		pair := (*[2]uint64)(c[j*accumulateLanes:])
		hi, lo := bits.Mul64(w, pair[0])
		lo0, carry = bits.Add64(lo0, lo, 0)
		hi0, _ = bits.Add64(hi0, hi, carry)
		hi, lo = bits.Mul64(w, pair[1])
		lo1, carry = bits.Add64(lo1, lo, 0)
		hi1, _ = bits.Add64(hi1, hi, carry)
	}
	sums[0], sums[1] = reduceQ(hi0, lo0), reduceQ(hi1, lo1)
}

func (portable) dot(sums []int32, block []byte, x []int16, stride, cols int, _ *panel) {
	for v := 0; v < len(sums)/blockRows; v += 2 {
		x0, x1 := x[v*stride:][:cols], x[(v+1)*stride:][:cols]
		for i := 0; i < blockRows; i += 2 {
			at := v*blockRows + i
			sums[at], sums[at+1], sums[at+blockRows], sums[at+blockRows+1] = dotTwoByTwo(
				block[i*stride:], block[(i+1)*stride:], x0, x1)
		}
	}
}

func (portable) narrow(dst []int16, x []int32) {
	for i, entry := range x {
		dst[i] = int16(entry)
	}
}

func (portable) square(row []byte) int64 { return rowSquare(row) }

// dotTwoByTwo multiplies two rows by two vectors.
func dotTwoByTwo(w0, w1 []byte, x0, x1 []int16) (w0x0, w1x0, w0x1, w1x1 int32) {
	w0, w1, x1 = w0[:len(x0)], w1[:len(x0)], x1[:len(x0)]
	for j := range x0 {
		a, b, c, d := int32(int8(w0[j])), int32(int8(w1[j])), int32(x0[j]), int32(x1[j])
		w0x0, w1x0, w0x1, w1x1 = w0x0+a*c, w1x0+b*c, w0x1+a*d, w1x1+b*d
	}
	return w0x0, w1x0, w0x1, w1x1
}
