package squeeze

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// EncodedBytesMax bounds the memory of a Plan's encoded constants.
const EncodedBytesMax int64 = 4 << 30

// ErrMemory is returned for a Plan that is good, but too large for this machine.
var ErrMemory = errors.New("not enough memory for the Plan")

// Options configures a compilation. The zero value runs all lossless passes and assumes that every
// output is bounded by 1. [OptionsFor] returns the options of a registered Brain.
type Options struct {
	// Version is that of the compiler; empty for the newest. A Plan is made the same way for ever
	// only by a version that is named.
	Version Version
	// Outputs, if not nil, are the results that the manifest declares for the Program's public
	// arguments. The Program must make exactly these, in any order, and the scale of each must
	// leave room for its bound. They decide whether a Program is refused, but never affect its
	// Plan.
	Outputs []abi.Output
	// ToleranceBits, if not 0, is the precision that the manifest asks for. Where the inputs' bounds
	// alone do not allow to prove it, the compiler finds the largest [fhe.Compiled.FactorMax] with
	// which it is proven.
	ToleranceBits int
	// Backward lets [VersionBackward] admit a Plan that would otherwise miss ToleranceBits.
	Backward bool
	// Without lists passes to leave out; all of [Passes], and no Loss, give the baseline that
	// savings are measured against.
	Without []Pass
	// Loss lets lossy passes run; nil lets none.
	Loss *Allowance
	// RotationKeysMax, if not 0, bounds the rotation keys that the Plan needs.
	RotationKeysMax int
	// ConstantBytesMax, if not 0, is the memory that this machine has for the encoded constants,
	// less than [EncodedBytesMax]. It, too, decides only whether a Program is refused.
	ConstantBytesMax int64
	// Undigested omits the digests of encoded constants, which take most of the time for a short
	// Program. The result has the same bounds, but like a [Preview] it is not the Plan that runs.
	Undigested bool
}

// OptionsFor returns the options that a manifest declares for a Program with these public
// arguments, for the newest version of the compiler.
func OptionsFor(m *abi.Manifest, args abi.Args) Options {
	if m.Params == abi.ParamsForest {
		return VersionForest.OptionsFor(m, args)
	}
	return newest.OptionsFor(m, args)
}

// OptionsFor returns the options that a manifest declares for a Program with these public
// arguments. Every party that compiles a registered Brain uses these options, so that all get the
// same Plan. For some manifests they name [VersionCalc] in place of v.
func (v Version) OptionsFor(m *abi.Manifest, args abi.Args) Options {
	v = v.forManifest(m)
	o := Options{
		Version: v, Outputs: m.OutputsFor(args), RotationKeysMax: m.RotationKeysMax,
		ToleranceBits: m.ToleranceBits,
		Backward:      m.ToleranceBits > 0 && !m.NeedsRerun() && !m.IsSealed(),
	}
	r, err := v.rules()
	if m.LossBits == 0 || err != nil { // the compiler refuses an unknown version
		return o
	}
	o.Loss = &Allowance{Bits: m.LossBits, Examples: make(map[string]fhe.ModelRange)}
	if m.ToleranceBits == 0 { // nothing is proven of small scales, see docs/internals/compiler.md
		o.Loss.Sets = r.smallSets()
	}
	for _, in := range m.InputsFor(args) {
		if t, ok := m.Tensor(in.Calibration); ok { // a checked manifest has it
			o.Loss.Examples[in.Name] = fhe.ModelRange{
				Digest: m.Model.Digest, Type: t.Type, Offset: t.Offset, Count: t.Count(), Frac: t.Frac,
			}
		}
	}
	return o
}

// Baseline returns the same options without any pass.
func (o Options) Baseline() Options {
	return Options{Version: o.Version, Outputs: o.Outputs, Without: Passes()}
}

// Lossless returns the same options without lossy passes.
func (o Options) Lossless() Options {
	o.Loss = nil
	return o
}

