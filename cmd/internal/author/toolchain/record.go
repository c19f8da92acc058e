package toolchain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/admit"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// recorded is the Program that infer records for one combination of public arguments.
type recorded struct {
	args    abi.Args
	program *fhe.Program
}

// record assembles the module file, runs infer for every combination of public arguments, and
// compiles the Programs as registration does. It rejects any module that a node would reject.
// first is the Program for the first combination.
func record(
	ctx context.Context, o BuildOptions, code code, texts *about.Section, b *brainsrc.Brain,
) (file []byte, first *fhe.Program, programs []BuiltProgram, err error) {
	sandbox := o.sandbox
	if sandbox == nil && code.known == nil {
		if sandbox, err = o.newSandbox(ctx); err != nil {
			return nil, nil, nil, err
		}
		defer func() { err = errors.Join(err, sandbox.Close(context.WithoutCancel(ctx))) }()
	}
	model := fhe.ReadModel(b.Model)
	file, found, err := infer(ctx, sandbox, code, texts, b.Manifest)
	if err != nil {
		return nil, nil, nil, err
	}
	if b.Manifest.Model != nil && b.Model == nil {
		if o.search != nil {
			return nil, nil, nil, fmt.Errorf("%w: params cannot be chosen without the model; name a set, or "+
				"put the model beside the manifest", abi.ErrManifest)
		}
		return file, found[0].program, nil, nil
	}
	if o.Faces != nil {
		file, err = attachSealed(file, o.Faces, found[0].program, b)
		return file, found[0].program, nil, err
	}
	if o.chosen != nil {
		if p := o.chosen[0]; p.Face.Match(found[0].program, p.Compiled.Plan) != nil {
			return nil, nil, nil, errors.New("infer must call the code that was generated from the rules")
		}
		file, err = analyse(o, file, found, o.chosen, b)
		return file, found[0].program, nil, err
	}
	o.Progress("compiling the Program")
	kinds, err := kindsOf(o.Dir, b.Manifest)
	if err != nil {
		return nil, nil, nil, err
	}
	programs, plans, err := compileAll(found, model, b, kinds, o.search)
	if errors.Is(err, fhe.ErrRange) && fitScales(found, model, b) {
		if file, found, err = infer(ctx, sandbox, code, texts, b.Manifest); err == nil {
			programs, plans, err = compileAll(found, model, b, kinds, o.search)
		}
		if errors.Is(err, fhe.ErrNoise) {
			err = fmt.Errorf("%w: the weights have too many fractional bits: lower frac, or keep the "+
				"weights as f32 and omit frac; if the file has floats already, correct the tensors' type", err)
		}
	}
	if err == nil && needsProbe(o, code, found) {
		checkAccuracy(ctx, o, sandbox, found, b)
		err = ctx.Err()
	}
	if err == nil && code.known == nil && pack.Take(file) == nil {
		file, err = analyse(o, file, found, plans, b)
	} else if err == nil {
		file, err = attachSealed(file, facesOf(plans), found[0].program, b)
	}
	return file, found[0].program, programs, err
}

// infer puts manifest and texts into the code, and runs it.
func infer(
	ctx context.Context, sandbox *runtime.Runtime, code code, texts *about.Section, m *abi.Manifest,
) (file []byte, found []recorded, err error) {
	if file, err = attach(code.module, m, texts); err != nil {
		return nil, nil, err
	}
	if code.known != nil {
		found, err = inferKnown(code.known, file, m)
		return file, found, err
	}
	module, err := sandbox.Load(ctx, file)
	if err != nil {
		return nil, nil, err
	}
	for _, args := range m.Combinations() {
		p, err := module.RunInfer(ctx, args)
		if err != nil {
			return nil, nil, withLog(err)
		}
		found = append(found, recorded{args, p})
	}
	return file, found, nil
}

// attach puts the manifest, and texts unless they are nil, into a module.
func attach(module []byte, m *abi.Manifest, texts *about.Section) ([]byte, error) {
	file, err := abi.AttachManifest(module, m)
	if err != nil || texts == nil {
		return file, err
	}
	return texts.Attach(file)
}

// inferKnown runs the known equivalent of a module's code, which avoids compiling the module.
func inferKnown(known brain.Brain, file []byte, m *abi.Manifest) (found []recorded, err error) {
	module, err := admit.Admit(file)
	if err != nil {
		return nil, err
	}
	for _, args := range m.Combinations() {
		p, err := nativerun.Infer(known, module.Digest, m, args)
		if err != nil {
			return nil, err
		}
		found = append(found, recorded{args, p})
	}
	return found, nil
}

