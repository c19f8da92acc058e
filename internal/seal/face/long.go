package face

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// IsLong reports whether the face is that of a Plan for a long block.
func (f *Face) IsLong() bool { return f.Params.Invariant() }

// LongLayout returns the layout of the inputs of a long block. The compiler's version sets the
// width of the digits, and the inputs' levels tell how many the trees take.
func (f *Face) LongLayout() (*forest.LongLayout, error) {
	bits, long := squeeze.Version(f.Compiler).DigitBits()
	width := forest.DigitWidth(bits)
	if !long || (width == forest.LegacyDigits) == f.Params.TransformedInputs() {
		return nil, fmt.Errorf("%s compiles no long block for %s", f.Compiler, f.Params)
	}

	for top := 1; top <= forest.TreeLevels(forest.HeightMax); top++ {
		equal := func(in fhe.PlanInput, w forest.Input) bool {
			return in.Name == w.Name && in.Level == top+w.Levels && in.Scale == f.Params.DefaultScale()
		}
		l, err := f.Forest.LongLayout(top, width)
		if err == nil && slices.EqualFunc(f.Inputs, l.Inputs(), equal) {
			return l, nil
		}
	}
	return nil, errors.New("its inputs are not those of a long block")
}

// AddTo stores the face of a long block in a module's section "about". It has no section of its
// own, because clients of release 0.5 do not recognize the guest of a module with an unknown one.
func (f *Face) AddTo(section *about.Section) {
	if f.Params.TransformedInputs() {
		section.LongFace2 = string(f.Encode())
	} else {
		section.LongFace = string(f.Encode())
	}
}

// readLong sets m.Long. It ignores a face for a compiler that this release lacks, because the
// module's other Plans still work.
func (m *Module) readLong(module []byte) error {
	section, err := about.Read(module)
	if err != nil {
		return nil //nolint:nilerr // A module is usable without the section.
	}

	encoded := []byte(cmp.Or(section.LongFace2, section.LongFace))
	if len(encoded) == 0 || hasLaterCompiler(encoded) {
		return nil
	}

	m.Long, err = Parse(encoded)
	if err != nil {
		return err
	}
	if !m.Long.IsLong() || m.Block == nil || m.Block.Forest == nil ||
		!slices.Equal(m.Long.Forest.Encode(), m.Block.Forest.Encode()) {
		return fmt.Errorf("%w: a long block needs a short one with the same forest", ErrFace)
	}
	return m.Long.Check(m.Manifest)
}

// hasLaterCompiler reports whether an encoded face names an unknown compiler of long blocks.
func hasLaterCompiler(encoded []byte) bool {
	var header struct {
		Compiler squeeze.Version `json:"compiler"`
	}
	if json.Unmarshal(encoded, &header) != nil {
		return false
	}

	_, known := header.Compiler.DigitBits()
	return !known && strings.Contains(string(header.Compiler), "-long")
}

// LongRowsMin returns the fewest rows for which a long block is predicted to take less time than
// the other Plans, including the upload at 100 Mbit/s. Members refuse a long block with fewer rows.
// The result exceeds [forest.LongRows] if a long block never pays.
func (m *Module) LongRowsMin() int {
	const linkBytesPerStep = 1250
	steps := func(f *Face) int64 { return f.CallSteps() + f.UploadBytes()/linkBytesPerStep }
	rows := m.Block.Block.Rows
	blocks := min(steps(m.Long)/steps(m.Block), forest.LongRows)
	return max(int(blocks)*rows+1, m.RowsMin(rows), blockRowsMin)
}