// Compile compiles a Program with the zero [Options].
func Compile(prog *fhe.Program, model fhe.Model, enc fhe.ConstantEncoder) (*fhe.Compiled,
	error,
) {
	return CompileWith(prog, model, enc, Options{})
}

// CompileWith compiles a Program for its parameter set and encodes the constants with enc.
//
// Errors wrap [fhe.ErrDepth] if the Program needs more levels than the set has,
// [fhe.ErrRange] if a scale does not leave room for an output or a constant, or if inputs
// declare scales that do not go together, [fhe.ErrName] or [fhe.ErrType] if the Program does
// not make the declared outputs or a pass is unknown, [fhe.ErrLimit] if the Plan would
// exceed a limit or need more rotation keys than allowed, [ErrMemory] if this machine lacks the
// memory for its constants, [ErrVersion] if this program lacks the version of the compiler,
// [ErrTooOld] if the Program needs a newer one, and are those of [fhe.Model.Values] if the model
// does not fit. With an [Allowance], examples that are missing or malformed are errors of the same
// kinds.
func CompileWith(prog *fhe.Program, model fhe.Model, enc fhe.ConstantEncoder, opts Options) (
	*fhe.Compiled, error,
) {
	e, err := plan(prog, model, opts)
	if err != nil {
		return nil, fmt.Errorf("compile Program: %w", err)
	}
	need := e.plan.Cost().EncodedBytes
	if opts.ConstantBytesMax != 0 && need > opts.ConstantBytesMax {
		return nil, fmt.Errorf("compile Program: %w: its constants need %d MiB, but %d MiB are available",
			ErrMemory, need>>20, opts.ConstantBytesMax>>20)
	}
	squeezer := firstMaker(e.plan, prog, model, opts)
	e.undigested = opts.Undigested
	c, err := e.compiled(enc)
	if err != nil {
		return nil, fmt.Errorf("compile Program: %w", err)
	}
	c.Squeezer, c.Declared = string(squeezer), opts.Outputs
	if opts.Loss != nil {
		c.LossBits = opts.Loss.Bits
	}
	if err := BoundNoise(c, opts); err != nil {
		return nil, fmt.Errorf("compile Program: %w", err)
	}
	return c, nil
}

// Preview returns the Plan that [CompileWith] would make, without the cost of encoding its
// constants. The Plan can be counted and priced but not run, and it has another digest. Errors are
// those of CompileWith, except that a constant that exceeds the modulus is not detected.
func Preview(prog *fhe.Program, model fhe.Model, opts Options) (*fhe.Plan, error) {
	e, err := plan(prog, model, opts)
	if err != nil {
		return nil, fmt.Errorf("compile Program: %w", err)
	}
	return e.unencoded(), nil
}

func plan(prog *fhe.Program, model fhe.Model, opts Options) (*emitter, error) {
	e, _, err := relaxedPlan(prog, model, opts)
	return e, err
}

// relaxedPlan makes a Plan and says what the lossy passes did for it.
func relaxedPlan(prog *fhe.Program, model fhe.Model, opts Options) (*emitter, *relaxer, error) {
	rules, err := opts.Version.rulesFor(prog)
	if err != nil {
		return nil, nil, err
	}
	passes, err := rules.passesWithout(opts.Without)
	if err != nil {
		return nil, nil, err
	}
	bounds, err := outputBounds(prog, opts.Outputs)
	if err != nil {
		return nil, nil, err
	}
	relaxed, err := relax(prog, model, rules, bounds, opts)
	if err != nil {
		return nil, nil, err
	}
	plan := func(prog *fhe.Program) (*emitter, error) {
		if hasForest(prog) {
			return forestPlan(prog, model, rules, bounds)
		}
		if rules.block {
			return blockPlan(prog, model, passes, bounds)
		}
		if prog.Params.Bootstraps() { // the set has fixed keys
			return planWith(prog, model, passes, bounds, keyBudget{})
		}
		if rules.frugal {
			return frugalPlan(prog, model, passes, bounds, opts.RotationKeysMax)
		}
		return cheapestPlan(prog, model, passes, bounds, opts.RotationKeysMax)
	}
	e, err := plan(relaxed.prog)
	if err == nil && changedBy(relaxed.changes, PassDegree) && !e.constantsFit() {
		// The polynomials have grown too large where they are added. Those of the author remain.
		opts.Without = append(slices.Clone(opts.Without), PassDegree)
		return relaxedPlan(prog, model, opts)
	}
	if err == nil && opts.Loss != nil && slices.Contains(rules.lossyWithout(opts.Without), PassScale) {
		e, err = relaxed.smaller(e, opts.Loss, plan)
	}
	if err != nil {
		return nil, nil, err
	}
	if len(relaxed.changes) > 0 {
		e.relaxed = e.prog
	}
	e.plan.Program = prog.Digest() // a Plan is known by what the module recorded
	return e, relaxed, nil
}

