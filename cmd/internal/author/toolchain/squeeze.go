package toolchain

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// SqueezeOptions configure [Squeeze].
type SqueezeOptions struct {
	// Module and Model are as in [CheckOptions].
	Module, Model string
	// Without lists passes to leave out, lossy ones too.
	Without []squeeze.Pass
	// RotationKeysMax, if not 0, overrides the manifest's limit.
	RotationKeysMax int
	// Compiler is as in [BuildOptions].
	Compiler []string
	// Time, if set, returns a Plan's running time. Commit returns the size of its prover's
	// commitment, or nil for a Plan that cannot be proven.
	Time   func(*fhe.Compiled) (RunTime, error)
	Commit func(*fhe.Plan) (*Commitment, error)
}

// RunTime is how long a Plan runs.
type RunTime struct {
	// RunUS is the time on one core of this machine with the native engine, predicted from operation
	// counts. MeasuredUS is the time of an actual run, or 0 if there was none. Both are microseconds.
	RunUS      int64 `json:"predicted_us"`
	MeasuredUS int64 `json:"measured_us"`
}

// Commitment is the size of a prover's commitment for one run: the polynomials, and the bits of
// their coefficients.
type Commitment struct {
	Wires int   `json:"wires"`
	Bits  int64 `json:"committed_bits"`
	// ProveUS is the proving time in microseconds on one core, predicted from operation counts.
	ProveUS int64 `json:"predicted_prove_us"`
}

// SqueezeReport describes the savings of the compiler's passes on a module's Plans.
type SqueezeReport struct {
	File   string         `json:"file"`
	Module abi.Digest     `json:"module"`
	Params string         `json:"params"`
	Plans  []SqueezedPlan `json:"plans"`
}

// SqueezedPlan is a Program with its Plan and the Plans that it has without some passes.
type SqueezedPlan struct {
	Args    string       `json:"public_arguments"`
	Program *fhe.Program `json:"-"`
	Plan    *fhe.Plan    `json:"-"`
	Digest  abi.Digest   `json:"plan"`
	// Ratio is that of the lossless passes; Rows show these alone.
	Ratio float64       `json:"ratio"`
	Rows  []SqueezedRow `json:"rows"`
	// Lossy shows the lossy passes; it is empty unless the manifest allows a loss.
	Lossy []LossyRow `json:"lossy,omitempty"`
	// Baseline and Squeezed give the precision and proving cost of the two Plans.
	Baseline PlanQuality `json:"baseline"`
	Squeezed PlanQuality `json:"squeezed"`
}

// SqueezedRow is a line of the ablation table.
type SqueezedRow struct {
	Name string `json:"name"`
	// Params is the parameter set: without some passes a Program may need a larger one.
	Params string  `json:"params"`
	FHE    float64 `json:"steps"`
	// Ratio compares the row's steps with those of the baseline.
	Ratio      float64     `json:"ratio"`
	Commitment *Commitment `json:"commitment"`
	squeeze.Variant
}

// LossyRow is a row in the table of lossy passes: the Plan's cost when they run with the other
// passes, their error on the calibration inputs, and the changes that they made.
type LossyRow struct {
	SqueezedRow

	Losses  []squeeze.OutputLoss `json:"losses"`
	Changes []squeeze.Change     `json:"changes"`
}

// PlanQuality holds the properties of a Plan other than its counters.
type PlanQuality struct {
	// HonestBits and ProvenBits are the smallest of all outputs; see [fhe.OutputNoise]. With
	// Intervals they hold for inputs that keep the argument of each Chebyshev series within its
	// interval.
	HonestBits int  `json:"honest_bits"`
	ProvenBits int  `json:"proven_bits"`
	Intervals  bool `json:"intervals"`
	RunTime
	Commitment *Commitment `json:"commitment"`
}

