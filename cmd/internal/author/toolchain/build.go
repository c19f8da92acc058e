package toolchain

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/language/cost"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

const (
	// ManifestFile is the name of the manifest's source in a Brain's folder.
	ManifestFile = "manifest.json"
	// AboutFile is the name of the file with texts for people, which a Brain's folder may have.
	AboutFile = "about.json"
)

const (
	dirMode  = 0o755
	fileMode = 0o644
)

// BuildOptions say what to build.
type BuildOptions struct {
	// Dir is the Brain's folder: a manifest.json, and a Go package main, a recipe.txt, a Rust package
	// or C files.
	Dir string
	// NewGuest takes the newest guest for a recipe, and not the one that the folder's report names.
	// It must answer as that one does.
	NewGuest bool
	// Data is a table whose rows the two are asked; empty means requests that are made up.
	Data string
	// Module and Manifest are files to take in place of a folder: a module that any compiler made,
	// and the manifest that it is given. An about.json beside the manifest belongs to it.
	Module, Manifest string
	// Out is the folder that the result is written to; it is made if it is missing. A name that
	// ends in .wasm is that of the module itself.
	Out string
	// Go is the go command; empty means the one on the path.
	Go string
	// Compiler is the command of a process that compiles the module, as in the sandbox's
	// configuration; nil means in this process.
	Compiler []string
	// Faces, if not nil, are those of a sealed Brain whose Plans the caller has just compiled. Build
	// then compiles none, and [Built] has no Programs.
	Faces []*face.Face
}

// Built is the result of [Build].
type Built struct {
	// Name is the manifest's name, Module the digest of the module file.
	Name        string     `json:"name"`
	Module      abi.Digest `json:"module"`
	ModulePath  string     `json:"module_path"`
	ModuleBytes int        `json:"module_bytes"`
	// ModelPath and Model are empty for a Brain without a model. Model is the digest of its first
	// part, and ModelBytes the size of all parts.
	ModelPath  string     `json:"model_path,omitempty"`
	Model      abi.Digest `json:"model"`
	ModelBytes int64      `json:"model_bytes"`
	// Programs are what infer records, one for each combination of public arguments.
	Programs []BuiltProgram `json:"programs"`
	// Language describes the graph of a language Brain, which has no Programs; nil for other Brains.
	Language *cost.Summary `json:"language,omitempty"`
	// Guest is the code that follows the Brain's recipe; zero for other Brains.
	Guest abi.Digest `json:"guest,omitzero"`
	// Sealed reports that the model is secret, so the Brain is published with a seal.
	Sealed bool `json:"sealed,omitempty"`
	// Notes tell what the module has otherwise than the author wrote it.
	Notes []string `json:"notes,omitempty"`
}

// BuiltProgram is one Program of a Brain, and the Plan that it is compiled to.
type BuiltProgram struct {
	Args    string     `json:"public_arguments"`
	Program abi.Digest `json:"program"`
	Nodes   int        `json:"nodes"`
	Plan    abi.Digest `json:"plan"`
	Steps   int        `json:"steps"`
	// Bootstraps is the number of bootstraps in the Plan.
	Bootstraps int `json:"bootstraps,omitempty"`
}

// Build makes a module of a Brain's folder. Errors wrap [ErrSource], [ErrToolchain], those
// of packages abi, about and admit about the manifest, the texts and the module, those of package
// registry about the parameter set, those of package runtime about infer, or those of packages fhe
// and squeeze about the Program. Nothing is written unless all of it succeeds.
func Build(ctx context.Context, o BuildOptions) (*Built, error) {
	path := o.Manifest
	if path == "" {
		path = filepath.Join(o.Dir, ManifestFile)
	}
	read, err := readSource(path)
	if err != nil {
		return nil, err
	}
	if read.Manifest.IsLanguage() {
		return buildLanguage(ctx, o, read, filepath.Dir(path))
	}
	if err := findModel(read, filepath.Dir(path)); err != nil {
		return nil, err
	}
	if err := randomise(read); err != nil {
		return nil, err
	}
	manifest := read.Manifest
	if err := registry.CheckParams(manifest.Params); err != nil {
		return nil, fmt.Errorf("params of %s: %w", filepath.Base(path), err)
	}
	texts, err := readAbout(filepath.Dir(path), manifest)
	if err != nil {
		return nil, err
	}
	var (
		file     []byte
		programs []BuiltProgram
	)
	calls := findCalls(o)
	code, err := codeOf(ctx, o, manifest)
	if err == nil {
		file, programs, err = record(ctx, o, code, texts, read)
	}
	if err == nil && o.NewGuest && !code.guest.IsZero() {
		var note string
		if note, err = compareGuest(ctx, o, read, texts, file); note != "" {
			read.Notes = append(read.Notes, note)
		}
	}
	if err != nil {
		return nil, explain(err, calls)
	}
	for _, c := range calls {
		read.Notes = append(read.Notes, c.text)
	}
	b := &Built{
		Name: manifest.Name, Module: abi.SumDigest(file), ModuleBytes: len(file), Programs: programs,
		Guest: code.guest, Sealed: manifest.IsSealed(), Notes: read.Notes,
	}
	if err := b.write(o.outputName(manifest), file, read); err != nil {
		return nil, err
	}
	if !code.guest.IsZero() {
		if err := nameGuest(o.Dir, code.guest); err != nil {
			return nil, fmt.Errorf("record the guest digest: %w", err)
		}
	}
	return b, nil
}

