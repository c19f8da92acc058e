package network

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
)

// The client of a sealed linear model or ReLU network projects its vector onto the unit [sphere].
// By the Cauchy-Schwarz inequality, a unit of the first layer is then at most the Euclidean norm of
// its weights, for every request. The bounds of a [domain] therefore hold without ranges, and are
// several times tighter. The client divides the scores by its factor, and their errors with them,
// so one bound of the error on the sphere gives the error of each row.

// projectedDegreeMax is the highest degree of a projected network's polynomials. Those are even, so
// it takes the levels of degree 511.
const projectedDegreeMax = 510

// unprojectedError is the reason why a sealed model needs its columns' ranges.
type unprojectedError string

func (e unprojectedError) Error() string { return string(e) }

// checkProjection returns an [unprojectedError] if the options or the kind of model rule out a
// projection.
func (s *search) checkProjection(c *inputs.Client) error {
	n := s.network
	switch scores := len(n.scores().Offset); {
	case s.Options.Outside != "" && s.Options.Outside != spec.OutsideWarn:
		return unprojectedError("--outside is " + s.Options.Outside)
	case len(n.layers) > 1 && !n.homogeneous():
		return unprojectedError("the model is neither linear nor a ReLU network")
	case s.ranged != "":
		return unprojectedError("a trained step on the column " + s.ranged + " is not linear")
	case len(c.Words) > 0: // The axes would publish the frequencies of the terms.
		return unprojectedError("the model counts words")
	case len(c.Slots) > sphereMax ||
		slices.ContainsFunc(n.parts(), func(p num.Matrix) bool { return p.Sparse() }):
		return unprojectedError("the model's layers are too wide")
	case scores >= abi.OutputsMax:
		return unprojectedError("the model has too many scores")
	}
	return nil
}

// errInaccurate is the [unprojectedError] of a network for which no polynomials serve.
const errInaccurate = unprojectedError("no polynomials that fit are accurate for all rows")

// sealProjected makes the Brain of a sealed model whose client projects its vector. It returns an
// [unprojectedError] if that is not possible.
func (s *search) sealProjected(ctx context.Context, t *inputs.Table) (*draft.Draft, error) {
	if err := s.checkProjection(t.Client); err != nil {
		return nil, err
	}

	// A failure must leave the search and the client as they are.
	own := *s
	c := *t.Client
	own.network = s.network.clone()
	own.domain = &domain{client: t.Client, sphere: true}
	if own.Options.ChooseBits {
		own.Options.AnswerBits = abi.AnswerBitsMax
	}

	own.network.sphere = publicSphere(s.x.Select(s.Known), c.Slots)
	own.network.absorb(len(own.network.layers) > 1 && own.network.hasSpareColumn())
	f, err := own.fitProjected(ctx)
	if err != nil {
		return nil, err
	}

	t.Client.Outside = s.Options.Outside
	t.Client.Extrapolates = true
	t.Client.Projected = true
	d, err := own.draft(ctx, t, f)
	if errors.Is(err, spec.ErrModel) {
		*t.Client = c
		return nil, errInaccurate
	}
	return d, err
}

// keepRanges tells the author that a sealed model is bounded by its columns' ranges, or refuses it
// if the options ask for answers outside them.
func (s *search) keepRanges(reason error) error {
	if s.Options.Outside == spec.OutsideWarn {
		return spec.Problem{
			What: fmt.Sprint("this sealed model cannot answer outside its columns' ranges, because ",
				reason),
			Try: "omit --outside, or use --outside clamp",
		}
	}
	s.Judge.Notes = append(s.Judge.Notes, fmt.Sprint("approximate: clients must keep to the columns' "+
		"ranges, and the stated error covers only the rounding, because ", reason))
	return nil
}

// publicSphere returns axes that depend on the rows alone: each element's standard deviation as a
// power of two, and its mean in quarters of that. A few hundred rows understate the deviation of a
// sparse column, so it counts as at least an eighth of the range.
func publicSphere(x num.Grid, slots []inputs.Slot) *sphere {
	s := &sphere{Vector: inputs.VectorName, Factor: draft.FactorVector, Radius: 1}
	means, deviations := num.Moments([]num.Grid{x})
	for c, mean := range means {
		seen := point(x.Values[c])
		for i := range x.Rows {
			seen = seen.with(point(x.Row(i)[c]))
		}
		unit := math.Ldexp(1, num.ShiftFor(max(deviations[c], (seen.high-seen.low)/8)/math.Sqrt2))
		if seen.low == seen.high { // Other rows may differ by 1, or by the number itself.
			unit = math.Ldexp(1, max(0, num.ShiftFor(max(1, math.Abs(slots[c].Middle)))-slots[c].Shift))
		}
		s.Axes = append(s.Axes, math.Round(4*mean/unit)*unit/4, 1/unit)
	}

	s.scale(x)
	return s
}

