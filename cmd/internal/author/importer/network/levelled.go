package network

import (
	"cmp"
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
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
)

// Levelled makes the Brain of a model without trees, in a parameter set that has enough
// levels for it.
func Levelled(ctx context.Context, job *draft.Job, v *split.View) (*draft.Draft, error) {
	s := &search{Job: *job}
	return s.lowerNetwork(ctx, v.Mapper(ctx, job.Table.Client), v, job.Table)
}

// lowerNetwork recovers the model's layers, and finds a recipe for them.
func (s *search) lowerNetwork(
	ctx context.Context, m *split.Mapper, v *split.View, t *inputs.Table,
) (*draft.Draft, error) {
	if err := s.checkSize(v); err != nil {
		return nil, err
	}
	if err := checkChain(m, v.Analysis); err != nil && s.Options.Params == "" {
		return nil, err
	}
	s.Options.Progress("reading the weights")
	var err error
	s.network, err = layersOf(m, v.Analysis)
	if err != nil {
		return nil, err
	}
	*s.network.scores() = v.Ending.Mixed(*s.network.scores())
	if s.hides(t.Client) {
		return s.draft(ctx, t, s.hideWeights(t))
	}
	s.network.squares(t.Client)
	if len(s.network.layers) == 1 && t.Client.AllowOutsideSquares() {
		return s.lowerNetwork(ctx, m, v, t) // The weights depend on the slots.
	}

	sums := s.network.sums(t.Client.Slots)
	d, err := s.lowerLayers(ctx, v, t)
	if err != nil {
		return nil, err
	}
	return d, s.RoundScores(d, sums, nil)
}

// lowerLayers finds a recipe for the search's network.
func (s *search) lowerLayers(
	ctx context.Context, v *split.View, t *inputs.Table,
) (*draft.Draft, error) {
	if s.Options.Sealed {
		err := s.checkAnswer(len(s.network.scores().Offset), len(s.network.layers) == 1)
		if err = cmp.Or(err, s.conceal(t)); err != nil {
			return nil, err
		}
	}

	s.x = t.Client.Vectors(t.Rows)
	if s.Options.Sealed {
		d, err := s.sealProjected(ctx, t)
		reason, ok := errors.AsType[unprojectedError](err)
		if !ok {
			return d, err
		}
		if err := s.keepRanges(reason); err != nil {
			return nil, err
		}
		s.domain = domainOf(t.Client)
	}

	if len(s.network.layers) == 1 {
		return s.draft(ctx, t, s.linear(t.Client))
	}
	return s.lowerHidden(ctx, v, t)
}

// lowerHidden fits polynomials to the activations of a network with hidden layers.
func (s *search) lowerHidden(
	ctx context.Context, v *split.View, t *inputs.Table,
) (*draft.Draft, error) {
	if err := s.checkDepth(); err != nil {
		return nil, err
	}

	s.Options.Progress("generating examples")
	known := s.x.Select(s.Known)
	// The axes of a sphere would show the scaler and the size of each column's weights.
	if s.network.homogeneous() && known.Cols <= sphereMax && !s.Options.Sealed {
		s.network.project(known)
		t.Client.Extrapolates = true
	}

	e, err := newExamples(ctx, s.network, newMixer(known, t.Client.Slots), s.objective(),
		unpooledScores(ctx, v, t.Client))
	if err != nil {
		return nil, err
	}

	e.bound(s.domain)
	if s.domain != nil {
		s.corners, s.atCorners, err = e.corners(known)
		if err != nil {
			return nil, err
		}
	}

	good, short, err := s.candidates(ctx, e)
	if err != nil {
		return nil, err
	}

	d, err := s.choose(ctx, t, good, short)
	if missed, ok := errors.AsType[*judge.LimitError](err); ok {
		missed.Slow = s.network.units() > slowUnits
	}
	if err == nil && v.Unpooled != nil {
		d.Notes = append(d.Notes, poolNote)
	}
	return d, err
}

// slowUnits is the number of units above which fitting all degrees takes minutes.
const slowUnits = 2000

// units counts the values that the network's layers compute.
func (n *network) units() (count int) {
	for _, l := range n.layers {
		count += len(l.arguments[0].Offset)
	}
	return count
}

// checkSize refuses a network that is too wide, before its weights are recovered.
func (s *search) checkSize(v *split.View) error {
	if _, err := fhe.ParamsByName(s.Options.Params); err != nil && s.Options.Params != "" {
		return err
	}

	sets := s.sets(nil)
	slots := sets[len(sets)-1].Slots()
	for _, step := range v.Analysis.Steps {
		if n := num.Width(v.Shape(step.Args[0])); n > slots {
			return spec.Problem{
				What: fmt.Sprintf("the layer that produces %s has %d values, but a ciphertext holds at most %d",
					step.Args[0], n, slots),
				Try: s.orOtherParams("use smaller images, fewer channels or a larger stride"),
			}
		}
	}

	return nil
}

// checkChain refuses a large network that is too deep, before it takes minutes to recover its
// weights. Each hidden layer needs at least two levels.
func checkChain(m *split.Mapper, a *graph.Analysis) error {
	var atoms []string
	levels := make(map[string]int)
	units := 0
	last := 0
	for _, s := range a.Steps {
		last = 0
		for _, arg := range s.Args {
			for _, atom := range m.Reaching(arg, atoms) {
				last = max(last, levels[atom])
			}
		}
		levels[s.Out], atoms, units = last+2, append(atoms, s.Out), units+m.Width(s.Out)
	}

	// The client may compute a first layer of squares.
	if units <= slowUnits || last+1 <= levelsMax+2 {
		return nil
	}
	return tooDeep(last + 1)
}

