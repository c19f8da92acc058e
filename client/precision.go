package client

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// Precision says how far an answer can be from that of [Brain.Plain]. The scores of a public Brain
// are compared with the plain result and rounded, so their bound holds whatever the node did. After
// a rerun, the numbers and the label are compared with the plain answer. A Brain that bootstraps is
// not rounded: its Precision is the measured difference, which is as secret as its scores. For a
// sealed Brain it bounds the rounding of an answer that honest members have computed.
//
// If Formula is set, the bounds also cover the Brain's own error, and so hold against its exact
// formula.
type Precision struct {
	// Scores is the largest difference of a score, which is an element of an output vector.
	Scores float64 `json:"scores"`
	// Numbers has the largest difference of each number of the answer, in that number's unit. That
	// of a vector holds for each element. It is empty if they are not known and, for a public Brain
	// without Formula, if the label is open.
	Numbers map[string]float64 `json:"numbers,omitempty"`
	// Label is [LabelSettled], [LabelOpen] or [LabelDiffers], and empty for an answer without a label.
	// An unchecked label is never settled: it is open, or else Label is empty.
	Label string `json:"label,omitempty"`
	// Sampled reports that Numbers and Label are no guarantee: they come from decoding the scores at
	// some corners of their bound, which suffices for thresholds, softmax and changes of unit. It is
	// false for an imported model, for which they cover all scores within the bound. With
	// [FormulaSampled] it means instead that the Brain's own bounds rest on samples.
	Sampled bool `json:"sampled,omitempty"`
	// Formula is [FormulaBounded], [FormulaSampled] or [FormulaSpotChecked] for a public Brain that
	// declares its own error, and for any Brain whose decode states errors. Otherwise it is empty.
	Formula string `json:"formula,omitempty"`
	// Borderline reports that the label is open, and that the Brain's own error may be the cause,
	// which no rerun removes. It needs Formula.
	Borderline bool `json:"borderline,omitempty"`
	// Model is [ModelExact], [ModelBounded] or [ModelApproximate] for a sealed Brain, and otherwise
	// empty.
	Model string `json:"model,omitempty"`
	// Overflows reports that the build of a sealed Brain could not bound its values. Numbers is then
	// empty, the label is open, and Scores is only the width of the outputs' range.
	Overflows bool `json:"overflows,omitempty"`
}

// The values of [Precision.Model].
const (
	// ModelExact means that the Brain computes the trained model itself, so the bounds also hold
	// against that model's own answer.
	ModelExact = "exact"
	// ModelBounded means that the Brain approximates the trained model, and the bounds include the
	// difference that its author has declared. Imported linear models and ReLU networks do.
	ModelBounded = "bounded"
	// ModelApproximate means that the Brain may differ from the trained model by more than the bounds,
	// for example because its thresholds lie on a grid.
	ModelApproximate = "approximate"
)

// unboundedNotice warns of an answer for which the bound of the scores implies nothing.
const unboundedNotice = "the error of this answer has no known bound: its scores are too close " +
	"to a point where the model is undefined or not monotone, such as a division by zero"

// overflowNotice accompanies every answer of a sealed Brain whose values its build could not bound.
const overflowNotice = "the error of this answer has no known bound: some requests may overflow " +
	"this Brain and get a wrong answer; its author can fix the warnings of `cerberus brain build`"

// The values of [Precision.Label].
const (
	// LabelSettled means that the label is that of the plain result and, with [Precision.Formula],
	// that of the exact formula.
	LabelSettled = "settled"
	// LabelOpen means that a node might have changed the label within the bound. [AttestRerun] rules
	// that out, unless the answer is [Precision.Borderline]. For a sealed Brain it means that the
	// rounding might have changed the label.
	LabelOpen = "open"
	// LabelDiffers means that the noise of an honest run, or its rounding, has changed the label.
	LabelDiffers = "differs"
)

// LabelNotice returns the entry of [Result.Notices] for a label that is open or differs. It returns
// "" for any other label, and if p is nil.
func (p *Precision) LabelNotice() string {
	switch {
	case p == nil:
		return ""
	case p.Label == LabelDiffers:
		return "the noise of encryption has changed the label"
	case p.Label != LabelOpen:
		return ""
	case p.Overflows:
		return "an overflow may have changed the label"
	case p.Borderline:
		return "the label is open: the exact formula may give another one"
	case p.Model != "" && p.Formula == "":
		return "the scores are so close that their rounding may have changed the label"
	default:
		return "the label is open: encryption may have changed it; ask with --attest=rerun"
	}
}

// scores holds output vectors by name.
type scores = map[string][]float64

// evidence is the basis of a [Precision].
type evidence struct {
	// bounds has the largest error of each rounded output of a public Brain. A Brain that bootstraps
	// has them only without a check, and they then assume an honest node.
	bounds map[string]float64
	// unchecked is set if neither a proof nor a rerun vouches for the result of a public Brain.
	unchecked bool
	// rerun is set if this client computed the same bytes.
	rerun bool
	// rounding has the largest error of each output of a sealed Brain; it is nil for other Brains.
	rounding map[string]float64
	// recipe is nil unless the Brain is an imported model.
	recipe *recipe.Recipe
	// read, if not nil, fills in the scores. It takes at most readTime, which must be padded.
	read     func()
	readTime time.Duration
}

// evidenceOf returns the evidence that the check of a public Brain's task gives.
func evidenceOf(a Attestation) evidence {
	rerun := a.State == AttestationRerun
	return evidence{rerun: rerun, unchecked: !rerun && a.State != AttestationVerified}
}