// fitProjected returns the network with the least degree at which every known row is within a
// twentieth of the limit. If there is none, it takes the highest degree that fits.
func (s *search) fitProjected(ctx context.Context) (*fitted, error) {
	const margin = 20
	degrees := []int{14, 30, 62, 126, 254, projectedDegreeMax}
	switch d := s.Options.Degree; {
	case s.network.curves() == 0:
		return s.projected(nil), nil
	case d > projectedDegreeMax+1 || d != 0 && d < degrees[0]:
		return nil, unprojectedError("--degree is not from 14 to 511")
	case d != 0:
		degrees = []int{d &^ 1}
	}

	var best *fitted
	for _, degree := range degrees {
		all := slices.Repeat([]int{degree}, s.network.curves())
		if len(s.sets(all)) == 0 {
			break
		}

		s.Options.Progress(fmt.Sprint("trying polynomials of degree ", degree))
		f := s.projected(all)
		scores, refused, err := s.answers(ctx, f)
		if err != nil {
			return nil, err
		}

		same := s.agreement(scores, refused)
		if !same.Enough() || slices.Max(f.errors) > f.limit/2 {
			continue
		}

		best = f
		rough := func(n judge.NumberError) bool { return margin*n.Largest > n.Limit }
		if !slices.ContainsFunc(same.Numbers, rough) {
			break
		}
	}

	if best == nil {
		return nil, errInaccurate
	}
	return best, nil
}

// projected returns the network with polynomials of those degrees, in the node's units. Each unit
// is divided by its bound, so a layer shares one polynomial on [-1, 1]. Interval arithmetic carries
// both the values and the errors of the polynomials from layer to layer.
func (s *search) projected(degrees []int) *fitted {
	f := &fitted{degrees: degrees, sphere: s.network.sphere, gain: 1}
	f.keepsFactor = s.Options.ShortAnswers && len(s.network.layers) == 1
	values := map[string][]span{}
	errs := map[string][]span{}
	sizes := map[string][]float64{}
	inherited := func(a num.Affine) []span {
		sent := func(p num.Matrix) bool { return errs[p.Atom] == nil }
		a.Parts = slices.DeleteFunc(slices.Clone(a.Parts), sent)
		return s.domain.of(a, errs)
	}

	for i, l := range s.network.layers {
		a := l.arguments[0].Scaled(sizes, []float64{1})
		own := fittedLayer{kind: l.Kind, out: l.Out, arguments: []num.Affine{a}}
		if l.Kind == graph.StepCurve {
			for _, v := range s.domain.of(a, values) {
				sizes[l.Out] = append(sizes[l.Out], max(v.reach()*sealedMargin, 0x1p-20))
			}

			own.arguments[0] = a.Scaled(nil, sizes[l.Out])
			ends, _ := l.activation.at([]float64{-1, 1}) // A homogeneous function cannot fail.
			var off span
			own.series, off = bentSeries(ends[0], ends[1], degrees[i])
			values[l.Out] = slices.Repeat([]span{image(own.series, span{-1, 1})}, len(a.Offset))
			for _, e := range inherited(own.arguments[0]) {
				errs[l.Out] = append(errs[l.Out], e.scaled(-ends[0]).with(e.scaled(ends[1])).plus(off))
			}
		}

		f.layers = append(f.layers, own)
	}

	f.boundScores(s.domain)
	for _, e := range inherited(f.layers[len(f.layers)-1].arguments[0]) {
		f.errors = append(f.errors, e.reach())
	}

	return f
}

// bentSeries returns the Chebyshev series of an even degree for the two lines from the origin to
// the given values at -1 and 1, and the range of its error.
//
// The function is a line plus a multiple of |x| = 2/π - 4/π Σ (-1)^k T_2k(x)/(4k² - 1). The terms
// beyond degree n add up to -2/(π(n+1)) at 0, and never to more than 0.4 times as much with the
// other sign. A fit to the rows is no more accurate, and would have no such bound.
func bentSeries(left, right float64, degree int) (c []float64, off span) {
	even := (left + right) / math.Pi
	c = make([]float64, degree+1)
	c[0], c[1] = even, (right-left)/2
	for k := 1; 2*k <= degree; k++ {
		c[2*k] = even * float64(k%2*4-2) / float64(4*k*k-1)
	}
	return c, span{-0.4, 1}.scaled(even / float64(degree+1))
}

// stateErrors declares the error of each output of a projected Brain. To the error of the
// polynomials it adds the noise of encryption, the quantisation of a dot product's weights, and the
// precision of the 32-bit floats in the model's file, whose scaler subtracts the centres.
func (f *fitted) stateErrors(out draft.Deployment, slots []inputs.Slot) error {
	noise, err := out.Compiled.Noise()
	if err != nil {
		return err
	}

	m := out.Draft.Manifest
	centres := make([]float64, len(slots))
	weights := 0.0
	for c, s := range slots {
		centres[c] = (f.sphere.Axes[2*c] + math.Ldexp(s.Middle, -s.Shift)) * f.sphere.Axes[2*c+1]
	}

	// terms returns the size of the terms that a score's centres add, and at least its bound.
	terms := func(score int, bound float64) float64 {
		if len(f.layers) > 1 {
			return bound * math.Sqrt(1+num.Dot(centres, centres))
		}
		_, row := f.layers[0].arguments[0].Parts[0].Row(score)
		for c, w := range row {
			bound += math.Abs(w * centres[c])
		}
		return bound
	}

	if m.Inputs[0].Packing == abi.PackCoeffs {
		weights = math.Ldexp(math.Sqrt(float64(len(slots)+1)), -1-m.Model.Tensors[0].Frac)
	}

	for k := range m.Outputs {
		o := &m.Outputs[k]
		at := slices.IndexFunc(noise.Outputs, func(n fhe.OutputNoise) bool { return n.Name == o.Name })
		off := math.Ldexp(draft.NoiseDeviations, -noise.Outputs[at].HonestBits)
		if k < len(f.errors) {
			off += math.Ldexp(terms(k, float64(o.Bound)), -23) + f.errors[k] + weights
		}
		o.ErrorPPM = int(math.Ceil(min(coarse(off/float64(o.Bound)*1e6), 1e6)))
	}

	return nil
}
