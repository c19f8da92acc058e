package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/pprof"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/plugins"
)

// ErrArea is returned when there is no area of that name.
var ErrArea = errors.New("no such area")

// Options say what to measure. Now and Out are required.
type Options struct {
	// Areas are names of [Areas]; none means fhe and squeeze, which need no GPU and no model.
	Areas []string
	// Brains is the folder of built Brains, which every area but import needs; empty means those
	// that ship.
	Brains string
	// Record, if not empty, is the folder that AREA.json is written to.
	Record string
	// Profile, if not empty, is the file that a profile of the processor is written to.
	Profile string
	// Block measures a transformer block in area squeeze, too, which takes minutes and gigabytes.
	Block bool
	// JSON prints each area as one JSON document in place of a table.
	JSON bool
	// Compiler is the command of a process that compiles a module, as in the sandbox's
	// configuration; nil compiles in this process.
	Compiler []string
	// Out gets the figures, Log what is being measured; nil for nothing.
	Out, Log io.Writer
	// Now is the clock that dates the figures.
	Now func() time.Time
}

// Run measures the areas one after the other and prints each when it is done. It returns
// [ErrArea] before it measures anything. An area that fails is printed with what was measured
// and why there is no more; it is not recorded, and the areas after it are measured all the
// same.
func Run(ctx context.Context, o Options) (err error) {
	chosen, err := chooseAreas(o.Areas)
	if err != nil {
		return err
	}
	b := &bench{block: o.Block, compiler: o.Compiler, log: o.Log}
	if slices.ContainsFunc(chosen, func(a area) bool { return !a.plain }) {
		if b.brains, err = readBrains(o.Brains); err != nil {
			return err
		}
	}
	if b.scratch, err = os.MkdirTemp("", "cerberus-bench-"); err != nil {
		return fmt.Errorf("create scratch directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(b.scratch)) }()
	if o.Profile != "" {
		stop, err := startProfile(o.Profile)
		if err != nil {
			return err
		}
		defer stop()
	}
	for _, a := range chosen {
		err = errors.Join(err, b.run(ctx, a, o))
		if ctx.Err() != nil {
			break
		}
	}
	return err
}

// run measures one area and prints it, complete or not.
func (b *bench) run(ctx context.Context, a area, o Options) error {
	if a.save != nil {
		return fill(ctx, b, o, benchfile.NewSavings(a.name, o.Now()), a.save)
	}
	if a.compare != nil {
		return fill(ctx, b, o, benchfile.NewComparison(a.name, o.Now()), a.compare)
	}
	return fill(ctx, b, o, benchfile.NewImports(a.name, o.Now()), a.models)
}

// fill has the rows of a file measured and publishes them.
func fill[R benchfile.Kind](
	ctx context.Context, b *bench, o Options, file *benchfile.Table[R],
	measure func(context.Context, *bench, *benchfile.Table[R]) error,
) error {
	file.OnAdd(func(r R) { b.sayf("%v", r) })
	failure := measure(ctx, b, file)
	if failure != nil {
		failure = fmt.Errorf("area %s: %w", file.Area, failure)
		file.Failure = failure.Error()
		if len(file.Rows) == 0 {
			return failure
		}
	}
	return errors.Join(failure, publish(file, o))
}

// bench is what the areas share.
type bench struct {
	brains   []plugins.Brain
	scratch  string
	block    bool
	compiler []string
	log      io.Writer
}

// sayf tells what is being measured.
func (b *bench) sayf(format string, args ...any) {
	if b.log != nil {
		_, _ = fmt.Fprintf(b.log, "bench: "+format+"\n", args...)
	}
}

// area is a group of figures that one file records. It has one of the three functions.
type area struct {
	name    string
	compare func(context.Context, *bench, *benchfile.Comparison) error
	save    func(context.Context, *bench, *benchfile.Savings) error
	models  func(context.Context, *bench, *benchfile.Imports) error
	// plain areas need no Brains.
	plain bool
	// named areas are measured only if they are asked for.
	named bool
}

func areas() []area {
	return []area{
		{name: "fhe", compare: measureEngines},
		{name: "squeeze", save: measureSqueeze},
		{name: "gpu", compare: measureGPU, named: true},
		{name: "import", models: measureImport, plain: true, named: true},
	}
}

// Areas lists the names of the areas.
func Areas() []string {
	var names []string
	for _, a := range areas() {
		names = append(names, a.name)
	}
	return names
}

func chooseAreas(names []string) ([]area, error) {
	if len(names) == 0 {
		return slices.DeleteFunc(areas(), func(a area) bool { return a.named }), nil
	}
	var chosen []area
	for _, name := range names {
		i := slices.IndexFunc(areas(), func(a area) bool { return a.name == name })
		if i < 0 {
			return nil, fmt.Errorf("%w: %.40q is not one of %s", ErrArea, name,
				strings.Join(Areas(), ", "))
		}
		chosen = append(chosen, areas()[i])
	}
	return chosen, nil
}

func publish[R benchfile.Kind](f *benchfile.Table[R], o Options) error {
	if o.JSON {
		encoder := json.NewEncoder(o.Out)
		encoder.SetEscapeHTML(false)
		if err := encoder.Encode(f); err != nil {
			return fmt.Errorf("print figures: %w", err)
		}
	} else if err := f.Print(o.Out); err != nil {
		return err
	}
	if o.Record == "" || f.Failure != "" {
		return nil
	}
	if err := os.MkdirAll(o.Record, 0o755); err != nil {
		return fmt.Errorf("record figures: %w", err)
	}
	return f.Write(filepath.Join(o.Record, f.Area+".json"))
}

func startProfile(path string) (stop func(), err error) {
	f, err := os.Create(path)
	if err != nil {
		return nil, fmt.Errorf("write profile: %w", err)
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		return nil, errors.Join(fmt.Errorf("write profile: %w", err), f.Close())
	}
	return func() {
		pprof.StopCPUProfile()
		_ = f.Close()
	}, nil
}