// assemble makes a Plan with all but the lossy passes.
func assemble(
	prog *fhe.Program, model fhe.Model, passes passes, bounds []int, keys keyBudget,
) (*emitter, error) {
	best, err := planWith(prog, model, passes, bounds, keys)
	if !passes.has(PassDouble) || passes.precise && err == nil { // the pass also saves roundings
		return best, err
	}
	// The pass saves transforms, and has longer constants and often more keys to read.
	usual, failed := planWith(prog, model, passes.without(PassDouble), bounds, keys)
	if err != nil || failed == nil &&
		workOf(usual.plan, passes.priceAt) <= workOf(best.plan, passes.priceAt) {
		return usual, failed
	}
	return best, nil
}

// planWith plans with exactly these passes.
func planWith(
	prog *fhe.Program, model fhe.Model, passes passes, bounds []int, keys keyBudget,
) (*emitter, error) {
	low, err := lower(prog, model, passes, keys.baby)
	if err != nil {
		return nil, err
	}
	if err := low.rewrite(prog, passes, keys); err != nil {
		return nil, err
	}
	lev, err := assignLevels(prog, low)
	if err != nil {
		return nil, err
	}
	if err := lev.checkOutputs(prog, low, bounds); err != nil {
		return nil, err
	}
	if passes.frugal && passes.has(PassRescale) {
		lev.chooseOwnScales(low.graph, low.outputs(prog))
	}
	hoisted := rotationCounts{}
	if passes.has(PassHoist) {
		hoisted = countRotations(low.graph, lev)
	}
	var double *doubler
	if passes.has(PassDouble) {
		double = extend(low.graph, lev, hoisted, low.outputs(prog), passes.precise)
	}
	return emit(prog, low, lev, hoisted, double)
}

// outputBounds returns the bound of each of the Program's outputs.
func outputBounds(prog *fhe.Program, declared []abi.Output) ([]int, error) {
	bounds := make([]int, len(prog.Outputs))
	for i, o := range prog.Outputs {
		bounds[i] = 1
		if declared == nil {
			continue
		}
		at := slices.IndexFunc(declared, func(d abi.Output) bool { return d.Name == o.Name })
		if at < 0 {
			return nil, fmt.Errorf("%w: output %q is not in the manifest", fhe.ErrName, o.Name)
		}
		d := declared[at]
		if have := prog.Nodes[o.Node].Type.Length; have != d.Length {
			return nil, fmt.Errorf("%w: output %q has length %d, the manifest declares %d",
				fhe.ErrType, o.Name, have, d.Length)
		}
		if d.Bound < 1 {
			return nil, fmt.Errorf("%w: output %q has bound %d", fhe.ErrRange, o.Name, d.Bound)
		}
		bounds[i] = d.Bound
	}
	for _, d := range declared {
		if !slices.ContainsFunc(prog.Outputs, func(o fhe.ProgramOutput) bool {
			return o.Name == d.Name
		}) {
			return nil, fmt.Errorf("%w: the Program does not produce the manifest's output %q",
				fhe.ErrName, d.Name)
		}
	}
	return bounds, nil
}
