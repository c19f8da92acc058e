package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/reasons"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

const (
	// explainRuns is about the number of plaintext runs for an explanation, and explainDeepRuns that
	// for a Brain that bootstraps. A request with many features takes five runs for each.
	explainRuns, explainDeepRuns = 2048, 128
	explainFeaturesMax           = 2048
)

// An Explanation divides the difference between a request's score and that of a reference request
// among the request's fields and words. It describes the model, not causes in the world.
type Explanation struct {
	// Target is the label of the answer, or else the name of its first number.
	Target string `json:"target"`
	// Scale is "log-odds" or "score" for a label, and "number" for a number.
	Scale string `json:"scale"`
	// Score is that of the request, and Baseline is Score less all effects.
	Score    float64 `json:"score"`
	Baseline float64 `json:"baseline"`
	// Reasons are sorted by the size of their effects, largest first. An input that equals its
	// reference has none.
	Reasons []Reason `json:"reasons"`
	// Sampled reports that the effects are estimates.
	Sampled bool `json:"sampled"`
	// Refused counts the mixtures of the request and the reference that the Brain did not answer. If
	// there are any, the effects and Baseline are unreliable.
	Refused int `json:"refused,omitempty"`
	// Unexplained names the inputs or words that the Brain would not answer without.
	Unexplained []string `json:"unexplained,omitempty"`
	// Grouped marks the explanation of a sealed Brain. Each reason is then a group of inputs, whose
	// effect approximates TreeSHAP. Its error is the bound of encryption plus the error of that fit.
	// Target is the author's adverse label or the number, Baseline is 0, and Score is the difference
	// from the model's average score.
	Grouped bool `json:"grouped,omitempty"`
	// Main names the groups with the most adverse effects, in order. It omits favourable effects, and
	// those within their error.
	Main []string `json:"main,omitempty"`
}

// A Reason is the Shapley value of an input or of a word in it.
type Reason struct {
	Input string `json:"input"`
	Word  string `json:"word,omitempty"`
	// Value and Reference are empty for a word, and where the input is missing.
	Value     string  `json:"value,omitempty"`
	Reference string  `json:"reference,omitempty"`
	Effect    float64 `json:"effect"`
	// Error is the standard error of a sampled effect.
	Error float64 `json:"error"`
}

// Top returns up to five reasons that have an effect, or all groups of a sealed Brain.
func (e *Explanation) Top() []Reason {
	if e.Grouped {
		return slices.Clone(e.Reasons)
	}
	top := slices.Clone(e.Reasons[:min(len(e.Reasons), 5)])
	return slices.DeleteFunc(top, func(r Reason) bool { return r.Effect == 0 })
}

// CanExplain returns an [ErrUsage] if [Brain.Explain] would refuse every request.
func (b *Brain) CanExplain() error {
	varies := func(f abi.Field) bool { return !f.Public && b.texts.Image(f.Name) == nil }
	switch m := b.manifest; {
	case b.ReasonGroups() != nil:
		return b.unlessSealed("its reasons come with each answer, in Result.Reasons")
	case b.Sealed():
		return b.unlessSealed("it gives no explanations, because they would help to copy its model; " +
			"the author of trees or of a scorecard can offer a version with reasons")
	case m.IsLanguage():
		return b.unexplained("it is a language model")
	case len(m.Answer.Labels) == 0 && len(m.Answer.Numbers) == 0:
		return b.unexplained("it answers neither a label nor a number")
	case b.numeric() && len(b.singleNumbers()) == 0:
		return b.unexplained(fmt.Sprintf("%q is a vector, and reasons are about a label or a single "+
			"number", m.Answer.Numbers[0]))
	case !slices.ContainsFunc(m.Request, varies):
		return b.unexplained("it takes a picture, which has no fields or words")
	}
	return nil
}

func (b *Brain) unexplained(reason string) error {
	return fmt.Errorf("%w: the answer of Brain %s cannot be explained: %s", ErrUsage, b.name, reason)
}

// Explain explains the answer of [Brain.Plain]. Each input is compared with the reference value
// that the Brain declares, or else with its absence, and each word with its removal.
//
// Explain calls no node. Its duration depends on the request, so a call that follows it at once can
// tell a node about how many words or fields the request had.
func (b *Brain) Explain(ctx context.Context, request []byte) (*Explanation, error) {
	if err := b.CanExplain(); err != nil {
		return nil, err
	}
	parsed, args, err := b.parse(request)
	if err != nil {
		return nil, err
	}
	x := &explainer{
		brain: b, encoded: encoded{args: args},
		request: reasons.Split(b.manifest, b.explainedInputs(parsed), parsed),
	}
	if n := len(x.request.Features); n > explainFeaturesMax {
		return nil, b.unexplained(fmt.Sprintf("the request has %d different words and fields; the limit "+
			"is %d", n, explainFeaturesMax))
	}
	if x.derived, err = b.derive(ctx, args); err != nil {
		return nil, err
	}
	if err := x.chooseScore(ctx, parsed); err != nil {
		return nil, err
	}
	if err := x.attribute(ctx); err != nil {
		return nil, err
	}
	return &x.Explanation, nil
}

