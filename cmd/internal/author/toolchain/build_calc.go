package toolchain

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/planning"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
)

// tableBytesMax bounds a table's file, which must fit into a request to the planner.
const tableBytesMax = abi.RequestBytesMax

// mayPlanItself reports whether a directory has Go code and no manifest, as a Brain of package calc
// does.
func mayPlanItself(o BuildOptions) bool {
	if o.Module != "" || o.Manifest != "" {
		return false
	}
	if _, err := os.Stat(filepath.Join(o.Dir, ManifestFile)); !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	if isFile(filepath.Join(o.Dir, RecipeFile)) {
		return false
	}

	sources, _ := fs.Glob(os.DirFS(o.Dir), "*.go")
	return len(sources) > 0
}

// buildCalc builds a Brain of package calc, whose manifest and model follow from its code.
func buildCalc(ctx context.Context, o BuildOptions) (built *Built, err error) {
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
	if o.sandbox, err = runtime.New(ctx, runtime.Config{Compiler: o.Compiler}); err != nil {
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

	if built, err = buildFrom(ctx, o, read, texts, allowed); err != nil {
		return nil, err
	}

	built.Accuracy = o.planned.Accuracy
	built.storeChoices(o)
	return built, nil
}

func plan(ctx context.Context, o BuildOptions, module []byte) (*planning.Brain, error) {
	sources := planning.Sources{
		Code: module,
		ReadTable: func(file string) ([]byte, error) {
			return readText(filepath.Join(o.Dir, filepath.FromSlash(file)), tableBytesMax)
		},
	}

	var err error
	sources.Choices, err = readText(filepath.Join(o.Dir, planning.ChoicesFile), abi.ManifestBytesMax)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	planned, err := planning.Plan(ctx, o.sandbox, sources)
	if _, mistake := errors.AsType[*planning.MistakeError](err); mistake {
		return nil, fmt.Errorf("%w: %w", ErrSource, err)
	}
	return planned, err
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

	own, err := readAbout(o.Dir, read.Manifest)
	if err != nil {
		return nil, nil, err
	}
	texts, err := planned.Texts(own)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrSource, err)
	}
	return read, texts, nil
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
