package squeeze

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// Variant is a Plan that some of the passes make, counted.
type Variant struct {
	Passes   []Pass   `json:"passes"`
	Counters Counters `json:"counters"`
	// Plan is for counting only: its constants are not encoded, and the digests of their values
	// stand for those of the encoded ones.
	Plan *fhe.Plan `json:"-"`
}

// Ablation shows the savings of each pass, alone and beside the others. Baseline runs no pass, All
// every one but those that [Options] leave out. Entry i of Only runs nothing but All.Passes[i],
// entry i of Without all but that one.
type Ablation struct {
	Baseline Variant   `json:"baseline"`
	All      Variant   `json:"all"`
	Only     []Variant `json:"only"`
	Without  []Variant `json:"without"`
}

// Ablate compiles a Program with and without each lossless pass and counts the Plans. It encodes no
// constant, and neither allows a loss nor bounds the keys; [AblateLossy] shows the lossy passes. A
// Program that without a pass needs more levels than its parameter set has is counted in the next
// set that has them, which its author would have to use. Errors are those of [CompileWith].
func Ablate(prog *fhe.Program, model fhe.Model, opts Options) (*Ablation, error) {
	rules, err := opts.Version.rules()
	if err != nil {
		return nil, err
	}
	passes, err := rules.passesWithout(opts.Without)
	if err != nil {
		return nil, err
	}
	run := passes.run
	opts.Loss, opts.RotationKeysMax = nil, 0
	count := func(run []Pass) (v Variant) {
		if err != nil {
			return v
		}
		opts.Without = less(Passes(), run)
		var e *emitter
		if e, err = planDeeper(prog, model, opts); err != nil {
			return v
		}
		return e.counted(run)
	}
	a := &Ablation{Baseline: count([]Pass{}), All: count(run)}
	for i, p := range run {
		a.Only = append(a.Only, count([]Pass{p}))
		a.Without = append(a.Without, count(slices.Delete(slices.Clone(run), i, i+1)))
	}
	if err != nil {
		return nil, fmt.Errorf("count Program: %w", err)
	}
	return a, nil
}

// planDeeper plans a Program for its parameter set or, if that lacks levels, for the first of the
// larger ones that does not.
func planDeeper(prog *fhe.Program, model fhe.Model, opts Options) (*emitter, error) {
	e, err := plan(prog, model, opts)
	for _, p := range fhe.DeeperParams(prog.Params.MaxLevel() + 1) {
		if !errors.Is(err, fhe.ErrDepth) {
			break
		}
		moved := *prog
		moved.Params = p
		e, err = plan(&moved, model, opts)
	}
	return e, err
}

// counted returns the variant that a Plan of these passes is. Its constants need not be encoded.
func (e *emitter) counted(passes []Pass) Variant {
	return Variant{Passes: passes, Counters: Count(e.plan), Plan: e.unencoded()}
}

// unencoded returns the Plan with the digests of the constants' values in place of those of their
// encodings.
func (e *emitter) unencoded() *fhe.Plan {
	for i := range e.plan.Constants {
		e.plan.Constants[i].Encoded = e.plan.Constants[i].Values
	}
	return e.plan
}

// Ratio returns the work of a variant over that of the baseline.
func (a *Ablation) Ratio(v Variant) float64 {
	return float64(v.Counters.Work) / float64(a.Baseline.Counters.Work)
}
