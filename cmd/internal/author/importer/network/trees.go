package network

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/ensemble"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// treeLimits bound the trees that a node evaluates.
type treeLimits struct{ leaves, depth int }

// smallTrees are the limits of the default: such trees fit into ckks-14 with plain matrices.
func smallTrees() treeLimits { return treeLimits{leaves: 1024, depth: 7} }

// largestTrees are the limits of EdgesModel and EdgesData. A polynomial whose degree is the depth
// finds the leaves, and its precision falls quickly beyond that.
func largestTrees() treeLimits { return treeLimits{leaves: 4096, depth: 12} }

// exceeded describes the first limit that the trees exceed, and how to train trees within it. It
// returns the zero Problem if there is none.
func (l treeLimits) exceeded(e *ensemble.Ensemble, c *inputs.Client) spec.Problem {
	switch {
	case e.CountsWords(c):
		return spec.Problem{What: "the trees split on counted words", Try: "use a linear model"}
	case e.Leaves > l.leaves:
		return spec.Problem{
			What: fmt.Sprintf("the trees have %d leaves, more than %d", e.Leaves, l.leaves),
			Try:  fmt.Sprintf("train at most %d trees in all with max_depth=4", l.leaves/16),
		}
	case e.Depth > l.depth:
		return spec.Problem{
			What: fmt.Sprintf("the trees have depth %d, more than %d", e.Depth, l.depth),
			Try:  fmt.Sprintf("train them with max_depth=%d", l.depth),
		}
	}
	return spec.Problem{}
}

// PublicTrees makes a public Brain of a normalised ensemble. It also returns a note that tells
// the author whether the node or the client finds the leaves, and which parts become public.
func PublicTrees(
	ctx context.Context, job *draft.Job, e *ensemble.Ensemble,
) (*draft.Draft, string, error) {
	if job.Options.Edges == spec.EdgesData {
		e.Narrow()
	} else {
		e.Rank(job.Table.Client)
	}

	s := &search{Job: *job}
	return s.placeTrees(ctx, e, job.Table)
}

// placeTrees decides whether the node or the client finds the leaves.
func (s *search) placeTrees(
	ctx context.Context, e *ensemble.Ensemble, t *inputs.Table,
) (d *draft.Draft, note string, err error) {
	const (
		onNode = "the node evaluates the trees (--edges %s)%s; the recipe shows %s, and the weights " +
			"show the splits and the leaves. The trees are public either way, and --edges walk needs " +
			"a fraction of the keys and of the node's time"
		onClient = "clients walk the trees (--edges walk)%s; the node only adds up the values of the " +
			"leaves. The trees and these values are public, so a client could compute the answer " +
			"alone. With --sealed the node does the work and the trees stay secret"
	)

	why := ""
	switch edges := s.Options.Edges; edges {
	case spec.EdgesWalk:
	case spec.EdgesModel, spec.EdgesData:
		if p := largestTrees().exceeded(e, t.Client); p.What != "" {
			p.What += ", which --edges " + edges + " does not support"
			return nil, "", spec.Problem{What: p.What, Try: walkOr + p.Try}
		}
		shown := map[string]string{
			spec.EdgesModel: "their thresholds", spec.EdgesData: "rounded thresholds",
		}
		d, err = s.evaluateTrees(ctx, e, t)
		return d, fmt.Sprintf(onNode, edges, "", shown[edges]), err
	default:
		small := smallTrees()
		if p := small.exceeded(e, t.Client); p.What != "" {
			why = ", because " + p.What
			break
		}

		slots := t.Client.Slots
		d, err = s.evaluateTrees(ctx, e, t)
		if err == nil && d.ProvenEverywhere() || err != nil && !errors.Is(err, spec.ErrModel) {
			why = fmt.Sprintf(", because they have at most %d leaves and depth %d",
				small.leaves, small.depth)
			return d, fmt.Sprintf(onNode, spec.EdgesModel, why, "their thresholds"), err
		}

		t.Client.Slots = slots
		why = ", because a node cannot evaluate them with a proven precision"
	}
	d, err = s.walkTrees(ctx, e, t)
	return d, fmt.Sprintf(onClient, why), err
}

// walkOr begins the advice for trees that a node cannot evaluate.
const walkOr = "omit --edges, so that clients walk the trees, or "

// fittedTrees returns the part of the node's layers that is the same for all trees.
func fittedTrees(e *ensemble.Ensemble, layers ...fittedLayer) *fitted {
	return &fitted{layers: layers, gain: slices.Max(e.Gains), limit: draft.ScoreSize, exact: true}
}
