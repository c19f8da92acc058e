package importer

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// The values of [Options.Edges]. Without one, the node evaluates small trees as with EdgesModel,
// and the client walks all others.
const (
	// EdgesModel has the client compare features with the trees' thresholds, and the node find the
	// leaves.
	EdgesModel = "model"
	// EdgesWalk has the client find the leaves, and the node add up their values.
	EdgesWalk = "walk"
	// EdgesData is like EdgesModel with round, evenly spaced thresholds, so answers can change.
	EdgesData = "data"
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
func (l treeLimits) exceeded(e *ensemble, c *client) Problem {
	switch {
	case e.countsWords(c):
		return Problem{"the trees split on counted words", "use a linear model"}
	case e.leaves > l.leaves:
		return Problem{
			fmt.Sprintf("the trees have %d leaves, more than %d", e.leaves, l.leaves),
			fmt.Sprintf("train at most %d trees in all with max_depth=4", l.leaves/16),
		}
	case e.depth > l.depth:
		return Problem{
			fmt.Sprintf("the trees have depth %d, more than %d", e.depth, l.depth),
			fmt.Sprintf("train them with max_depth=%d", l.depth),
		}
	}
	return Problem{}
}

func (e *ensemble) countsWords(c *client) bool {
	for f := range e.reaches {
		if c.columns[f.column].text {
			return true
		}
	}
	return false
}

// complete adds the parts that all methods share to a draft of the trees: the lines that restore
// their offsets and gains, and the notes on rows that may take another branch.
func (e *ensemble) complete(d *draft) {
	t := d.job.table
	d.recipe.Decode = e.decode(d.recipe.Decode, d.report, d.job.judge.ending)
	d.warnings = append(d.warnings, e.roundingWarnings(t)...)

	var names []string
	for i, col := range t.client.columns {
		if e.doubtful[i] && col.formula != nil {
			names = append(names, t.client.readBy(col.formula)...)
		} else if e.doubtful[i] {
			names = append(names, col.name)
		}
	}
	if names != nil {
		d.notes = append(d.notes, "the trees test numbers that are computed from "+list(distinct(names))+
			", so rounding can decide the branch of a row on a threshold. For exact answers, train the "+
			"trees on the table's own columns; Python's export also undoes scalers")
	}
}

// draftPublicTrees makes a public Brain of a normalised ensemble. It also returns a note that tells
// the author whether the node or the client finds the leaves, and which parts become public.
func draftPublicTrees(ctx context.Context, job *Job, e *ensemble) (*draft, string, error) {
	if job.options.Edges == EdgesData {
		e.narrow()
	} else {
		e.rank(job.table.client)
	}

	s := &search{Job: *job}
	return s.placeTrees(ctx, e, job.table)
}

// placeTrees decides whether the node or the client finds the leaves.
func (s *search) placeTrees(
	ctx context.Context, e *ensemble, t *table,
) (d *draft, note string, err error) {
	const (
		onNode = "the node evaluates the trees (--edges %s)%s; the recipe shows %s, and the weights " +
			"show the splits and the leaves. The trees are public either way, and --edges walk needs " +
			"a fraction of the keys and of the node's time"
		onClient = "clients walk the trees (--edges walk)%s; the node only adds up the values of the " +
			"leaves. The trees and these values are public, so a client could compute the answer " +
			"alone. With --sealed the node does the work and the trees stay secret"
	)

	why := ""
	switch edges := s.options.Edges; edges {
	case EdgesWalk:
	case EdgesModel, EdgesData:
		if p := largestTrees().exceeded(e, t.client); p.What != "" {
			p.What += ", which --edges " + edges + " does not support"
			return nil, "", Problem{p.What, walkOr + p.Try}
		}
		shown := map[string]string{EdgesModel: "their thresholds", EdgesData: "rounded thresholds"}
		d, err = s.evaluateTrees(ctx, e, t)
		return d, fmt.Sprintf(onNode, edges, "", shown[edges]), err
	default:
		small := smallTrees()
		if p := small.exceeded(e, t.client); p.What != "" {
			why = ", because " + p.What
			break
		}
		slots := t.client.slots
		d, err = s.evaluateTrees(ctx, e, t)
		if err == nil && !d.manifest.NeedsRerun() || err != nil && !errors.Is(err, ErrModel) {
			why = fmt.Sprintf(", because they have at most %d leaves and depth %d",
				small.leaves, small.depth)
			return d, fmt.Sprintf(onNode, EdgesModel, why, "their thresholds"), err
		}
		t.client.slots, why = slots, ", because a node cannot evaluate them with a proven precision"
	}
	d, err = s.walkTrees(ctx, e, t)
	return d, fmt.Sprintf(onClient, why), err
}

// walkOr begins the advice for trees that a node cannot evaluate.
const walkOr = "omit --edges, so that clients walk the trees, or "

// fitted returns the part of the node's layers that is the same for all trees.
func (e *ensemble) fitted(layers ...fittedLayer) *fitted {
	return &fitted{layers: layers, gain: slices.Max(e.gains), limit: scoreSize, exact: true}
}

// quantisedBits is the precision of a score with quantised leaves, relative to its bound.
const quantisedBits = 18

// tieWidth returns the distance within which the votes for two classes are a tie. It covers the
// rounding of the leaves and, several times over, the usual error of encryption. The
// rounding errors of many sealed numbers hardly ever add up to their bound.
func (e *ensemble) tieWidth(r *Report) float64 {
	const spareBits = 3
	if r.Costs.Params == abi.ParamsForest {
		return 2 * r.Sealed.Rounding
	}
	bits := min(quantisedBits, r.Costs.HonestBits-spareBits)
	width := math.Ldexp(slices.Max(e.gains)*scoreSize, -bits)
	if r.Sealed != nil {
		width += 2 * r.Sealed.Rounding / max(1, math.Sqrt(float64(r.Sealed.Numbers))/2)
	}
	return width
}

// decode completes the lines of a recipe's decode section, which apply only the largest gain. It
// keeps noise from making a score negative, and from deciding a tie between a forest's votes, or
// between a probability and its threshold.
func (e *ensemble) decode(lines []recipe.Line, r *Report, end ending) []recipe.Line {
	var scale []recipe.Line
	if largest := slices.Max(e.gains); slices.Min(e.gains) < largest {
		factors := make([]float64, len(e.gains))
		addScaled(factors, 1/largest, e.gains)
		scale = append(scale, &recipe.TimesNumbers{Numbers: factors})
	}
	scale = append(scale, &recipe.PlusNumbers{Numbers: e.offset})
	if e.positive {
		scale = append(scale, &recipe.Form{Form: recipe.Positive})
	}
	var out []recipe.Line
	for _, line := range lines {
		if _, reads := line.(*recipe.Scores); !reads {
			out, scale = append(out, scale...), nil
		}
		if _, labels := line.(*recipe.Labels); labels && e.positive && end.bias == nil {
			out = append(out, &recipe.Ties{Within: e.tieWidth(r)})
		}
		if ties, ok := line.(*recipe.Ties); ok {
			t, _ := end.threshold()
			width := e.tieWidth(r)
			if len(end.steps) > 0 {
				// A sigmoid has the slope t(1-t), and half of the width covers the usual noise.
				width *= t * (1 - t) / 2
			}
			ties.Within = thresholdTies(t, width)
		}
		out = append(out, line)
	}
	return out
}
