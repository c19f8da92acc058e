package registry

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/planmem"
)

// madeKey is a combination and a version of the compiler.
type madeKey struct {
	module  abi.Digest
	args    string
	version squeeze.Version
}

// An entry of [Registry.made] takes about madeBytes, and all together madeBytesMax.
const (
	madeBytes    = 1 << 8
	madeBytesMax = 1 << 22
)

// Variant returns the compiled combination of a stored module that has a Plan, from the cache or
// made now: by the newest version of the compiler, or by an older one if the newest makes another
// Plan. The zero digest stands for the newest version's. It is shared and must not be changed.
//
// The error wraps [ErrVersion] if no version that this program has makes the Plan.
func (r *Registry) Variant(
	ctx context.Context, module abi.Digest, args abi.Args, plan abi.Digest,
) (*Variant, error) {
	return r.cache.Get(ctx, variantKey{module, args.String(), plan},
		func(ctx context.Context) (*Variant, int64, error) {
			m, err := r.load(ctx, module)
			if err != nil {
				return nil, 0, err
			}
			rec, err := r.record(ctx, m, args)
			if err != nil {
				return nil, 0, err
			}
			return r.find(ctx, rec, plan)
		})
}

// Peek returns a combination if it is in the cache.
func (r *Registry) Peek(module abi.Digest, args abi.Args, plan abi.Digest) (*Variant, bool) {
	return r.cache.Peek(variantKey{module, args.String(), plan})
}

// mayBe reports whether a version makes a Plan, or has not been tried.
func (r *Registry) mayBe(key madeKey, plan abi.Digest) bool {
	made, known := r.made.Peek(key)
	return !known || plan.IsZero() || made == plan
}

func (r *Registry) missing(module, plan abi.Digest) error {
	return fmt.Errorf("%w: %v do not reproduce the Plan %s of module %s; install the release that it was "+
		"registered with, or a newer one; if that was 0.8.0 or earlier, its sandbox may have run the module "+
		"wrongly, and the author must build and register a new version", ErrVersion, r.cfg.Versions, plan.Short(), module.Short())
}

// find compiles with one version after the other until the Plan is the wanted one.
func (r *Registry) find(
	ctx context.Context, rec *recorded, plan abi.Digest,
) (*Variant, int64, error) {
	var failed error
	made := false
	for _, version := range r.cfg.Versions {
		if ctx.Err() != nil {
			return nil, 0, ctx.Err()
		}
		if !r.mayBe(rec.madeBy(version), plan) {
			made = true
			continue
		}
		v, size, err := r.compile(rec, version)
		switch {
		case err == nil && (plan.IsZero() || v.PlanDigest == plan):
			return v, size, nil
		case err == nil, errors.Is(err, ErrVersion):
			made = true
		case failed == nil || errors.Is(err, ErrMemory): // the Plan may be the one that has no room
			failed = err
		}
	}
	if failed != nil && (!made || errors.Is(failed, ErrMemory)) {
		return nil, 0, failed
	}
	return nil, 0, r.missing(rec.module, plan)
}

// recorded is what a module's infer recorded for one combination of public arguments.
type recorded struct {
	*loaded

	module abi.Digest
	args   abi.Args
	prog   *fhe.Program
	gas    uint64
}

func (rec *recorded) key(plan abi.Digest) variantKey {
	return variantKey{rec.module, rec.args.String(), plan}
}

func (rec *recorded) madeBy(version squeeze.Version) madeKey {
	return madeKey{rec.module, rec.args.String(), version.For(rec.prog)}
}

// record runs infer once and holds the Program to the manifest.
func (r *Registry) record(ctx context.Context, m *loaded, args abi.Args) (*recorded, error) {
	if !allowed(m.guest.Manifest(), args) {
		return nil, fmt.Errorf("%w: %q", ErrArgs, args.String())
	}
	prog, gas, err := m.infer(ctx, args)
	if err != nil {
		return nil, err
	}
	if err := checkProgram(prog, m, args); err != nil {
		return nil, err
	}
	return &recorded{loaded: m, module: m.guest.Digest(), args: args, prog: prog, gas: gas}, nil
}

