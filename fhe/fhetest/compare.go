package fhetest

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/fhe"
)

// bench is an engine with what it loaded last: cases that follow each other share keys.
type bench struct {
	engine fhe.Engine
	keys   *fhe.KeySet
	loaded fhe.LoadedKeys
}

// load loads the Plan of a case, and its keys if they are others than before.
func (b *bench) load(ctx context.Context, c Case) (fhe.LoadedPlan, fhe.LoadedKeys, error) {
	plan, err := b.engine.LoadPlan(ctx, c.Compiled)
	if err != nil {
		return nil, nil, fmt.Errorf("load plan: %w", err)
	}
	if c.Keys == nil {
		return plan, nil, nil
	}
	if c.Keys != b.keys {
		b.keys, b.loaded = nil, nil // large sets do not fit twice
		if b.loaded, err = b.engine.LoadKeys(ctx, c.Keys); err != nil {
			return nil, nil, fmt.Errorf("load keys: %w", err)
		}
		b.keys = c.Keys
	}
	return plan, b.loaded, nil
}

// answer is what the reference makes of a case.
type answer struct {
	results []fhe.Ciphertext
	// wires is nil if they are not to be compared.
	wires *Tape
}

// answer executes a case, with a recorder if the wires are to be compared.
func (b *bench) answer(ctx context.Context, c Case, wires bool) (*answer, error) {
	plan, keys, err := b.load(ctx, c)
	if err != nil {
		return nil, fmt.Errorf("reference: %w", err)
	}
	out, opts := &answer{}, fhe.RunOptions{}
	if wires {
		out.wires = &Tape{}
		opts.Recorder = out.wires
	}
	if out.results, err = fhe.Execute(ctx, plan, keys, c.Inputs, opts); err != nil {
		return nil, fmt.Errorf("reference: %w", err)
	}
	return out, nil
}

// compare runs a case and returns all differences from the reference's answer. If that has wires,
// there is a recorded run, too.
func (b *bench) compare(ctx context.Context, c Case, want *answer) error {
	before := cloneInputs(c.Inputs)
	plan, keys, err := b.load(ctx, c)
	if err != nil {
		return err
	}
	var found []error
	if want.wires != nil {
		tape := &Tape{}
		got, err := fhe.Execute(ctx, plan, keys, c.Inputs, fhe.RunOptions{Recorder: tape})
		if err != nil {
			return fmt.Errorf("recorded run: %w", err)
		}
		found = append(found, same("recorded run", got, want.results))
		if err := tape.Diff(want.wires); err != nil {
			found = append(found, fmt.Errorf("recorded wires differ from the reference's: %w", err))
		}
	}
	var steps []int
	plain, err := fhe.Execute(ctx, plan, keys, c.Inputs, fhe.RunOptions{
		Progress: func(done int) { steps = append(steps, done) },
	})
	if err != nil {
		return fmt.Errorf("plain run: %w", err)
	}
	found = append(found, same("plain run", plain, want.results),
		checkProgress(steps, len(c.Compiled.Plan.Steps)))
	for i := range before {
		if !before[i].C[0].Equal(c.Inputs[i].C[0]) || !before[i].C[1].Equal(c.Inputs[i].C[1]) {
			found = append(found, fmt.Errorf("the run changed input ciphertext %d", i))
		}
	}
	return errors.Join(found...)
}

// checkProgress returns an error unless there was one call per step, in order.
func checkProgress(calls []int, steps int) error {
	if len(calls) != steps {
		return fmt.Errorf("%d progress calls for %d steps", len(calls), steps)
	}
	for i, done := range calls {
		if done != i+1 {
			return fmt.Errorf("progress call %d reports %d completed steps", i, done)
		}
	}
	return nil
}

func cloneInputs(in []fhe.Ciphertext) []fhe.Ciphertext {
	out := make([]fhe.Ciphertext, len(in))
	for i, ct := range in {
		out[i] = ct
		out[i].C = [2]fhe.Poly{ct.C[0].Clone(), ct.C[1].Clone()}
	}
	return out
}

// same returns an error unless two lists of results have the same bytes.
func same(what string, got, want []fhe.Ciphertext) error {
	if len(got) != len(want) {
		return fmt.Errorf("%s: %d results instead of %d", what, len(got), len(want))
	}
	var found []error
	for i := range want {
		for c := range want[i].C {
			if !got[i].C[c].Equal(want[i].C[c]) {
				found = append(found, fmt.Errorf(
					"%s: component %d of result %d differs from the reference's", what, c, i))
			}
		}
	}
	return errors.Join(found...)
}
