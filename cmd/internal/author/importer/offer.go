package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/network"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/fhe"
)

// withOffer adds the cost of bootstrapping to the refusal of a network that may be too deep.
func withOffer(
	ctx context.Context, v *split.View, t *inputs.Table, o spec.Options, refusal error,
) error {
	// Two hidden layers have enough levels for the highest degrees.
	deep := v.Analysis.Refusal() != nil || len(v.Analysis.Steps) > 3
	if !deep || !errors.Is(refusal, spec.ErrModel) || o.Bootstrap || o.Retry {
		return refusal
	}

	offer := bootstrapOffer(ctx, v, t, o)
	if offer == "" {
		return cmp.Or(ctx.Err(), refusal)
	}
	if missed, ok := errors.AsType[*judge.LimitError](refusal); ok {
		missed.Offer = offer
		return refusal
	}
	return offering(refusal, offer)
}

// bootstrapOffer proposes bootstrapping, or returns "" if that is known to fail.
func bootstrapOffer(ctx context.Context, v *split.View, t *inputs.Table, o spec.Options) string {
	var omit []string
	if o.Pool != "" {
		o.Pool, omit = "", append(omit, "--pool")
	}
	if params, err := fhe.ParamsByName(o.Params); err == nil && !params.Bootstraps() {
		o.Params, omit = "", append(omit, "--params")
	}

	o.Bootstrap = true
	if o.CheckBootstrap() != nil {
		return ""
	}

	offer := "pass --bootstrap"
	budget := network.OfferBudget()
	if omit != nil {
		// Only check the operators: the view may have lost its max pooling.
		offer = offer + " without " + strings.Join(omit, " and ")
		budget = network.Budget{}
	}

	progress := o.Progress
	o.Progress = func(text string) { progress("estimating the cost of bootstrapping: " + text) }
	d, err := network.Bootstrapped(ctx, v, t, o, budget)
	switch {
	case errors.Is(err, network.ErrBudget):
		return offer + ", which is much slower and has no proof. Its cost has not been estimated, " +
			"and its accuracy has not been tested"
	case err != nil:
		return ""
	}

	return offer + ", which takes " + report.BootstrapText(d.Report.Costs) +
		". Its accuracy has not been tested"
}

// offering appends an offer of bootstrapping to a refusal. It leaves other errors as they are.
func offering(refusal error, offer string) error {
	if offer == "" || !errors.Is(refusal, spec.ErrModel) {
		return refusal
	}
	return fmt.Errorf("%w\nAlternatively, %s", refusal, offer)
}
