package planning

import (
	"errors"
	"math"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// lastResort is the parameter set for a public Brain that reaches its accuracy in no other. It has
// more levels and a larger scale, but its proofs cost several times as much.
const lastResort = "ckks-16"

// parameterSets returns the sets from which the build chooses, smallest first.
func parameterSets() []string { return []string{"ckks-13", "ckks-14", "ckks-15", lastResort} }

var errUnusedSecret = errors.New("no number of the secret table has an effect on the answer")

// A trial is a candidate as a Brain of its own, with one parameter set.
type trial struct {
	*candidate

	manifest *abi.Manifest
	program  *fhe.Program
	model    fhe.Model
	// compiler is the version that judges the trial.
	compiler squeeze.Version
	// work is the cost of the Plan, and levels its depth.
	work   int64
	levels int

	// encryption has the error that encryption adds to each output, in the author's unit. It is nil
	// until the trial is judged.
	encryption []float64
	// toleranceBits is the most that the manifest can promise.
	toleranceBits int
	// seal is nil for a public Brain.
	seal *sealTrial
}

// tooDeep reports whether a larger parameter set could cure an error.
func tooDeep(err error) bool {
	return errors.Is(err, fhe.ErrDepth) || errors.Is(err, fhe.ErrLimit)
}

// price returns the trial of a candidate with a parameter set, which is not judged yet.
func (c *candidate) price(d *description, params string) (*trial, error) {
	alone := *c
	alone.Arguments = nil

	m := d.manifest()
	m.Params = params
	for i := range m.Request {
		m.Request[i].Public = false
	}
	model := alone.addTo(m, nil, d.sealed())
	if d.sealed() && model == nil {
		return nil, errUnusedSecret
	}
	if d.sealed() {
		seal(m, abi.AnswerBitsMax)
	}
	if err := m.Check(); err != nil {
		return nil, err
	}

	t := &trial{candidate: c, manifest: m, model: fhe.ReadModel(model)}
	var err error
	if t.program, err = c.program(m); err != nil {
		return nil, err
	}

	options := squeeze.OptionsFor(m, nil)
	plan, err := squeeze.Preview(t.program, t.model, options)
	if err != nil {
		return nil, err
	}
	t.compiler, t.work = options.Version, squeeze.Work(plan)
	for _, input := range plan.Inputs {
		t.levels = max(t.levels, input.Level)
	}
	return t, nil
}

// judge finds the error that encryption adds. For a public Brain it is what a proof guarantees,
// after clients have rounded to that bound.
//
// The trial promises no tolerance, so the compiler sets no limit on the factors of products, and
// the bound holds for every request within the ranges.
func (t *trial) judge(sealed bool) error {
	options := t.compiler.OptionsFor(t.manifest, nil)
	options.Undigested = !sealed

	compiled, err := squeeze.CompileWith(t.program, t.model, encode.New(), options)
	if err != nil {
		return err
	}
	if sealed {
		return t.judgeSeal(compiled)
	}

	guarantee, err := compiled.Guarantee()
	if err != nil {
		return err
	}

	tolerance, err := compiled.Tolerance()
	if err != nil {
		return err
	}

	t.toleranceBits = toleranceBitsMax
	for _, o := range t.Outputs {
		noise := noiseOf(guarantee, o.Name)
		t.encryption = append(t.encryption, stated.RoundingGrowth*noise.Proven*o.Unit)

		proven := noiseOf(tolerance, o.Name).ProvenBits
		t.toleranceBits = min(t.toleranceBits, proven+bits.Len(uint(o.Bound))-1)
	}
	return nil
}

// toleranceBitsMax is more than any parameter set proves.
const toleranceBitsMax = 40

func noiseOf(noise fhe.Noise, name string) fhe.OutputNoise {
	i := slices.IndexFunc(noise.Outputs, func(o fhe.OutputNoise) bool { return o.Name == name })
	return noise.Outputs[i]
}

// totalError returns the stated error of an output of a judged trial, in the author's unit. It is
// infinite if a node would refuse the Brain.
func (t *trial) totalError(index int) float64 {
	o, sealed := t.Outputs[index], t.seal != nil
	if o.errorPPM(sealed) > million || t.unpromised() {
		return math.Inf(1)
	}
	return o.fitError(sealed) + t.encryption[index]
}

// unpromised reports whether a judged trial is public, and its manifest can promise no tolerance.
func (t *trial) unpromised() bool { return t.seal == nil && t.toleranceBits < 1 }

// excess returns the output that is furthest from its accuracy, and the ratio of its error to that
// accuracy. The trial passes if the ratio is at most 1.
func (t *trial) excess() (index int, ratio float64) {
	return worstOutput(t.Outputs, t.totalError)
}

func (t *trial) passes() bool {
	_, ratio := t.excess()
	return ratio <= 1
}

// passesUnrounded is [trial.passes] without the rounding of a public Brain's clients. Releases up
// to 0.8.0 did not count it, and their choices must still give the same module.
func (t *trial) passesUnrounded() bool {
	if t.seal != nil {
		return t.passes()
	}

	_, ratio := worstOutput(t.Outputs, func(i int) float64 {
		return t.totalError(i) - t.encryption[i] + t.encryption[i]/stated.RoundingGrowth
	})
	return ratio <= 1
}

// fitExcess is like [trial.excess] for constants and series alone.
func (c *candidate) fitExcess(sealed bool) (index int, ratio float64) {
	return worstOutput(c.Outputs, func(i int) float64 { return c.Outputs[i].fitError(sealed) })
}

// excessWith is the ratio of [trial.excess] with given errors of encryption, before a manifest
// rounds the fit up. Unlike that rounding, the fit is nearly the same for all layouts.
func (c *candidate) excessWith(encryption []float64) float64 {
	_, ratio := worstOutput(c.Outputs, func(i int) float64 {
		return c.Outputs[i].offset() + encryption[i]
	})
	return ratio
}

func worstOutput(outputs []output, errorOf func(index int) float64) (index int, ratio float64) {
	for i, o := range outputs {
		if r := errorOf(i) / o.Accuracy; !(r <= ratio) {
			index, ratio = i, r
		}
	}
	return index, ratio
}
