package importer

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

// draft is a Brain that has not been written yet.
type draft struct {
	manifest *abi.Manifest
	about    *about.Section
	recipe   *recipe.Recipe
	model    []byte
	report   *report.Report
	// notes and warnings are added to those of the report.
	notes, warnings []string
	// factorMax is that of the compiled Plan, see [fhe.Compiled].
	factorMax int
	// job is the job that the draft was made for.
	job *Job
	// rounding and faces are nil unless the Brain is sealed.
	rounding *blind.Scheme
	faces    []*face.Face
	// module has the same faces by their kinds.
	module face.Module
	// stated is the largest error that a Plan of exact trees states for an output, and noise is the
	// deviation of its usual noise. Both are 0 for other Brains.
	stated, noise float64
	// forest is set for sealed trees. block means that the first Plan, and so the only one, is that
	// for a block.
	forest, block bool
}

// The files of a Brain's directory that a [twin] reads by name.
const (
	manifestFile = "manifest.json"
	aboutFile    = "about.json"
	modelFile    = "model.bin"
)

// files returns the contents of the Brain's directory.
func (d *draft) files() (map[string][]byte, error) {
	manifest, errManifest := show.JSON(d.manifest)
	texts, errTexts := show.JSON(d.about)
	summary, errReport := show.JSON(d.report)
	return map[string][]byte{
		manifestFile: manifest, aboutFile: texts, "report.json": summary,
		"recipe.txt": []byte(d.recipe.Text()), modelFile: d.model,
	}, errors.Join(errManifest, errTexts, errReport)
}

// write writes the Brain's directory, and builds it.
func (d *draft) write(ctx context.Context) (*report.Report, error) {
	o := d.job.options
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
		path, mode := filepath.Join(dir, name), os.FileMode(0o644)
		if o.Sealed && name == modelFile {
			mode = 0o600
			_ = os.Remove(path) // An older file would keep its mode.
		}
		if err := os.WriteFile(path, files[name], mode); err != nil {
			return nil, err
		}
	}
	built, err := toolchain.Build(ctx, toolchain.BuildOptions{
		Dir: dir, Out: o.Out, Compiler: o.Compiler, Faces: d.faces, Garbled: &o.Garbled,
	})
	if err != nil {
		return nil, err
	}
	d.report.Module, d.report.ModulePath = built.Module, built.ModulePath
	return d.report, nil
}
