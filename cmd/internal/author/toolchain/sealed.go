package toolchain

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/bounds"
	"github.com/cerberus-host/cerberus/cmd/internal/author/planning"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// secretMode is the mode of the file of a sealed model.
const secretMode = 0o600

// stepMicroseconds is roughly the CPU time of [squeeze.StepWork].
const stepMicroseconds = 100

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

func facesOf(plans []*sealing.Plan) (faces []*face.Face) {
	for _, p := range plans {
		faces = append(faces, p.Face)
	}
	return faces
}

// blockRows returns the sizes of a module's blocks.
func blockRows(module []byte) (sizes []int) {
	if faces, err := face.Read(module); err == nil {
		for _, f := range []*face.Face{faces.Block, faces.Long} {
			if f != nil {
				sizes = append(sizes, f.Block.Rows)
			}
		}
	}
	return sizes
}

// attachSealed returns a module with its faces, if it has any, and the commitment of exact trees.
func attachSealed(
	module []byte, faces []*face.Face, prog *fhe.Program, b *brainsrc.Brain,
) ([]byte, error) {
	module, err := sealing.Attach(module, faces)
	if err != nil || len(faces) == 0 || faces[0].Forest == nil {
		return module, err
	}
	committed, err := sealing.Commit(module, b.Manifest, prog, b.Model)
	if errors.Is(err, about.ErrSection) {
		b.Notes = append(b.Notes, "the scores cannot be certified, because about.json leaves no room "+
			"for a commitment: shorten it by 100 bytes")
		return module, nil
	}
	return committed, err
}

// kindsOf returns the Plans that the report of a sealed Brain lists. Without a list, the Brain has
// only the Plan for one row.
func kindsOf(dir string, m *abi.Manifest) ([]sealing.Kind, error) {
	row := []sealing.Kind{sealing.Row}
	if !m.IsSealed() || dir == "" || !isFile(filepath.Join(dir, RecipeFile)) {
		return row, nil
	}
	report, err := readReport(dir)
	if err != nil || len(report.Plans) == 0 {
		return row, err
	}
	if err := sealing.CheckKinds(report.Plans); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrSource, ReportFile, err)
	}
	return report.Plans, nil
}

// runSealed checks each Plan of a sealed module as a member does: it compiles the Plan with the
// version that its face names, and compares the two.
func (c *checker) runSealed(ctx context.Context, config registry.Config, model []byte) error {
	faces, err := face.Read(c.file)
	if err != nil {
		c.report.Refused = true
		return c.refuse("", fmt.Errorf("%w: %w", abi.ErrModule, err))
	}
	for _, c.face = range []*face.Face{faces.Row, faces.Block, faces.Long} {
		if c.face != nil && !c.report.Refused && err == nil {
			c.options.Progress(fmt.Sprintf("compiling the Plan %q", sealing.KindOf(c.face)))
			config.Versions = []squeeze.Version{squeeze.Version(c.face.Compiler)}
			err = c.runPlans(ctx, config)
		}
	}

	if err == nil && !c.report.Refused && c.sealedProgram != nil {
		c.checkGarbling(faces, model)
	}
	return err
}

// sealedCosts compares a Plan with its face, and sets its costs: the client has no constants,
// answers are shortened, and a member gives only a part of its memory to seals.
func (c *checker) sealedCosts(m *abi.Manifest, p *CheckedPlan, guestBytes int64) error {
	v := p.variant
	p.Kind, p.variant = sealing.KindOf(c.face), nil // The constants can take gigabytes.
	made, err := sealing.Brain{Manifest: m, Program: v.Program, Model: c.model}.Describe(v.Compiled)
	if err = cmp.Or(err, c.face.Match(v.Program, v.Compiled.Plan)); err != nil {
		c.report.Refused = true
		return c.refuse("", fmt.Errorf("%w: %w", abi.ErrModule, err))
	}
	c.sealedProgram = v.Program
	_, p.NodeMemoryBytes = made.Memory()
	p.DownloadBytes = int64(made.Scheme.AnswerBytes())
	p.ClientMemoryBytes = guestBytes + planmem.Keys(v.Compiled.Plan) + p.Keys.Bytes + p.UploadBytes
	p.Rows, p.MemberUS = max(1, made.Scheme.Rows()), p.Work*stepMicroseconds/squeeze.StepWork
	if len(c.report.Plans) > 0 || c.report.Recipe != nil || planning.Plans(c.file) {
		return nil
	}
	ranges, err := bounds.Of(v.Program, c.model, nil)
	if err == nil {
		c.report.Warnings = append(c.report.Warnings, overflows(ranges, m, v.Compiled.FactorMax)...)
	}
	return err
}