func tooDeep(levels int) spec.Problem {
	return spec.Problem{
		What: fmt.Sprintf("the network needs %d levels, but at most %d are available", levels, levelsMax),
		Try:  "use fewer hidden layers",
	}
}

// checkDepth refuses a network that no parameter set fits even at the first degrees.
func (s *search) checkDepth() error {
	if s.Options.Degree > abi.PolyDegreeMax && len(s.network.stages()) > 0 {
		return spec.Problem{
			What: fmt.Sprintf("--degree is at most %d", abi.PolyDegreeMax),
			Try:  "omit --degree",
		}
	}
	if len(s.sets(s.lowest())) > 0 {
		return nil
	}

	levels, _ := s.network.levels(s.lowest())
	p := tooDeep(levels)
	if s.Options.Degree > 2 {
		p.Try = "omit --degree"
	}
	if s.Options.Params != "" && levels <= levelsMax {
		p.What = fmt.Sprintf("the network's %d levels do not fit %s", levels, s.Options.Params)
		p.Try = "omit --params"
	}

	return p
}

// orOtherParams returns the advice, unless the parameter set was named.
func (s *search) orOtherParams(advice string) string {
	if s.Options.Params != "" {
		return "omit --params"
	}
	return advice
}

// linear returns the network of a model without hidden layers.
func (s *search) linear(c *inputs.Client) *fitted {
	l := s.network.layers[0]
	f := &fitted{
		layers: []fittedLayer{{kind: graph.StepScores, out: l.Out, arguments: slices.Clone(l.arguments)}},
		gain:   1, limit: math.Inf(1),
	}

	if s.domain != nil {
		f.boundScores(s.domain)
		return f
	}

	more := 0.0
	if c.Headroom > 0 { // Any one element may go to the end of its slot.
		for _, p := range l.arguments[0].Parts {
			more = max(more, num.MaxAbs(p.Weights))
		}
	}

	f.fitScores(s.x.Select(s.Known), more)
	return f
}

// objective returns the loss that suits the model's answers.
func (s *search) objective() objective {
	// A classifier's scores count a little even where its probabilities are flat, and more if it
	// answers the scores themselves.
	o := objective{squares: 0.002, logits: 1}
	switch {
	case s.Judge.Labels == nil:
		return objective{}
	case !s.Judge.Ending.Shares():
		o.squares = 0.02
	}

	if s.Judge.Ending.Least {
		o.logits = -1
	}
	return o
}

// choose returns the draft of the first good candidate whose precision every release can prove, or
// else of the first that has proofs, or else of the first that can be deployed at all.
func (s *search) choose(
	ctx context.Context, t *inputs.Table, good, short []candidate,
) (*draft.Draft, error) {
	var (
		backward, unproven *draft.Draft
		failure            error
	)

	for i, c := range good {
		s.tried = nil
		others := slices.Concat(short, good[:i], good[i+1:])
		slices.SortFunc(others, func(a, b candidate) int { return slices.Compare(a.degrees, b.degrees) })
		for _, other := range others {
			s.tried = append(s.tried, other.rejected())
		}

		d, err := s.draft(ctx, t, c.fitted)
		switch {
		case err == nil && (s.Options.Sealed || d.ProvenEverywhere()):
			return d, nil
		case err == nil && !d.Manifest.NeedsRerun():
			backward = cmp.Or(backward, d)
		case err == nil:
			unproven = cmp.Or(unproven, d)
		case errors.Is(err, spec.ErrModel):
			failure = err
		default:
			return nil, err
		}
	}

	if d := cmp.Or(backward, unproven); d != nil {
		return d, nil
	}
	if len(good) > 0 { // Only a smaller ring can succeed where these failed.
		ring := s.ring(good[0].degrees)
		short = slices.DeleteFunc(short, func(c candidate) bool { return s.ring(c.degrees) >= ring })
	}
	if len(short) == 0 {
		return nil, failure
	}

	return nil, slices.MinFunc(short, func(a, b candidate) int {
		return cmp.Compare(a.same.Excess(), b.same.Excess())
	}).same.Refusal(judge.NumberMargin)
}

// checkAnswer refuses a sealed model with too many scores for one answer.
func (s *search) checkAnswer(scores int, linear bool) error {
	numbers := num.Period(scores)
	if linear && scores < abi.OutputsMax {
		numbers = scores
	}

	bits := s.Options.AnswerBits
	if !s.Options.Sealed || numbers*bits <= blind.AnswerBitsMax {
		return nil
	}

	p := spec.Problem{
		What: fmt.Sprintf(
			"the model's %d scores take %d numbers of %d bits, but a sealed answer has at most "+
				"%d bits", scores, numbers, bits, blind.AnswerBitsMax),
		Try: fmt.Sprintf("use a model with at most %d scores",
			blind.AnswerBitsMax/abi.AnswerBitsMin) + spec.OrPublic,
	}

	if fit := blind.AnswerBitsMax / numbers; fit >= abi.AnswerBitsMin {
		p.Try = fmt.Sprintf("use --answer-bits %d", fit)
	}
	return p
}