// compileAll compiles each Program to each kind of Plan, and returns those of a sealed Brain.
// A BuiltProgram describes the first Plan. search is set while the build tries parameter sets.
func compileAll(
	found []recorded, model fhe.Model, b *brainsrc.Brain, kinds []sealing.Kind, search *paramsSearch,
) (programs []BuiltProgram, plans []*sealing.Plan, err error) {
	for _, r := range found {
		for i, kind := range kinds {
			compiled, f, err := compileOne(r, model, b.Manifest, kind)
			if err == nil && kind == sealing.Row && !compiled.Plan.Params.Forests() {
				err = checkTolerance(r, compiled, b, search)
			}
			if err != nil {
				return nil, nil, err
			}
			if f != nil {
				if f.Forest != nil || len(kinds) > 1 { // The constants are large, and no longer needed.
					compiled = &fhe.Compiled{Plan: compiled.Plan}
				}
				plans = append(plans, &sealing.Plan{Compiled: compiled, Face: f})
			}
			if i == 0 {
				programs = append(programs, BuiltProgram{
					Args: r.args.String(), Program: r.program.Digest(), Nodes: len(r.program.Nodes),
					Plan: compiled.Plan.Digest(), Steps: len(compiled.Plan.Steps),
					Bootstraps: squeeze.Count(compiled.Plan).Bootstraps,
				})
			}
		}
	}
	return programs, plans, nil
}

// compileOne compiles a Plan, and returns its face if the Brain is sealed.
func compileOne(
	r recorded, model fhe.Model, m *abi.Manifest, kind sealing.Kind,
) (*fhe.Compiled, *face.Face, error) {
	if m.IsSealed() {
		p, err := sealing.Brain{Manifest: m, Program: r.program, Model: model}.Compile(kind)
		if errors.Is(err, blind.ErrLength) || errors.Is(err, blind.ErrShape) {
			err = fmt.Errorf("%w: %w", ErrSource, err)
		}
		if err != nil {
			return nil, nil, err
		}
		return p.Compiled, p.Face, nil
	}
	compiled, err := squeeze.CompileWith(r.program, model, encode.New(), squeeze.OptionsFor(m, r.args))
	if err != nil {
		return nil, nil, fmt.Errorf("compile the Program for %q: %w", r.args.String(), err)
	}
	return compiled, nil, nil
}

// checkTolerance checks a Plan for one row against the manifest's tolerance. A missing tolerance
// only adds a note: a node rejects such a module, but it can still be measured. A set that the
// build is choosing must pass in any case, also with the guarantee of a proof.
func checkTolerance(
	r recorded, compiled *fhe.Compiled, b *brainsrc.Brain, search *paramsSearch,
) error {
	m, choosing := b.Manifest, search != nil
	err := checkPrecision(compiled, m, r.args)
	if choosing {
		// This error names a tolerance that passes both checks.
		err = cmp.Or(checkGuarantee(compiled, m, r.args), err)
	}

	if err == nil && compiled.Backward {
		if choosing && !search.backward {
			return errBackward
		}
		if !slices.Contains(b.Notes, backwardNote) {
			b.Notes = append(b.Notes, backwardNote)
		}
	}

	if errors.Is(err, fhe.ErrNoise) && m.ToleranceBits == 0 && !choosing {
		b.Notes = append(b.Notes, "tolerance_bits is 0, which promises no precision: this Brain can be "+
			`measured, and a node refuses it unless the manifest has "check": "rerun": `+err.Error())
	} else if err != nil {
		return fmt.Errorf("precision of the Program for %q: %w", r.args.String(), err)
	}
	return nil
}

// fitScales lowers the scales of inputs in coefficient packing as little as it takes for the
// results to fit: no step makes them smaller, so that they share one modulus with the weights'
// fractional bits and the bound. It reports whether it found such scales, and notes them.
func fitScales(found []recorded, model fhe.Model, b *brainsrc.Brain) bool {
	params, err := fhe.ParamsByName(b.Manifest.Params)
	if err != nil || !slices.ContainsFunc(b.Manifest.Inputs, func(in abi.Input) bool {
		return in.Packing == abi.PackCoeffs
	}) {
		return false
	}
	scaleOf := func(in abi.Input, most int) int {
		if in.ScaleBits == 0 {
			return min(params.ScaleBits(), most)
		}
		return min(in.ScaleBits, most)
	}
	fits := func(most int) bool {
		for _, r := range found {
			p := *r.program
			p.Nodes = append([]fhe.Node(nil), p.Nodes...)
			for _, in := range b.Manifest.InputsFor(r.args) {
				for i := range p.Nodes {
					n := &p.Nodes[i]
					if n.Op == fhe.NodeInput && n.Name == in.Name && in.Packing == abi.PackCoeffs {
						n.ScaleBits = scaleOf(in, most)
					}
				}
			}
			_, err := squeeze.CompileWith(&p, model, encode.New(), squeeze.OptionsFor(b.Manifest, r.args))
			if err != nil {
				return false
			}
		}
		return true
	}
	low, high := 0, params.ScaleBits() // low fits, or is none
	for low+1 < high {
		if middle := (low + high) / 2; fits(middle) {
			low = middle
		} else {
			high = middle
		}
	}
	if low == 0 {
		return false
	}
	for i := range b.Manifest.Inputs {
		in := &b.Manifest.Inputs[i]
		if scale := scaleOf(*in, low); in.Packing == abi.PackCoeffs && scale != in.ScaleBits {
			in.ScaleBits = scale
			b.Notes = append(b.Notes, fmt.Sprintf("inputs[%d].scale_bits is %d in the module: with more, "+
				"the results do not fit", i, scale))
		}
	}
	return true
}
