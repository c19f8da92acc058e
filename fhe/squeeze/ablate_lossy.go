package squeeze

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// LossyVariant is a Plan compiled with some lossy passes, with their losses and changes.
type LossyVariant struct {
	Variant
	// Losses are those of every output, in the Program's order.
	Losses  []OutputLoss `json:"losses"`
	Changes []Change     `json:"changes"`
}

// LossyAblation shows the lossy passes apart from the others, which run in all of its Plans but
// for those that [Options] leave out. Lossless runs no lossy pass, All every one, and entry i of
// Only nothing but All.Passes[i].
type LossyAblation struct {
	Lossless Variant        `json:"lossless"`
	All      LossyVariant   `json:"all"`
	Only     []LossyVariant `json:"only"`
}

// AblateLossy compiles a Program with and without each lossy pass and counts the Plans. It encodes
// no constant. It returns nil if the options allow no loss. Errors are those of [CompileWith].
func AblateLossy(prog *fhe.Program, model fhe.Model, opts Options) (*LossyAblation, error) {
	rules, err := opts.Version.rules()
	if err != nil {
		return nil, err
	}
	run := rules.lossyWithout(opts.Without)
	if opts.Loss == nil || len(run) == 0 {
		return nil, nil //nolint:nilnil // there is nothing to show
	}
	kept := less(opts.Without, LossyPasses())
	count := func(run []Pass) (v LossyVariant, err error) {
		opts.Without = slices.Concat(kept, less(LossyPasses(), run))
		e, relaxed, err := relaxedPlan(prog, model, opts)
		if err != nil {
			return v, fmt.Errorf("count Program: %w", err)
		}
		return LossyVariant{e.counted(run), relaxed.losses(), relaxed.changes}, nil
	}
	lossless, err := count([]Pass{})
	if err != nil {
		return nil, err
	}
	a := &LossyAblation{Lossless: lossless.Variant}
	if a.All, err = count(run); err != nil {
		return nil, err
	}
	for _, p := range run {
		v, err := count([]Pass{p})
		if err != nil {
			return nil, err
		}
		a.Only = append(a.Only, v)
	}
	return a, nil
}
