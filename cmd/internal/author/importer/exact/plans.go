package exact

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
)

// tableTensor is the name of the model's tensor that holds the trees.
const tableTensor = "trees"

// forestDraft returns a draft with the model, the manifest and the infer section of a forest, whose
// last scores are those of so many reasons.
func (s *sealer) forestDraft(f sealing.Forest, reasons int) (*draft.Draft, error) {
	table := forest.Table(f.Trees)
	if len(table) > abi.VectorLengthMax {
		return nil, fhe.ErrLimit
	}
	table = append(table, make([]int64, num.Period(len(table))-len(table))...)
	tensor := abi.Tensor{Name: tableTensor, Type: abi.Int64, Shape: []int{len(table)}}
	d := s.NewDraft([]abi.Tensor{tensor}, f.Shape.Length())
	m := d.Manifest
	r := d.Recipe
	m.Params, m.CheckedBy, m.Inputs[0].Length = abi.ParamsForest, abi.CheckRerun, f.Shape.Length()
	m.Model.Sealed.AnswerBits = f.AnswerBits
	r.Infer = []recipe.Line{&recipe.Input{Result: "x", Vector: inputs.VectorName}}
	for k := range f.Shape.Scores {
		name := draft.ScoreName(k, f.Shape.Scores-reasons)
		result := fmt.Sprint("r", k+1)
		if group := k - (f.Shape.Scores - reasons); group >= 0 {
			name = about.ReasonOutput(group)
		}

		m.Outputs = append(m.Outputs, abi.Output{Name: name, Length: 1, Bound: 1})
		r.Infer = append(r.Infer, &recipe.Forest{
			Result: result, Weights: recipe.Weights{Tensor: tableTensor}, Count: len(table), Score: k,
			A: "x", Shape: f.Shape.Encode(),
		}, &recipe.Output{Output: name, A: result})
	}

	for _, v := range table {
		d.Model = binary.LittleEndian.AppendUint64(d.Model, uint64(v))
	}
	return d, nil
}

// choosePlans completes the forest's settings, and returns previews of its Plans. If it has none,
// the error is an [UnfitError].
func (s *sealer) choosePlans(ctx context.Context, f *keyedForest) ([]*sealing.Plan, error) {
	f.AnswerBits = s.Options.AnswerBits
	f.SmallBlock = s.Options.SmallBlock || s.Options.Retry
	f.Record = func(variant sealing.Forest) (b sealing.Brain, err error) {
		d, err := s.forestDraft(variant, f.reasons.Count())
		err = cmp.Or(ctx.Err(), err)
		if err == nil {
			b.Manifest, b.Model = d.Manifest, fhe.ReadModel(d.Model)
			b.Manifest.Model.Digest = b.Model.Digest()
			b.Program, err = nativerun.Infer(follow.New(d.Recipe.Text), abi.Digest{}, b.Manifest, nil)
		}
		return b, err
	}

	return draft.Interruptible(ctx, func() (plans []*sealing.Plan, err error) {
		f.Forest, plans, err = f.Choose(s.scoreError()/slices.Max(f.gains), s.Options.Progress)
		switch {
		case errors.Is(err, fhe.ErrDepth):
			return nil, tooHigh(f.Height())
		case errors.Is(err, fhe.ErrLimit):
			s.Options.Progress("finding the largest size that fits")
			fitting := f.Fitting()
			if long, err := f.FittingLong(); err == nil && long > 0 { // One retraining should suffice.
				fitting = min(fitting, long)
			}
			return nil, f.tooLarge(fitting)
		}
		return plans, err
	})
}

// exactError is the error of a probability within which the bits of an answer are chosen.
const exactError = 0.001

// scoreError returns the error of a score within which the bits of an answer are chosen. Numbers
// other than probabilities get the most bits.
func (s *sealer) scoreError() float64 {
	if !s.Options.ChooseBits {
		return math.Inf(1)
	}
	if s.Judge.Labels == nil || !s.Judge.Ending.Shares() || s.Judge.Ending.Parameters() != nil {
		return 0
	}

	// slope bounds the change of a probability if all scores move by 1.
	slope := 2.0
	if steps := s.Judge.Ending.Steps; len(steps) == 1 {
		if form, ok := steps[0].(*recipe.Form); ok && form.Form == recipe.Sigmoid {
			slope = 0.25
		} else if ok && form.Form == recipe.Softmax {
			slope = 0.5
		}
	}
	return exactError / slope
}

