package braintest

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// The SDK and this package are for the same version of the ABI: otherwise a key is
// repeated, and this does not compile.
var _ = map[bool]struct{}{false: {}, brain.ABIVersion == abi.Version: {}}

// Bench is the test harness of a Brain. Its methods fail the test on error, except those that
// return an error.
type Bench struct {
	tb       testing.TB
	brain    brain.Brain
	manifest *abi.Manifest
	texts    *about.Section
	model    fhe.Model
	module   abi.Digest
}

// Trace holds the result of each step for one question.
type Trace struct {
	Args    abi.Args
	Inputs  map[string][]float64
	Program *fhe.Program
	Outputs map[string][]float64
	Answer  hostcall.Answer
	// Log is what the Brain logged in all three entry points.
	Log string
}

// New reads a manifest's source, the model that it names, and the about.json beside it if there is
// one.
func New(tb testing.TB, b brain.Brain, manifestPath string) *Bench {
	tb.Helper()
	manifest, err := readText(manifestPath)
	if err != nil {
		tb.Fatal(err)
	}
	dir, modelFile := filepath.Dir(manifestPath), ""
	read, err := brainsrc.Read(manifest, func(file string) ([]byte, error) {
		modelFile = file
		return os.ReadFile(filepath.Join(dir, file))
	})
	if err != nil {
		tb.Fatal(err)
	}
	m := read.Manifest
	if m.IsLanguage() {
		tb.Fatalf("%s is the manifest of a language Brain: use braintest.NewLanguage", manifestPath)
	}
	bench := &Bench{tb: tb, brain: b, manifest: m, module: abi.SumDigest(manifest)}
	if m.Model != nil {
		bench.model, m.Model.File = fhe.ReadModel(read.Model), modelFile
	}
	texts, err := readText(filepath.Join(dir, "about.json"))
	if err == nil {
		bench.texts, err = about.ParseSource(texts, m)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		tb.Fatal(err)
	}
	return bench
}

func readText(path string) ([]byte, error) {
	file, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text, err := ingest.Text(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return []byte(text), nil
}

// Manifest returns the manifest with its model pinned; it must not be changed.
func (b *Bench) Manifest() *abi.Manifest { return b.manifest }

// Model returns the model, the zero Model for a Brain without one.
func (b *Bench) Model() fhe.Model { return b.model }

// Ask returns the clear twin's answer to a request.
func (b *Bench) Ask(request string) hostcall.Answer {
	b.tb.Helper()
	trace, err := b.Trace([]byte(request))
	if err != nil {
		b.tb.Fatal(err)
	}
	return trace.Answer
}

// Trace takes a request all the way and returns every step, or the first error.
func (b *Bench) Trace(request []byte) (*Trace, error) {
	req, err := hostcall.ParseRequest(b.manifest, request)
	if err != nil {
		return nil, err
	}
	if err := b.texts.CheckNumbers(b.manifest, req.Number); err != nil {
		return nil, err
	}
	t := &Trace{}
	if t.Args, err = hostcall.PublicArgs(b.manifest, req); err != nil {
		return nil, err
	}
	run, err := hostcall.NewEncode(b.module, b.manifest, t.Args, req)
	if err != nil {
		return nil, err
	}
	if err := b.enter(run, t, brain.RunEncode); err != nil {
		return nil, err
	}
	if t.Inputs, err = run.Inputs(); err != nil {
		return nil, err
	}
	if t.Program, err = b.infer(t.Args, t); err != nil {
		return nil, err
	}
	// A client refuses such requests, too.
	declared := b.manifest.OutputsFor(t.Args)
	if t.Outputs, err = fhe.EvalRequest(t.Program, b.model, t.Inputs, declared); err != nil {
		return nil, fmt.Errorf("clear twin: %w", err)
	}
	b.manifest.AddDecodedInput(t.Outputs, t.Inputs)
	if run, err = hostcall.NewDecode(b.module, b.manifest, t.Args, t.Outputs); err != nil {
		return nil, err
	}
	run.SetRequest(req)
	if err := b.enter(run, t, brain.RunDecode); err != nil {
		return nil, err
	}
	t.Answer, err = run.Answer()
	return t, err
}

// Program returns the Program for these public arguments. It runs infer twice, because a
// Program may depend on nothing else.
func (b *Bench) Program(args abi.Args) *fhe.Program {
	b.tb.Helper()
	first, err := b.infer(args, &Trace{})
	if err != nil {
		b.tb.Fatal(err)
	}
	second, err := b.infer(args, &Trace{})
	if err != nil {
		b.tb.Fatal(err)
	}
	if first.Digest() != second.Digest() {
		b.tb.Fatalf("infer recorded two different Programs for the public arguments %q", args)
	}
	return first
}

// Golden compares the text of the Programs, one for each combination of public arguments,
// with the file at path; update writes it instead. A Program that changed is a new version
// of the Brain: clients will refuse it under the old digest.
func (b *Bench) Golden(path string, update bool) {
	b.tb.Helper()
	var text bytes.Buffer
	for _, args := range b.manifest.Combinations() {
		p := b.Program(args)
		fmt.Fprintf(&text, "# public arguments %q: %s\n%s\n", args.String(), p.Digest(), p.Text())
	}
	if update {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			b.tb.Fatal(err)
		}
		if err := os.WriteFile(path, text.Bytes(), 0o644); err != nil {
			b.tb.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		b.tb.Fatalf("%s does not exist: run the test with -update", path)
	}
	if err != nil {
		b.tb.Fatal(err)
	}
	if !bytes.Equal(text.Bytes(), want) {
		b.tb.Errorf("the Programs differ from %s; if that is intended, raise the manifest's version and "+
			"run the test with -update. They are:\n%s", path, excerpt(text.Bytes()))
	}
}

// excerptBytes is how much of a Program a failed comparison prints.
const excerptBytes = 4096

func excerpt(text []byte) []byte { return text[:min(len(text), excerptBytes)] }

func (b *Bench) infer(args abi.Args, t *Trace) (*fhe.Program, error) {
	run, err := hostcall.NewInfer(b.module, b.manifest, args)
	if err != nil {
		return nil, err
	}
	if err := b.enter(run, t, brain.RunInfer); err != nil {
		return nil, err
	}
	return run.Program()
}

// enter runs one entry point and keeps what it logs.
func (b *Bench) enter(run *hostcall.Run, t *Trace, point nativerun.Point) error {
	err := nativerun.Run(run, b.brain, point)
	text, _ := run.Log()
	t.Log += text
	return err
}
