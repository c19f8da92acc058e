package toolchain

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/planning"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// mayPlanItself reports whether a directory may be a Brain of package calc: it imports that
// package, or it has Go code and no manifest.
func mayPlanItself(o BuildOptions) bool {
	if o.Module != "" || o.Manifest != "" || isFile(filepath.Join(o.Dir, RecipeFile)) {
		return false
	}

	sources := goSources(o.Dir)
	if _, err := os.Stat(filepath.Join(o.Dir, ManifestFile)); errors.Is(err, fs.ErrNotExist) {
		return len(sources) > 0
	}

	return slices.ContainsFunc(sources, func(name string) bool {
		path := filepath.Join(o.Dir, name)
		syntax, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		return err == nil && slices.ContainsFunc(syntax.Imports, func(imported *ast.ImportSpec) bool {
			return imported.Path.Value == strconv.Quote(brain.ModulePath+"/calc")
		})
	})
}

// goSources returns the names of a directory's Go files, without its tests.
func goSources(dir string) []string {
	sources, _ := fs.Glob(os.DirFS(dir), "*.go")
	return slices.DeleteFunc(sources, func(name string) bool {
		return strings.HasSuffix(name, "_test.go")
	})
}

// buildCalc builds a Brain of package calc, whose manifest and model follow from its code.
func buildCalc(ctx context.Context, o BuildOptions) (built *Built, err error) {
	if manifest := filepath.Join(o.Dir, ManifestFile); isFile(manifest) {
		return nil, fmt.Errorf("a Brain of package calc has no %s, because the build writes one; delete %s",
			ManifestFile, manifest)
	}

	o.Progress("compiling the module")
	module, err := Compile(ctx, o)
	if err != nil {
		return nil, err
	}
	if !planning.Plans(module) {
		return nil, fmt.Errorf("%w: %s is missing; only a Brain that calls calc.Serve needs none",
			ErrSource, filepath.Join(o.Dir, ManifestFile))
	}

	// The Brain differs from its planner only in data, so one sandbox compiles the code once for both.
	if o.sandbox, err = o.newSandbox(ctx); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, o.sandbox.Close(context.WithoutCancel(ctx))) }()

	o.Progress("planning")
	if o.planned, err = plan(ctx, o, module); err != nil {
		return nil, explain(err, findCalls(o))
	}

	read, texts, err := plannedSources(o)
	if err != nil {
		return nil, err
	}
	allowed, err := o.allowsGarbling(read.Manifest)
	if err != nil {
		return nil, err
	}

	if err := preferEarly(ctx, o.sandbox, o.planned, texts); err != nil {
		return nil, err
	}

	tables, err := o.planned.Tables()
	if err != nil {
		return nil, err
	}

	o.NoBlocks = o.NoBlocks || !o.planned.Blocks
	if built, err = buildFrom(ctx, o, read, texts, allowed); err != nil {
		return nil, err
	}

	built.Accuracy, built.Tables = o.planned.Accuracy, tables
	built.storeChoices(o)
	return built, nil
}

func plan(ctx context.Context, o BuildOptions, module []byte) (*planning.Brain, error) {
	sources := planning.Sources{
		Code: module, ServesLast: servesLast(o.Dir),
		ReadTable: func(file string) ([]byte, error) {
			return readTable(filepath.Join(o.Dir, filepath.FromSlash(file)))
		},
	}

	var err error
	sources.Choices, err = readText(filepath.Join(o.Dir, planning.ChoicesFile), abi.ManifestBytesMax)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	return planning.Plan(ctx, o.sandbox, sources)
}

// readTable returns a file as it is, so that the build reads what `go test` reads.
func readTable(path string) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("it is not a regular file; name a CSV file")
	case info.Size() > planning.TablesBytesMax:
		return nil, planning.ErrTablesTooLarge
	}
	return os.ReadFile(path)
}

// plannedSources returns what the build of any other Brain reads from files.
func plannedSources(o BuildOptions) (*brainsrc.Brain, *about.Section, error) {
	planned := o.planned
	read := &brainsrc.Brain{
		Manifest: planned.Manifest, Model: planned.Model,
		Notes: planned.Notes, Warnings: planned.Warnings,
	}
	if err := randomise(read); err != nil {
		return nil, nil, err
	}
	if read.Manifest.IsSealed() && !planned.Blocks {
		read.Notes = append(read.Notes, "no blocks, so tables are scored row by row; a larger error in "+
			"Decrypt may allow them")
	}

	own, err := readAbout(o.Dir, read.Manifest)
	if err != nil {
		return nil, nil, err
	}
	texts, err := planned.Texts(own)
	return read, texts, err
}

// storeChoices writes new choices beside the sources. The module is complete without them, so a
// directory that cannot be written only gets a warning.
func (b *Built) storeChoices(o BuildOptions) {
	if o.planned.Choices == nil {
		return
	}

	path := filepath.Join(o.Dir, planning.ChoicesFile)
	if err := atomicfile.Write(path, o.planned.Choices, fileMode); err != nil {
		b.Warnings = append(b.Warnings, "a later release may build another module from these sources, "+
			"because the build's choices were not stored: "+err.Error())
	}
}