// runs returns the largest numbers of ordinary runs and of error runs that precision makes for one
// request. The time of the ordinary ones also covers the interval arithmetic that replaces them for
// an imported model.
func (e evidence) runs(m *abi.Manifest, outputs []abi.Output) (ordinary, errorRuns int) {
	spreads, corners := 0, stated.PublicCornersMax(outputs)
	switch {
	case e.rounding != nil:
		spreads, corners = 1, len(stated.SealedCorners(outputs))
	case e.rerun:
		ordinary = 1
	case e.bounds != nil:
		ordinary, spreads = 1, 1
	}
	if stated.AgainstFormula(m) && e.rounding == nil {
		spreads = 1 + count(e.bounds != nil)
	}

	if m.Answer.Errors != "" && e.recipe == nil {
		return ordinary, spreads
	}
	return ordinary + spreads*corners, 0
}

// precision returns the Precision of an answer that was decoded from values, or nil if nothing is
// known of it. It may add notices to enc.
func (s *share) precision(
	ctx context.Context, enc *encoded, e evidence, values scores, answer Answer,
) *Precision {
	b, sealed := s.brain, e.rounding != nil
	switch {
	case sealed && b.analysis().Overflows:
		enc.notices = append(enc.notices, overflowNotice)
		return b.overflowPrecision(e)
	case stated.AgainstFormula(b.manifest):
		return s.formulaPrecision(ctx, enc, e, values, answer)
	case e.rerun && enc.plain != nil:
		return s.measure(ctx, enc, e, values, answer)
	case !sealed && e.bounds == nil:
		return nil
	}

	bounds, decoder := e.rounding, s.decoder(ctx, enc, e)
	var spread stated.Spread
	if !sealed {
		bounds = e.bounds
	}
	if !sealed && enc.plain != nil {
		values = enc.plain
		answer, spread.Err = decoder.Run(values)
	}
	if spread.Err == nil {
		spread = decoder.Spread(answer, values, bounds)
	}

	p := b.newPrecision(e, bounds)
	p.Sampled = spread.SpotChecked
	switch {
	case spread.Settled && e.unchecked:
		p.Label = ""
	case spread.Settled:
		p.Label = LabelSettled
	}
	if sealed || p.Label != LabelOpen {
		p.Numbers = spread.Numbers
	}

	unbounded := spread.Err != nil && !errors.Is(spread.Err, errGasLimit)
	if unbounded && p.Label != LabelOpen { // An open label has its own warning.
		enc.notices = append(enc.notices, unboundedNotice)
	}
	return p
}

// newPrecision returns what is known of an answer before decode is examined. Its label is open.
func (b *Brain) newPrecision(e evidence, bounds map[string]float64) *Precision {
	p := &Precision{Scores: largest(bounds), Formula: formulaOf(b.manifest, e)}
	p.Sampled = p.Formula == FormulaSampled || p.Formula == FormulaSpotChecked
	if e.rounding != nil {
		p.Model = b.fidelity()
	}
	if len(b.manifest.Answer.Labels) > 0 {
		p.Label = LabelOpen
	}
	return p
}

// overflowPrecision returns the Precision for a sealed Brain whose values have no bound.
func (b *Brain) overflowPrecision(e evidence) *Precision {
	p := b.newPrecision(e, e.rounding)
	p.Overflows = true
	for _, o := range b.manifest.Outputs {
		p.Scores = max(p.Scores, 2*float64(o.Bound))
	}
	return p
}

// measure compares the result of a rerun with the plain result.
func (s *share) measure(
	ctx context.Context, enc *encoded, e evidence, values scores, got Answer,
) *Precision {
	p := &Precision{Scores: largest(e.encryption(enc, values))}
	plain, err := s.decode(ctx, enc, enc.plain, nil)
	switch {
	case err != nil:
	case plain.Label != got.Label:
		p.Label = LabelDiffers
	default:
		spread := stated.Between(plain, got)
		p.Numbers = spread.Numbers
		if spread.Settled {
			p.Label = LabelSettled
		}
	}
	return p
}

// decoder returns the decode of one request, whose runs use the gas of s.
func (s *share) decoder(ctx context.Context, enc *encoded, e evidence) *stated.Decoder {
	return &stated.Decoder{
		Manifest: s.brain.manifest, Args: enc.args, Recipe: e.recipe,
		Run: func(values scores) (Answer, error) { return s.decode(ctx, enc, values, nil) },
		ErrorRun: func(values scores, radii map[string]float64) (errs Answer, err error) {
			err = s.runWithin(s.errorRun, func(m *runtime.Module) (err error) {
				errs, err = m.WithRequest(enc.parsed).RunErrors(ctx, enc.args, values, radii)
				return err
			})
			return errs, err
		},
	}
}

// encryption returns the error of each output of a public Brain: its bound, or for one that is not
// rounded the measured difference.
func (e evidence) encryption(enc *encoded, values scores) map[string]float64 {
	if e.bounds == nil {
		return differences(enc.plain, values)
	}
	return e.bounds
}

// differences returns the largest difference within each output.
func differences(plain, values scores) map[string]float64 {
	most := make(map[string]float64, len(plain))
	for name, want := range plain {
		for i := range want {
			most[name] = max(most[name], math.Abs(values[name][i]-want[i]))
		}
	}
	return most
}

func largest(bounds map[string]float64) (most float64) {
	for _, bound := range bounds {
		most = max(most, bound)
	}
	return most
}
