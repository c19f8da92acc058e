// Package sealing makes the Plans and faces of sealed Brains, for the importer, `brain build` and
// `brain check`.
//
// A [Brain] compiles its Program to a [Plan] of each [Kind]. A [Forest] first derives the public
// shape of exact trees, which is part of their Program, and chooses the Plans that they get.
package sealing

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// A Kind names one of a sealed Brain's Plans, as the list "plans" of an import's report does.
type Kind string

// The kinds of Plan, for one row, a block of rows and a long block. Only exact trees have the last.
const (
	Row   Kind = "row"
	Block Kind = "block"
	Long  Kind = "long"
)

// CheckKinds returns an error unless a module can have exactly these Plans, in this order.
func CheckKinds(kinds []Kind) error {
	valid := [][]Kind{{Row}, {Block}, {Row, Block}, {Block, Long}, {Row, Block, Long}}
	if !slices.ContainsFunc(valid, func(v []Kind) bool { return slices.Equal(v, kinds) }) {
		return fmt.Errorf("plans must list %q, %q or both in this order, and %q only after %[2]q", Row,
			Block, Long)
	}
	return nil
}

// KindOf returns the kind of a face's Plan.
func KindOf(f *face.Face) Kind {
	switch {
	case f.IsLong():
		return Long
	case f.IsBlock():
		return Block
	}
	return Row
}

// compile calls build with the version of the compiler, of which the empty one is the newest for
// one row. A long block that exceeds a limit is tried again with wider digits, and so fewer steps.
func (k Kind) compile(build func(squeeze.Version) (*Plan, error)) (*Plan, error) {
	switch k {
	case Block:
		return build(squeeze.VersionBlock)
	case Long:
		p, err := build(squeeze.VersionLong2)
		if errors.Is(err, fhe.ErrLimit) && !errors.Is(err, forest.ErrLayout) {
			return build(squeeze.VersionLong4)
		}
		return p, err
	default:
		return build("")
	}
}

// A Brain is the Program of a sealed Brain with its secret model.
type Brain struct {
	Manifest *abi.Manifest
	Program  *fhe.Program
	Model    fhe.Model
}

// A Plan is a Plan of a sealed Brain, with its face and the scheme that blinds its answers.
type Plan struct {
	// Compiled has no encoded constants if the Plan is a preview.
	Compiled *fhe.Compiled
	Cost     fhe.PlanCost
	Face     *face.Face
	Scheme   *blind.Scheme
}

// Compile compiles a Plan as a member does.
func (b Brain) Compile(k Kind) (*Plan, error) {
	return k.compile(func(version squeeze.Version) (*Plan, error) {
		options := version.OptionsFor(b.Manifest, nil)
		c, err := squeeze.CompileWith(b.Program, b.Model, encode.New(), options)
		if err != nil {
			return nil, fmt.Errorf("compile the Plan %q: %w", k, err)
		}
		return b.Describe(c)
	})
}

// preview is like [Brain.Compile], but does not encode the constants.
func (b Brain) preview(k Kind) (*Plan, error) {
	return k.compile(func(version squeeze.Version) (*Plan, error) {
		version = version.For(b.Program)
		plan, err := squeeze.Preview(b.Program, b.Model, version.OptionsFor(b.Manifest, nil))
		if err != nil {
			return nil, err
		}

		// Only a GPU's process parses the text, and it leaves a longer long block to the CPU.
		if k != Long && len(plan.Text()) > fhe.PlanBytesMax {
			return nil, fhe.ErrLimit
		}
		return b.Describe(&fhe.Compiled{Plan: plan, Squeezer: string(version)})
	})
}

