package fhetest

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/known"
)

// Hand-written Plans and uniform operands are in package fhe/known, because nodes and benchmarks
// need them without a test. They are here under the same names, so that the test of an engine
// needs this package alone.
type (
	// PlanBuilder is [known.PlanBuilder].
	PlanBuilder = known.PlanBuilder
	// Case is [known.Case].
	Case = known.Case
)

// NewPlanBuilder is [known.NewPlanBuilder].
func NewPlanBuilder(p *fhe.Params, packing abi.Packing) *PlanBuilder {
	return known.NewPlanBuilder(p, packing)
}

// StepsCase is [known.StepsCase].
func StepsCase(p *fhe.Params, level int) (Case, error) { return known.StepsCase(p, level) }

// ExtendedCase is [known.ExtendedCase].
func ExtendedCase(p *fhe.Params, level int) (Case, error) { return known.ExtendedCase(p, level) }

// UniformPoly is [known.UniformPoly].
func UniformPoly(n int, moduli []uint64, index ...uint64) (fhe.Poly, error) {
	return known.UniformPoly(n, moduli, index...)
}

// UniformInputs is [known.UniformInputs].
func UniformInputs(p *fhe.Plan, seed uint64) ([]fhe.Ciphertext, error) {
	return known.UniformInputs(p, seed)
}

// UniformKeys is [known.UniformKeys].
func UniformKeys(p *fhe.Params, need fhe.KeyNeed) (*fhe.KeySet, error) {
	return known.UniformKeys(p, need)
}

// HalfBits is [known.HalfBits].
func HalfBits(p *fhe.Params) int { return known.HalfBits(p) }

// WideBits is [known.WideBits].
func WideBits(p *fhe.Params) int { return known.WideBits(p) }

// KnownAnswers holds an engine to the known answers of the suite's parameter sets and of
// ckks-13, which takes about a second with the reference engine. It returns [known.ErrAnswer] for
// a wrong result, or the engine's error. A parameter set that the engine does not support is left
// out.
func KnownAnswers(ctx context.Context, e fhe.Engine) error {
	sets, err := SuiteParams()
	if err != nil {
		return err
	}
	smallest, err := fhe.ParamsByName("ckks-13")
	if err != nil {
		return err
	}
	ran := 0
	for _, p := range append(sets, smallest) {
		err := known.Check(ctx, e, p)
		switch {
		case errors.Is(err, fhe.ErrUnsupported):
		case err != nil:
			return err
		default:
			ran++
		}
	}
	if ran == 0 {
		return fmt.Errorf("%w: %s supports no parameter set with a known answer",
			known.ErrAnswer, e.Name())
	}
	return nil
}
