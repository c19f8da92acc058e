package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// draft makes all files of the Brain.
func (s *search) draft(ctx context.Context, t *inputs.Table, f *fitted) (*draft, error) {
	if err := t.Client.Readable(); err != nil {
		return nil, err
	}
	f, bits, err := s.narrow(ctx, f)
	if err != nil {
		return nil, err
	}
	if s.domain != nil {
		if err := f.checkBounds(s.domain); err != nil {
			return nil, err
		}
	}
	out, err := s.cheapest(ctx, t, f, bits)
	if err != nil {
		return nil, err
	}
	return s.finish(ctx, f, out, bits)
}

// finish completes the deployment of a network whose weights have so many bits.
func (s *search) finish(ctx context.Context, f *fitted, out deployment, bits int) (*draft, error) {
	if f.errors != nil {
		if err := f.stateErrors(out, s.table.Client.Slots); err != nil {
			return nil, err
		}
	}

	out.costs.Layers = f.costs()
	d, err := s.Finish(ctx, out, s.describe(f, bits))
	if err != nil {
		return nil, err
	}

	d.report.Tried = s.tried
	if s.options.Sealed {
		s.describeSeal(d, f)
	}
	return d, nil
}

// cheapest deploys the network as matrices or, if that is cheaper, as inner products.
func (s *search) cheapest(
	ctx context.Context, t *inputs.Table, f *fitted, bits int,
) (deployment, error) {
	sets := s.sets(f.degrees)
	if len(sets) == 0 {
		_, err := fhe.ParamsByName(s.options.Params)
		return deployment{}, err
	}
	if len(f.layers) > 1 || len(f.layers[0].arguments[0].Offset) >= abi.OutputsMax {
		return s.matrices(ctx, t, f, bits, sets)
	}
	w := &writer{}
	w.dots(f)
	dots, err := deployDots(ctx, s.files(t, f, w, true), sets[0], w.fracMax)
	if f.over != nil || s.options.Sealed && err == nil { // Rounding changes single numbers least.
		return dots, err
	}
	matrices, other := s.matrices(ctx, t, f, bits, sets)
	if err == nil && (other != nil || totalBytes(dots.costs) < totalBytes(matrices.costs)) {
		return dots, ctx.Err()
	}
	return matrices, other
}

// matrices deploys the network in the first of the parameter sets that it fits.
func (s *search) matrices(
	ctx context.Context, t *inputs.Table, f *fitted, bits int, sets []*fhe.Params,
) (deployment, error) {
	var reason error
	for _, params := range sets {
		s.options.Progress("compiling for " + params.Name())
		w, err := interruptible(ctx, func() (*writer, error) {
			w := &writer{weights: weights{bits: bits}}
			return w, w.network(f, params.Slots())
		})
		var out deployment
		if err == nil {
			out, err = deploy(ctx, s.files(t, f, w, false), params)
		}
		switch {
		case errors.Is(err, fhe.ErrDepth), errors.Is(err, fhe.ErrRange):
			reason = errors.New("not enough levels or slots, or numbers that are too large")
		case errors.Is(err, errSlots), errors.Is(err, errNoise):
			reason = err
		case errors.Is(err, fhe.ErrLimit): // A larger set would need even more.
			return out, spec.Problem{
				What: fmt.Sprintf("the model is too large for a node in %s: %v", params.Name(), err),
				Try:  "use fewer or smaller layers",
			}
		default:
			return out, err
		}
		s.tried = append(s.tried, report.Tried{Params: params.Name(), Why: reason.Error()})
	}
	return deployment{}, spec.Problem{
		What: fmt.Sprintf("the model does not fit %s: %v", sets[len(sets)-1].Name(), reason),
		Try:  s.orOtherParams("use fewer or smaller layers"),
	}
}