// Describe completes a Plan that was compiled from the Brain. It fails if members cannot blind the
// Plan's answers.
func (b Brain) Describe(c *fhe.Compiled) (*Plan, error) {
	f, err := face.New(b.Manifest, b.Program, c)
	if err != nil {
		return nil, err
	}
	if f.IsLong() {
		parsed, err := b.Forest(b.Program.Nodes[b.Program.Outputs[0].Node])
		if err != nil {
			return nil, err
		}
		layout, err := f.LongLayout()
		if err != nil {
			return nil, err
		}

		// The part of the shape's bound that is not noise applies to every Plan.
		scores := f.Forest.Scores
		approximation := f.Forest.Noise - noiseBound(parsed.Trees, scores, parsed.columnsOnPath())
		f.Noise = coarse(float64(longNoiseBound(parsed.Trees, scores, layout) + max(0, approximation)))
	}
	scheme, err := blind.New(f, b.Manifest.Outputs)
	if err != nil {
		return nil, fmt.Errorf("model.sealed: %w", err)
	}
	return &Plan{Compiled: c, Cost: c.Plan.Cost(), Face: f, Scheme: scheme}, nil
}

// BeyondLimits reports whether an error means that a model is too large or too deep for a Plan.
func BeyondLimits(err error) bool {
	return errors.Is(err, fhe.ErrLimit) || errors.Is(err, fhe.ErrDepth)
}

// RowSteps returns the work for each row of a full call, in steps.
func (p *Plan) RowSteps() float64 {
	return float64(squeeze.Work(p.Compiled.Plan)) / squeeze.StepWork / float64(max(1, p.Scheme.Rows()))
}

// MaxError returns the largest error that the Plan states for an output.
func (p *Plan) MaxError() float64 {
	return slices.Max(slices.Collect(maps.Values(p.Scheme.Errors())))
}

// Memory returns the bytes that a member uses for the Plan, and the --memory-bytes that allow it.
func (p *Plan) Memory() (used, setting int64) {
	const step = 100
	cost := p.Face.Cost
	if cost == (face.Cost{}) {
		// With less room than for the loaded keys, a member would load them again for every question.
		cost = memoryOf(p.Cost, 2*planmem.Keys(p.Compiled.Plan))
	}
	return cost.Megabytes * 1e6, (cost.MemberMegabytes()/step + 1) * step * 1e6
}

// memoryOf returns the memory of a Plan whose face states none. A member has as much for a run as
// for one client's keys and the constants, before and after loading.
func memoryOf(cost fhe.PlanCost, keyBytes int64) face.Cost {
	return face.Cost{Megabytes: max(2*cost.EncodedBytes+keyBytes, cost.Peak)/1e6 + 1}
}

// RowTooLarge reports whether so few members could run a Plan for one row of trees on a grid that
// the Brain should answer single rows as blocks.
func RowTooLarge(cost fhe.PlanCost) bool {
	const megabytesMax = 16_000
	return memoryOf(cost, cost.KeyBytes).MemberMegabytes() >= megabytesMax
}

// Attach returns a module with the faces. That of a long block goes into the display texts, because
// older clients recognise a guest only if they know all sections of its module.
func Attach(module []byte, faces []*face.Face) (_ []byte, err error) {
	for _, f := range faces {
		if f.IsLong() {
			module, err = EditAbout(module, f.AddTo)
		} else {
			module, err = abi.AppendSection(module, f.Section(), f.Encode())
		}
		if err != nil {
			return nil, fmt.Errorf("attach the face of the Plan %q: %w", KindOf(f), err)
		}
	}
	return module, nil
}

// Commit returns a module of exact trees with the commitment to its model's file. Like the face of
// a long block, it goes into the display texts.
func Commit(module []byte, m *abi.Manifest, prog *fhe.Program, model []byte) ([]byte, error) {
	pages, err := certificate.NewModel(m, prog, model)
	if err != nil {
		return nil, err
	}
	return EditAbout(module, func(s *about.Section) { s.Commitment = pages.Commitment() })
}

// EditAbout returns a module with changed display texts.
func EditAbout(module []byte, edit func(*about.Section)) ([]byte, error) {
	texts, err := about.Read(module)
	if err != nil {
		return nil, err
	}
	if module, err = abi.RemoveSection(module, about.SectionName); err != nil {
		return nil, err
	}
	edit(texts)
	return texts.Attach(module)
}
