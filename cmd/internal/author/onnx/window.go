package onnx

import (
	"errors"
	"fmt"
	"slices"
)

// window is the geometry of a convolution or a pooling. One and two dimensions are three with sizes
// of 1 in front.
type window struct {
	rank                       int // of the picture, before it became 3
	size, kernel, stride, gaps [3]int
	before, after              [3]int // padding
	out                        [3]int
}

// windowOf reads the attributes that place a kernel over a picture of the shape (N, C, ...).
func windowOf(n *Node, shape, kernel []int) (*window, error) {
	rank := len(shape) - 2
	if rank < 1 || rank > 3 {
		return nil, fmt.Errorf("expected an image tensor with 1 to 3 spatial dimensions, got shape %v",
			shape)
	}
	if len(kernel) != rank {
		return nil, fmt.Errorf("kernel %v does not match shape %v", kernel, shape)
	}
	w := &window{rank: rank}
	strides, gaps, pads := n.Ints("strides"), n.Ints("dilations"), n.Ints("pads")
	for _, list := range [][]int{strides, gaps} {
		if list != nil && len(list) != rank {
			return nil, errors.New("strides or dilations have the wrong length")
		}
	}
	if pads != nil && len(pads) != 2*rank {
		return nil, errors.New("pads have the wrong length")
	}
	for i := range 3 {
		w.size[i], w.kernel[i], w.stride[i], w.gaps[i], w.out[i] = 1, 1, 1, 1, 1
		d := i - (3 - rank)
		if d < 0 {
			continue
		}
		w.size[i], w.kernel[i] = shape[2+d], kernel[d]
		if strides != nil {
			w.stride[i] = strides[d]
		}
		if gaps != nil {
			w.gaps[i] = gaps[d]
		}
		if pads != nil {
			w.before[i], w.after[i] = pads[d], pads[rank+d]
		}
		if err := w.place(i, n); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// Windows returns the geometry of a convolution or a pooling of a tensor with the shape
// (N, C, ...). For each spatial axis and each output position on it, it has the input position of
// each element of the kernel, or -1 in the padding.
func (n *Node) Windows(shape, kernel []int) ([][][]int, error) {
	const tapsMax = 1 << 22
	w, err := windowOf(n, shape, kernel)
	if err != nil {
		return nil, n.fail(err)
	}
	axes := make([][][]int, len(w.out))
	for d := range axes {
		if w.out[d] > tapsMax/w.kernel[d] {
			return nil, n.fail(fmt.Errorf("%w: the kernel is too large", ErrLimit))
		}
		for i := range w.out[d] {
			taps := make([]int, w.kernel[d])
			for k := range taps {
				if taps[k] = i*w.stride[d] + k*w.gaps[d] - w.before[d]; taps[k] < 0 || taps[k] >= w.size[d] {
					taps[k] = -1
				}
			}
			axes[d] = append(axes[d], taps)
		}
	}
	return axes[len(axes)-w.rank:], nil
}

// place computes padding and output size of one dimension.
func (w *window) place(i int, n *Node) error {
	for _, v := range []int{w.kernel[i], w.stride[i], w.gaps[i]} {
		if v < 1 || v > 1<<26 {
			return fmt.Errorf("invalid kernel size, stride or dilation %d", v)
		}
	}
	if min(w.before[i], w.after[i]) < 0 || max(w.before[i], w.after[i]) > 1<<26 {
		return errors.New("the padding is negative or too large")
	}
	reach := (w.kernel[i]-1)*w.gaps[i] + 1
	switch auto := n.Text("auto_pad", "NOTSET"); auto {
	case "NOTSET", "":
	case "VALID":
		w.before[i], w.after[i] = 0, 0
	case "SAME_UPPER", "SAME_LOWER":
		out := (w.size[i] + w.stride[i] - 1) / w.stride[i]
		total := max(0, (out-1)*w.stride[i]+reach-w.size[i])
		w.before[i], w.after[i] = total/2, total-total/2
		if auto == "SAME_LOWER" {
			w.before[i], w.after[i] = w.after[i], w.before[i]
		}
	default:
		return fmt.Errorf("unknown auto_pad %q", auto)
	}
	room := w.size[i] + w.before[i] + w.after[i] - reach
	if room < 0 {
		return fmt.Errorf("kernel size %d exceeds input size %d", reach, w.size[i])
	}
	w.out[i] = room/w.stride[i] + 1
	if n.Int("ceil_mode", 0) == 1 && room%w.stride[i] != 0 &&
		w.out[i]*w.stride[i] < w.size[i]+w.before[i] { // no window in the padding alone
		w.out[i]++
	}
	return nil
}

// shape returns the shape of the output.
func (w *window) shape(batch, channels int) []int {
	return append([]int{batch, channels}, w.out[3-w.rank:]...)
}

func volume(sizes [3]int) int { return sizes[0] * sizes[1] * sizes[2] }

// conv is Conv: each picture becomes a matrix of the pixels under each place of the kernel, and
// the weights are multiplied by it.
func conv(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	x, weights := in[0], in[1]
	if len(x.Shape) < 3 || len(weights.Shape) != len(x.Shape) {
		return nil, fmt.Errorf("incompatible shapes %v and %v", x.Shape, weights.Shape)
	}
	w, err := windowOf(n, x.Shape, weights.Shape[2:])
	if err != nil {
		return nil, err
	}
	groups, out, depth := n.Int("group", 1), weights.Shape[0], weights.Shape[1]
	if groups < 1 || out%groups != 0 || x.Shape[1]%groups != 0 || x.Shape[1]/groups != depth {
		return nil, fmt.Errorf("%d groups do not match shapes %v and %v", groups, x.Shape,
			weights.Shape)
	}
	if in[2] != nil && len(in[2].Values) != out {
		return nil, fmt.Errorf("%d biases for %d channels", len(in[2].Values), out)
	}
	to, err := r.tensor(w.shape(x.Shape[0], out)...)
	if err != nil {
		return nil, err
	}
	places, under := volume(w.out), depth*volume(w.kernel)
	if err := r.spend(len(to.Values), under); err != nil {
		return nil, err
	}
	if len(to.Values) == 0 {
		return []*Tensor{to}, nil
	}
	patch, err := r.tensor(under, places)
	if err != nil {
		return nil, err
	}
	picture, share := depth*volume(w.size), out/groups
	for i := range x.Shape[0] * groups {
		part := to.Values[i*share*places : (i+1)*share*places]
		first := i % groups * share
		if in[2] != nil {
			for c := range share {
				fill(part[c*places:(c+1)*places], in[2].Values[first+c])
			}
		}
		w.lay(patch.Values, x.Values[i*picture:(i+1)*picture], depth)
		err := r.multiply(part, weights.Values[first*under:], patch.Values, share, under, places)
		if err != nil {
			return nil, err
		}
	}
	return []*Tensor{to}, nil
}

func fill[T any](to []T, value T) {
	for i := range to {
		to[i] = value
	}
}

// lay writes, for each channel and each pixel of the kernel, the pixels of the picture that it
// meets in turn; 0 in the padding.
func (w *window) lay(to, picture []float64, channels int) {
	clear(to)
	at := 0
	for c := range channels {
		plane := picture[c*volume(w.size):]
		for a := range w.kernel[0] {
			for b := range w.kernel[1] {
				for d := range w.kernel[2] {
					w.layPixel(to[at:at+volume(w.out)], plane, [3]int{a, b, d})
					at += volume(w.out)
				}
			}
		}
	}
}

func (w *window) layPixel(to, plane []float64, pixel [3]int) {
	for i := range w.out[0] {
		y0 := i*w.stride[0] + pixel[0]*w.gaps[0] - w.before[0]
		if y0 < 0 || y0 >= w.size[0] {
			continue
		}
		for j := range w.out[1] {
			y1 := j*w.stride[1] + pixel[1]*w.gaps[1] - w.before[1]
			if y1 < 0 || y1 >= w.size[1] {
				continue
			}
			line := plane[(y0*w.size[1]+y1)*w.size[2]:][:w.size[2]]
			out := to[(i*w.out[1]+j)*w.out[2]:][:w.out[2]]
			x := pixel[2]*w.gaps[2] - w.before[2]
			for k := range out {
				if x >= 0 && x < len(line) {
					out[k] = line[x]
				}
				x += w.stride[2]
			}
		}
	}
}

// pool runs AveragePool and MaxPool.
func pool(largest bool) operation {
	return func(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
		x := in[0]
		w, err := windowOf(n, x.Shape, n.Ints("kernel_shape"))
		if err != nil {
			return nil, err
		}
		to, err := r.tensor(w.shape(x.Shape[0], x.Shape[1])...)
		if err != nil {
			return nil, err
		}
		if err := r.spend(len(to.Values), volume(w.kernel)); err != nil {
			return nil, err
		}
		if len(to.Values) == 0 {
			return []*Tensor{to}, nil
		}
		padded := n.Int("count_include_pad", 0) == 1
		if padded && n.Int("ceil_mode", 0) == 1 && volume(w.gaps) != 1 {
			// ONNX's test cases and onnxruntime divide by different counts.
			return nil, errors.New("count_include_pad with ceil_mode and dilations is not supported")
		}
		picture, places := volume(w.size), volume(w.out)
		for i := range x.Shape[0] * x.Shape[1] {
			plane, part := x.Values[i*picture:(i+1)*picture], to.Values[i*places:(i+1)*places]
			for k := range part {
				if k%64 == 0 && r.stopped() != nil {
					return nil, r.stopped()
				}
				part[k] = w.pool(plane, k, largest, padded)
			}
		}
		return []*Tensor{to}, nil
	}
}

// pool returns the average or the largest pixel below one place of the kernel.
func (w *window) pool(plane []float64, place int, largest, padded bool) float64 {
	at := [3]int{place / (w.out[1] * w.out[2]), place / w.out[2] % w.out[1], place % w.out[2]}
	for d := range at {
		at[d] = at[d]*w.stride[d] - w.before[d]
	}
	sum, best, met, padding := 0.0, 0.0, 0, 0
	for a := range w.kernel[0] {
		for b := range w.kernel[1] {
			for c := range w.kernel[2] {
				y, z, x := at[0]+a*w.gaps[0], at[1]+b*w.gaps[1], at[2]+c*w.gaps[2]
				if y < 0 || z < 0 || x < 0 || y >= w.size[0] || z >= w.size[1] || x >= w.size[2] {
					if y < w.size[0]+w.after[0] && z < w.size[1]+w.after[1] && x < w.size[2]+w.after[2] {
						padding++
					}
					continue
				}
				value := plane[(y*w.size[1]+z)*w.size[2]+x]
				sum += value
				if met == 0 || value > best {
					best = value
				}
				met++
			}
		}
	}
	switch {
	case largest:
		return best
	case padded:
		return sum / float64(met+padding)
	default:
		return sum / float64(max(met, 1))
	}
}

// globalPool is GlobalAveragePool and GlobalMaxPool.
func globalPool(f func(line []float64) float64) operation {
	return func(r *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
		rank := len(in[0].Shape)
		if rank < 3 {
			return nil, fmt.Errorf("expected an image tensor, got shape %v", in[0].Shape)
		}
		axes := make([]int, 0, rank-2)
		for d := 2; d < rank; d++ {
			axes = append(axes, d)
		}
		return one(r.reduce(in[0], axes, true, f))
	}
}

// batchNormalization is BatchNormalization as it answers, with fixed averages.
func batchNormalization(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	x := in[0]
	if len(x.Shape) < 2 {
		return nil, fmt.Errorf("expected a batch of vectors or images, got shape %v", x.Shape)
	}
	channels := x.Shape[1]
	for _, t := range in[1:5] {
		if len(t.Values) != channels {
			return nil, fmt.Errorf("%d parameters for %d channels", len(t.Values), channels)
		}
	}
	shape := slices.Repeat([]int{1}, len(x.Shape)-1)
	shape[0] = channels
	factor := &Tensor{Shape: shape, Values: make([]float64, channels)}
	shift := &Tensor{Shape: shape, Values: make([]float64, channels)}
	epsilon := n.Float("epsilon", 1e-5)
	for c := range channels {
		factor.Values[c] = in[1].Values[c] * inverseRoot(in[4].Values[c]+epsilon)
		shift.Values[c] = in[2].Values[c] - in[3].Values[c]*factor.Values[c]
	}
	scaled, err := r.pairs(x, factor, times)
	if err != nil {
		return nil, err
	}
	return one(r.pairs(scaled, shift, plus(1)))
}