// files makes the recipe and the manifest. With dots each score is an output by itself.
func (s *search) files(t *inputs.Table, f *fitted, w *writer, dots bool) *draft {
	d := s.NewDraft(w.tensors, w.length)
	d.model = w.blob.Bytes()
	d.forest, d.block = s.options.Sealed && s.network == nil, s.blockOnly

	notFor := ""
	if d.forest {
		notFor = gridLimits
	}
	d.about = t.Client.About(s.options.Name, notFor)
	if !s.options.Sealed && t.Client.StatesRanges() {
		t.AddReferences(d.about)
	}
	m := d.manifest
	if m.Outputs = []abi.Output{f.output()}; dots || f.errors != nil {
		o := m.Outputs[0]
		m.Outputs = nil
		for i := range o.Length {
			m.Outputs = append(m.Outputs, abi.Output{
				Name: scoreName(i, o.Length), Length: 1, Bound: o.Bound,
			})
		}
		if f.over != nil {
			m.Outputs = append(m.Outputs, abi.Output{Name: sumVector, Length: 1, Bound: scoreSize})
		}
	}
	if f.sphere != nil {
		m.Inputs[0].Length = max(m.Inputs[0].Length, len(f.sphere.Axes)/2)
	}
	d.recipe = &recipe.Recipe{
		Encode: append(t.Client.EncodeLines(m.Inputs[0].Length), t.Client.Clamps()...), Infer: w.lines,
		Decode: s.DecodeLines(f.decoding(), m.Outputs),
	}
	if f.sphere != nil {
		f.sphere.declare(d, w.results[factorAtom])
	}
	for i := range m.Inputs {
		if dots {
			m.Inputs[i].Packing = abi.PackCoeffs
		}
	}
	return d
}

const (
	// near bounds the change of a score by quantisation, as a share of the largest score.
	near = 0x1p-10
	// fewWeights is the number of weights up to which quantisation saves too little.
	fewWeights = 1 << 14
)

// narrow rounds the weights to the fewest bits that keep the answers.
func (s *search) narrow(ctx context.Context, full *fitted) (*fitted, int, error) {
	weights := 0
	for _, l := range full.layers {
		for _, a := range l.arguments {
			for _, p := range a.Parts {
				weights += len(p.Weights)
			}
		}
	}
	if weights <= fewWeights || full.exact || s.options.Sealed {
		return full.round(offsetBits), offsetBits, nil
	}
	want, refused, err := s.answers(ctx, full)
	if err != nil {
		return nil, 0, err
	}
	before := s.agreement(want, refused)
	for _, bits := range []int{8, 16} {
		f := full.round(bits)
		have, refused, err := s.answers(ctx, f)
		if err != nil {
			return nil, 0, err
		}
		after := s.agreement(have, refused)
		num.AddScaled(have.Values, -1, want.Values)
		if num.MaxAbs(have.Values) <= near*f.limit*f.gain && after.Differ <= before.Differ &&
			after.Enough() {
			return f, bits, nil
		}
	}
	return full.round(offsetBits), offsetBits, nil
}

// round returns the network with its weights quantised to the given number of bits.
func (f *fitted) round(bits int) *fitted {
	out := *f
	out.layers = nil
	if f.over != nil {
		o := *f.over
		o.weights = rounded(o.weights, offsetBits)
		out.over = &o
	}
	for _, l := range f.layers {
		l.series, l.table.Values = rounded(l.series, offsetBits), rounded(l.table.Values, offsetBits)
		l.arguments = slices.Clone(l.arguments)
		for i, a := range l.arguments {
			a.Offset, a.Parts = rounded(a.Offset, offsetBits), slices.Clone(a.Parts)
			for k, p := range a.Parts {
				a.Parts[k].Weights = rounded(p.Weights, bits)
			}
			l.arguments[i] = a
		}
		out.layers = append(out.layers, l)
	}
	return &out
}

// output returns the manifest's entry for the scores of a network.
func (f *fitted) output() abi.Output {
	return abi.Output{
		Name: scoreVector, Length: len(f.layers[len(f.layers)-1].arguments[0].Offset),
		Bound: num.Bound(f.limit),
	}
}

// gridLimits is the limit of use of sealed trees. Only the author sees the import's report, and the
// error bound that a client prints covers rounding alone.
const gridLimits = "Not for exact agreement with the trained model: a value near a threshold can " +
	"take the other branch, which the error bound does not cover."

// totalBytes returns the bytes that a client transfers for its first questions.
func totalBytes(c spec.Costs) int64 {
	const questions = 10
	return c.KeyBytes + questions*(c.UploadBytes+c.DownloadBytes)
}
