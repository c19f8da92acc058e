//go:build amd64 || arm64

package executor

import "github.com/cerberus-host/cerberus/fhe/native/kernel"

//go:generate go -C ../../../fhe/native/kernel/asm run ./executor -out ../../../../internal/language/executor/avx2_amd64.s -stubs ../../../../internal/language/executor/avx2_stubs_amd64.go -pkg executor
//go:generate go -C ../../../fhe/native/kernel/asm run ./neon ../../../../internal/language/executor

// fastestKernels returns the best kernels that the CPU supports and [kernel.PathVariable] allows.
func fastestKernels() (kernels, error) {
	path, err := kernel.Detect()
	if err != nil {
		return nil, err
	}
	if path == kernel.Portable {
		return portable{}, nil
	}
	return vectorised{}, nil
}

// vectorised passes whole vectors to the assembly and the remaining numbers to the portable
// kernels. The assembly checks no bounds, so each method slices all operands first.
type vectorised struct{ rest portable }

// whole rounds a length down to whole vectors.
func whole(n int) int { return n &^ (lanes - 1) }

func (k vectorised) limit(dst, a []float32) {
	n := whole(len(dst))
	vectorLimit(dst[:n], a[:n])
	k.rest.limit(dst[n:], a[n:])
}

func (k vectorised) add(dst, a, b []float32) {
	n := whole(len(dst))
	vectorAdd(dst[:n], a[:n], b[:n])
	k.rest.add(dst[n:], a[n:], b[n:])
}

func (k vectorised) mul(dst, a, b []float32) {
	n := whole(len(dst))
	vectorMul(dst[:n], a[:n], b[:n])
	k.rest.mul(dst[n:], a[n:], b[n:])
}

func (k vectorised) affine(dst, a []float32, shift, factor float32) {
	n := whole(len(dst))
	vectorAffine(dst[:n], a[:n], shift, factor)
	k.rest.affine(dst[n:], a[n:], shift, factor)
}

func (vectorised) sum(a []float32) float32 {
	var p partial
	n := whole(len(a))
	vectorSum((*[lanes]float32)(&p), a[:n])
	return p.add(a[n:]).total()
}

func (vectorised) squares(a []float32) float32 {
	var p partial
	n := whole(len(a))
	vectorSquares((*[lanes]float32)(&p), a[:n])
	return p.addSquares(a[n:]).total()
}

func (k vectorised) quantise(dst []int32, a []float32, factor float32) {
	n := whole(len(dst))
	vectorQuantise(dst[:n], a[:n], factor)
	k.rest.quantise(dst[n:], a[n:], factor)
}

func (k vectorised) restore(dst []float32, y []int32, scales []float32, factor float32) {
	n := whole(len(dst))
	vectorRestore(dst[:n], y[:n], scales[:n], factor)
	k.rest.restore(dst[n:], y[n:], scales[n:], factor)
}

func (k vectorised) gated(dst, a []float32, g *gate) {
	n := whole(len(dst))
	vectorGated(dst[:n], a[:n], (*[5]float32)(g))
	k.rest.gated(dst[n:], a[n:], g)
}

func (k vectorised) tanh(dst, a []float32) {
	n := whole(len(dst))
	vectorTanh(dst[:n], a[:n])
	k.rest.tanh(dst[n:], a[n:])
}

func (k vectorised) relu(dst, a []float32) {
	n := whole(len(dst))
	vectorReLU(dst[:n], a[:n])
	k.rest.relu(dst[n:], a[n:])
}

func (k vectorised) turn(dst, a, b, cos, sin []float32) {
	n := whole(len(dst))
	vectorTurn(dst[:n], a[:n], b[:n], cos[:n], sin[:n])
	k.rest.turn(dst[n:], a[n:], b[n:], cos[n:], sin[n:])
}

func (k vectorised) combine(sums, weights, rows []float32, stride int) {
	if len(weights) == 0 {
		return
	}
	rows = rows[:(len(weights)-1)*stride+len(sums)]
	for ; len(sums) >= 64; sums, rows = sums[64:], rows[64:] {
		vectorCombine64((*[64]float32)(sums), weights, rows, stride)
	}
	for ; len(sums) >= 32; sums, rows = sums[32:], rows[32:] {
		vectorCombine32((*[32]float32)(sums), weights, rows, stride)
	}
	for ; len(sums) >= 8; sums, rows = sums[8:], rows[8:] {
		vectorCombine8((*[8]float32)(sums), weights, rows, stride)
	}
	k.rest.combine(sums, weights, rows, stride)
}

func (k vectorised) maximum(scores []float32, live []uint32) float32 {
	var tops [lanes]float32
	n := whole(len(scores))
	vectorMaximum(&tops, scores[:n], live[:n])
	top := k.rest.maximum(scores[n:], live[n:])
	for _, x := range tops {
		top = larger(top, x)
	}
	return top
}

func (k vectorised) weigh(scores []float32, live []uint32, top, factor float32) {
	n := whole(len(scores))
	vectorWeigh(scores[:n], live[:n], top, factor)
	k.rest.weigh(scores[n:], live[n:], top, factor)
}

func (k vectorised) tally(weights []int32, threshold int32) (count, mass uint64) {
	var counts [lanes]uint32
	var masses [lanes / 2]uint64
	n := whole(len(weights))
	vectorTally(&counts, &masses, weights[:n], threshold-1)
	count, mass = k.rest.tally(weights[n:], threshold)
	for i, m := range masses {
		count += uint64(counts[2*i] + counts[2*i+1])
		mass += m
	}
	return count, mass
}
