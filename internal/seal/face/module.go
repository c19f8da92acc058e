package face

import (
	"cmp"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

// blockRowsMin is the fewest rows for which a member does the work of a whole block, if that is
// more than the work of one row.
const blockRowsMin = 16

// A Module has the manifest and the faces of a sealed module.
type Module struct {
	Manifest *abi.Manifest
	// Row and Block are the faces of the Plans for one row and for a block. One of them can be nil.
	Row, Block *Face
	// Long is the face of the Plan for a long block, or nil. A module with it also has Block.
	Long *Face
	// Garbled is nil unless the author allows garbled rows.
	Garbled *garble.Face
}

// Read returns the faces and the manifest of a sealed module, after checking that they agree.
func Read(module []byte) (*Module, error) {
	manifest, err := abi.ModuleManifest(module)
	if err != nil {
		return nil, err
	}
	if !manifest.IsSealed() {
		return nil, errNotSealed(manifest)
	}
	m := &Module{Manifest: manifest}
	if m.Row, err = readSection(module, Section, manifest); err != nil {
		return nil, err
	}
	if m.Block, err = readSection(module, BlockSection, manifest); err != nil {
		return nil, err
	}
	if m.Row == nil && m.Block == nil {
		return nil, fmt.Errorf("%w: the module has no %q section: build it with `cerberus brain "+
			"build`", ErrFace, Section)
	}
	if m.Row != nil && m.Block != nil && (m.Row.Forest == nil) != (m.Block.Forest == nil) {
		return nil, fmt.Errorf("%w: only one of the two faces has a forest", ErrFace)
	}
	if err := cmp.Or(m.readLong(module), m.readGarbled(module)); err != nil {
		return nil, err
	}
	return m, nil
}

// readSection returns the face in a section, or nil if the module lacks the section.
func readSection(module []byte, name string, m *abi.Manifest) (*Face, error) {
	section, err := abi.CustomSection(module, name)
	if err != nil || section == nil {
		return nil, err
	}
	f, err := Parse(section)
	if err != nil {
		return nil, err
	}
	if f.Section() != name || f.IsLong() {
		return nil, fmt.Errorf("%w: section %q has the face of the other Plan", ErrFace, name)
	}
	return f, f.Check(m)
}

// Section returns the name of the section in which the face belongs, unless it is long.
func (f *Face) Section() string {
	if f.IsBlock() {
		return BlockSection
	}
	return Section
}

// RowsMin returns the fewest rows that members answer as a block, whose answer has room for most.
// For a forest it is the number of single rows that cost as much as a block.
func (m *Module) RowsMin(most int) int {
	switch {
	case m.Block.Forest != nil && m.Row != nil:
		return int(min((m.Block.CallSteps()-1)/m.Row.CallSteps()+1, int64(most)))
	case m.Block.Forest == nil && (m.Row == nil || m.Block.Block.Stride > 0):
		return 1
	}
	return min(blockRowsMin, most)
}

// CopiedBy reports whether the model is linear in a few numbers, as regressions, scorecards and
// trees of depth 1 are, and returns how many there are. Each answer of such a model is an equation
// in its weights, so about that many answers copy it.
func (m *Module) CopiedBy() (inputs int, linear bool) {
	f := cmp.Or(m.Row, m.Block)
	if f.Forest != nil {
		return f.Forest.Copies, f.Forest.Copies > 0
	}
	for _, in := range m.Manifest.Inputs {
		inputs += in.Length
	}
	if m.Manifest.StatesErrors() && m.Manifest.Answer.Errors == "" && len(m.Manifest.Inputs) > 1 {
		inputs-- // The factor of a projected row follows from its other numbers.
	}
	return inputs, f.Linear
}