// Squeeze runs infer for the module's public arguments and compiles the recorded Programs with and
// without each pass.
func Squeeze(ctx context.Context, o SqueezeOptions) (r *SqueezeReport, err error) {
	file, err := readBounded(o.Module, abi.ModuleBytesMax)
	if err != nil {
		return nil, fmt.Errorf("read module: %w", err)
	}
	sandbox, err := runtime.New(ctx, runtime.Config{Compiler: o.Compiler})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, sandbox.Close(context.WithoutCancel(ctx))) }()
	module, err := sandbox.Load(ctx, file)
	if err != nil {
		return nil, err
	}
	m := module.Manifest()
	if m.IsLanguage() {
		return nil, ErrNoPlan
	}
	model, err := readModelOf(m, o.Module, o.Model)
	if err != nil {
		return nil, err
	}
	r = &SqueezeReport{
		File: o.Module, Module: abi.SumDigest(file), Params: m.Params, Plans: []SqueezedPlan{},
	}
	for _, args := range m.Combinations() {
		program, err := module.RunInfer(ctx, args)
		if err != nil {
			return nil, err
		}
		options := squeeze.OptionsFor(m, args)
		options.Without = o.Without
		if o.RotationKeysMax != 0 {
			options.RotationKeysMax = o.RotationKeysMax
		}
		p, err := squeezed(program, fhe.ReadModel(model), options, o)
		if err != nil {
			return nil, fmt.Errorf("squeeze the Program for %q: %w", args.String(), err)
		}
		p.Args = args.String()
		r.Plans = append(r.Plans, *p)
	}
	return r, nil
}

func squeezed(
	program *fhe.Program, model fhe.Model, options squeeze.Options, o SqueezeOptions,
) (*SqueezedPlan, error) {
	if program.Params.Bootstraps() {
		return squeezedDeep(program, model, options, o)
	}
	a, err := squeeze.Ablate(program, model, options)
	if err != nil {
		return nil, err
	}
	lossy, err := squeeze.AblateLossy(program, model, options)
	if err != nil {
		return nil, err
	}
	p := &SqueezedPlan{Program: program, Ratio: a.Ratio(a.All)}
	if err := p.fill(a, lossy, o.Commit); err != nil {
		return nil, err
	}
	if p.Plan, p.Squeezed, err = quality(program, model, options, o); err != nil {
		return nil, err
	}
	p.Digest = p.Plan.Digest()
	base := *program
	base.Params = a.Baseline.Plan.Params // it may need a larger set
	_, p.Baseline, err = quality(&base, model, options.Baseline(), o)
	return p, err
}

// fill writes the tables. lossy is nil if no loss is allowed.
func (p *SqueezedPlan) fill(
	a *squeeze.Ablation, lossy *squeeze.LossyAblation, commit func(*fhe.Plan) (*Commitment, error),
) (err error) {
	row := func(name string, v squeeze.Variant) SqueezedRow {
		out := SqueezedRow{
			Name: name, Params: v.Plan.Params.Name(), FHE: v.Counters.Steps(), Ratio: a.Ratio(v),
			Variant: v,
		}
		if commit != nil && err == nil {
			out.Commitment, err = commit(v.Plan)
		}
		out.Plan = nil
		return out
	}
	add := func(name string, v squeeze.Variant) { p.Rows = append(p.Rows, row(name, v)) }
	add("baseline", a.Baseline)
	for i, pass := range a.All.Passes {
		add("only "+string(pass), a.Only[i])
	}
	add("all passes", a.All)
	for i, pass := range a.All.Passes {
		add("all but "+string(pass), a.Without[i])
	}
	if lossy == nil {
		return err
	}
	change := func(name string, v squeeze.LossyVariant) {
		p.Lossy = append(p.Lossy, LossyRow{row(name, v.Variant), v.Losses, v.Changes})
	}
	for i, pass := range lossy.All.Passes {
		change("only "+string(pass), lossy.Only[i])
	}
	change("all lossy passes", lossy.All)
	return err
}

// quality compiles a Program, bounds the noise of its Plan, and obtains its running time and
// commitment size.
func quality(
	program *fhe.Program, model fhe.Model, options squeeze.Options, o SqueezeOptions,
) (plan *fhe.Plan, q PlanQuality, err error) {
	compiled, err := squeeze.CompileWith(program, model, encode.New(), options)
	if err != nil {
		return nil, q, err
	}
	noise, err := compiled.Noise()
	if err != nil {
		return nil, q, err
	}
	q.Intervals = noise.Intervals
	for i, out := range noise.Outputs {
		if i == 0 || out.HonestBits < q.HonestBits {
			q.HonestBits = out.HonestBits
		}
		if i == 0 || out.ProvenBits < q.ProvenBits {
			q.ProvenBits = out.ProvenBits
		}
	}
	if o.Time != nil {
		if q.RunTime, err = o.Time(compiled); err != nil {
			return nil, q, err
		}
	}
	if o.Commit != nil {
		q.Commitment, err = o.Commit(compiled.Plan)
	}
	return compiled.Plan, q, err
}
