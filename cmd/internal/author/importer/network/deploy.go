package network

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// draft makes all files of the Brain.
func (s *search) draft(ctx context.Context, t *inputs.Table, f *fitted) (*draft.Draft, error) {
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
func (s *search) finish(
	ctx context.Context, f *fitted, out draft.Deployment, bits int,
) (*draft.Draft, error) {
	if f.errors != nil {
		if err := f.stateErrors(out, s.Table.Client.Slots); err != nil {
			return nil, err
		}
	}

	out.Costs.Layers = f.costs()
	d, err := s.Finish(ctx, out, s.describe(f, bits))
	if err != nil {
		return nil, err
	}

	d.Report.Tried = s.tried
	if s.Options.Sealed {
		s.describeSeal(d, f)
	}
	return d, nil
}

// cheapest deploys the network as matrices or, if that is cheaper, as inner products.
func (s *search) cheapest(
	ctx context.Context, t *inputs.Table, f *fitted, bits int,
) (draft.Deployment, error) {
	sets := s.sets(f.degrees)
	if len(sets) == 0 {
		_, err := fhe.ParamsByName(s.Options.Params)
		return draft.Deployment{}, err
	}
	if len(f.layers) > 1 || len(f.layers[0].arguments[0].Offset) >= abi.OutputsMax {
		return s.matrices(ctx, t, f, bits, sets)
	}

	w := &writer{}
	w.dots(f)
	dots, err := draft.DeployDots(ctx, s.files(t, f, w, true), sets[0], w.fracMax)
	if f.over != nil || s.Options.Sealed && err == nil { // Rounding changes single numbers least.
		return dots, err
	}

	matrices, other := s.matrices(ctx, t, f, bits, sets)
	if err == nil && (other != nil || totalBytes(dots.Costs) < totalBytes(matrices.Costs)) {
		return dots, ctx.Err()
	}
	return matrices, other
}

// matrices deploys the network in the first of the parameter sets that it fits.
func (s *search) matrices(
	ctx context.Context, t *inputs.Table, f *fitted, bits int, sets []*fhe.Params,
) (draft.Deployment, error) {
	var reason error
	for _, params := range sets {
		s.Options.Progress("compiling for " + params.Name())
		w, err := draft.Interruptible(ctx, func() (*writer, error) {
			w := &writer{weights: weights{bits: bits}}
			return w, w.network(f, params.Slots())
		})

		var out draft.Deployment
		if err == nil {
			out, err = draft.Deploy(ctx, s.files(t, f, w, false), params)
		}

		switch {
		case errors.Is(err, fhe.ErrDepth), errors.Is(err, fhe.ErrRange):
			reason = errors.New("not enough levels or slots, or numbers that are too large")
		case errors.Is(err, errSlots), errors.Is(err, draft.ErrNoise):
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
	return draft.Deployment{}, spec.Problem{
		What: fmt.Sprintf("the model does not fit %s: %v", sets[len(sets)-1].Name(), reason),
		Try:  s.orOtherParams("use fewer or smaller layers"),
	}
}

// files makes the recipe and the manifest. With dots each score is an output by itself.
func (s *search) files(t *inputs.Table, f *fitted, w *writer, dots bool) *draft.Draft {
	d := s.NewDraft(w.tensors, w.length)
	d.Model = w.blob.Bytes()
	d.Forest = s.Options.Sealed && s.network == nil
	d.Block = s.blockOnly

	notFor := ""
	if d.Forest {
		notFor = gridLimits
	}
	d.About = t.Client.About(s.Options.Name, notFor)
	if !s.Options.Sealed && t.Client.StatesRanges() {
		t.AddReferences(d.About)
	}
	m := d.Manifest
	m.Outputs = []abi.Output{f.output()}
	if dots || f.errors != nil {
		o := m.Outputs[0]
		m.Outputs = nil
		for i := range o.Length {
			m.Outputs = append(m.Outputs, abi.Output{
				Name: draft.ScoreName(i, o.Length), Length: 1, Bound: o.Bound,
			})
		}

		if f.over != nil {
			m.Outputs = append(m.Outputs,
				abi.Output{Name: draft.SumVector, Length: 1, Bound: draft.ScoreSize})
		}
	}
	if f.sphere != nil {
		m.Inputs[0].Length = max(m.Inputs[0].Length, len(f.sphere.Axes)/2)
	}
	d.Recipe = &recipe.Recipe{
		Encode: append(t.Client.EncodeLines(m.Inputs[0].Length), t.Client.Clamps()...), Infer: w.lines,
		Decode: s.DecodeLines(f.decoding(), m.Outputs),
	}
	if f.sphere != nil {
		f.sphere.declare(d, w.results[factorAtom], f.keepsFactor)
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

	if weights <= fewWeights || full.exact || s.Options.Sealed {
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
		Name: draft.ScoreVector, Length: len(f.layers[len(f.layers)-1].arguments[0].Offset),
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
