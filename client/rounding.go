package client

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// An exact score is a linear equation in the secret key, and a node can put anything into it that
// its check lets pass. So a score must lie within one step of the plain result, and is then rounded
// to a multiple of that step. That leaves three values or a refusal, whatever the node did. It
// happens before decode runs, so labels, texts and errors reveal no more than the numbers do.
//
// Renewal limits how many such scores a key opens: see renewal.go.

// gridsLabel names the cached grids of a Plan. It needs a new version whenever their bounds change.
const gridsLabel = "cerberus client grid cache v2"

// wideningFactor is the ratio of the successive steps that an honest score may need.
const wideningFactor = 16

// noticeableError is the fraction of an output's bound above which an unknown error gets a notice.
const noticeableError = 1.0 / 512

// roundsScores reports whether the Brain rounds its scores and renews its keys as this file and
// renewal.go describe. The keys for bootstrapping are too large for that.
func (b *Brain) roundsScores() bool {
	return b.sealed == nil && b.language == nil && !b.manifest.Bootstraps() && !b.client.exactScores
}

// grids returns the grids for the new tasks of a Plan, or nil if the Brain does not round. They are
// cached, because they need the Plan's encoded constants.
func (b *Brain) grids(ctx context.Context, d *derived, args abi.Args) (*stated.Grids, error) {
	if g := d.grids.Load(); g != nil || !b.roundsScores() {
		return g, nil
	}

	// Arguments that share a Plan can have different limits, and so different copies.
	key := abi.LabelledDigest(gridsLabel, b.module[:], d.digest[:], []byte(d.key.args))
	name := "cache/plans/" + base.HexName(key)
	g := new(stated.Grids)
	text, err := b.client.conn.Store.Read(name)
	if err == nil && json.Unmarshal(text, g) == nil && coversOutputs(g, d) {
		d.grids.Store(g)
		return g, nil
	}

	if g, err = b.findGrids(ctx, d, args, 0); err != nil {
		return nil, err
	}

	if text, err := json.Marshal(g); err == nil {
		_ = b.client.conn.Store.Write(name, text) // The next process can compute them again.
	}
	d.grids.Store(g)
	return g, nil
}

// gridsOfCopies is [Brain.grids] for a task that may have been begun with other copies.
func (b *Brain) gridsOfCopies(
	ctx context.Context, d *derived, args abi.Args, copies int,
) (*stated.Grids, error) {
	g, err := b.grids(ctx, d, args)
	if g == nil || g.Copies == copies {
		return g, err
	}
	return b.findGrids(ctx, d, args, copies)
}

// findGrids computes the grids for a number of copies. 0 stands for those that the Brain needs.
func (b *Brain) findGrids(
	ctx context.Context, d *derived, args abi.Args, copies int,
) (g *stated.Grids, err error) {
	compiled, err := b.constants(ctx, args, d)
	if err != nil {
		return nil, err
	}

	if copies == 0 {
		g, err = stated.GridsWithin(b.limitsOf(d, args), b.manifest, args, compiled)
	} else {
		g, err = stated.GridsOfCopies(b.manifest, b.manifest.OutputsFor(args), compiled, copies)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: bound the error of Brain %s: %w", ErrRefused, b.name, err)
	}
	return g, nil
}

// coversOutputs reports whether cached grids fit a Plan, and have a step for each of its outputs.
func coversOutputs(g *stated.Grids, d *derived) bool {
	for _, o := range d.plan.Outputs {
		if honest := g.Honest[o.Name]; honest <= 0 || honest > g.Proven[o.Name] {
			return false
		}
	}
	return g.Copies >= 1 && g.Copies <= d.layout().Rows
}