// write writes the module and the model to files with that name and their extensions.
func (b *Built) write(name string, module []byte, read *brainsrc.Brain) error {
	if err := os.MkdirAll(filepath.Dir(name), dirMode); err != nil {
		return fmt.Errorf("write module: %w", err)
	}
	if read.Model != nil {
		b.Model, b.ModelBytes = read.Manifest.Model.Digest, read.Manifest.Model.Bytes
		b.ModelPath = name + ".model"
		mode := fs.FileMode(fileMode)
		if b.Sealed {
			mode = secretMode
		}
		if err := atomicfile.Write(b.ModelPath, read.Model, mode); err != nil {
			return fmt.Errorf("write model: %w", err)
		}
	}
	b.ModulePath = name + ".wasm"
	if err := atomicfile.Write(b.ModulePath, module, fileMode); err != nil {
		return fmt.Errorf("write module: %w", err)
	}
	return nil
}

// outputName returns the path of the module without its extension.
func (o BuildOptions) outputName(m *abi.Manifest) string {
	if name, ok := strings.CutSuffix(o.Out, ".wasm"); ok {
		return name
	}
	return filepath.Join(o.Out, m.Name)
}

// code is a module without manifest and texts.
type code struct {
	module []byte
	// guest is the one that follows the module's recipe, and known what it does; other modules have
	// none.
	guest abi.Digest
	known brain.Brain
}

func codeOf(ctx context.Context, o BuildOptions, m *abi.Manifest) (c code, err error) {
	if o.Module != "" {
		c.module, err = stripped(o.Module)
		return c, err
	}
	switch follows, err := hasRecipe(o.Dir); {
	case err != nil:
		return c, err
	case follows:
		return packRecipe(o, m)
	}
	c.module, err = Compile(ctx, o)
	return c, err
}

// stripped returns a module file without manifest, texts and face.
func stripped(path string) ([]byte, error) {
	file, err := readBounded(path, abi.ModuleBytesMax)
	if err != nil {
		return nil, fmt.Errorf("read module: %w", err)
	}
	for _, section := range []string{
		abi.ManifestSection, about.SectionName, face.Section, face.BlockSection,
	} {
		if file, err = abi.RemoveSection(file, section); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return file, nil
}

// findModel looks beside the manifest for the model of a manifest that pins one without naming a
// file, as those in modules do. It may be missing: the module can have its manifest all the same.
func findModel(b *brainsrc.Brain, dir string) error {
	m := b.Manifest
	if m.Model == nil || b.Model != nil {
		return nil
	}
	for _, name := range []string{m.Name + ".model", "model.bin"} {
		blob, err := readBounded(filepath.Join(dir, name), abi.ModelBytesMax)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return fmt.Errorf("read model: %w", err)
		}
		if abi.SumDigest(blob).Equal(m.Model.Digest) {
			b.Model = blob
			return nil
		}
	}
	b.Notes = append(b.Notes, fmt.Sprintf("the model %s is not beside the manifest as %s.model or "+
		"model.bin, so the Brain's Plans were not checked: put it beside the module, and run `cerberus "+
		"brain check`", m.Model.Digest, m.Name))
	return nil
}

// readSource reads the manifest and the model that it names, and fills in what the author
// leaves out: the ABI's version and the model's digest and length.
func readSource(path string) (*brainsrc.Brain, error) {
	manifest, err := readText(path, abi.ManifestBytesMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s is missing", ErrSource, path)
	}
	if err != nil {
		return nil, fmt.Errorf("read manifest: %w", err)
	}
	return brainsrc.Read(manifest, func(file string) ([]byte, error) {
		return readBounded(filepath.Join(filepath.Dir(path), file), abi.ModelBytesMax)
	})
}

// withLog adds what the guest had logged to the error of a run: the text of a panic, in Go.
func withLog(err error) error {
	var run *runtime.RunError
	if errors.As(err, &run) && run.Log != "" {
		return fmt.Errorf("%w; it logged:\n%s", err, strings.TrimSpace(run.Log))
	}
	return err
}

// checkPrecision holds a Plan to what the manifest promises, as registration does.
func checkPrecision(c *fhe.Compiled, m *abi.Manifest, args abi.Args) error {
	if m.NeedsRerun() {
		return nil
	}
	noise, err := c.Noise()
	if err != nil {
		return err
	}
	return noise.Check(m.OutputsFor(args), m.ToleranceBits)
}

// readBounded reads a file that has no more than limit bytes.
func readBounded(path string, limit int64) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > limit {
		return nil, fmt.Errorf("%w: %s is not a regular file of at most %d bytes", ErrSource, path, limit)
	}
	return os.ReadFile(path)
}

// readText reads a text file in any form that package ingest knows. It can have twice limit bytes,
// as UTF-16 needs: who parses it checks its length.
func readText(path string, limit int64) ([]byte, error) {
	raw, err := readBounded(path, 2*limit)
	if err != nil {
		return nil, err
	}
	text, err := ingest.Text(raw)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrSource, path, err)
	}
	return []byte(text), nil
}
