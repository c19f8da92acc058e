package importer

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/ensemble"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/exact"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/network"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
)

// lowerGraph chooses the method for an evaluated graph, and returns its draft.
func lowerGraph(
	ctx context.Context, v *split.View, t *inputs.Table, o spec.Options,
) (*draft.Draft, error) {
	if o.Bootstrap {
		d, err := network.Bootstrapped(ctx, v, t, o, network.ImportBudget())
		v.Bootstrapped = err == nil
		return d, err
	}

	if o.Pool == spec.PoolAverage && v.Analysis.Refusal() != nil {
		v.AveragePools()
	}
	if err := v.Analysis.Refusal(); err != nil {
		return nil, err
	}

	job, err := draft.NewJob(v, t, o)
	if err != nil {
		return nil, err
	}
	if o.Sealed {
		if err := v.CheckSealable(o.PublicLastSteps); err != nil {
			return nil, err
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	if !v.HasTrees() {
		return network.Levelled(ctx, job, v)
	}
	o.Progress("reading the trees")
	e, err := ensemble.Read(ctx, v, t.Client)
	if err != nil {
		return nil, err
	}
	return lowerTrees(ctx, job, e)
}

// lowerTrees chooses the method for trees that have not been normalised, and returns its draft.
func lowerTrees(ctx context.Context, job *draft.Job, e *ensemble.Ensemble) (*draft.Draft, error) {
	sums := e.Sums()
	if err := e.Normalise(job.Judge.Labels == nil); err != nil {
		return nil, err
	}

	method := network.PublicTrees
	if job.Options.Sealed {
		method = sealTrees
	}
	d, note, err := method(ctx, job, e)
	if err != nil {
		return nil, err
	}

	if err := job.RoundScores(d, sums, e.Gains); err != nil {
		return nil, err
	}
	d.Notes = append(d.Notes, note)
	e.Complete(d)
	return d, nil
}

// sealTrees makes a sealed Brain of a normalised ensemble, and returns a note that tells the
// author how its answers differ from the model's.
//
// The thresholds must stay secret, so the client cannot compare its row with them. There are two
// ways around that. In an exact Brain, the client encrypts the digits of each column's key, and
// members compare them with the trees' own thresholds. On a grid, the client compares its row with
// public numbers and the thresholds move to those, so some rows take another branch.
// docs/reference/sealed-trees.md compares the two.
//
// The grid is used at once if the options ask for one or name a parameter set other than that of
// forests. Otherwise it is tried only after an [exact.UnfitError], and the draft then gets a
// warning, so that an author never receives a grid unawares. If the grid refuses the model too,
// the error describes the limit of the exact method, which is the default.
func sealTrees(
	ctx context.Context, job *draft.Job, e *ensemble.Ensemble,
) (*draft.Draft, string, error) {
	if job.Options.WantsGrid() {
		return network.TreesOnGrid(ctx, job, e)
	}

	d, note, err := exact.Seal(ctx, job, e)
	limit, tooLarge := errors.AsType[exact.UnfitError](err)
	if !tooLarge {
		return d, note, err
	}

	d, note, err = network.TreesOnGrid(ctx, job, e)
	if errors.Is(err, spec.ErrModel) {
		return nil, "", spec.Problem{What: limit.What, Try: limit.Try + spec.OrPublic}
	}
	if err != nil {
		return nil, "", err
	}
	d.Warnings = append(d.Warnings, fmt.Sprintf("the answers are approximate, because %s; for exact "+
		"ones, %s", limit.What, limit.Try))
	return d, note, nil
}
