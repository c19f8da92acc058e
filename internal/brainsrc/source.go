package brainsrc

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// ErrModel is returned when the manifest names no file beside it, that file is of another type than
// the tensors, or a weight cannot be represented in a module.
var ErrModel = errors.New("the model cannot be used")

// Brain is what the files beside a Brain's code say.
type Brain struct {
	// Manifest is complete: its model is pinned. The exception is a language Brain whose tensors name
	// safetensors. Its model.file is still set, and the caller converts the weights.
	Manifest *abi.Manifest
	// Model is the blob that the manifest pins; nil if the Brain has none, or if the manifest gives a
	// digest and names no file, or if the weights are in safetensors.
	Model []byte
	// Notes tell the author what is not as the files have it.
	Notes []string
	// Warnings describe values that can be wrong. Callers add their own.
	Warnings []string

	// rounding has the rounding errors of each tensor of floats, by its offset in Model.
	rounding map[int64][]float64
}

// Read reads the text of a manifest.json, and the model that it names with open. Errors wrap
// [abi.ErrManifest] or [ErrModel], or are those of open.
func Read(manifest []byte, open func(file string) ([]byte, error)) (*Brain, error) {
	plain, found, err := plainForm(manifest)
	if err != nil {
		return nil, err
	}
	m, err := abi.ParseManifestSource(plain)
	if err != nil {
		return nil, err
	}
	if m.ABI == "" {
		m.ABI = abi.Version
	}
	b := &Brain{Manifest: m, Notes: found.notes, Warnings: found.warnings}
	if m.Model == nil {
		return b, nil
	}
	if m.Model.File == "" && !m.Model.Digest.IsZero() {
		return b, m.Check()
	}
	if !filepath.IsLocal(m.Model.File) {
		return nil, fmt.Errorf("%w: model.file %.80q is not a path inside the directory", ErrModel,
			m.Model.File)
	}
	if slices.ContainsFunc(m.Model.Tensors, func(t abi.Tensor) bool { return t.From != nil }) {
		return b, nil
	}
	if b.Model, err = open(m.Model.File); err != nil {
		return nil, fmt.Errorf("read model: %w", err)
	}
	if err := b.pin(found.floats); err != nil {
		return nil, err
	}
	if len(found.floats) > 0 {
		if err := b.quantise(found.floats); err != nil {
			return nil, err
		}
	}

	final := newLayout(m.Model, nil, int64(len(b.Model)))
	b.Warnings = append(b.Warnings, final.zeroWarnings(b.Model)...)
	return b, m.Check()
}

// pin replaces the model's file name with its length and digest, and compares it with the tensors.
func (b *Brain) pin(floats map[int]bool) error {
	model := b.Manifest.Model
	file := model.File
	model.File = ""
	model.Bytes = int64(len(b.Model))
	model.Digest = abi.SumDigest(b.Model)

	// Now that the length is known, a tensor may not fit.
	l := newLayout(model, floats, model.Bytes)
	if err := b.Manifest.Check(); err != nil {
		return fmt.Errorf("%w%s", err, l.fittingType())
	}
	if end := model.TensorsEnd(); end > model.Bytes { // The manifest allows that for an empty file.
		return fmt.Errorf("%w: %.80q has %d bytes, but its tensors need %d", ErrModel, file, model.Bytes,
			end)
	}

	warnings, err := l.check(b.Model)
	if err != nil {
		return fmt.Errorf("%w: %.80q %w", ErrModel, file, err)
	}
	b.Warnings = append(b.Warnings, warnings...)
	return nil
}
