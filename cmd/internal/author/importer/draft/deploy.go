package draft

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// Deployment is a draft with its Plan.
type Deployment struct {
	Draft    *Draft
	program  *fhe.Program
	Compiled *fhe.Compiled
	Costs    spec.Costs
}

const (
	// toleranceBits is the precision that a manifest promises if it can be proven.
	toleranceBits = 6
	// HonestBitsMin is the precision below which the noise of encryption would change answers.
	HonestBitsMin = 10
)

// ErrNoise is returned for a parameter set in which even an honest node is too imprecise.
var ErrNoise = errors.New("the noise of encryption would change the answers")

// Deploy compiles a draft for a parameter set, and completes its manifest.
func Deploy(ctx context.Context, d *Draft, params *fhe.Params) (Deployment, error) {
	m := d.Manifest
	m.Params = params.Name()
	if err := d.dropLargeRow(ctx); err != nil {
		return Deployment{}, err
	}

	budget, err := keyBudget(ctx, d)
	if err != nil {
		return Deployment{}, err
	}

	m.RotationKeysMax = budget
	out, err := price(ctx, d)
	// Composed rotations round more often, which can cost proven bits. A Plan's constants can take a
	// gigabyte, so only one Plan is kept at a time.
	if bits := out.Costs.ProvenBits; err == nil && budget != 0 && bits < toleranceBits &&
		bits >= -budgetBitsMax && !m.IsSealed() {
		m.RotationKeysMax = 0
		out, err = price(ctx, d)
		if err == nil && out.Costs.ProvenBits <= max(0, bits) {
			m.RotationKeysMax = budget
			out, err = price(ctx, d)
		}
	}

	if err != nil {
		return Deployment{}, err
	}
	if out.Costs.HonestBits < HonestBitsMin {
		return Deployment{}, ErrNoise
	}

	if err := chooseCheck(ctx, &out); err != nil {
		return Deployment{}, err
	}
	return out, nil
}

// budgetBitsMax is the most proven bits that more rotation keys can be expected to gain.
const budgetBitsMax = 4

// proofRatio is how much longer a proof may take in return for fewer rotation keys.
const proofRatio = 1.3

// keyBudget returns the fewest rotation keys whose proof is within [proofRatio] of that without a
// budget, or 0 if no key can be saved.
func keyBudget(ctx context.Context, d *Draft) (int, error) {
	// The packed matrices of large sealed trees need most of their keys, and take seconds to compile.
	if d.Block || d.Manifest.IsSealed() && len(d.Model) > largeModel {
		return 0, nil
	}

	free, err := preview(ctx, d, 0)
	if err != nil {
		return 0, err
	}

	low := 1
	high := free.keys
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
func preview(ctx context.Context, d *Draft, keys int) (effort, error) {
	return Interruptible(ctx, func() (effort, error) {
		p, blob, options, err := d.Program()
		if err != nil {
			return effort{}, err
		}

		options.RotationKeysMax = keys
		plan, err := squeeze.Preview(p, blob, options)
		if err != nil {
			return effort{}, err
		}

		e := effort{keys: len(plan.Galois), work: squeeze.Work(plan)}
		if d.Manifest.IsSealed() {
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

// DeployDots finds the largest scale of the client's numbers that leaves room for the scores.
func DeployDots(ctx context.Context, d *Draft, params *fhe.Params, frac int) (Deployment, error) {
	// dotScaleMin is the smallest useful scale of the input, in bits.
	const dotScaleMin = 14
	m := d.Manifest
	m.Params = params.Name()
	m.ToleranceBits = toleranceBits
	for scale := DotBits - frac; scale >= dotScaleMin; scale-- {
		for i := range m.Inputs {
			m.Inputs[i].ScaleBits = scale
		}

		out, err := price(ctx, d)
		if ctx.Err() != nil {
			return Deployment{}, ctx.Err()
		}
		if err == nil && out.Costs.ProvenBits >= toleranceBits {
			return out, nil
		}
		if err == nil {
			break
		}
	}

	return Deployment{}, fmt.Errorf("%w: the scores do not fit at any scale", spec.ErrModel)
}

// Interruptible returns the result of f, or the context's error as soon as there is one. In that
// case f runs on until it ends, so the caller must abandon everything that f uses.
func Interruptible[T any](ctx context.Context, f func() (T, error)) (T, error) {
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

// Finish completes the costs of a deployment, begins its report, and seals it if the options say
// so.
func (job *Job) Finish(ctx context.Context, out Deployment, scores Scores) (*Draft, error) {
	d := out.Draft
	o := job.Options
	d.factorMax = out.Compiled.FactorMax
	if d.Manifest.NeedsRerun() && !o.Sealed {
		d.Notes = append(d.Notes, rerunNote)
	}

	if o.Price != nil {
		if err := o.Price(out.Compiled, &out.Costs); err != nil {
			return nil, err
		}
	}
	d.Report = job.NewReport(scores, out.Costs)

	if o.Sealed {
		if err := job.seal(out, scores); err != nil {
			return nil, err
		}
	}

	// The Plan for one row is freed before that for a block is compiled.
	out.Compiled = nil
	d.collect()
	if o.Sealed && !d.Block {
		return d, job.addBlock(ctx, d)
	}
	return d, nil
}

// DotBits is the number of fractional bits that the weights and the input of a dot product share:
// those of the smallest modulus, less those of the scores.
const DotBits = 40

// NoiseDeviations is how many times its usual size the error of encryption can be.
const NoiseDeviations = 6