// infer returns the Program and what a task of it costs.
func (m *loaded) infer(ctx context.Context, args abi.Args) (*fhe.Program, uint64, error) {
	gas := uint64(0)
	guest := m.guest.Observed(func(r runtime.Report) { gas = r.Gas + r.Recorded })
	prog, err := guest.RunInfer(ctx, args)
	if err != nil {
		return nil, 0, fmt.Errorf("%w: %w", ErrInfer, err)
	}
	return prog, gas, nil
}

// compile makes the Plan of a version, and remembers which it is.
func (r *Registry) compile(rec *recorded, version squeeze.Version) (*Variant, int64, error) {
	if need, ok := r.oversized.Peek(rec.madeBy(version)); ok {
		return nil, 0, r.tooLarge(need)
	}
	options := version.OptionsFor(rec.guest.Manifest(), rec.args)
	options.ConstantBytesMax = r.cfg.ConstantBytesMax
	compiled, err := squeeze.CompileWith(rec.prog, rec.model, r.cfg.Encoder, options)
	if errors.Is(err, squeeze.ErrMemory) {
		return nil, 0, fmt.Errorf("%w: %w; raise its --memory-bytes", ErrMemory, err)
	}
	if errors.Is(err, squeeze.ErrVersion) {
		return nil, 0, fmt.Errorf("%w: %w", ErrVersion, err)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("%w: %w", ErrPlan, err)
	}
	plan := compiled.Plan.Digest()
	// Nothing but the cache can refuse, and it has no reason to.
	_, _ = r.made.Get(context.Background(), rec.madeBy(version),
		func(context.Context) (abi.Digest, int64, error) { return plan, madeBytes, nil })
	// Squeezing may take another parameter set than the manifest names.
	if err := r.cfg.Supports(compiled.Plan.Params); err != nil {
		return nil, 0, fmt.Errorf("%w: %w", ErrEngine, err)
	}
	if err := r.checkMemory(rec.madeBy(version), compiled.Plan); err != nil {
		return nil, 0, err
	}
	v := &Variant{
		Args: rec.args, Program: rec.prog, Compiled: compiled, ProgramDigest: rec.prog.Digest(),
		PlanDigest: plan, NeedsKeys: !compiled.Plan.KeyNeed().IsEmpty(), Gas: rec.gas,
		NeedsRerun: rec.guest.Manifest().NeedsRerun(),
	}
	if !v.NeedsRerun {
		if v.Noise, err = compiled.Noise(); err != nil {
			return nil, 0, fmt.Errorf("%w: %w", ErrPlan, err)
		}
	}
	cost := compiled.Plan.Cost()
	v.PeakBytes = cost.Peak
	if r.cfg.RunBytes != nil {
		if bytes, err := r.cfg.RunBytes(compiled.Plan); err == nil {
			v.PeakBytes = bytes
		}
	}
	// The structures take about as much memory as their texts.
	size := cost.EncodedBytes + int64(len(compiled.Plan.Text())) + int64(len(rec.prog.Text()))
	return v, size, nil
}

// checkMemory refuses a Plan for bootstrapping that exceeds the node's memory. The limit is soft
// for other Plans, but these would exceed it by gigabytes.
func (r *Registry) checkMemory(key madeKey, plan *fhe.Plan) error {
	if r.cfg.MemoryBytes == 0 || !plan.Params.Bootstraps() {
		return nil
	}
	need := planmem.Run(plan)
	if need <= r.cfg.MemoryBytes {
		return nil
	}
	_, _ = r.oversized.Get(context.Background(), key, // it cannot fail
		func(context.Context) (int64, int64, error) { return need, madeBytes, nil })
	return r.tooLarge(need)
}

func (r *Registry) tooLarge(need int64) error {
	return fmt.Errorf("%w: its limit is %d MB; start it with --memory-bytes %dMB or more", ErrMemory,
		r.cfg.MemoryBytes/1e6, planmem.Megabytes(need))
}
