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
	"github.com/cerberus-host/cerberus/cmd/internal/author/planning"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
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
	// ManifestFile is the name of the manifest's source in a Brain's directory.
	ManifestFile = "manifest.json"
	// AboutFile is the name of the optional file of display texts in a Brain's directory.
	AboutFile = "about.json"
)

const (
	dirMode  = 0o755
	fileMode = 0o644
)

// BuildOptions configure [Build].
type BuildOptions struct {
	// Dir is the Brain's directory: a manifest.json, and a Go package main, a recipe.txt, a Rust
	// package or C files. Go code that uses package calc has no manifest.
	Dir string
	// NewGuest builds a recipe with the newest guest instead of the one that the directory's report
	// names. Both guests must give the same answers.
	NewGuest bool
	// Data is a table on whose rows the two guests are compared; empty means synthetic requests.
	Data string
	// Decimal is the decimal separator of Data, or 0 to infer it.
	Decimal ingest.Decimal
	// Module and Manifest replace Dir: they name a module from any compiler, and the manifest to
	// attach to it. An about.json next to the manifest is attached too.
	Module, Manifest string
	// Out is the output directory, which is created if necessary. If it ends in .wasm, it is the path
	// of the module itself.
	Out string
	// Go is the go command; empty means the one on the path.
	Go string
	// CargoTarget, if not empty, is the absolute path of the directory for cargo's own output.
	CargoTarget string
	// Compiler is the command of a process that compiles the module, as in the sandbox's
	// configuration; nil means in this process.
	Compiler []string
	// CodeCache, if not empty, is a private directory for the module's machine code, so that a [Check]
	// with the same directory need not compile it again.
	CodeCache string
	// Faces, if not nil, are those of a sealed Brain whose Plans the caller has just compiled. Build
	// then compiles none, and [Built] has no Programs.
	Faces []*face.Face
	// NoBlocks gives a sealed Brain with its own code only the Plan for one row, if it can have that.
	NoBlocks bool
	// Garbled, if not nil, gives or withholds the consent to garbled rows. By default, only the
	// directory of an import with that consent has it.
	Garbled *bool
	// Progress, if not nil, receives a description of each step.
	Progress func(string)

	// chosen has the previews of the Plans of a Brain with rules, for which Built has no Programs.
	chosen []*sealing.Plan
	// search is nil unless the build chooses the parameter set.
	search *paramsSearch
	// planned is nil unless the Brain is written with package calc. sandbox is the one that planned
	// it.
	planned *planning.Brain
	sandbox *runtime.Runtime
	// probe makes [Compile] return a probe instead of the Brain's module.
	probe bool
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
	// Programs holds the Program that infer records for each combination of public arguments.
	Programs []BuiltProgram `json:"programs"`
	// Language describes the graph of a language Brain, which has no Programs; nil for other Brains.
	Language *cost.Summary `json:"language,omitempty"`
	// Guest identifies the code that interprets the Brain's recipe; zero for other Brains.
	Guest abi.Digest `json:"guest,omitzero"`
	// Sealed reports that the model is secret, so the Brain is published with a seal.
	Sealed bool `json:"sealed,omitempty"`
	// Accuracy is empty unless the Brain is written with package calc.
	Accuracy []planning.Accuracy `json:"accuracy,omitempty"`
	// Tables is empty unless that Brain is public.
	Tables []planning.Table `json:"tables,omitempty"`
	// Notes describe where the module differs from the author's sources.
	Notes []string `json:"notes,omitempty"`
	// Warnings describe values that can be wrong, and claims that do not hold.
	Warnings []string `json:"warnings,omitempty"`
	// BlockRows has the sizes of a sealed Brain's block and long block, as far as it has them.
	BlockRows []int `json:"block_rows,omitempty"`
	// Garbled is nil unless the Brain has sealed exact trees.
	Garbled *sealing.Garbling `json:"garbled,omitempty"`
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

// Build builds a module from a Brain's directory. Errors wrap [ErrSource], [ErrToolchain], those of
// packages abi, about and admit about the manifest, the texts and the module, those of package
// registry about the parameter set, those of package runtime about infer, or those of packages fhe
// and squeeze about the Program. Only the code of rules is written before all of it succeeds.
func Build(ctx context.Context, o BuildOptions) (*Built, error) {
	path := o.Manifest
	if path == "" {
		path = filepath.Join(o.Dir, ManifestFile)
	}
	if o.Progress == nil {
		o.Progress = func(string) {}
	}

	if mayPlanItself(o) {
		return buildCalc(ctx, o)
	}
	if lacksParams(path) {
		return buildSmallest(ctx, o, path)
	}
	return build(ctx, o, path)
}

// build builds a Brain with the parameter set of its manifest, or with the one that is being tried.
func build(ctx context.Context, o BuildOptions, path string) (*Built, error) {
	read, err := readSource(ctx, &o, path)
	if err != nil {
		return nil, err
	}
	allowed, err := o.allowsGarbling(read.Manifest)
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
	return buildFrom(ctx, o, read, texts, allowed)
}

// buildFrom builds a Brain whose sources have been read. allowed is the consent to garbled rows.
func buildFrom(
	ctx context.Context, o BuildOptions, read *brainsrc.Brain, texts *about.Section, allowed bool,
) (*Built, error) {
	var (
		manifest = read.Manifest
		file     []byte
		first    *fhe.Program
		programs []BuiltProgram
		garbling *sealing.Garbling
	)
	calls := findCalls(o)
	code, err := codeOf(ctx, o, manifest)
	if err == nil {
		file, first, programs, err = record(ctx, o, code, texts, read)
	}
	if err == nil && o.planned != nil && manifest.IsSealed() {
		err = o.planned.CheckSeal(file)
	}
	if err == nil && o.planned != nil {
		err = checkClientLimits(ctx, o.sandbox, file, texts)
	}
	if err == nil {
		file, garbling, err = offerGarbling(file, first, read, allowed)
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
		Guest: code.guest, Sealed: manifest.IsSealed(), Notes: read.Notes, Warnings: read.Warnings,
		BlockRows: blockRows(file), Garbled: garbling,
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

func (o BuildOptions) newSandbox(ctx context.Context) (*runtime.Runtime, error) {
	return runtime.New(ctx, runtime.Config{
		Compiler: o.Compiler, CacheDir: o.CodeCache, RunTimeout: checkTimeout,
	})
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
	// guest interprets the module's recipe, and known describes its behaviour. Both are unset for a
	// module without a recipe.
	guest abi.Digest
	known brain.Brain
}

func codeOf(ctx context.Context, o BuildOptions, m *abi.Manifest) (c code, err error) {
	if o.planned != nil {
		return code{module: o.planned.Code}, nil
	}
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
	if o.search != nil && o.search.module != nil {
		return code{module: o.search.module}, nil
	}

	o.Progress("compiling the module")
	c.module, err = Compile(ctx, o)
	if o.search != nil {
		o.search.module = c.module
	}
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

// findModel looks next to the manifest for a model that is pinned without a file name, as in a
// module's embedded manifest. A missing model does not prevent attaching the manifest.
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
			b.Warnings = append(b.Warnings, brainsrc.ModelWarnings(m, blob)...)
			return nil
		}
	}
	b.Notes = append(b.Notes, fmt.Sprintf("the model %s is not beside the manifest as %s.model or "+
		"model.bin, so the Brain's Plans were not checked: put it beside the module, and run `cerberus "+
		"brain check`", m.Model.Digest, m.Name))
	return nil
}

// readSource reads the manifest and the model that it names, and fills in the fields that the
// author omits: the ABI's version and the model's digest and length.
func readSource(ctx context.Context, o *BuildOptions, path string) (*brainsrc.Brain, error) {
	manifest, err := readText(path, abi.ManifestBytesMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s is missing", ErrSource, path)
	}
	if err != nil {
		return nil, fmt.Errorf("read manifest: %w", err)
	}
	if named, err := namesRules(manifest); err != nil {
		return nil, err
	} else if named {
		return readRules(ctx, o, manifest)
	}
	if o != nil && o.search != nil {
		manifest = withParams(manifest, o.search.params)
	}
	return brainsrc.Read(manifest, func(file string) ([]byte, error) {
		return readBounded(filepath.Join(filepath.Dir(path), file), abi.ModelBytesMax)
	})
}

// withLog adds the guest's log, such as a Go panic message, to the error of a run.
func withLog(err error) error {
	var run *runtime.RunError
	if errors.As(err, &run) && run.Log != "" {
		return fmt.Errorf("%w; it logged:\n%s", err, strings.TrimSpace(run.Log))
	}
	return err
}

// cause returns the words of a failed run without the module's digest.
func cause(err error) string {
	if run, ok := errors.AsType[*runtime.RunError](err); ok {
		return run.Err.Error()
	}
	return err.Error()
}

// checkPrecision checks a Plan against the manifest's tolerance, as registration does.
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

// readText reads a text file in any encoding that package ingest supports. It allows twice limit
// bytes, for UTF-16, so the parser must check the decoded length.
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
