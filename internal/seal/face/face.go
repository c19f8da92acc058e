// Package face reads and writes the face of a sealed Brain.
//
// The client of a public Brain compiles the model to a Plan. The client of a sealed Brain has no
// model, and must not get the Plan, whose digests of constants would confirm guesses of the
// weights. The face is the part of the Plan that a client needs to make keys, encrypt a request and
// open an answer. `cerberus brain build` stores it in a custom section of the module, so the
// module's digest binds it.
package face

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// Section is the name of the custom section that holds the face.
const Section = "cerberus.face"

// ErrFace is returned for a face that is missing or malformed, or that contradicts its manifest or
// its Plan.
var ErrFace = errors.New("invalid face of a sealed Brain")

// A Face describes the inputs, outputs and keys of a Plan.
type Face struct {
	// Compiler is the version of the compiler that makes the Plan.
	Compiler string
	Params   *fhe.Params
	// Inputs and Outputs are those of the Plan without their registers, which would reveal the number
	// of steps.
	Inputs  []fhe.PlanInput
	Outputs []fhe.PlanOutput
	Keys    fhe.KeyNeed
	// AnswerBits is the precision of each number of an answer.
	AnswerBits int
	// Linear reports that the Plan multiplies no ciphertexts with each other.
	Linear bool
}

// New returns the face of the compiled Plan of a sealed Brain.
func New(m *abi.Manifest, c *fhe.Compiled) (*Face, error) {
	if !m.IsSealed() {
		return nil, errNotSealed(m)
	}
	f := describe(c.Plan, c.Squeezer, m.Model.Sealed.AnswerBits)
	if err := f.Check(m); err != nil {
		return nil, err
	}
	return f, nil
}

func describe(plan *fhe.Plan, compiler string, answerBits int) *Face {
	f := &Face{
		Compiler: compiler, Params: plan.Params, Inputs: slices.Clone(plan.Inputs),
		Outputs: slices.Clone(plan.Outputs), Keys: plan.KeyNeed(), AnswerBits: answerBits,
		Linear: !slices.ContainsFunc(plan.Steps, func(s fhe.Step) bool { return s.Op == fhe.StepTensor }),
	}
	for i := range f.Inputs {
		f.Inputs[i].Reg = 0
	}
	for i := range f.Outputs {
		f.Outputs[i].Reg = 0
	}
	return f
}

// Read returns the face and the manifest of a sealed module, after checking that they agree.
func Read(module []byte) (*Face, *abi.Manifest, error) {
	m, err := abi.ModuleManifest(module)
	if err != nil {
		return nil, nil, err
	}
	if !m.IsSealed() {
		return nil, nil, errNotSealed(m)
	}
	section, err := abi.CustomSection(module, Section)
	if err != nil {
		return nil, nil, err
	}
	if section == nil {
		return nil, nil, fmt.Errorf("%w: the module has no %q section: build it with `cerberus brain "+
			"build`", ErrFace, Section)
	}
	f, err := Parse(section)
	if err == nil {
		err = f.Check(m)
	}
	if err != nil {
		return nil, nil, err
	}
	return f, m, nil
}

func errNotSealed(m *abi.Manifest) error {
	return fmt.Errorf("%w: Brain %s is not sealed: import it with --sealed, or set model.sealed in "+
		"its manifest", ErrFace, m.Name)
}

// Check returns [ErrFace] unless the face has exactly the inputs, outputs, parameter set and
// precision that a checked manifest declares.
func (f *Face) Check(m *abi.Manifest) error {
	if !m.IsSealed() {
		return errNotSealed(m)
	}
	hasInput := func(want abi.Input) bool {
		return slices.ContainsFunc(f.Inputs, func(in fhe.PlanInput) bool {
			return in.Name == want.Name && in.Packing == want.Packing && in.Length == want.Length &&
				in.Bound == want.Bound
		})
	}
	hasOutput := func(want abi.Output) bool {
		return slices.ContainsFunc(f.Outputs, func(o fhe.PlanOutput) bool {
			return o.Name == want.Name && o.Length == want.Length
		})
	}
	var differs string
	switch {
	case f.Params.Name() != m.Params:
		differs = "parameter set"
	case f.AnswerBits != m.Model.Sealed.AnswerBits:
		differs = "bits of an answer"
	case len(f.Inputs) != len(m.Inputs) || !all(m.Inputs, hasInput):
		differs = "inputs"
	case len(f.Outputs) != len(m.Outputs) || !all(m.Outputs, hasOutput):
		differs = "outputs"
	default:
		return nil
	}
	return fmt.Errorf("%w: it differs from the manifest in the %s", ErrFace, differs)
}

func all[T any](list []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(list, func(v T) bool { return !holds(v) })
}

// Match returns [ErrFace] unless f is the face of the Plan, which the version f.Compiler has
// compiled. The error says nothing about the Plan.
func (f *Face) Match(plan *fhe.Plan) error {
	if !bytes.Equal(f.Encode(), describe(plan, f.Compiler, f.AnswerBits).Encode()) {
		return fmt.Errorf("%w: it does not describe the module's Plan", ErrFace)
	}
	return nil
}

// CopiedBy returns the number of the model's inputs, and whether the model is linear in them, as
// regressions, scorecards and trees of depth 1 are. Each answer of such a model is an equation in
// its weights, so about that many answers copy it.
func (f *Face) CopiedBy() (inputs int, linear bool) {
	for _, in := range f.Inputs {
		inputs += in.Length
	}
	return inputs, f.Linear
}