// draftForest makes all files of the Brain.
func (s *sealer) draftForest(
	ctx context.Context, f *keyedForest, t *inputs.Table,
) (*draft.Draft, error) {
	// The lines are made with a copy of the client, which a grid still needs if the Plans fail.
	client := *t.Client
	client.Columns = slices.Clone(client.Columns)
	lines := f.lines(&client)
	if inputs.RecipeBytes(lines) > recipe.BytesMax-inputs.RestBytes {
		return nil, UnfitError{spec.Problem{
			What: "the categories and cuts do not fit into a module",
			Try:  "merge rare categories before training, or use fewer bins or cuts",
		}}
	}
	plans, err := s.choosePlans(ctx, f)
	if err != nil {
		return nil, err
	}
	d, err := s.forestDraft(f.Forest, f.reasons.Count())
	if err != nil {
		return nil, err
	}

	scores := draft.Scores{Gain: slices.Max(f.gains), Kind: draft.KindTrees, WeightBits: forest.Frac}
	outputs := d.Manifest.Outputs[:f.Shape.Scores-f.reasons.Count()]
	d.Recipe.Encode = lines
	d.Recipe.Decode = s.DecodeLines(scores, slices.Repeat(outputs, 1+num.Bit(f.mirrored)))
	d.About = t.Client.About(s.Options.Name, "")
	d.Report = s.NewReport(scores, spec.Costs{})

	for _, p := range plans {
		costs, err := s.forestCosts(p)
		if err != nil {
			return nil, err
		}
		d.AddPlan(p, costs)
		d.StatedError = max(d.StatedError, p.MaxError())
	}
	d.Noise, d.Warnings = f.UsualNoise(), f.costWarnings(plans)
	s.describeForest(d, f, &client)
	return d, nil
}

// forestCosts returns the costs of a Plan, without those that [draft.Draft.AddPlan] adds.
func (s *sealer) forestCosts(p *sealing.Plan) (*spec.Costs, error) {
	noise := cmp.Or(p.Face.Noise, p.Face.Forest.Noise)
	costs := &spec.Costs{
		Params: p.Face.Params.Name(), Levels: p.Cost.Depth, KeyBytes: p.Cost.KeyBytes,
		UploadBytes: p.Cost.InputBytes, NodeBytes: p.Cost.KeyBytes + p.Cost.EncodedBytes + p.Cost.Peak,
		HonestBits: forest.Frac - num.ShiftFor(float64(noise)/draft.NoiseDeviations),
	}

	if s.Options.Price == nil {
		return costs, nil
	}
	return costs, s.Options.Price(p.Compiled, costs)
}

// describeForest adds the description of the seal to the report of a draft that has its Plans.
func (s *sealer) describeForest(d *draft.Draft, f *keyedForest, c *inputs.Client) {
	r := d.NewSealed(c, f.AnswerBits)
	r.Numbers, r.Rounding = f.Shape.Scores, slices.Max(f.gains)*d.StatedError
	r.Exact = !f.Shape.Approximate
	r.Linear = f.Shape.Copies > 0
	r.CopyAnswers = report.Roughly(sealing.Leaves(f.Trees...))
	r.Garbled = f.garbling(d.Faces[0], s.Options.Garbled)
	r.Public = append(r.Public,
		"each tested column's decimals or step, magnitude and kind of threshold",
		"its number of thresholds as a power of four, and its most on a path as a power of two",
		"the depth and the most columns on a path as powers of two",
		"roughly the size of the trees, the scores' range and the noise")

	d.Report.Sealed = r
	if r.Linear {
		r.CopyAnswers = f.Shape.Copies + 1
	}
	if d.Report.Block != nil {
		r.BlockRowsMin = d.Module.RowsMin(d.Report.Block.Rows)
	}
	if d.Report.Long != nil {
		r.LongRowsMin = d.Module.LongRowsMin()
	}
	if f.published > 0 {
		r.Public = append(r.Public, show.Count(f.published, "threshold"))
		d.Warnings = append(d.Warnings, "with --public-cuts, "+f.publication())
	}
	if slices.ContainsFunc(f.columns, func(k *keyColumn) bool { return k.rounded }) {
		r.Public = append(r.Public, "round cuts, which follow the quantiles of the import's rows")
	}
	r.Moved = f.moved
	r.Reasons = f.reasons
	if f.reasons != nil {
		d.About.Reasons = &f.reasons.Reasons
		r.Public = append(r.Public, "the names of the reasons, and roughly their range and error")
		d.Warnings = append(d.Warnings, f.reasons.Warnings()...)
	}
}