// An explainer builds one Explanation.
type explainer struct {
	Explanation
	encoded

	brain   *Brain
	request *reasons.Request
	// score returns the explained score of the clear twin's outputs, or NaN.
	score func(scores) float64
}

// encode runs the module's encode on a mixture of the request and its reference.
func (x *explainer) encode(ctx context.Context, kept []bool) (map[string][]float64, error) {
	document, err := x.request.Document(kept)
	if err != nil {
		return nil, err
	}
	parsed, err := hostcall.ParseRequest(x.brain.manifest, document)
	if err != nil {
		return nil, err
	}
	x.parsed = parsed
	return x.brain.sandbox.RunEncode(ctx, x.args, parsed)
}

// blank returns the inputs for a mixture that the module declined because it is empty, or nil. A
// text without known words has no counts. The inputs without any field are those with the first,
// plus those with the second, less those with both, if each element depends on one field.
func (x *explainer) blank(ctx context.Context, kept []bool) map[string][]float64 {
	inputs := make(map[string][]float64)
	for _, in := range x.brain.manifest.InputsFor(x.args) {
		inputs[in.Name] = make([]float64, in.Length)
	}
	switch {
	case len(x.brain.manifest.Request) == 1 && len(kept) > 0 && x.request.Features[0].Word != "":
		return inputs
	case len(kept) < 2 || slices.Contains(kept, true):
		return nil
	}
	defer func(empty *hostcall.Request) { x.parsed = empty }(x.parsed)
	for i, sign := range []float64{1, 1, -1} {
		some, err := x.encode(ctx, append([]bool{i != 1, i != 0}, kept[2:]...))
		if err != nil {
			return nil
		}
		for name, values := range some {
			for k, v := range values {
				inputs[name][k] += sign * v
			}
		}
	}
	return inputs
}

// play returns the score of a mixture, or NaN.
func (x *explainer) play(ctx context.Context, kept []bool) float64 {
	var err error
	if x.inputs, err = x.encode(ctx, kept); errors.As(err, new(*hostcall.DeclinedError)) {
		if x.inputs = x.blank(ctx, kept); x.inputs != nil {
			err = nil
		}
	}
	if err != nil {
		return math.NaN()
	}
	outputs, err := x.brain.twin(ctx, &x.encoded)
	if err != nil {
		return math.NaN()
	}
	return x.score(outputs)
}

func (x *explainer) attribute(ctx context.Context) error {
	r, budget := x.request, explainRuns
	for i := len(r.Features) - 1; i >= 0 && ctx.Err() == nil; i-- {
		kept, f := slices.Repeat([]bool{true}, len(r.Features)), r.Features[i]
		if kept[i] = false; math.IsNaN(x.play(ctx, kept)) {
			x.Unexplained = slices.Insert(x.Unexplained, 0, cmp.Or(f.Word, f.Input))
			r.Fix(i)
		}
	}
	if len(r.Features) == 0 && len(x.Unexplained) > 0 && ctx.Err() == nil {
		return x.brain.unexplained("it has no reference values, and none of the given inputs can be " +
			"left out; give more inputs, or ask its author to import it again or to add references")
	}
	if x.brain.manifest.Bootstraps() {
		budget = explainDeepRuns
	}
	total, exact := reasons.Calls(len(r.Features), budget)
	progress := Event{Phase: "explain", Total: int64(total)}
	values, err := reasons.Shapley(func(kept []bool) (float64, error) {
		if progress.Done++; progress.Done%64 == 1 {
			x.brain.client.event(ctx, progress)
		}
		score := x.play(ctx, kept)
		x.Refused += count(math.IsNaN(score))
		return score, ctx.Err()
	}, len(r.Features), budget)
	x.Sampled, x.Baseline, x.Reasons = !exact, x.Score, []Reason{}
	for i, v := range values {
		v.Effect, v.Error = x.significant(v.Effect), x.significant(v.Error)
		if f := r.Features[i]; v.Known() {
			x.Reasons = append(x.Reasons, Reason{f.Input, f.Word, f.Value, f.Reference, v.Effect, v.Error})
			x.Baseline -= v.Effect
		} else {
			x.Unexplained = append(x.Unexplained, cmp.Or(f.Word, f.Input))
		}
	}
	x.Baseline = x.significant(x.Baseline)
	slices.SortStableFunc(x.Reasons, func(a, b Reason) int {
		return cmp.Compare(math.Abs(b.Effect), math.Abs(a.Effect))
	})
	return err
}

// significant returns 0 for a number that is only a rounding error of the score.
func (x *explainer) significant(v float64) float64 {
	if math.Abs(v) < 1e-8*math.Abs(x.Score) {
		return 0
	}
	return v
}
