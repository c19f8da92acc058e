package unroll

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
)

// ErrLimit is wrapped by errors about a network that is too large.
var ErrLimit = errors.New("the network is too large")

const (
	layersMax = 1024
	// workMax bounds the terms that are ever computed, and so time and memory. A form counts as
	// formWork terms, and a copy of one as copyWork. It also bounds the terms of all layers: forms can
	// share their terms, but later stages visit each use.
	workMax, formWork, copyWork = 1 << 28, 32, 8
)

// A builder computes with forms, and collects layers. After an error its results have the right
// lengths, but no meaning.
type builder struct {
	layers []*Layer
	// name is that of new layers, and slots bounds their length.
	name               string
	slots, work, terms int
	err                error
	// The form under construction has the elements in touched, with their weights in sums.
	sums     [][]float64
	touched  []Term
	constant float64
}

func (b *builder) fail(err error) { b.err = cmp.Or(b.err, err) }

func (b *builder) spend(work int) bool {
	if b.work += work; max(b.work, b.terms) > workMax && b.err == nil {
		b.fail(fmt.Errorf("%w: it has more than %d connections", ErrLimit, workMax))
	}
	return b.err == nil
}

// add adds a multiple of f to the form under construction.
func (b *builder) add(factor float64, f Form) {
	if factor == 0 || !b.spend(len(f.Terms)) {
		return
	}
	b.constant += float64(factor * f.Constant) // The conversion prevents a fused multiply-add.
	for _, t := range f.Terms {
		sum := &b.sums[t.Layer][t.Index]
		if *sum == 0 {
			b.touched = append(b.touched, t)
		}
		*sum += float64(factor * float64(t.Weight))
	}
}

// forms returns n forms. For each, build calls add and returns a constant to add.
func (b *builder) forms(n int, build func(i int) float64) []Form {
	out := make([]Form, n)
	for i := 0; i < n && b.spend(formWork); i++ {
		constant := build(i)
		out[i] = Form{make([]Term, 0, len(b.touched)), b.constant + constant}
		for _, t := range b.touched {
			sum := &b.sums[t.Layer][t.Index]
			if t.Weight, *sum = float32(*sum), 0; t.Weight != 0 {
				out[i].Terms = append(out[i].Terms, t)
			}
		}
		b.touched, b.constant = b.touched[:0], 0
	}
	return out
}

// plus returns x + factor*y.
func (b *builder) plus(x []Form, factor float64, y []Form) []Form {
	return b.forms(len(x), func(i int) float64 {
		b.add(1, x[i])
		b.add(factor, y[i])
		return 0
	})
}

// layer appends a layer of n elements, and returns their forms.
func (b *builder) layer(l *Layer, n int) []Form {
	if limit := min(b.slots, math.MaxUint16); n > limit {
		b.fail(fmt.Errorf("%w: the layer %.80q has %d values, but a ciphertext holds %d", ErrLimit,
			b.name, n, limit))
	}
	if len(b.layers) == layersMax {
		b.fail(fmt.Errorf("%w: it unrolls to more than %d layers", ErrLimit, layersMax))
	}
	out := make([]Form, n)
	if b.terms += l.Terms(); !b.spend(n * formWork) {
		return out
	}
	if l.ID, l.Name = len(b.layers), b.name; l.Cells == nil {
		l.Cells = indices(n)
	}
	b.layers, b.sums = append(b.layers, l), append(b.sums, make([]float64, n))
	for i := range out {
		out[i].Terms = []Term{{uint16(l.ID), uint16(i), 1}}
	}
	return out
}

// store returns x with at most one term in each form, which may take a layer.
func (b *builder) store(g Grid, x []Form) []Form {
	if mostTerms(x) <= 1 {
		return x
	}
	return b.layer(&Layer{Grid: g, Arguments: [][]Form{x}}, len(x))
}

// activate returns f(x). cells may be nil if x fills the grid.
func (b *builder) activate(g Grid, cells []int, f Function, x []Form) []Form {
	if mostTerms(x) > 0 {
		return b.layer(&Layer{Grid: g, Cells: cells, Activation: f, Arguments: [][]Form{x}}, len(x))
	}
	values := make([]float64, len(x))
	for i := range x {
		values[i] = x[i].Constant
	}
	values, err := f(values)
	b.fail(err)
	return b.forms(len(x), func(i int) float64 { return float64(float32(values[i])) })
}

// times returns the elementwise product.
func (b *builder) times(g Grid, x, y []Form) []Form {
	if mostTerms(x) == 0 {
		x, y = y, x
	}
	if mostTerms(y) > 0 {
		return b.layer(&Layer{Grid: g, Arguments: [][]Form{x, y}}, len(x))
	}
	return b.forms(len(x), func(i int) float64 {
		b.add(y[i].Constant, x[i])
		return 0
	})
}

func mostTerms(x []Form) (n int) {
	for _, f := range x {
		n = max(n, len(f.Terms))
	}
	return n
}

func each(f func(float64) float64) Function {
	return func(x []float64) ([]float64, error) {
		y := slices.Clone(x)
		for i, v := range y {
			y[i] = f(v)
		}
		return y, nil
	}
}
