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
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/cmd/internal/author/packing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

const (
	smallerNetwork = "use fewer or smaller layers, or shorter sequences"
)

// A Budget bounds the work of [Bootstrapped]: the rows of the calibration times the network's
// units, and times its terms. The zero budget suffices only to check the operators.
type Budget struct{ values, products int64 }

// ImportBudget suffices for every network.
func ImportBudget() Budget { return Budget{1 << 27, math.MaxInt64} }

// OfferBudget is for an estimate of the costs. It suffices for ResNet-20.
func OfferBudget() Budget { return Budget{1 << 22, 1 << 31} }

// ErrBudget is returned for a network that exceeds its [Budget].
var ErrBudget = errors.New("the network is too large for an estimate")

// Bootstrapped makes the Brain of a network of any depth, in a parameter set that bootstraps. It
// returns [ErrBudget] if the calibration would exceed the budget.
func Bootstrapped(
	ctx context.Context, v *split.View, t *inputs.Table, o spec.Options, budget Budget,
) (*draft.Draft, error) {
	if v.HasTrees() {
		return nil, spec.Problem{
			What: "decision trees do not need bootstrapping",
			Try:  "omit --bootstrap",
		}
	}

	params, failed := fhe.ParamsByName(cmp.Or(o.Params, spec.BootstrapParams))
	job, err := draft.NewJob(v, t, o)
	if err = cmp.Or(failed, err, t.Client.Readable()); err != nil {
		return nil, err
	}

	o.Progress("reading the weights")
	layers, err := unrollLayers(ctx, v, t.Client, params.Slots())
	if err != nil {
		return nil, err
	}

	var terms int64
	for _, l := range layers {
		terms += int64(l.Terms())
	}

	if terms*inputs.RowsMin > budget.products {
		return nil, ErrBudget
	}

	o.Progress("arranging the layers")
	numbers := !slices.ContainsFunc(t.Client.Slots, func(s inputs.Slot) bool {
		return s.Kind != inputs.SlotNumber
	})
	layouts, err := packing.Arrange(ctx, layers, params.Slots(), numbers)
	if err != nil {
		return nil, err
	}

	n := newDeepNetwork(layers, layouts)
	rows := int(min(budget.values/int64(n.units()), budget.products/terms))
	x := t.Client.Vectors(t.Rows).Select(job.Known).Sample(max(inputs.RowsMin, rows))
	if err := n.calibrate(ctx, x, o.Degree, o.Progress); err != nil {
		return nil, err
	}

	job.Judge.Warnings = append(job.Judge.Warnings, n.warnings()...)
	n.placeBounds()
	o.Progress("compiling for " + params.Name())
	s := &search{Job: *job}
	d, err := draft.Interruptible(ctx, func() (*draft.Draft, error) {
		return s.deepDraft(t, n, params)
	})
	if err != nil {
		return nil, err
	}

	o.Progress("simulating the noise of encryption")
	d.Report.Costs.HonestBits, err = n.precision(ctx, x.Sample(inputs.RowsMin))
	return d, err
}

// deepDraft writes a calibrated network, and begins its report.
func (s *search) deepDraft(
	t *inputs.Table, n *deepNetwork, params *fhe.Params,
) (*draft.Draft, error) {
	input, scores := n.layers[0], n.layers[len(n.layers)-1]
	w := &writer{length: input.layout.Length}
	if err := w.deepNetwork(n); err != nil {
		return nil, err
	}

	// The manifest and the client's lines depend only on the number and the size of the scores.
	f := &fitted{
		layers: []fittedLayer{{arguments: []num.Affine{{Offset: make([]float64, scores.Len())}}}},
		gain:   scores.result.scale[0], limit: draft.ScoreSize,
	}

	for _, l := range n.layers {
		if l.series != nil {
			f.degrees = append(f.degrees, len(l.series)-1)
		}
	}

	d := s.files(t, f, w, false)
	d.Manifest.Params = params.Name()
	d.Manifest.CheckedBy = abi.CheckRerun
	for _, line := range d.Recipe.Encode {
		if l, ok := line.(*recipe.Number); ok {
			l.To.Slot = input.layout.Slots[l.To.Slot]
		}
	}

	costs, err := s.deepCosts(d)
	d.Report = s.NewReport(s.describe(f, offsetBits), costs)
	d.Report.Kind = show.Count(len(f.degrees), "layer") + " with curves"
	return d, err
}

// deepCosts prices a draft without encoding its constants, which can take minutes.
func (s *search) deepCosts(d *draft.Draft) (spec.Costs, error) {
	var plan *fhe.Plan
	p, blob, options, err := d.Program()
	if err == nil {
		plan, err = squeeze.Preview(p, blob, options)
	}

	if err != nil {
		return spec.Costs{}, spec.Problem{
			What: fmt.Sprintf("the model does not fit %s: %v", d.Manifest.Params, err), Try: smallerNetwork,
		}
	}

	count := squeeze.Count(plan)
	c := spec.Costs{
		Params: d.Manifest.Params, Levels: count.Depth, Bootstraps: count.Bootstraps,
		Steps: count.Work / squeeze.StepWork, KeyBytes: squeeze.SharedKeys(plan).Bytes(plan.Params),
		UploadBytes: count.InputBytes, DownloadBytes: count.OutputBytes, NodeBytes: planmem.Run(plan),
	}

	if s.Options.Price != nil {
		err = s.Options.Price(&fhe.Compiled{Plan: plan}, &c)
	}
	return c, err
}
