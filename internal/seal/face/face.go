// Package face reads and writes the face of a sealed Brain.
//
// The client of a public Brain compiles the model to a Plan. The client of a sealed Brain has no
// model, and must not get the Plan, whose digests of constants would confirm guesses of the
// weights. The face is the part of the Plan that a client needs to make keys, encrypt a request and
// open an answer. `cerberus brain build` stores it in a custom section of the module, so the
// module's digest binds it. An imported Brain has a second face, for its Plan for a block of rows,
// and exact trees can have a third, for a long block.
package face

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// The names of the custom sections that hold the faces of the Plans for one row and for a block.
const (
	Section      = "cerberus.face"
	BlockSection = "cerberus.face.block"
)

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
	// Block is zero in the face of the Plan for one row.
	Block squeeze.Block
	// Cost is zero unless the Plan bootstraps or has a forest.
	Cost Cost
	// Forest is nil unless the Plan evaluates a forest. Its inputs are then those of [Face.Spread].
	Forest *forest.Shape
	// Noise replaces Forest.Noise in the face of a long block, whose builder must set it.
	Noise int
}

// New returns the face of a Plan that was compiled from the Program of a sealed Brain.
func New(m *abi.Manifest, prog *fhe.Program, c *fhe.Compiled) (*Face, error) {
	if !m.IsSealed() {
		return nil, errNotSealed(m)
	}
	f := describe(prog, c.Plan, c.Squeezer, m.Model.Sealed.AnswerBits)
	f.Cost = costOf(c.Plan)
	if err := f.Check(m); err != nil {
		return nil, err
	}
	return f, nil
}

func describe(prog *fhe.Program, plan *fhe.Plan, compiler string, answerBits int) *Face {
	f := &Face{
		Compiler: compiler, Params: plan.Params, Inputs: slices.Clone(plan.Inputs),
		Outputs: slices.Clone(plan.Outputs), Keys: plan.KeyNeed(), AnswerBits: answerBits,
		Linear: !slices.ContainsFunc(plan.Steps, func(s fhe.Step) bool { return s.Op == fhe.StepTensor }),
	}
	if plan.Params.Forests() || f.IsLong() {
		f.Forest = shapeOf(prog)
	}
	if squeeze.Version(compiler) == squeeze.VersionBlock || f.IsLong() {
		f.Block = squeeze.BlockOf(prog, plan)
	}
	for i := range f.Inputs {
		f.Inputs[i].Reg = 0
	}
	for i := range f.Outputs {
		f.Outputs[i].Reg = 0
	}
	return f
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
	if err := f.checkFlag(m); err != nil {
		return err
	}
	hasInput := func(want abi.Input) bool {
		return slices.ContainsFunc(f.Inputs, func(in fhe.PlanInput) bool {
			return in.Name == want.Name && in.Packing == want.Packing && f.holds(in, want.Length) &&
				in.Bound == want.Bound
		})
	}
	hasOutput := func(want abi.Output) bool {
		return slices.ContainsFunc(f.Outputs, func(o fhe.PlanOutput) bool {
			return o.Name == want.Name && o.Length == want.Length*f.places()
		})
	}
	var differs string
	switch {
	case f.Params.Name() != m.Params && !f.IsBlock(): // a block may need more levels
		differs = "parameter set"
	case f.AnswerBits != m.Model.Sealed.AnswerBits:
		differs = "bits of an answer"
	case f.Forest == nil && (len(f.Inputs) != len(m.Inputs) || !all(m.Inputs, hasInput)),
		f.Forest != nil && (len(m.Inputs) != 1 || m.Inputs[0].Length != f.Forest.Length()):
		differs = "inputs"
	case len(f.Outputs) != len(m.Outputs) || !all(m.Outputs, hasOutput):
		differs = "outputs"
	default:
		return nil
	}
	return fmt.Errorf("%w: it differs from the manifest in the %s", ErrFace, differs)
}

// IsBlock reports whether the face is that of a Plan for a block of rows, short or long.
func (f *Face) IsBlock() bool { return f.Block.Rows > 0 }

// places returns how many slots one element of a vector takes.
func (f *Face) places() int {
	if f.Block.Stride > 0 {
		return 1
	}
	return max(1, f.Block.Rows)
}

// holds reports whether an input has room for exactly the rows' vectors of that length.
func (f *Face) holds(in fhe.PlanInput, length int) bool {
	length *= f.places()
	if slots := f.Params.Slots(); f.IsBlock() && in.Packing == abi.PackSlots && length > slots {
		length = (length + slots - 1) / slots * slots
	}
	return in.Length == length
}

func all[T any](list []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(list, func(v T) bool { return !holds(v) })
}

// Match returns [ErrFace] unless f is the face of the Plan, which the version f.Compiler has
// compiled. The error says nothing about the Plan.
func (f *Face) Match(prog *fhe.Program, plan *fhe.Plan) error {
	want := describe(prog, plan, f.Compiler, f.AnswerBits)
	want.Cost, want.Noise = f.Cost, f.Noise // estimates may differ between releases
	if !bytes.Equal(f.Encode(), want.Encode()) {
		return fmt.Errorf("%w: it does not describe the module's Plan", ErrFace)
	}
	return nil
}
