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
	// Areas are names of [Areas]; none means all but those that need a GPU or trained models.
	Areas []string
	// Brains is the folder of built Brains, which every area but raft and cluster
	// needs; empty means those that ship.
	Brains string
	// Record, if not empty, is the folder that AREA.json is written to.
	Record string
	// Profile, if not empty, is the file that a profile of the processor is written to.
	Profile string
	// Baseline states the key switch that area proofs compares with as a range-check circuit
	// in the ring of the Brains, which takes minutes, in place of a small one.
	Baseline bool
	// Predict has area squeeze compare predicted with measured times of random Programs, in place
	// of what the compiler saves.
	Predict bool
	// Block measures a transformer block in area squeeze, too, which takes minutes and gigabytes.
	Block bool
	// Large measures a million passages in area library and ten million entries in area sealed, too,
	// which takes minutes and gigabytes.
	Large bool
	// Asks is the number of questions of each kind in areas node, library, clients and sealed.
	Asks int
	// People is the size of the poll in area study; 0 leaves it out.
	People int
	// Program is the command whose nodes area questions asks for attested answers, a built cerberus;
	// empty leaves these rows out.
	Program string
	// Released is the released program that they are compared with; empty means one that is built
	// from the history of this program's source, if that is here.
	Released string
	// Models are those of area language; none means SmolLM2-135M-Instruct.
	Models []Model
	// Home is the directory in whose cache area library keeps sentence encoders.
	Home string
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
	for i, a := range chosen {
		if a.save != nil && o.Predict {
			chosen[i] = area{name: "predictions", measure: measurePredictions, plain: true}
		}
	}
	b := &bench{
		asks: o.Asks, baseline: o.Baseline, block: o.Block, large: o.Large, compiler: o.Compiler,
		program: o.Program, released: o.Released, models: o.Models, home: o.Home, log: o.Log,
		people: o.People,
	}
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
	if a.search != nil {
		return fill(ctx, b, o, benchfile.NewLibraries(a.name, o.Now()), a.search)
	}
	if a.models != nil {
		return fill(ctx, b, o, benchfile.NewImports(a.name, o.Now()), a.models)
	}
	return fill(ctx, b, o, benchfile.New(a.name, o.Now()), a.measure)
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
	home     string
	asks     int
	people   int
	baseline bool
	block    bool
	large    bool
	compiler []string
	models   []Model
	// program and released are the commands whose nodes area questions asks.
	program, released string
	log               io.Writer
	// forJS are the Brains' proofs, which area proofs verifies in two ways.
	forJS []jsCase
}

// sayf tells what is being measured.
func (b *bench) sayf(format string, args ...any) {
	if b.log != nil {
		_, _ = fmt.Fprintf(b.log, "bench: "+format+"\n", args...)
	}
}

// area is a group of figures that one file records.
type area struct {
	name    string
	measure func(context.Context, *bench, *benchfile.File) error
	// compare takes the place of measure in an area that compares engines.
	compare func(context.Context, *bench, *benchfile.Comparison) error
	// save takes the place of measure in the area that measures the compiler.
	save func(context.Context, *bench, *benchfile.Savings) error
	// search takes the place of measure in the area that measures collections of texts.
	search func(context.Context, *bench, *benchfile.Libraries) error
	// models takes the place of measure in the area that imports trained models.
	models func(context.Context, *bench, *benchfile.Imports) error
	// plain areas need no Brains.
	plain bool
	// named areas are measured only if they are asked for.
	named bool
}

func areas() []area {
	return []area{
		{name: "sandbox", measure: measureSandbox},
		{name: "fhe", compare: measureEngines},
		{name: "squeeze", save: measureSqueeze},
		{name: "questions", measure: measureQuestions},
		{name: "proofs", measure: measureProofs},
		{name: "raft", measure: measureRaft, plain: true},
		{name: "cluster", measure: measureCluster, plain: true},
		{name: "node", measure: measureNode},
		{name: "library", search: measureLibraries, plain: true},
		{name: "network", measure: measureNetwork, plain: true},
		{name: "language", measure: measureLanguage, plain: true, named: true},
		{name: "clients", measure: measureClients, plain: true, named: true},
		{name: "gpu", compare: measureGPU, named: true},
		{name: "import", models: measureImport, plain: true, named: true},
		{name: "sealed", measure: measureSealed, named: true},
		{name: "study", measure: measureStudy, plain: true, named: true},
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
