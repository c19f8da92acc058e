package importer

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// deployment is a draft with its Plan.
type deployment struct {
	draft    *draft
	program  *fhe.Program
	compiled *fhe.Compiled
	costs    spec.Costs
}

const (
	// toleranceBits is the precision that a manifest promises if it can be proven.
	toleranceBits = 6
	// honestBitsMin is the precision below which the noise of encryption would change answers.
	honestBitsMin = 10
)

// errNoise is returned for a parameter set in which even an honest node is too imprecise.
var errNoise = errors.New("the noise of encryption would change the answers")

// deploy compiles a draft for a parameter set, and completes its manifest.
func deploy(ctx context.Context, d *draft, params *fhe.Params) (deployment, error) {
	m := d.manifest
	m.Params = params.Name()
	if err := d.dropLargeRow(ctx); err != nil {
		return deployment{}, err
	}
	budget, err := keyBudget(ctx, d)
	if err != nil {
		return deployment{}, err
	}
	m.RotationKeysMax = budget
	out, err := price(ctx, d)
	// Composed rotations round more often, which can cost proven bits. A Plan's constants can take a
	// gigabyte, so only one Plan is kept at a time.
	if bits := out.costs.ProvenBits; err == nil && budget != 0 && bits < toleranceBits &&
		bits >= -budgetBitsMax && !m.IsSealed() {
		m.RotationKeysMax = 0
		if out, err = price(ctx, d); err == nil && out.costs.ProvenBits <= max(0, bits) {
			m.RotationKeysMax = budget
			out, err = price(ctx, d)
		}
	}
	if err != nil {
		return deployment{}, err
	}
	if out.costs.HonestBits < honestBitsMin {
		return deployment{}, errNoise
	}
	m.ToleranceBits = min(toleranceBits, out.costs.ProvenBits)
	if m.ToleranceBits < 1 {
		m.ToleranceBits, m.CheckedBy = 0, abi.CheckRerun
	}
	return out, nil
}

// budgetBitsMax is the most proven bits that more rotation keys can be expected to gain.
const budgetBitsMax = 4

// proofRatio is how much longer a proof may take in return for fewer rotation keys.
const proofRatio = 1.3

// keyBudget returns the fewest rotation keys whose proof is within [proofRatio] of that without a
// budget, or 0 if no key can be saved.
func keyBudget(ctx context.Context, d *draft) (int, error) {
	// The packed matrices of large sealed trees need most of their keys, and take seconds to compile.
	if d.block || d.manifest.IsSealed() && len(d.model) > largeModel {
		return 0, nil
	}
	free, err := preview(ctx, d, 0)
	if err != nil {
		return 0, err
	}
	low, high := 1, free.keys
	for low < high {
		middle := (low + high) / 2
		next, err := preview(ctx, d, middle)
		if err != nil && !errors.Is(err, fhe.ErrLimit) {
			return 0, err
		}
		if err == nil && next.slowdown(free) <= proofRatio {
			high = middle
		} else {
			low = middle + 1
		}
	}
	if high == free.keys {
		return 0, nil
	}
	return high, nil
}

// effort describes a Plan by its rotation keys, its work, and the nominal cost of its proof, which
// is 0 if there can be none. The cost is that of version 1 at fixed prices, so that the same model
// gets the same Plan on every machine, however fast the prover becomes.
type effort struct {
	keys          int
	work, proveUS int64
}

// preview returns the effort of the draft's Plan for a budget of rotation keys.
func preview(ctx context.Context, d *draft, keys int) (effort, error) {
	return interruptible(ctx, func() (effort, error) {
		p, blob, options, err := d.program()
		if err != nil {
			return effort{}, err
		}
		options.RotationKeysMax = keys
		plan, err := squeeze.Preview(p, blob, options)
		if err != nil {
			return effort{}, err
		}
		e := effort{keys: len(plan.Galois), work: squeeze.Work(plan)}
		if d.manifest.IsSealed() {
			return e, nil
		}
		if system, err := identity.Build(plan, identity.Options{}); err == nil {
			e.proveUS = system.ProveMicros()
		}
		return e, nil
	})
}

// slowdown returns the ratio of the costs of two proofs, or that of the work if one is missing.
func (e effort) slowdown(base effort) float64 {
	if e.proveUS == 0 || base.proveUS == 0 {
		return float64(e.work) / float64(base.work)
	}
	return float64(e.proveUS) / float64(base.proveUS)
}

// deployDots finds the largest scale of the client's numbers that leaves room for the scores.
func deployDots(ctx context.Context, d *draft, params *fhe.Params, frac int) (deployment, error) {
	// dotScaleMin is the smallest useful scale of the input, in bits.
	const dotScaleMin = 14
	m := d.manifest
	m.Params, m.ToleranceBits = params.Name(), toleranceBits
	for scale := dotBits - frac; scale >= dotScaleMin; scale-- {
		for i := range m.Inputs {
			m.Inputs[i].ScaleBits = scale
		}
		out, err := price(ctx, d)
		if ctx.Err() != nil {
			return deployment{}, ctx.Err()
		}
		if err == nil && out.costs.ProvenBits >= toleranceBits {
			return out, nil
		}
		if err == nil {
			break
		}
	}
	return deployment{}, fmt.Errorf("%w: the scores do not fit at any scale", spec.ErrModel)
}

// interruptible returns the result of f, or the context's error as soon as there is one. In that
// case f runs on until it ends, so the caller must abandon everything that f uses.
func interruptible[T any](ctx context.Context, f func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	if ctx.Err() == nil {
		go func() {
			value, err := f()
			done <- result{value, err}
		}()
	}
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}

// rerunNote tells the author that a Brain is of the class [abi.CheckRerun].
const rerunNote = "no precision can be proven, so the Brain is of the class rerun: a client checks " +
	"each answer by doing the node's work again, and has no proof to show to others"

// Finish completes the costs of a deployment, begins its report, and seals it if the options say
// so.
func (job *Job) Finish(ctx context.Context, out deployment, scores Scores) (*draft, error) {
	d, o := out.draft, job.options
	d.factorMax = out.compiled.FactorMax
	if d.manifest.NeedsRerun() && !o.Sealed {
		d.notes = append(d.notes, rerunNote)
	}

	if o.Price != nil {
		if err := o.Price(out.compiled, &out.costs); err != nil {
			return nil, err
		}
	}
	d.report = job.NewReport(scores, out.costs)

	if o.Sealed {
		if err := job.seal(out, scores); err != nil {
			return nil, err
		}
	}

	// The Plan for one row is freed before that for a block is compiled.
	out.compiled = nil
	d.collect()
	if o.Sealed && !d.block {
		return d, job.addBlock(ctx, d)
	}
	return d, nil
}

// dotBits is the number of fractional bits that the weights and the input of a dot product share:
// those of the smallest modulus, less those of the scores.
const dotBits = 40

// noiseDeviations is how many times its usual size the error of encryption can be.
const noiseDeviations = 6