// provesCoarsely reports whether the proven bound is so coarse that a rerun is the default. Either
// check is safe, so it looks at one Plan and leaves errors to the question.
func (b *Brain) provesCoarsely(ctx context.Context) bool {
	if !b.roundsScores() || b.manifest.ToleranceBits >= stated.ProvenBitsMin {
		return false
	}

	args := b.manifest.Combinations()[0]
	d, err := b.derive(ctx, args)
	if err != nil {
		return false
	}

	g, err := b.grids(ctx, d, args)
	return err == nil && g.PrefersRerun()
}

// round rounds the scores of a task's questions, and returns their bounds. It refuses a question
// with a score that is too far from its plain result.
func round(g *stated.Grids, questions []*encoded, rows []scores, rerun bool) map[string]float64 {
	steps := g.Steps()
	if rerun {
		steps = honestSteps(g, questions, rows)
	}

	for i, row := range rows[:len(questions)] {
		q := questions[i]
		for _, name := range slices.Sorted(maps.Keys(steps)) {
			if q.refused == nil && !within(row[name], q.plain[name], steps[name]) {
				q.refused = strayError(name, steps[name], rerun)
			}
			roundTo(row[name], steps[name])
		}
	}
	return stated.Rounded(steps)
}

// roundUncompared is [round] for the task of an earlier release, whose receipt has no plain result.
// Its bounds therefore rest on the proof, or else on an honest node.
func roundUncompared(g *stated.Grids, row scores, a Attestation) evidence {
	e := evidence{bounds: stated.Rounded(g.Steps()), unchecked: evidenceOf(a).unchecked}
	for name, step := range g.Steps() {
		roundTo(row[name], step)
		if !e.unchecked {
			e.bounds[name] = g.Proven[name] + step/2
		}
	}
	return e
}

// honestSteps returns the steps for scores that a rerun has confirmed. The estimate of their noise
// takes errors to be independent, so a long sum of one value can need a wider step.
func honestSteps(g *stated.Grids, questions []*encoded, rows []scores) map[string]float64 {
	steps := make(map[string]float64, len(g.Honest))
	for name, step := range g.Honest {
		for i, q := range questions {
			for step < g.Proven[name] && !within(rows[i][name], q.plain[name], step) {
				step = min(step*wideningFactor, g.Proven[name])
			}
		}
		steps[name] = step
	}
	return steps
}

// within reports whether no value is further than a step from its plain result.
func within(values, plain []float64, step float64) bool {
	near := true
	for i, want := range plain {
		near = math.Abs(values[i]-want) <= step && near
	}
	return near
}

// roundTo rounds values to multiples of a step.
func roundTo(values []float64, step float64) {
	for i, value := range values {
		values[i] = stated.Round(value, step)
	}
}

// strayError refuses a score. It omits the difference, which is as secret as the key.
func strayError(output string, step float64, rerun bool) error {
	cause := "the node is faulty or dishonest, or the Brain is noisier than estimated; " +
		"--attest=rerun tells which"
	if rerun {
		cause = "the node computed correctly, so the Brain's author must use smaller bounds"
	}
	return fmt.Errorf("%w: output %s is more than %.2g from the plain result, and was discarded: %s",
		ErrRefused, output, step, cause)
}

// noteRounding warns of numbers that have no stated error, if the scores' error is noticeable and
// no other notice mentions it.
func (b *Brain) noteRounding(reply *Reply, args abi.Args) {
	p := reply.Precision
	if p == nil || len(p.Numbers) >= len(reply.Answer.Numbers)+len(reply.Answer.Vectors) {
		return
	}
	if p.LabelNotice() != "" || slices.Contains(reply.notices, unboundedNotice) ||
		slices.Contains(reply.notices, errorGasNotice) {
		return
	}

	noticeable := func(o abi.Output) bool { return p.Scores > noticeableError*float64(o.Bound) }
	if slices.ContainsFunc(b.manifest.OutputsFor(args), noticeable) {
		notice := fmt.Sprintf("the Brain's raw scores were rounded, and are within %.2g of the plain "+
			"result; the effect on this answer's numbers is not known", p.Scores)
		reply.notices = append(reply.notices, notice)
	}
}
