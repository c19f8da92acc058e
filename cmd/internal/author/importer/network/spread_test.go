package network

import (
	"encoding/binary"
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// picture describes a convolution by the sizes of its input and output, channels first.
type picture struct {
	in, out              [3]int
	kernel, stride, edge int
}

// conv returns the matrix of a convolution with random weights.
func (p picture) conv(atom string, random *learn.Random) num.Affine {
	rows, cols := p.out[0]*p.out[1]*p.out[2], p.in[0]*p.in[1]*p.in[2]
	weights := make([]float64, p.out[0]*p.in[0]*p.kernel*p.kernel)
	for i := range weights {
		weights[i] = random.Float64() - 0.5
	}
	m := num.Matrix{Atom: atom, Rows: rows, Cols: cols, Weights: make([]float64, rows*cols)}
	a := num.Affine{Offset: make([]float64, rows), Shape: p.out[:]}
	for r := range rows {
		o, y, x := r/(p.out[1]*p.out[2]), r/p.out[2]%p.out[1], r%p.out[2]
		a.Offset[r] = float64(o + 1)
		for c := range p.in[0] {
			for k := range p.kernel * p.kernel {
				fromY, fromX := y*p.stride+k/p.kernel-p.edge, x*p.stride+k%p.kernel-p.edge
				if fromY >= 0 && fromY < p.in[1] && fromX >= 0 && fromX < p.in[2] {
					at := (c*p.in[1]+fromY)*p.in[2] + fromX
					m.Weights[r*cols+at] = weights[(o*p.in[0]+c)*p.kernel*p.kernel+k]
				}
			}
		}
	}
	a.Parts = []num.Matrix{m}
	return a
}

// TestSpread writes two consecutive convolutions, and compares the lines' results with the
// matrices'. The first must take one product for each weight of its kernel, for any number of
// channels, which shows that the windows were found.
func TestSpread(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		first, second picture
		most          int // products of the first
	}{
		"plain": {
			picture{[3]int{1, 12, 12}, [3]int{4, 10, 10}, 3, 1, 0},
			picture{[3]int{4, 10, 10}, [3]int{6, 8, 8}, 3, 1, 0},
			9,
		},
		"with edges": {
			picture{[3]int{1, 9, 9}, [3]int{3, 9, 9}, 3, 1, 1},
			picture{[3]int{3, 9, 9}, [3]int{2, 9, 9}, 5, 1, 2},
			9,
		},
		"in steps": {
			picture{[3]int{3, 11, 11}, [3]int{5, 5, 5}, 3, 2, 0},
			picture{[3]int{5, 5, 5}, [3]int{4, 2, 2}, 2, 2, 0},
			45,
		},
		"one dimension": {
			picture{[3]int{1, 1, 60}, [3]int{8, 1, 60}, 1, 1, 0},
			picture{[3]int{8, 1, 60}, [3]int{1, 1, 480}, 1, 1, 0},
			1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			random := learn.NewRandom(5)
			w := &writer{length: 1024, results: map[string]string{split.ClientVector: "x"}}
			w.bits, w.layouts, w.rotations = 32, make(map[string]layout), make(map[string]string)
			first, second := c.first.conv(split.ClientVector, random), c.second.conv("h", random)
			if name == "one dimension" { // all elements matter to all
				second = c.second.dense(random)
			}
			cols := first.Parts[0].Cols
			w.spreadInput(cols)
			products := 0
			for _, a := range []num.Affine{first, second} {
				to, ok := arrange(a, w.layouts, w.length)
				if !ok {
					t.Fatal("there is no room")
				}
				w.results["h"], w.layouts["h"] = w.spread(a, to), to
				if products == 0 {
					products = scales(w.lines)
				}
			}
			if products > c.most {
				t.Errorf("the first takes %d products, want %d at most", products, c.most)
			}
			x := num.NewGrid(1, cols)
			for i := range x.Values {
				x.Values[i] = random.Float64() - 0.5
			}
			want := second.Of(map[string]num.Grid{
				"h": first.Of(map[string]num.Grid{split.ClientVector: x}, 1),
			}, 1)
			have := w.run(t, x.Values)[w.results["h"]]
			for i, slot := range w.layouts["h"].slots {
				if math.Abs(have[slot]-want.Values[i]) > 1e-4 {
					t.Fatalf("element %d is %v, want %v", i, have[slot], want.Values[i])
				}
			}
		})
	}
}

// dense returns a matrix without zeros.
func (p picture) dense(random *learn.Random) num.Affine {
	a := p.conv("h", random)
	for i := range a.Parts[0].Weights {
		a.Parts[0].Weights[i] = random.Float64() - 0.5
	}
	return a
}

func scales(lines []recipe.Line) (n int) {
	for _, l := range lines {
		if w, ok := l.(*recipe.Weighted); ok && w.Do == recipe.Scale {
			n++
		}
	}
	return n
}

// run evaluates the lines, and returns all their results.
func (w *writer) run(t *testing.T, x []float64) map[string][]float64 {
	t.Helper()
	v := map[string][]float64{"x": append(slices.Clone(x), make([]float64, w.length-len(x))...)}
	for _, line := range w.lines {
		out := make([]float64, w.length)
		switch l := line.(type) {
		case *recipe.Rotate:
			for i := range out {
				out[i] = v[l.A][(i+l.By)%w.length]
			}
			v[l.Result] = out
		case *recipe.Pair:
			for i := range out {
				out[i] = v[l.A][i] + v[l.B][i]
			}
			v[l.Result] = out
		case *recipe.Weighted:
			for i := range out {
				if c := w.weight(l.Weights, i); l.Do == recipe.Plus {
					out[i] = v[l.A][i] + c
				} else {
					out[i] = v[l.A][i] * c
				}
			}
			v[l.Result] = out
		default:
			t.Fatalf("%T", line)
		}
	}
	return v
}

// weight reads a number of the model.
func (w *writer) weight(of recipe.Weights, i int) float64 {
	for _, tensor := range w.tensors {
		if tensor.Name == of.Tensor {
			at := tensor.Offset + 4*int64(of.Offset+i)
			return math.Ldexp(float64(int32(binary.LittleEndian.Uint32(w.blob.Bytes()[at:]))), -tensor.Frac)
		}
	}
	return math.NaN()
}
