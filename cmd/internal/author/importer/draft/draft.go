package draft

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// Draft is a Brain that has not been written yet.
type Draft struct {
	Manifest *abi.Manifest
	About    *about.Section
	Recipe   *recipe.Recipe
	Model    []byte
	Report   *report.Report
	// Notes and Warnings are added to those of the report.
	Notes, Warnings []string
	// factorMax is that of the compiled Plan, see [fhe.Compiled].
	factorMax int
	// Proof is nil for a Brain without proofs, and for one with coefficient packing.
	Proof *Proof
	// Job is the job that the draft was made for.
	Job *Job
	// rounding and Faces are nil unless the Brain is sealed.
	rounding *blind.Scheme
	Faces    []*face.Face
	// Module has the same faces by their kinds.
	Module face.Module
	// StatedError is the largest error that a Plan of exact trees states for an output, and Noise is
	// the deviation of its usual noise. Both are 0 for other Brains.
	StatedError, Noise float64
	// Forest is set for sealed trees. Block means that the first Plan, and so the only one, is that
	// for a block.
	Forest, Block bool
}

// The files of a Brain's directory that a [Twin] reads by name.
const (
	manifestFile = "manifest.json"
	aboutFile    = "about.json"
	modelFile    = "model.bin"
)

// files returns the contents of the Brain's directory.
func (d *Draft) files() (map[string][]byte, error) {
	manifest, errManifest := show.JSON(d.Manifest)
	texts, errTexts := show.JSON(d.About)
	summary, errReport := show.JSON(d.Report)
	return map[string][]byte{
		manifestFile: manifest, aboutFile: texts, "report.json": summary,
		"recipe.txt": []byte(d.Recipe.Text()), modelFile: d.Model,
	}, errors.Join(errManifest, errTexts, errReport)
}

// Write writes the Brain's directory, and builds it.
func (d *Draft) Write(ctx context.Context) (*report.Report, error) {
	o := d.Job.Options
	o.Progress("building")
	files, err := d.files()
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}

	dir := filepath.Join(o.Out, o.Name)
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // Only a sealed model is secret.
		return nil, err
	}

	for _, name := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(dir, name)
		mode := os.FileMode(0o644)
		if o.Sealed && name == modelFile {
			mode = 0o600
			_ = os.Remove(path) // An older file would keep its mode.
		}
		if err := os.WriteFile(path, files[name], mode); err != nil {
			return nil, err
		}
	}

	built, err := toolchain.Build(ctx, toolchain.BuildOptions{
		Dir: dir, Out: o.Out, Compiler: o.Compiler, Faces: d.Faces, Garbled: &o.Garbled,
	})
	if err != nil {
		return nil, err
	}

	d.Report.Module, d.Report.ModulePath = built.Module, built.ModulePath
	return d.Report, nil
}
