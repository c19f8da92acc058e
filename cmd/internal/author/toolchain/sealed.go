package toolchain

import (
	"crypto/rand"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// secretMode is the mode of the file of a sealed model.
const secretMode = 0o600

// randomise ends a sealed model with new random bytes, and pins the result. It drops all bytes that
// followed the tensors, since they need not be random.
func randomise(b *brainsrc.Brain) error {
	m := b.Manifest
	if !m.IsSealed() {
		return nil
	}
	if int64(len(b.Model)) < m.Model.TensorsEnd() {
		return fmt.Errorf("%w: a sealed Brain cannot be built without its model: put it beside the "+
			"manifest as model.bin", ErrSource)
	}
	random := make([]byte, abi.SealedRandomBytes)
	if _, err := rand.Read(random); err != nil {
		return err
	}
	b.Model = slices.Concat(b.Model[:m.Model.TensorsEnd()], random)
	m.Model.Digest, m.Model.Bytes = abi.SumDigest(b.Model), int64(len(b.Model))
	return m.Check()
}

// The names of a sealed Brain's Plans in the list "plans" of [ReportFile]. Without the list it has
// only the Plan for one row.
const (
	PlanRow   = "row"
	PlanBlock = "block"
)

// FaceOf returns the face of a sealed Brain's Plan and the scheme of its answers, if members can
// blind them.
func FaceOf(m *abi.Manifest, p *fhe.Program, c *fhe.Compiled) (*face.Face, *blind.Scheme, error) {
	f, err := face.New(m, p, c)
	if err != nil {
		return nil, nil, err
	}
	scheme, err := blind.New(f, m.Outputs)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: model.sealed: %w", ErrSource, err)
	}
	return f, scheme, nil
}

// versionsOf returns the version of the compiler for each Plan of a Brain. The empty one is the
// newest for one row.
func versionsOf(dir string, m *abi.Manifest) ([]squeeze.Version, error) {
	if !m.IsSealed() || dir == "" || !isFile(filepath.Join(dir, RecipeFile)) {
		return []squeeze.Version{""}, nil
	}
	report, err := readReport(dir)
	switch plans := strings.Join(report.Plans, " "); {
	case err != nil:
		return nil, err
	case plans == "" || plans == PlanRow:
		return []squeeze.Version{""}, nil
	case plans == PlanBlock:
		return []squeeze.Version{squeeze.VersionBlock}, nil
	case plans == PlanRow+" "+PlanBlock:
		return []squeeze.Version{"", squeeze.VersionBlock}, nil
	}
	return nil, fmt.Errorf("%w: %s: plans must list %q, %q or both in this order", ErrSource,
		ReportFile, PlanRow, PlanBlock)
}

// withFaces returns a module file with the faces of its Plans.
func withFaces(file []byte, faces []*face.Face) (_ []byte, err error) {
	for _, f := range faces {
		if file, err = abi.AppendSection(file, f.Section(), f.Encode()); err != nil {
			return nil, err
		}
	}
	return file, nil
}
